/** Refuses the clauses that need an option which their field lacks. */
import { type Field, findField, type IndexDefinition, type TextField } from '../schema/definition.js';
import { SearchError } from '../search-error.js';
import { childrenOf, type QueryNode } from './ast.js';

const NOT_INDEXED_EMPTY = 'Use `INDEXEMPTY` in field creation in order to index and query for empty strings';

export function validateQuery(node: QueryNode, definition: IndexDefinition): void {
  if (node.kind === 'term' && node.text === '' && node.fields?.length) {
    if (!definition.fields.some((field) => searches(node, field) && field.indexEmpty))
      throw new SearchError(NOT_INDEXED_EMPTY);
  } else if (node.kind === 'tag' && node.values.some((value) => value.text === '')) {
    const field = findField(definition, node.field);
    if (field?.type === 'TAG' && !field.indexEmpty) throw new SearchError(NOT_INDEXED_EMPTY);
  } else if (node.kind === 'missing' && findField(definition, node.field)?.indexMissing === false) {
    throw new SearchError(`'ismissing' requires field '${node.field}' to be defined with 'INDEXMISSING'`);
  } else if ((node.kind === 'knn' || node.kind === 'vector-range') && node.distanceName !== null) {
    if (findField(definition, node.distanceName) !== undefined)
      throw new SearchError(`Property \`${node.distanceName}\` already exists in schema`);
  }
  for (const child of childrenOf(node)) validateQuery(child, definition);
}

export function searches(node: QueryNode, field: Field): field is TextField {
  return field.type === 'TEXT' && (node.fields === null || node.fields.includes(field.name));
}
