/** Queries, highlighting, expressions, aggregations and cursors, through the commands. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { GENERATORS, normalize, setUpCommands } from '../../conformance/modules/search-language-cases.mjs';
import { decode } from '../../support/resp.mjs';
import { TestNode } from '../../support/test-node.js';

const RECORDED = readFileSync(new URL('../../golden/modules/search-language.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line));

const bytesOf = (args: string[]) => args.map((arg) => Buffer.from(arg, 'latin1'));

function start() {
  const node = new TestNode('loadmodule redisearch.so', 'loadmodule rejson.so');
  const client = node.connect();
  for (const args of setUpCommands()) client.runBytes(bytesOf(args));
  const call = (line: string, ...rest: string[]) => decode(client.runBytes([...line.split(' '), ...rest]));
  return { node, client, call };
}

const shared = start();

test.each(Object.keys(GENERATORS))('the recorded %s commands get the replies of the real module', (generator) => {
  const client = shared.node.connect();
  const cases = RECORDED.filter(([name]) => name === generator);
  expect(cases.length).toBeGreaterThan(100);
  for (const [, protocol, args, reply] of cases) {
    client.cmd(`HELLO ${protocol}`);
    expect(normalize(args, client.runBytes(bytesOf(args))), args.join(' ')).toEqual(reply);
  }
});

// The real module explains both forms alike.
test.each([
  [1, '-x (y)', '-(x y)'],
  [1, '-x -y', '(-x) (-y)'],
  [1, '~x -y', '~(x (-y))'],
  [1, '@t:x|y', '@t:(x|y)'],
  [1, '@t:x y*', '(@t:x) y*'],
  [1, '@g:{x} y|z', '@g:{x} (y|z)'],
  [2, '-x y', '(-x) y'],
  [2, '-x y*', '-(x y*)'],
  [2, '@t:x|y', '(@t:x)|y'],
  [2, '@t:x y*', '@t:(x y*)'],
  [2, '@g:{x} y|z', '(@g:{x} y)|z'],
])('dialect %i reads %s as %s', (dialect, query, meaning) => {
  const explain = (text: string) => shared.call('FT.EXPLAIN queries', text, 'DIALECT', String(dialect));
  expect(explain(query)).toBe(explain(meaning));
});

test.each([
  ['abs()', 'Invalid number of arguments for fabs'],
  ['sqrt(1,2)', 'Invalid number of arguments for sqrt'],
  ['split()', 'Invalid number of arguments for split'],
  ['timefmt()', "Invalid arguments for function 'time'"],
  ['upper()', "Invalid arguments for function 'upper'"],
])('%s fails with the text of the real module', (expression, error) => {
  expect(shared.call('FT.AGGREGATE hashes * APPLY', expression).message).toBe(error);
});

test.each([
  ['"1", "2", "3,4"', '314371.93'],
  ['"1,2", "3", "4"', '314371.93'],
  ['"1,2", "3,4", 5', '314371.93'],
  ['1, 2, "3,4", 5', '314371.93'],
  ['1, "1,2"', 'nan'],
  ['"12", "1,2"', 'nan'],
  ['"1,2", "12"', 'nan'],
  ['"1,2", "-7319 40.7"', '12330497.36'],
  ['1, 2, "a", 4', 'Invalid geo string'],
])('geodistance(%s) gives %s', (args, result) => {
  const reply = shared.call('FT.AGGREGATE hashes * LIMIT 0 1 APPLY', `geodistance(${args})`, 'AS', 'x');
  expect(reply.message ?? reply[1][1]).toBe(result);
});

describe('limits', () => {
  test.each([
    ['parentheses', '('.repeat(50_000), 'nested more than 256'],
    ['negations', `${'-'.repeat(50_000)}x`, 'nested more than 256'],
    ['words', 'a '.repeat(250_001), 'more than 250000 words'],
    ['copies of a parameter', `@g:{${'$p|'.repeat(999)}x}`, 'longer than 8388608 bytes'],
  ])('a query with too many %s is refused', (_, query, error) => {
    const reply = shared.call('FT.SEARCH queries', query, 'DIALECT', '2', 'PARAMS', '2', 'p', 'x'.repeat(10_000));
    expect(reply.message).toContain(error);
  });

  const LARGE = `APPLY "${'x'.repeat(200_000)}" AS x`;
  test.each([
    ['deep nesting', `APPLY ${'!'.repeat(50_000)}1`, 'nested more than 256'],
    ['too many steps', `${'FILTER 1 '.repeat(1025)}ADDSCORES`, '1024 steps'],
    ['too much source', `${LARGE} ${LARGE}`, '262144 bytes of expressions'],
    ['a huge string', `${LARGE} APPLY format("${'%s'.repeat(5000)}"${',@x'.repeat(5000)})`, '256 MiB'],
    ['huge rows', LARGE + Array.from({ length: 200 }, (_, i) => ` APPLY @x AS x${i}`).join(''), '256 MiB'],
    [
      'huge groups',
      `${LARGE} APPLY split("${[...Array(2000).keys()]}") AS y GROUPBY 1 @y REDUCE TOLIST 1 x`,
      '256 MiB',
    ],
  ])('an aggregation with %s is refused', (_, steps, error) => {
    expect(shared.call(`FT.AGGREGATE hashes * ${steps}`).message).toContain(error);
  });

  test('the longest pipeline and a long chain of operators fit on the stack', () => {
    const steps = `APPLY ${'1+'.repeat(20_000)}1 AS x ${'FILTER 1 '.repeat(1022)}LIMIT 0 1`;
    expect(shared.call(`FT.AGGREGATE hashes * ${steps}`)).toEqual([1, ['x', '20001']]);
  });

  test('TIMEOUT ends a GROUPBY within the combinations of one row', () => {
    const { node, call } = start();
    let now = node.host.monotonicMs();
    node.host.monotonicMs = () => now++;
    const lists = `APPLY split("${'x,'.repeat(200)}") AS a APPLY @a AS b`;
    const reply = call(`FT.AGGREGATE hashes * LIMIT 0 1 ${lists} GROUPBY 2 @a @b TIMEOUT 50`);
    expect(reply.message).toBe('Timeout limit was reached');
  });

  test('highlighting with huge tags is refused', () => {
    expect(shared.call('FT.SEARCH texts dog HIGHLIGHT TAGS x', 'x'.repeat(9e6)).message).toContain('Cannot highlight');
  });
});

test.each([
  ['x y the | z', 'INTERSECT { x y z }'],
  ['x y the z | w', 'INTERSECT { x y UNION { z w } }'],
  ['@u:x y the z', 'INTERSECT { @u:INTERSECT { @u:x @u:y } z }'],
  ['"x y the z"', 'EXACT { x y z }'],
])('in dialect 1, a stop word ends a run of words outside quotes: %s', (query, plan) => {
  expect(shared.call('FT.EXPLAIN queries', query, 'VERBATIM', 'DIALECT', '1').trim().replace(/\s+/g, ' ')).toBe(plan);
});

describe('faults of the real module that are not copied', () => {
  test('an error in a later row fails the aggregation', () => {
    const reply = shared.call('FT.AGGREGATE hashes * SORTBY 1 @o MAX 20 APPLY @o+1');
    expect(reply.message).toBe('o: has no value, consider using EXISTS if applicable');
  });

  test('a union that starts with a stop word keeps all other words', () => {
    expect(shared.call('FT.EXPLAIN queries the|x|y VERBATIM DIALECT 2')).toBe('UNION {\n  x\n  y\n}\n');
  });

  test.each([
    ['hour', Date.UTC(2302, 5, 3, 7)],
    ['day', Date.UTC(2302, 5, 3)],
    ['month', Date.UTC(2302, 5)],
  ])('%s rounds down after 2100, which is not a leap year', (name, startAt) => {
    const call = `${name}(${Date.UTC(2302, 5, 3, 7, 30) / 1000})`;
    expect(shared.call(`FT.AGGREGATE hashes * LIMIT 0 1 APPLY ${call} AS x`)).toEqual([1, ['x', `${startAt / 1000}`]]);
  });

  test('exists of a missing property keeps an earlier error', () => {
    const reply = shared.call('FT.AGGREGATE hashes * LOAD 1 none APPLY', 'geodistance("a,2", "1,2") + exists(@none)');
    expect(reply.message).toBe('Invalid geo string');
  });

  test('QUANTILE without a fraction is an error', () => {
    expect(shared.call('FT.AGGREGATE hashes * GROUPBY 0 REDUCE QUANTILE 1 n').message).toContain('Bad arguments');
  });
});

test('matched_terms returns the words of the query that a document has', () => {
  const reply = shared.call('FT.AGGREGATE hashes cat|bird APPLY matched_terms() AS x LIMIT 0 1');
  expect(reply).toEqual([1, ['x', ['cat']]]);
});

describe('cursors', () => {
  const OPEN = 'FT.AGGREGATE hashes * LOAD 1 __key WITHCURSOR COUNT 4';

  test('a cursor returns each remaining document once, although the documents change', () => {
    const { call } = start();
    const [first, id] = call(OPEN);
    call('HSET hash:0 n 9');
    call('DEL hash:9');
    const [second] = call(`FT.CURSOR READ hashes ${id} COUNT 5`);
    const [third] = call(`FT.CURSOR READ hashes ${id}`);
    const rows = [first, second, third].flatMap((batch) => batch.slice(1));
    expect(rows).toEqual(Array.from({ length: 14 }, (_, i) => ['__key', `hash:${i}`]).toSpliced(9, 1));
    expect(call(`FT.CURSOR READ hashes ${id}`).message).toBe('Cursor not found');
  });

  test('each read restarts MAXIDLE', () => {
    const { node, call } = start();
    const [, id] = call(`${OPEN} MAXIDLE 1000`);
    const errors = [900, 900, 1100].map((ms) => {
      node.advance(ms);
      return call(`FT.CURSOR READ hashes ${id}`).message;
    });
    expect(errors).toEqual([undefined, undefined, 'Cursor not found']);
  });

  test('an index has at most 128 cursors, which end with it', () => {
    const { call } = start();
    const ids = Array.from({ length: 128 }, () => call(OPEN)[1]);
    expect(call(OPEN).message).toBe('Too many cursors allocated for index');
    expect(call(`FT.CURSOR DEL hashes ${ids[0]}`)).toBe('OK');
    expect(call(OPEN)[1]).toBeGreaterThan(0);
    call('FT.DROPINDEX hashes');
    expect(call(`FT.CURSOR DEL hashes ${ids[1]}`).message).toBe('Cursor does not exist');
  });

  test('the memory of all cursors is limited', () => {
    const { call } = start();
    const open = () => call(`FT.AGGREGATE hashes * APPLY "${'x'.repeat(250_000)}" WITHCURSOR COUNT 1`).message;
    expect(Array.from({ length: 40 }, open).at(-1)).toContain('Open cursors are limited to 256 MiB');
  });

  test('a cursor is valid only for its user, and until the key patterns change', () => {
    const { call } = start();
    const [, foreign] = call(OPEN);
    call('ACL SETUSER ann on nopass +@all ~hash:?');
    call('AUTH ann x');
    const [, own] = call(OPEN);
    expect(call(`FT.CURSOR READ hashes ${foreign}`).message).toBe('Cursor not found');
    expect(call(`FT.CURSOR READ hashes ${own}`)[1]).toBe(own);
    call('ACL SETUSER ann resetkeys ~hash:1');
    expect(call(`FT.CURSOR READ hashes ${own}`).message).toBe('Cursor not found');
  });
});
