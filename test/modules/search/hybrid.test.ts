/** No real module with FT.HYBRID is available, so a model is the reference, for one server and for a cluster. */
import { Redis } from 'ioredis';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startCluster, startServer } from '../../../src/package/start.js';
import { startSearch } from './start.js';

const WORDS = ['red', 'tea', 'cup', 'pot', 'jar'];
const DOCS = Array.from({ length: 40 }, (_, n) => ({
  key: `d${n + 10}`,
  n,
  text: [n % 5, (n * n) % 3, (n >> 2) % 5, n % 2].slice(n % 3).map((word) => WORDS[word]),
  point: [(n * 7) % 11, 1 + (n % 4)],
}));
const blob = (point) => Buffer.from(new Float32Array(point).buffer);
const pairs = (flat) => flat.flatMap((name, i) => (i % 2 === 0 ? [[name, flat[i + 1]]] : []));
const run = (target, line, ...more) => target.command(...line.split(' ').filter(Boolean), ...more);
let server = null;
let cluster = null;
let proxy = null;

function connect(...args) {
  const client = new Redis(...args);
  return Object.assign(client, { command: client.call });
}

async function hybridOn(target, line) {
  const [, total, , rows] = await run(target, `FT.HYBRID i ${line} PARAMS 2 q`, blob([3, 2]));
  return { total, rows: rows.map((row) => Object.fromEntries(pairs(row))) };
}

async function everywhere(ask) {
  const answer = await ask(server);
  for (const target of [cluster.nodes[1], proxy]) expect(await ask(target)).toEqual(answer);
  return answer;
}

const hybrid = (line) => everywhere((target) => hybridOn(target, line));

async function scores(query) {
  const reply = await everywhere((target) => run(target, `FT.SEARCH i ${query} WITHSCORES NOCONTENT LIMIT 0 99`));
  return pairs(reply.slice(1)).map(([key, score]) => [key, Number(score)]);
}

beforeAll(async () => {
  const options = { modules: ['search'], clock: 'manual', config: { 'search-tie-order': 'key' } };
  server = await startServer(options);
  cluster = await startCluster({ ...options, replicas: 0, proxy: true });
  proxy = connect(cluster.proxy.url);
  const vector = 'VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC';
  for (const target of [server, proxy]) {
    await run(target, `FT.CREATE i SCHEMA t TEXT g TAG n NUMERIC SORTABLE v ${vector} L2 v AS c ${vector} COSINE`);
    for (const { key, n, text, point } of DOCS)
      await run(target, `FT.ADD i ${key} 1 FIELDS n ${n} g g${n % 2} t`, text.join(' '), 'v', blob(point));
  }
});
afterAll(async () => {
  proxy?.disconnect();
  await Promise.all([server?.close(), cluster?.close()]);
});

const VECTOR_CLAUSES = [
  ['', (docs) => docs.slice(0, 10)],
  ['KNN 2 K 30', (docs) => docs.slice(0, 30)],
  ['KNN 2 K 4 FILTER @g:{g1}', (docs) => docs.filter(({ n }) => n % 2).slice(0, 4)],
  ['FILTER 3 @n>33 POLICY ADHOC', (docs) => docs.filter(({ n }) => n > 33)],
  ['KNN 2 K 3 FILTER cups', (docs) => docs.filter(({ text }) => text.includes('cup')).slice(0, 3)],
  ['RANGE 2 RADIUS 5', (docs) => docs.filter(({ distance }) => distance <= 5)],
  ['RANGE 2 RADIUS 9 FILTER @n<20', (docs) => docs.filter(({ n, distance }) => n < 20 && distance <= 9)],
];

test.each([
  ['tea', 'BM25STD', 'RRF', 20, (rank) => 1 / (60 + rank)],
  ['red|jar', 'TFIDF', 'RRF 4 WINDOW 3 CONSTANT 0.5', 3, (rank) => 1 / (0.5 + rank)],
  ['none', 'BM25STD', 'LINEAR 0', 20, (_, score) => 0.7 * score],
  ['pot|cup', 'BM25STD.NORM', 'LINEAR 6 ALPHA 2 BETA 3 WINDOW 7', 7, (_, score, name) => score * { a: 2, b: 3 }[name]],
])('%s with %s and %s equals the model', async (query, scorer, fusion, window, share) => {
  const a = await scores(`${query} SCORER ${scorer}`);
  const nearest = DOCS.map((doc) => ({ ...doc, distance: (doc.point[0] - 3) ** 2 + (doc.point[1] - 2) ** 2 }));
  nearest.sort((x, y) => x.distance - y.distance);
  for (const [clause, select] of VECTOR_CLAUSES) {
    const b = select(nearest).map(({ key, distance }) => [key, 1 / (1 + distance)]);
    const model = Object.fromEntries(DOCS.map(({ key }) => [key, { __key: key, __score: 0 }]));
    for (const [name, list] of Object.entries({ a, b }))
      for (const [i, [key, score]] of list.slice(0, window).entries())
        Object.assign(model[key], { [name]: score, __score: model[key].__score + share(i + 1, score, name) });
    const rows = Object.values(model).filter((row) => row.__score > 0);
    rows.sort((x, y) => y.__score - x.__score);
    const printed = JSON.stringify(rows, (_, x) => (typeof x === 'number' ? `${Number(x.toPrecision(12))}` : x));
    const line = `SEARCH ${query} SCORER ${scorer} YIELD_SCORE_AS a VSIM @v $q ${clause} YIELD_SCORE_AS b`;
    const answer = await hybrid(`${line} COMBINE ${fusion} LIMIT 0 99`);
    expect(answer, clause).toEqual({ total: rows.length, rows: JSON.parse(printed) });
  }
});

test('the normalized scorers map the scores of BM25STD', async () => {
  const plain = await scores('tea|jar SCORER BM25STD');
  for (const [scorer, map] of [
    ['NORM', (score) => score / plain[0][1]],
    ['TANH', (score) => Math.tanh(score / 4)],
    ['TANH BM25STD_TANH_FACTOR 9', (score) => Math.tanh(score / 9)],
  ])
    expect(await scores(`tea|jar SCORER BM25STD.${scorer}`)).toEqual(plain.map(([key, score]) => [key, map(score)]));
});

test('steps run on the fused rows', async () => {
  const all = 'SEARCH * VSIM @v $q COMBINE RRF 2 WINDOW 40';
  expect(await hybrid(all)).toMatchObject({ total: 40, rows: { length: 10 } });
  expect(await hybrid(`${all} LIMIT 0 0`)).toEqual({ total: 40, rows: [] });
  expect((await hybrid(`${all} LOAD 3 @__key AS k FILTER @n==7`)).rows).toEqual([{ k: 'd17', n: '7' }]);
  const sums = await hybrid(`${all} GROUPBY 1 @g REDUCE SUM 1 @n AS sum SORTBY 2 @sum DESC LIMIT 0 1`);
  expect(sums).toEqual({ total: 2, rows: [{ g: 'g1', sum: '400' }] });
  const { rows } = await hybridOn(proxy, `${all} LOAD * SORTBY 1 @n`);
  expect(rows[0]).toMatchObject({ g: 'g0', t: 'red red red red' });
});

test('total_results counts what FILTER keeps, whatever LIMIT returns', async () => {
  const all = '2 SEARCH * VSIM @v $q COMBINE RRF 2 WINDOW 40';
  expect(await hybrid(`${all} FILTER @n<15 LIMIT 0 2`)).toMatchObject({ total: 15, rows: { length: 2 } });
  expect((await hybrid(`${all} GROUPBY 1 @g FILTER @g=='g1'`)).total).toBe(1);
});

test('FT.PROFILE has both queries of each shard', async () => {
  const reply = await run(proxy, 'FT.PROFILE i HYBRID QUERY SEARCH tea VSIM @v $q PARAMS 2 q', blob([3, 2]));
  expect(reply[8][1].map((shard) => pairs(shard).map(([name]) => name))).toEqual(
    Array(3).fill(['Shard ID', 'SEARCH', 'VSIM']),
  );
});

test('a tag scores 0, and a cosine is mapped to the range from 0 to 1', async () => {
  const { rows } = await hybrid('SEARCH @g:{g0} YIELD_SCORE_AS a VSIM @c $q FILTER @n==0 YIELD_SCORE_AS b');
  expect([rows[0].a, Number(rows[0].b)]).toEqual(['0', expect.closeTo((1 + 2 / Math.sqrt(13)) / 2, 5)]);
});

test('WITHCURSOR opens a cursor for each query', async () => {
  const line = 'FT.HYBRID i SEARCH @n==1 VSIM @v $q FILTER @n==2 LOAD 1 @n WITHCURSOR PARAMS 2 q';
  const [, text, , vector] = await run(cluster.nodes[0], line, blob([0, 0]));
  expect(await run(cluster.nodes[1], `FT.CURSOR READ i ${text}`)).toEqual([[1, ['n', '1']], 0]);
  expect(await run(proxy, `FT.CURSOR READ i ${vector}`)).toEqual([[1, ['n', '2']], 0]);
});

test('documents that the user may not read take no rank', async () => {
  for (const node of [server, cluster.nodes[0]]) {
    await run(node, 'ACL SETUSER limited on >pw +@all ~d49');
    const client = connect(node.port, '127.0.0.1', { username: 'limited', password: 'pw' });
    onTestFinished(() => client.disconnect());
    const answer = await hybridOn(client, 'SEARCH * VSIM @v $q COMBINE RRF 2 CONSTANT 0');
    expect(answer).toEqual({ total: 1, rows: [{ __key: 'd49', __score: '2' }] });
    for (const line of ['GET i d10', 'MGET i d49 {d49}0', 'DEL i d10', 'ADD i d10 1 FIELDS a b'])
      await expect(run(client, `FT.${line}`)).rejects.toThrow('NOPERM');
  }
});

test.each([
  ['SEARCH * VSIM @t $q', 'Expected a VECTOR field'],
  ['SEARCH * VSIM @v $other', 'No such parameter'],
  ['SEARCH * VSIM v $q', 'needs a @field'],
  ['SEARCH * VSIM @v $q KNN 2 K 0', 'Invalid K value'],
  ['SEARCH * VSIM @v $q KNN 4 K 1 K 2', 'Duplicate K argument'],
  ['SEARCH * VSIM @v $q KNN 9 K 1', 'Expected arguments 9, but 6 were provided'],
  ['SEARCH * VSIM @v $q RANGE 4 RADIUS 1 EPSILON 0', 'Invalid EPSILON value'],
  ['3 SEARCH * VSIM @v $q', 'only two subqueries'],
  ['SEARCH * VSIM @v $q RANGE 0', 'RADIUS'],
  ['SEARCH * VSIM @v $q COMBINE RRF 2 ALPHA 1', 'Unknown argument `ALPHA` in RRF'],
  ['SEARCH * VSIM @v $q YIELD_SCORE_AS n', 'already exists in schema'],
  ['SEARCH * VSIM @v $q SORTBY 1 @x', 'not loaded nor in schema'],
  ['SEARCH * VSIM @v $q APPLY matched_terms()', 'not supported'],
  ['SEARCH *=>[KNN\t1\t@v\t$q] VSIM @v $q', 'not allowed'],
])('%s is refused', async (line, error) => {
  for (const target of [server, proxy]) await expect(hybridOn(target, line)).rejects.toThrow(error);
});

test.each([
  ['DIALECT 2', 'DIALECT is not supported'],
  ['LOAD 1 t', 'got: t in LOAD'],
  ['GROUPBY 0 REDUCE TOLIST 1 t', 'got: t in TOLIST'],
  ['LOAD 1 @t APPLY @__score', 'not loaded nor in pipeline: `__score`'],
  ['NOSORT SORTBY 1 @t', 'NOSORT is not allowed with SORTBY'],
  ['COMBINE LINEAR 2 BETA 1', 'Missing value for ALPHA'],
  ['FILTER 3 pot POLICY ADHOC_BF', 'POLICY: Invalid value'],
  ['FILTER pot=>{$weight:3}', 'Weight attributes are not allowed'],
])('only redis-8 refuses %s', (clause, error) => {
  const errors = ['valkey-9', 'redis-8'].map((profile) => {
    const { call } = startSearch(profile);
    call('FT.CREATE i SCHEMA t TEXT v VECTOR FLAT 6 TYPE UINT8 DIM 1 DISTANCE_METRIC L2');
    return call(`FT.HYBRID i SEARCH * VSIM @v $q ${clause} PARAMS 2 q a`).message;
  });
  expect(errors).toEqual([undefined, expect.stringContaining(error)]);
});

test('in redis-8, a warning names the query whose pattern has too many terms', () => {
  const { call } = startSearch('redis-8', 'search-max-prefix-expansions 1');
  call('FT.CREATE i SCHEMA t TEXT v VECTOR FLAT 6 TYPE UINT8 DIM 1 DISTANCE_METRIC L2');
  for (const word of ['teapot', 'teacup']) call(`HSET ${word} t ${word} v a`);
  const reply = call('FT.HYBRID i SEARCH teacup VSIM @v $q FILTER tea* PARAMS 2 q a');
  expect(reply[5]).toEqual(['Max prefix expansions limit was reached (VSIM)']);
});
