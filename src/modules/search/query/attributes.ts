/** The attributes after a clause: `=>{$weight: 2; $slop: 1}`. */
import { isInteger } from '../../scanning.js';
import { parseNumber } from '../number-text.js';
import { SearchError } from '../search-error.js';
import type { QueryNode } from './ast.js';
import type { Lexer } from './lexer.js';

const VECTOR_ATTRIBUTES: readonly string[] = [
  'ef_runtime',
  'epsilon',
  'hybrid_policy',
  'batch_size',
  'search_window_size',
  'search_buffer_capacity',
  'use_search_history',
  'shard_k_ratio',
  'rerank',
];

/** Starts at the opening brace. */
export function parseAttributes(lexer: Lexer, node: QueryNode | null): void {
  lexer.expect('{');
  const attributes: [string, string][] = [];
  do {
    if (!lexer.is('parameter')) continue;
    const name = lexer.expect('parameter');
    lexer.expect(':');
    if (lexer.isTerm() && lexer.isParameter && !lexer.context.params?.has(lexer.text))
      throw new SearchError(`No such parameter \`${lexer.text}\``);
    attributes.push([name, lexer.takeTermOrEmpty()]);
  } while (lexer.accept(';'));
  lexer.expect('}');
  if (node === null) return;
  for (const [name, value] of attributes)
    if (!setAttribute(node, name, value)) throw new SearchError(`Invalid value (${value}) for \`${name}\``);
}

/** Returns false if the value is invalid. */
function setAttribute(node: QueryNode, name: string, value: string): boolean {
  const key = name.toLowerCase();
  switch (key) {
    case 'weight':
      node.weight = parseNumber(value);
      return node.weight >= 0;
    case 'slop':
      node.slop = Number(value);
      return isInteger(value, '+-') && node.slop >= -1;
    case 'inorder':
    case 'phonetic':
      node[key === 'inorder' ? 'inOrder' : key] = ['true', '1'].includes(value.toLowerCase());
      return ['true', 'false', '1', '0'].includes(value.toLowerCase());
  }
  const isVector = node.kind === 'knn' || node.kind === 'vector-range';
  if (isVector && VECTOR_ATTRIBUTES.includes(key)) node.attributes.push([name, value]);
  else if (!isVector || key !== 'yield_distance_as') throw new SearchError(`Invalid attribute ${name}`);
  else if (value === '') return false;
  else if (node.distanceName === null) node.distanceName = value;
  else throw new SearchError(`Distance field was specified twice for vector query: ${node.distanceName} and ${value}`);
  return true;
}
