/** Parses the clauses for fields other than TEXT. */
import { isInteger } from '../../scanning.js';
import { parseNumber } from '../number-text.js';
import { findField } from '../schema/definition.js';
import { SearchError } from '../search-error.js';
import { foldCase } from '../text/case.js';
import { removeEscapes } from '../text/characters.js';
import { createNode, type GeoNode, type KnnNode, type QueryNode, type ShapeNode, type TagValue } from './ast.js';
import { parseAttributes } from './attributes.js';
import type { Lexer } from './lexer.js';

/** FT.EXPLAIN numbers the relations in this order. */
export const RELATIONS: readonly ShapeNode['relation'][] = ['CONTAINS', 'WITHIN', 'DISJOINT', 'INTERSECTS'];
const UNITS: readonly GeoNode['unit'][] = ['m', 'km', 'mi', 'ft'];

interface Bound {
  /** NaN for a parameter that is not a number. */
  readonly value: number;
  readonly isExclusive: boolean;
  readonly text: string;
  readonly parameter: string | null;
}

const LOWEST: Bound = { value: Number.NEGATIVE_INFINITY, isExclusive: false, text: '', parameter: null };
const HIGHEST: Bound = { ...LOWEST, value: Number.POSITIVE_INFINITY };

/** Starts after the opening brace. */
export function parseTags(lexer: Lexer, field: string): QueryNode {
  const schema = findField(lexer.context.definition, field);
  const values: TagValue[] = [];
  do {
    const value = parseTag(lexer);
    if (schema?.type !== 'TAG' || !schema.caseSensitive) value.text = foldCase(value.text);
    values.push(value);
    // In dialect 1 the closing brace is optional, and does not end the list: `@f:{a}|b` is `@f:{a|b}`.
    while (lexer.isLegacy && lexer.is('}')) lexer.advance();
  } while (lexer.accept('|'));
  if (!lexer.isLegacy) lexer.expect('}');
  return createNode({ kind: 'tag', field, values });
}

function parseTag(lexer: Lexer): TagValue {
  const kind = lexer.is('pattern') ? lexer.patternKind : 'term';
  const standsAlone = lexer.is('pattern') || lexer.is('stop-word');
  const { profile, stopWords } = lexer.context;
  const dropsStopWords = lexer.isLegacy || !profile.searchTagsKeepStopWords;
  const { isParameter } = lexer;
  const isQuoted = lexer.is('phrase');
  const words = [standsAlone || isQuoted ? lexer.takeValue() : lexer.takeTerm()];
  while (!standsAlone && (lexer.isTerm() || lexer.is('phrase') || (words.length > 1 && lexer.is('stop-word')))) {
    // Search 2.10 drops the stop words after the second word.
    if (dropsStopWords && words.length > 1 && !lexer.isParameter && stopWords.has(foldCase(lexer.text)))
      lexer.advance();
    else words.push(lexer.takeValue());
  }
  const text = words.length === 1 ? words[0] : words.join(' ');
  if (isQuoted && profile.searchSingleQuotes) words[0] = words[0].replaceAll("\\'", "'");
  return { kind, text: kind === 'wildcard' ? text : removeEscapes(text), words, isParameter };
}

/** Starts after the opening bracket of a numeric range, a circle, a shape or a vector range. */
export function parseBrackets(lexer: Lexer, field: string): QueryNode {
  if (lexer.is('word') && !lexer.isLegacy) return parseNamedClause(lexer, field);
  const first = parseBound(lexer, true);
  if (!lexer.isLegacy && !first.isExclusive && lexer.accept(']')) return rangeNode(lexer, field, first, first);
  const second = parseBound(lexer, true);
  if (lexer.accept(']')) return rangeNode(lexer, field, first, second);
  if (!lexer.isLegacy && (first.isExclusive || second.isExclusive)) throw lexer.syntaxError();
  const bounds = [first, second, parseBound(lexer, lexer.isLegacy)];
  const [longitude, latitude, radius] = bounds.map((bound) => numberOf(lexer, bound));
  const unit = (lexer.isLegacy ? lexer.expect('word') : lexer.takeTermOrEmpty()).toLowerCase() as GeoNode['unit'];
  lexer.expect(']');
  if (!UNITS.includes(unit)) lexer.defer('Invalid GeoFilter unit');
  if (Math.abs(longitude) > 180 || Math.abs(latitude) > 90) lexer.defer('Invalid GeoFilter lat/lon');
  if (radius <= 0) lexer.defer('Invalid GeoFilter radius');
  return createNode({ kind: 'geo', field, longitude, latitude, radius, unit });
}

/** Starts at the operator of `@field >= 1`. */
export function parseComparison(lexer: Lexer, field: string): QueryNode {
  const { operator } = lexer;
  lexer.advance();
  const bound = { ...parseBound(lexer, false), isExclusive: operator.length === 1 };
  numberOf(lexer, bound);
  const range = rangeNode(lexer, field, operator[0] === '<' ? LOWEST : bound, operator[0] === '>' ? HIGHEST : bound);
  return operator === '!=' ? createNode({ kind: 'not', child: range }) : range;
}

export function parseMissing(lexer: Lexer): QueryNode {
  lexer.advance();
  lexer.expect('(');
  const { name: field, offset } = lexer.takeField();
  lexer.expect(')');
  const { definition, profile } = lexer.context;
  if (profile.searchErrorCodes && findField(definition, field)?.indexMissing === false)
    lexer.defer(`'ismissing' requires defining the field with 'INDEXMISSING' at offset ${offset} near ${field}`);
  return createNode({ kind: 'missing', field });
}

/** Starts after the arrow of `filter=>[KNN k @field $blob]`. */
export function parseKnn(lexer: Lexer, left: QueryNode | null): QueryNode {
  lexer.expect('[');
  const { offset } = lexer;
  const command = lexer.expect(lexer.isEmptyWord() ? 'phrase' : 'word');
  const countName = lexer.text;
  if (!lexer.is('parameter') && !(lexer.is('number') && isInteger(countName))) throw lexer.syntaxError();
  const isLiteral = lexer.is('number');
  lexer.advance();
  const named = lexer.takeField();
  const field = named.name;
  const parameter = lexer.text;
  const blob = takeParameter(lexer);
  // A missing vector is reported before a missing or invalid count.
  const count = isLiteral ? countName : lexer.parameter(countName);
  if (!isInteger(count, '+')) lexer.defer(`Invalid numeric value (${count}) for parameter \`${countName}\``);
  if (command.toUpperCase() !== 'KNN')
    throw new SearchError(`Syntax error: Expecting Vector Similarity command at offset ${offset} near ${command}`);
  const attributes: [string, string][] = [];
  let distanceName: string | null = null;
  while (distanceName === null && lexer.is('word')) {
    const name = lexer.takeValue();
    if (name.toUpperCase() === 'AS') distanceName = lexer.takeTerm();
    else attributes.push([name, lexer.takeTerm()]);
  }
  lexer.expect(']');
  lexer.checkType(named, 'VECTOR');
  const filter = left?.kind === 'all' ? null : left;
  const node = createNode({ kind: 'knn', field, blob, parameter, attributes, distanceName, k: Number(count), filter });
  if (lexer.accept('=>')) parseAttributes(lexer, node);
  (node as KnnNode).distanceName ??= `__${field}_score`;
  return node;
}

/** Parses `WITHIN $shape]` or `VECTOR_RANGE radius $blob]`. */
function parseNamedClause(lexer: Lexer, field: string): QueryNode {
  const { offset } = lexer;
  const name = lexer.takeValue();
  const argumentOffset = lexer.offset;
  const isShape = lexer.is('parameter');
  const argument = parseBound(lexer, false);
  if (isShape && lexer.accept(']')) {
    const relation = RELATIONS.find((candidate) => candidate === name.toUpperCase());
    if (relation !== undefined) return createNode({ kind: 'shape', field, relation, wkt: argument.text });
    throw new SearchError(`Syntax error: Expecting a geoshape predicate at offset ${argumentOffset}`);
  }
  const parameter = lexer.text;
  const blob = takeParameter(lexer);
  if (name.toUpperCase() !== 'VECTOR_RANGE')
    throw new SearchError(`Syntax error: expecting vector similarity range command at offset ${offset} near ${name}`);
  lexer.expect(']');
  const radius = numberOf(lexer, argument);
  return createNode({ kind: 'vector-range', field, blob, parameter, attributes: [], distanceName: null, radius });
}

function takeParameter(lexer: Lexer): string {
  if (!lexer.is('parameter')) throw lexer.syntaxError();
  return lexer.takeValue();
}

function parseBound(lexer: Lexer, mayBeExclusive: boolean): Bound {
  let isExclusive = false;
  let minuses = 0;
  do {
    if (mayBeExclusive && lexer.accept('(')) isExclusive = true;
    while (lexer.accept('-')) minuses++;
  } while (lexer.isLegacy && lexer.is('('));
  const allowsMinuses = lexer.isLegacy || !lexer.context.profile.searchRefusesMore;
  if (lexer.is('word') || (minuses > 1 && !allowsMinuses)) throw lexer.syntaxError();
  const parameter = lexer.isParameter ? lexer.text : null;
  const text = lexer.takeTerm();
  const isOpen = text[0] === '(';
  const value = parseNumber(isOpen ? text.slice(1) : text);
  // A literal is NaN only if it overflows or underflows.
  const number = parameter === null && Number.isNaN(value) ? Number(text) : value;
  return { value: minuses % 2 === 0 ? number : -number, isExclusive: isExclusive || isOpen, text, parameter };
}

function numberOf(lexer: Lexer, { value, text, parameter }: Bound): number {
  if (Number.isNaN(value)) lexer.defer(`Invalid numeric value (${text}) for parameter \`${parameter}\``);
  return value;
}

function rangeNode(lexer: Lexer, field: string, min: Bound, max: Bound): QueryNode {
  if (Number.isNaN(min.value)) lexer.defer(`Bad lower range: ${min.text}`);
  const isReversed = min !== max && max.parameter !== null && max.value === LOWEST.value && min.value > max.value;
  if (Number.isNaN(max.value) || (isReversed && lexer.context.profile.searchRefusesMore))
    lexer.defer(`Bad upper range: ${max.text}`);
  return createNode({
    kind: 'numeric',
    field,
    min: min.value,
    max: max.value,
    minExclusive: min.isExclusive,
    maxExclusive: max.isExclusive,
  });
}
