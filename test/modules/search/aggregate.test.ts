/** FT.AGGREGATE in the profiles. No real Search 8 is available, so the expected values are written out. */
import { describe, expect, test } from 'vitest';
import { startSearch } from './start.js';

function start(profile: string, ...conf: string[]) {
  const search = startSearch(profile, ...conf);
  search.call('FT.CREATE i SCHEMA river TAG SORTABLE km NUMERIC SORTABLE depth NUMERIC');
  for (const [i, river] of ['elbe', 'oder', 'elbe', 'elbe', 'oder'].entries())
    search.call(`HSET lock:${i} river ${river} km ${10 * i}${i % 2 === 0 ? ` depth ${i + 2}` : ''}`);
  return search;
}

const older = start('valkey-9');
const newer = start('redis-8', 'search-enable-unstable-features yes');
const outcome = (reply) => reply.message ?? reply;

test.each([
  ['5*2^3', '1000', '40'],
  ['2^3^2', '64', '512'],
  ['36/3^2+1', '145', '5'],
  ['-7/0', 'nan', '-inf'],
  ['7.5%2', '1', '1.5'],
  ["case(@km>5,@km+'x','near')", 'near', 'near'],
  ['case(exists(@river),case(NULL,1,2),3)', '2', '2'],
])('%s is %s, and %s in redis-8', (expression, ...expected) => {
  const values = [older, newer].map(({ call }) =>
    call(`FT.AGGREGATE i * LIMIT 0 1 APPLY ${expression} AS x`)[1].at(-1),
  );
  expect(values).toEqual(expected);
});

test('timefmt gives null for a result of 1,024 bytes', () => {
  const year = (padding: number) =>
    older.call(`FT.AGGREGATE i * APPLY timefmt(0,'${'-'.repeat(padding)}%Y') AS x`)[1][1];
  expect([year(1019).length, year(1020)]).toEqual([1023, null]);
});

test('the FILTER of an index follows the precedence of the profile', () => {
  const counts = ['valkey-9', 'redis-8'].map((profile) => {
    const { call } = start(profile);
    call('FT.CREATE f FILTER @km>=5*2^2 SCHEMA km NUMERIC');
    return call('FT.SEARCH f * LIMIT 0 0')[0];
  });
  expect(counts).toEqual([0, 3]);
});

test.each([
  ['SUM 1 @depth', ['6', '0'], ['6', 'nan']],
  ['MIN 1 @depth', ['2', '0'], ['2', 'inf']],
  ['MAX 1 @depth', ['4', '0'], ['4', '-inf']],
  ['AVG 1 @depth', ['2', '0'], ['3', 'nan']],
  ['QUANTILE 2 @depth 1', ['4', '0'], ['4', 'nan']],
])('REDUCE %s with few numbers and with none', (reducer, ...expected) => {
  const line = `FT.AGGREGATE i @km:[0\t30] GROUPBY 1 @river REDUCE ${reducer}`;
  const results = [older, newer].map(({ call }) =>
    call(line)
      .slice(1)
      .map((row) => row[3]),
  );
  expect(results).toEqual(expected);
});

test.each([
  ['WITHCOUNT', 5, 5],
  ['WITHCOUNT LIMIT 1 2', 5, 2],
  ['WITHCOUNT FILTER @km>=20 LIMIT 0 1', 3, 1],
  ['WITHCOUNT GROUPBY 1 @km FILTER @km>0 LIMIT 0 1', 4, 1],
  ['WITHCOUNT SORTBY 0 MAX 4', 5, 4],
  ['LIMIT 0 2', 1, 2],
  ['LIMIT 0 0 SORTBY 1 @km MAX 2', 5, 0],
])('in redis-8, %s counts %i and returns %i rows', (steps, total, length) => {
  const [count, ...rows] = newer.call(`FT.AGGREGATE i * ${steps}`);
  expect([count, rows.length]).toEqual([total, length]);
});

test('in RESP3, redis-8 counts the rows of the whole reply', () => {
  const totals = ['valkey-9', 'redis-8'].map((profile) => {
    const { call, raw } = start(profile);
    call('HELLO 3');
    return ['', ' WITHCURSOR COUNT 2'].map((more) => raw(`FT.AGGREGATE i *${more}`).split('\r\n:')[1][0]);
  });
  expect(totals).toEqual([
    ['1', '1'],
    ['5', '2'],
  ]);
});

test.each([
  ['APPLY strlen()', "Function 'strlen' expects 1 arguments, but got 0"],
  ['FILTER 0 APPLY geodistance(1)', "Function 'geodistance' expects between 2 and 4 arguments, but got 1"],
  ['LOAD 1 depth APPLY @depth', 'consider using EXISTS if applicable for depth'],
  ['APPLY @river*2', 'SEARCH_NUMERIC_VALUE_INVALID'],
  ['LOAD river', 'Expected number of fields or `*`'],
  ['LIMIT 3 0', 'must be 0 when `num` is 0'],
  ['LIMIT 1000001 1', 'OFFSET exceeds maximum of 1000000'],
  ['WITHCURSOR WITHCOUNT', 'WITHCOUNT and WITHCURSOR together'],
  ['RETURN 1 km', 'RETURN is not supported on FT.AGGREGATE'],
  ['FORMAT EXPAND DIALECT 3', 'only supported with RESP3'],
  ['GROUPBY 0 REDUCE COLLECT 2 FIELDS 0', 'FIELDS count must be in'],
  ['GROUPBY 0 REDUCE COLLECT 3 LIMIT 0 1', 'COLLECT needs FIELDS'],
  ['GROUPBY 0 REDUCE COLLECT 3 FIELDS * DISTINCT', 'Unknown argument `DISTINCT`'],
])('redis-8 refuses %s', (steps, error) => {
  expect(outcome(newer.call(`FT.AGGREGATE i * ${steps}`))).toContain(error);
});

test('WITHSORTKEYS and NOCONTENT shape the rows', () => {
  const line = 'FT.AGGREGATE i * WITHSORTKEYS SORTBY 2 @km DESC MAX 2';
  expect(older.call(line)).toEqual([5, '#40', ['km', '40'], '#30', ['km', '30']]);
  expect(older.call(`${line} NOCONTENT`)).toEqual([5, '#40', '#30']);
});

describe('COLLECT', () => {
  const collect = (args: string, { call } = newer) =>
    outcome(
      call(`FT.AGGREGATE i @river:{elbe} GROUPBY 1 @river REDUCE COLLECT ${args.split(' ').length} ${args} AS c`),
    );

  test.each([
    ['FIELDS 2 @km @depth', ['km 0 depth 2', 'km 20 depth 4', 'km 30']],
    ['FIELDS 1 @km SORTBY 2 @depth DESC', ['km 20', 'km 0', 'km 30']],
    ['FIELDS * SORTBY 2 @km DESC LIMIT 1 1', ['river elbe km 20']],
  ])('%s', (args, entries) => {
    expect(collect(args)[1][3].map((entry) => entry.join(' '))).toEqual(entries);
  });

  test('needs search-enable-unstable-features', () => {
    expect(collect('FIELDS *', older)).toContain('search-enable-unstable-features');
  });
});

describe.each(['redis-7.0', 'redis-8'])('JSON arrays in dialect 3 under %s', (profile) => {
  const { call, raw } = startSearch(profile);
  call('FT.CREATE j ON JSON SCHEMA $.crew[*] AS crew TAG SORTABLE $.legs[*] AS legs NUMERIC SORTABLE');
  call('JSON.SET a $ {"crew":["Ida","Max"],"legs":[10,2]}');
  call('JSON.SET b $ {"crew":["Ida","Uwe"],"legs":[9,5.5]}');
  call('JSON.SET c $ {"crew":["Ida","Max"],"legs":[11]}');
  const rows = (steps: string) => call(`FT.AGGREGATE j * ${steps} DIALECT 3`).slice(1).map(String);

  test('GROUPBY uses all elements of a SORTABLE field', () => {
    expect(rows('GROUPBY 1 @crew REDUCE SUM 1 @legs AS n')).toEqual([
      'crew,["Ida","Max"],n,21',
      'crew,["Ida","Uwe"],n,9',
    ]);
  });

  test('SORTBY and expressions use the first element, as in the real module', () => {
    expect(rows('SORTBY 1 @legs APPLY @legs+1 AS n')).toEqual([
      'legs,[9,5.5],n,10',
      'legs,[10,2],n,11',
      'legs,11,n,12',
    ]);
    expect(rows('LOAD 3 $.crew[*] AS x APPLY upper(@x) AS y')[1]).toBe('x,["Ida","Uwe"],y,IDA');
  });

  test('FORMAT EXPAND keeps the types', () => {
    call('HELLO 3');
    const reply = raw('FT.AGGREGATE j * SORTBY 1 @legs MAX 1 APPLY @legs/2 AS h FORMAT EXPAND DIALECT 3');
    expect(reply).toContain('legs\r\n*2\r\n:9\r\n,5.5\r\n$1\r\nh\r\n,4.5\r\n');
  });
});
