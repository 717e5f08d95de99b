/** Refuses the clauses that do not suit their fields. */
import { fail } from '../arguments.js';
import { formatFixed } from '../number-text.js';
import { type Field, findField, type IndexDefinition, type TextField } from '../schema/definition.js';
import { SearchError } from '../search-error.js';
import { childrenOf, type QueryNode } from './ast.js';
import type { QueryContext } from './lexer.js';

const NOT_INDEXED_EMPTY = 'Use `INDEXEMPTY` in field creation in order to index and query for empty strings';

export function validateQuery(node: QueryNode, context: QueryContext): void {
  const { definition, profile } = context;
  if (profile.searchRefusesMore) checkStrictly(node, definition);
  if (node.kind === 'term' && node.text === '' && node.fields?.length) {
    if (!definition.fields.some((field) => searches(node, field) && field.indexEmpty))
      throw new SearchError(NOT_INDEXED_EMPTY);
  } else if (node.kind === 'tag' && node.values.some((value) => value.text === '' && !value.isParameter)) {
    const field = findField(definition, node.field);
    if (field?.type === 'TAG' && !field.indexEmpty) throw new SearchError(NOT_INDEXED_EMPTY);
  } else if (node.kind === 'missing' && findField(definition, node.field)?.indexMissing === false) {
    throw new SearchError(`'ismissing' requires field '${node.field}' to be defined with 'INDEXMISSING'`);
  } else if ((node.kind === 'knn' || node.kind === 'vector-range') && node.distanceName !== null) {
    if (findField(definition, node.distanceName) !== undefined)
      throw new SearchError(`Property \`${node.distanceName}\` already exists in schema`);
  }
  for (const child of childrenOf(node)) validateQuery(child, context);
}

function checkStrictly(node: QueryNode, { fields }: IndexDefinition): void {
  if (node.kind === 'numeric' && node.min > node.max) {
    const [min, max] = [node.minExclusive, node.maxExclusive].map((isExclusive) => (isExclusive ? '(' : ''));
    const range = `${min}${formatFixed(node.min)} ${max}${formatFixed(node.max)}`;
    fail(`Invalid numeric range (min > max): @${node.field}:[${range}]`);
  }
  if (node.fields === null || (node.kind !== 'suffix' && node.kind !== 'infix' && node.kind !== 'wildcard')) return;
  const hasSuffixes = fields.some((field) => field.type === 'TEXT' && field.withSuffixTrie);
  if (hasSuffixes && fields.some((field) => searches(node, field) && !field.withSuffixTrie))
    fail('Contains query on fields without WITHSUFFIXTRIE support');
}

/** Refuses a slop or an order in the `unordered` fields. With `isPositional`, the command gives one to every group. */
export function checkOrdering(node: QueryNode, unordered: readonly Field[], isPositional: boolean): void {
  if (
    (node.kind === 'intersect' || node.kind === 'exact') &&
    (isPositional || node.slop >= 0 || node.inOrder !== null)
  ) {
    const field = unordered.find((each) => searches(node, each));
    if (field !== undefined) fail(`slop/inorder are not supported for field with undefined ordering \`${field.name}\``);
  }
  for (const child of childrenOf(node)) checkOrdering(child, unordered, isPositional);
}

/** Checks the field of a FILTER or GEOFILTER option. */
export function checkFilter(node: QueryNode, definition: IndexDefinition): void {
  if (node.kind !== 'numeric' && node.kind !== 'geo') return;
  const { type } = findField(definition, node.field) ?? fail(`Unknown Field '${node.field}'`);
  if (type !== node.kind.toUpperCase()) fail(`Field is not a ${node.kind} field, field: ${node.field}`);
}

export function searches(node: QueryNode, field: Field): field is TextField {
  return field.type === 'TEXT' && (node.fields === null || node.fields.includes(field.name));
}
