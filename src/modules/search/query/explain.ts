/** Prints a query's tree in the format of FT.EXPLAIN. */
import { decodeEscapes } from '../../scanning.js';
import { formatFixed, formatGeneral } from '../number-text.js';
import { foldCase } from '../text/case.js';
import { removeEscapes } from '../text/characters.js';
import { childrenOf, type KnnNode, type QueryNode, type TagValue, type VectorRangeNode } from './ast.js';
import { RELATIONS } from './field-clauses.js';

const OPENINGS = { intersect: 'INTERSECT {', exact: 'EXACT {', union: 'UNION {', not: 'NOT{', optional: 'OPTIONAL{' };

/** Passes each line to `print`, which can limit the length by throwing. */
export function explainQuery(node: QueryNode, print: (line: string) => void, indent = ''): void {
  const showsFields =
    node.fields !== null && (node.fields.length === 0 || (node.kind !== 'numeric' && node.kind !== 'geo'));
  const fields = showsFields ? `@${node.fields!.join('|') || 'NULL'}:` : '';
  const [opening, closing] = describe(node);
  if (closing === undefined) return print(indent + fields + opening + describeOptions(node));
  print(indent + fields + opening);
  for (const child of childrenOf(node)) explainQuery(child, print, `${indent}  `);
  if (node.kind === 'tag') for (const value of node.values) explainTag(value, print, `${indent}  `, fields);
  print(indent + closing + describeOptions(node));
}

function explainTag({ kind, words }: TagValue, print: (line: string) => void, indent: string, fields: string): void {
  if (words.length === 1) return print(indent + fields + describeWord(kind, words[0]));
  print(`${indent}${fields}INTERSECT {`);
  for (const word of words) print(`${indent}  ${fields}${describeWord('term', removeEscapes(foldCase(word)))}`);
  print(`${indent}}`);
}

/** The one line of a leaf, or the lines before and after a node's children. */
function describe(node: QueryNode): [opening: string, closing?: string] {
  switch (node.kind) {
    case 'term':
      return [describeWord('term', node.text) + (node.expanded ? '(expanded)' : '')];
    case 'prefix':
    case 'suffix':
    case 'infix':
    case 'wildcard':
      return [describeWord(node.kind, node.source)];
    case 'fuzzy':
      return [`FUZZY{${node.text}}`];
    case 'tag':
      return [`TAG:@${node.field} {`, '}'];
    case 'numeric': {
      const [lower, upper] = [node.minExclusive, node.maxExclusive].map((isExclusive) => (isExclusive ? '<' : '<='));
      return [`NUMERIC {${formatFixed(node.min)} ${lower} @${node.field} ${upper} ${formatFixed(node.max)}}`];
    }
    case 'geo': {
      const center = `${formatFixed(node.longitude)},${formatFixed(node.latitude)}`;
      return [`GEO ${node.field}:{${center} --> ${formatFixed(node.radius)} ${node.unit}}`];
    }
    case 'shape':
      return [`GEOSHAPE{${RELATIONS.indexOf(node.relation) + 1} ${node.wkt}}`];
    case 'missing':
      return [`ISMISSING{${node.field}}`];
    case 'knn': {
      const search = `{K=${node.k} nearest vectors to ${describeVector(node)}}`;
      return node.filter === null ? [`VECTOR ${search}`] : ['VECTOR {', `} => ${search}`];
    }
    case 'vector-range': {
      const radius = formatGeneral(node.radius, 6);
      return [`VECTOR {Vectors that are within ${radius} distance radius from ${describeVector(node)}}`];
    }
    case 'all':
      return ['<WILDCARD>'];
    case 'empty':
      return ['<empty>'];
    default:
      return [OPENINGS[node.kind], '}'];
  }
}

function describeWord(kind: TagValue['kind'], text: string): string {
  if (kind === 'term') return text || '""';
  if (kind === 'wildcard') return `WILDCARD{${decodeEscapes(text, (byte) => byte)}}`;
  return `${kind.toUpperCase()}{${kind === 'prefix' ? '' : '*'}${removeEscapes(text)}${kind === 'suffix' ? '' : '*'}}`;
}

function describeVector(node: KnnNode | VectorRangeNode): string {
  const attributes = node.attributes.map(([name, value]) => `, ${name} = ${value}`).join('');
  const distance = node.distanceName === null ? '' : `, yields distance as \`${node.distanceName}\``;
  return `\`$${node.parameter}\` in vector index associated with field @${node.field}${attributes}${distance}`;
}

function describeOptions({ kind, weight, slop, inOrder }: QueryNode): string {
  const options = weight === 1 ? [] : [`$weight: ${formatGeneral(weight, 6)};`];
  if (kind === 'term') return weight === 1 ? '' : ` => {${options[0]}}`;
  if (slop !== -1) options.push(`$slop: ${slop};`);
  if (slop !== -1 || inOrder) options.push(`$inorder: ${inOrder === true};`);
  return options.length === 0 ? '' : ` => { ${options.join(' ')} }`;
}
