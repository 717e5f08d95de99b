/** Parses the arguments of FT.SEARCH. */
import { Arguments, checkArity, fail, toInteger } from '../arguments.js';
import { parseNumber } from '../number-text.js';
import { createQueryOptions, type QueryOptions, readQueryOption } from '../execution/query-options.js';
import { METERS } from '../execution/ranges.js';
import { createNode, type GeoNode, type QueryNode } from '../query/ast.js';
import type { Search } from '../search.js';
import { Highlighting } from '../text/highlight.js';

export interface SearchPlan {
  readonly query: QueryOptions;
  offset: number;
  count: number;
  sortBy: string | null;
  /** 1 for ASC, -1 for DESC, and 0 without SORTBY. */
  direction: number;
  /** RETURN: the field or path for each name in the reply. */
  returned: Map<string, string> | null;
  /** LOAD: further names for SORTBY and the reply, such as `__key`. */
  loaded: string[];
  highlighting: Highlighting | null;
  noContent: boolean;
  /** In a cluster, only these hits get their fields. Default: all. */
  loadedKeys?: ReadonlySet<string>;
  withScores: boolean;
  explainScore: boolean;
  withPayloads: boolean;
  withSortKeys: boolean;
}

class PlanArguments extends Arguments {
  hasEmptyNumber = false;

  /** A number of FILTER or GEOFILTER. An empty one is 0 in dialect 1, which a later argument may select. */
  numberText(): string {
    const text = this.next();
    this.hasEmptyNumber ||= text === '';
    return text || '0';
  }
}

export function parseSearch(search: Search, args: readonly string[]): SearchPlan {
  checkArity(args, 3);
  const max = search.limit('search-max-search-results');
  const plan: SearchPlan = {
    query: createQueryOptions(search, args[2]),
    offset: 0,
    count: Math.min(10, max),
    sortBy: null,
    direction: 0,
    returned: null,
    loaded: [],
    highlighting: null,
    noContent: false,
    withScores: false,
    explainScore: false,
    withPayloads: false,
    withSortKeys: false,
  };
  const reader = new PlanArguments(args, 3);
  while (!reader.done) {
    if (reader.accept('LIMIT')) readLimit(reader, plan, max);
    else if (reader.accept('ADDSCORES')) fail('ADDSCORES is not supported on FT.SEARCH');
    else if (!readOption(reader, plan) && !readQueryOption(reader, plan.query)) {
      fail(`Unknown argument \`${args[reader.at]}\` at position ${reader.at - 2} for <main>`);
    }
  }
  if (reader.hasEmptyNumber && plan.query.dialect > 1) fail('Numeric/Geo filter value/s cannot be empty');
  if (plan.count === 0 && plan.offset > 0 && search.context.engine.profile.searchRefusesMore)
    fail('The `offset` of the LIMIT must be 0 when `num` is 0');
  if (plan.explainScore && !plan.withScores) fail('EXPLAINSCORE must be accompanied with WITHSCORES');
  plan.noContent ||= plan.returned?.size === 0;
  return plan;
}

function readOption(reader: PlanArguments, plan: SearchPlan): boolean {
  if (reader.accept('RETURN')) readReturn(new Arguments(reader.list('RETURN'), 0), (plan.returned ??= new Map()));
  else if (reader.accept('SORTBY')) {
    if (plan.sortBy !== null) fail('Multiple SORTBY steps are not allowed');
    plan.sortBy = reader.next('Bad SORTBY arguments');
    plan.direction = !reader.accept('ASC') && reader.accept('DESC') ? -1 : 1;
    if (reader.accept('MAX')) fail('SORTBY MAX is not supported by FT.SEARCH');
  } else if (reader.accept('LOAD')) {
    for (const name of reader.list('LOAD')) plan.loaded.push(name[0] === '@' ? name.slice(1) : name);
  } else if (reader.accept('NOCONTENT')) plan.noContent = true;
  else if (reader.accept('WITHSCORES')) plan.withScores = true;
  else if (reader.accept('EXPLAINSCORE')) plan.explainScore = true;
  else if (reader.accept('WITHPAYLOADS')) plan.withPayloads = true;
  else if (reader.accept('WITHSORTKEYS')) plan.withSortKeys = true;
  else if (reader.accept('FILTER')) plan.query.filters.push(readFilter(reader));
  else if (reader.accept('GEOFILTER')) plan.query.filters.push(readGeoFilter(reader));
  else if (reader.accept('HIGHLIGHT')) {
    reader.at = (plan.highlighting ??= new Highlighting()).parseHighlight(reader.args, reader.at);
  } else if (reader.accept('SUMMARIZE')) {
    reader.at = (plan.highlighting ??= new Highlighting()).parseSummarize(reader.args, reader.at);
  } else return reader.accept('WITHCOUNT') || reader.accept('WITHOUTCOUNT'); // an exact count satisfies both
  return true;
}

function readLimit(reader: Arguments, plan: SearchPlan, max: number): void {
  if (reader.left < 2) fail('LIMIT requires two arguments');
  plan.offset = toInteger(reader.next());
  plan.count = toInteger(reader.next());
  if (!(plan.offset >= 0 && plan.count >= 0)) fail('LIMIT needs two numeric arguments');
  if (plan.count > max) fail(`LIMIT exceeds maximum of ${max}`);
  if (plan.offset > max) fail(`OFFSET exceeds maximum of ${max}`);
}

function readReturn(list: Arguments, returned: Map<string, string>): void {
  while (!list.done) {
    const path = list.next();
    const name = list.accept('AS') ? list.next('RETURN path AS name - must be accompanied with NAME') : path;
    if (name !== path && name.toUpperCase() === 'AS') fail('Alias for RETURN cannot be `AS`');
    if (!returned.has(name)) returned.set(name, path);
  }
}

function readFilter(reader: PlanArguments): QueryNode {
  if (reader.left < 3) fail('FILTER requires 3 arguments');
  const field = reader.next();
  const [min, minExclusive] = parseBound(reader.numberText(), 'lower');
  const [max, maxExclusive] = parseBound(reader.numberText(), 'upper');
  return createNode({ kind: 'numeric', field, min, max, minExclusive, maxExclusive });
}

function parseBound(text: string, side: string): [value: number, isExclusive: boolean] {
  const digits = text.startsWith('(') ? text.slice(1) : text;
  const value = parseNumber(digits);
  return Number.isNaN(value) ? fail(`Bad ${side} range: ${digits}`) : [value, digits !== text];
}

function readGeoFilter(reader: PlanArguments): QueryNode {
  if (reader.left < 5) fail('GEOFILTER requires 5 arguments');
  const field = reader.next();
  const [longitude, latitude, radius] = ['<lon>', '<lat>', '<radius>'].map((name) =>
    new Arguments([reader.numberText()], 0).double(name),
  );
  const spelled = reader.next();
  const unit = spelled.toLowerCase() as GeoNode['unit'];
  if (!Object.hasOwn(METERS, unit)) fail(`Unknown distance unit ${spelled}`);
  if (Math.abs(longitude) > 180 || Math.abs(latitude) > 90) fail('Invalid GeoFilter lat/lon');
  if (radius <= 0) fail('Invalid GeoFilter radius');
  return createNode({ kind: 'geo', field, longitude, latitude, radius, unit });
}
