/** The data and the random commands of search-language.mjs. A test replays a recorded sample of them. */
import { seeded } from '../../golden/seeded.mjs';
import { decodeTagged } from '../../support/resp.mjs';
import { choices, mutate, PARAMS, queryOf, SCHEMA } from './search-queries.mjs';

const PROSE = 'dog Dogs cat running runs the of river mountains x 42 caf\xc3\xa9 yellow under stone'.split(' ');
const TEXTS = 12;

export function setUpCommands() {
  const { below, pick, some } = choices(seeded(1));
  const prose = (max) => some(max, (i) => (i ? pick(' ', ' ', ' ', ', ', '.  ', '-') : '') + pick(...PROSE)).join('');
  const schema = (path) =>
    ['t TEXT', 'g TAG SORTABLE', 'n NUMERIC SORTABLE', 'm NUMERIC', 'o NUMERIC'].map((field) => path(field[0]) + field);
  const rows = Array.from({ length: 14 }, () => ({
    t: pick('Red dog', 'cat', 'dogs', '12'),
    g: pick('a', 'B', 'a,c'),
    n: 1 + below(5),
    // Below 10, because the real module compares numbers as text after LOAD *.
    m: (1 + below(39)) / 4,
    ...pick({}, { o: 1 + below(3) }),
  }));
  return [
    ['FT.CREATE', 'queries', 'PREFIX', '1', 'query:', 'SCHEMA', ...SCHEMA],
    'FT.SYNUPDATE queries pets dog cats'.split(' '),
    'FT.CREATE texts PREFIX 1 text: SCHEMA t TEXT u TEXT'.split(' '),
    `FT.CREATE hashes PREFIX 1 hash: SCHEMA ${schema(() => '').join(' ')}`.split(' '),
    `FT.CREATE json ON JSON SCHEMA ${schema((name) => `$.${name} AS `).join(' ')}`.split(' '),
    ...Array.from({ length: TEXTS }, (_, i) => ['HSET', `text:${i}`, 't', prose(60) + pick('', '.'), 'u', prose(9)]),
    ...rows.map((row, i) => ['HSET', `hash:${i}`, ...Object.entries(row).flat().map(String)]),
    ...rows.map((row, i) => ['JSON.SET', `json:${i}`, '$', JSON.stringify(row)]),
  ];
}

function explain(random) {
  const { pick } = choices(random);
  const dialect = pick(1, 1, 2, 2, 3, 4);
  const query = queryOf(random, { dialect });
  const options = [...pick([], ['VERBATIM']), ...(query.includes('$') ? PARAMS : []), 'DIALECT', dialect];
  return [pick('FT.EXPLAIN', 'FT.EXPLAINCLI'), 'queries', pick(query, query, mutate(random, query)), ...options];
}

function highlight(random) {
  const { below, pick, some } = choices(random);
  const maybe = (...args) => pick([], args);
  const fields = maybe('FIELDS', ...pick([1, 't'], [2, 't', 'u']));
  const tags = ['HIGHLIGHT', ...fields, ...maybe('TAGS', '[', ']')];
  const sizes = [...maybe('LEN', 1 + below(9)), ...maybe('FRAGS', 1 + below(3))];
  const summary = ['SUMMARIZE', ...fields, ...sizes, ...maybe('SEPARATOR', '|')];
  const terms = new Set(some(3, () => pick('dog', 'cat', 'run', 'riv*', '%yelow%', 'stone')));
  const options = [...pick(tags, summary, [...tags, ...summary]), 'INKEYS', 1, `text:${below(TEXTS)}`];
  return ['FT.SEARCH', 'texts', [...terms].join(pick(' ', '|')), 'RETURN', 2, 't', 'u', ...options];
}

function expression(random) {
  const { below, pick, some, oneOf } = choices(random);
  const time = () => below(2e9);
  const timeFormat = () => some(4, () => `%${pick(...'aAbBcCdDeFgGHIjklmMprRSTuUVwWyYzZ%', '-d', '^b')}`).join(' ');
  const dateFormat = pick('%FT%TZ', '%d %b %y', '%c', '%Y %j', '%D %r', '%Y%m%d', '%s', '%Y-%m', '%Y %W %a', '%F %z');
  const any = (depth) =>
    oneOf(
      () => number(depth),
      () => text(depth),
      () => pick('NULL', `split(${text(depth)})`),
    );
  const operand = (make, depth) => (random() < 0.05 ? any : make)(depth - 1);
  function number(depth) {
    if (depth <= 0) return pick('0', '1', '2', '-3', '2.5', '1e3', '@n', '@m');
    const [x, s] = [() => operand(number, depth), () => operand(text, depth)];
    return oneOf(
      () => `${x()} ${pick(...'+-*/%^')} ${x()}`,
      () => `${x()} ${pick('<', '<=', '>', '>=', '==', '!=', '&&', '||')} ${x()}`,
      () => `${s()} ${pick('<', '==', '!=')} ${s()}`,
      () => `${pick('', '!', 'abs', 'ceil', 'floor', 'sqrt', 'log', 'log2', 'exp', 'to_number')}(${x()})`,
      () => pick(`${pick('contains', 'startswith')}(${s()}, ${s()})`, `strlen(${s()})`, 'exists(@o)'),
      () => `${pick(...'minute hour day month year dayofweek dayofmonth dayofyear monthofyear'.split(' '))}(${time()})`,
      () => `parsetime(timefmt(${time()}, '${dateFormat}'), '${dateFormat}')`,
      () => `geodistance(${pick('"1,2"', '@n, @m')}, ${pick('"-73.9 40.7"', `${below(180)}, ${below(80)}`)})`,
    );
  }
  function text(depth) {
    if (depth <= 0) return pick('@t', '@g', '""', '"a"', "'12'", '"a, B,,c"', '"it\\\'s"');
    return oneOf(
      () => `${pick('upper', 'lower')}(${operand(text, depth)})`,
      () => `substr(${operand(text, depth)}, ${below(7) - 3}, ${below(7) - 2})`,
      () => `format("%s%%:%s", ${any(depth - 1)}, ${any(depth - 1)})`,
      // For a computed string, the real module returns an arbitrary value.
      () => `to_str(${pick('@t', '@m', 'NULL', `0 + ${number(depth - 1)}`)})`,
      () => `timefmt(${time()}, "${timeFormat()}")`,
    );
  }
  const source = any(1 + below(3));
  const step = ['APPLY', random() < 0.15 ? mutate(random, source) : source, 'AS', 'x'];
  return ['FT.AGGREGATE', 'hashes', '*', 'LOAD', 3, 't', 'm', 'o', 'LIMIT', below(14), 1, ...step];
}

function aggregate(random) {
  const { below, pick, some, oneOf } = choices(random);
  const counted = (args) => [args.length, ...args];
  const properties = () => [...new Set(some(2, () => pick('@t', '@g', '@n', '@m', '@o')))];
  const sortBy = (names) => ['SORTBY', ...counted(names.flatMap((name) => [name, ...pick([], ['ASC'], ['DESC'])]))];
  const limit = () => ['LIMIT', below(3), 1 + below(12)];
  const step = () =>
    oneOf(
      () => ['LOAD', ...counted(pick(properties(), ['__key'], [pick('t', '$.m'), 'AS', 'y']))],
      () => ['APPLY', pick('@n * 2', 'split(@g)', 'upper(@g)', '@n / 3', '@m + 0'), 'AS', 'x'],
      () => ['FILTER', pick('@n > 2', '@g != "a"', '@n == 9')],
      () => [...sortBy(properties()), ...pick([], ['MAX', 1 + below(12)])],
      limit,
    );
  const reducer = () =>
    pick(
      ['COUNT', 0],
      [pick('SUM', 'AVG', 'MIN', 'MAX', 'STDDEV'), 1, pick('@n', '@m', 'o', '@t')],
      [pick('COUNT_DISTINCT', 'TOLIST', 'FIRST_VALUE'), 1, properties()[0]],
      ['FIRST_VALUE', 4, properties()[0], 'BY', pick('@n', '@m', '@t'), pick('ASC', 'DESC')],
      pick(['QUANTILE', 2, '@m', pick(0, 0.25, 0.5, 0.9, 1)], ['RANDOM_SAMPLE', 2, '@o', 20]),
    );
  const steps = [...pick([], [], [], ['ADDSCORES'], ['LOAD', '*']), ...some(3, step).flat()];
  if (random() < 0.6) {
    const names = pick([], properties(), properties(), steps.includes('x') ? ['@x'] : ['@g']);
    const reductions = some(3, (i) => ['REDUCE', ...reducer(), ...pick([], ['AS', `r${i}`])]).flat();
    // Groups have no defined order until they are sorted by all of their properties.
    steps.push('GROUPBY', ...counted(names), ...reductions, ...(names.length > 0 ? sortBy(names) : []));
    steps.push(...pick([], [], limit()));
  }
  const cursor = random() < 0.1 ? ['WITHCURSOR', 'COUNT', 20] : [];
  return ['FT.AGGREGATE', pick('hashes', 'json'), pick('*', '*', 'dog', '@n:[2 4]'), ...steps, ...cursor];
}

export const GENERATORS = { explain, highlight, expression, aggregate };

/** The reply without what is not defined: the sign of NaN, and the order within TOLIST and LOAD *. */
export function normalize(args, frame) {
  const rowDepth = (frame.includes('+extra_attributes') ? 3 : 1) + Number(args.includes('WITHCURSOR'));
  function visit(value, depth) {
    if (!Array.isArray(value)) return value.replace(/-(?=nan)/gi, '');
    const [type, ...items] = value.map((item) => visit(item, depth + 1));
    if (depth > rowDepth && args.includes('TOLIST')) items.sort();
    if (depth !== rowDepth || args[4] !== '*') return [type, ...items];
    return [type, ...items.flatMap((name, i) => (i % 2 === 0 ? [[name, items[i + 1]]] : [])).sort()];
  }
  return visit(decodeTagged(frame), 0);
}
