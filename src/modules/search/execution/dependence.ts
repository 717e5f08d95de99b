/** Decides whether a command reads a field that a running scan has not filled yet. When in doubt, it does. */
import { childrenOf, type QueryNode } from '../query/ast.js';
import type { CatalogChange } from '../schema/catalog.js';
import type { Field, IndexDefinition } from '../schema/definition.js';

const TEXT_KINDS: readonly QueryNode['kind'][] = ['term', 'prefix', 'suffix', 'infix', 'wildcard', 'fuzzy'];

/** `args` is the whole command. */
export function dependsOn(field: Field, query: QueryNode, args: readonly string[], index: IndexDefinition): boolean {
  // SORTBY and the steps of FT.AGGREGATE read the column of a SORTABLE field, and must name the field for that.
  if (field.sortable && args.some((arg, i) => i > 1 && hasWord(arg, field.name))) return true;
  const reads = (node: QueryNode): boolean => {
    if ('field' in node && node.field === field.name) return true;
    if (!TEXT_KINDS.includes(node.kind)) return childrenOf(node).some(reads);
    return field.type === 'TEXT' && (node.fields === null || index.noFields || node.fields.includes(field.name));
  };
  return reads(query);
}

/** The fields whose contents a change affects, or null if it can also add documents or change their own scores. */
export function fieldsChangedBy(change: CatalogChange, { fields, filter }: IndexDefinition): readonly Field[] | null {
  if (change.kind === 'synonyms') return fields.filter(({ type }) => type === 'TEXT');
  if (change.kind !== 'alter') return null;
  return filter !== null && change.fields.some(({ name }) => hasWord(filter, name)) ? null : change.fields;
}

function hasWord(text: string, word: string): boolean {
  const plain = word.includes('\\') ? text : text.replaceAll('\\', '');
  for (let at = plain.indexOf(word); at >= 0 && at <= plain.length - word.length; at = plain.indexOf(word, at + 1))
    if (word === '' || (!isLetter(plain[at - 1]) && !isLetter(plain[at + word.length]))) return true;
  return false;
}

const isLetter = (char = ''): boolean => char.toLowerCase() !== char.toUpperCase() && char < '\x80';
