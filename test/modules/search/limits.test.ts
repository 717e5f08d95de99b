import { expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';

function start(schema = 't TEXT') {
  const server = new TestNode('loadmodule redisearch.so');
  const client = server.connect();
  client.cmd(`FT.CREATE i SCHEMA ${schema}`);
  return { server, client, usedBytes: () => server.node.runningModules.memoryBytes() };
}

test('with a full JavaScript heap, large queries and new definitions fail, and an index can be dropped', () => {
  const { server, client } = start();
  for (let i = 0; i < 20; i++) client.run('HSET', `k${i}`, 't', 'x'.repeat(30_000));
  server.host.process.heap.canAllocate = () => false;
  const lines = [
    'FT.AGGREGATE i * LOAD *',
    'FT.SEARCH i * RETURN 1 t',
    'FT.DICTADD d w',
    `FT.EXPLAIN i ${'b|'.repeat(5000)}c`,
  ];
  for (const line of lines) expect(client.cmd(line).slice(0, 99), line.slice(0, 20)).toMatch(/^-OOM .*heap/);
  expect(client.cmd('FT.SEARCH i * LIMIT 0 0')).toBe('*1\r\n:20\r\n');
  expect(client.run('HSET', 'large', 't', 'x'.repeat(100_000))).toBe(':1\r\n');
  expect(client.cmd('FT.SEARCH i *')).toMatch(/ran out of memory/);
  expect(client.cmd('FT.DROPINDEX i')).toBe('+OK\r\n');
});

test.each([
  ['TAG', ''],
  ['VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2', [1]],
])('many small JSON values are not read into a full JavaScript heap: %s', (type, value) => {
  const server = new TestNode('loadmodule redisearch.so', 'loadmodule rejson.so');
  const client = server.connect();
  client.cmd(`FT.CREATE i ON JSON SCHEMA $[*] AS f ${type}`);
  server.host.process.heap.canAllocate = (bytes) => bytes < 4 << 20;
  expect(client.run('JSON.SET', 'k', '$', JSON.stringify(Array(30_000).fill(value)))).toBe('+OK\r\n');
  expect(client.cmd('FT.SEARCH i * NOCONTENT')).toMatch(/ran out of memory/);
});

test('a query fails if the matches of a JSONPath do not fit in the JavaScript heap', () => {
  const server = new TestNode('loadmodule redisearch.so', 'loadmodule rejson.so');
  const client = server.connect();
  client.cmd('FT.CREATE i ON JSON SCHEMA $.t TAG');
  client.run('JSON.SET', 'k', '$', JSON.stringify(Array(40_000).fill(1)));
  server.host.process.heap.canAllocate = (bytes) => bytes < 1 << 20;
  expect(client.cmd('FT.SEARCH i * RETURN 1 $[*] DIALECT 3').slice(0, 99)).toMatch(/^-OOM .*heap/);
});

test('dictionaries and synonyms count in used_memory and are limited', () => {
  const { client, usedBytes } = start();
  const before = usedBytes();
  for (const line of ['FT.DICTADD d one two two', 'FT.SYNUPDATE i g one two', 'FT.SYNUPDATE i g one']) client.cmd(line);
  expect(usedBytes() - before).toBe(4 * 67 + 2 * 65);
  const terms = Array.from({ length: 65 }, (_, i) => `t${i}`);
  expect(client.run('FT.SYNUPDATE', 'i', 'g'.repeat(1 << 20), ...terms)).toMatch(/limited to 64 MiB/);
  for (const line of ['FT.DICTDEL d one two', 'FT.DROPINDEX i']) client.cmd(line);
  expect(usedBytes()).toBe(0);
});

test('WITHSUFFIXTRIE lowers the limit of a document', () => {
  const { client } = start('t TEXT WITHSUFFIXTRIE');
  client.run('HSET', 'k', 't', 'x'.repeat(1 << 20));
  expect(client.cmd('FT.INFO i')).toContain('1 MiB with WITHSUFFIXTRIE');
});

// The terms are those that RediSearch 2.10.5 shows.
test.each([
  ['SBSTEM', ['+run', 'run']],
  ['SYNONYM', ['~g']],
  ['PHONETIC', ['<RNNK']],
])('EXPANDER %s adds only its own kind of term', (name, terms) => {
  const { client } = start();
  client.cmd('FT.SYNUPDATE i g running');
  expect(client.cmd(`FT.EXPLAIN i running EXPANDER ${name}`).match(/\S+(?=\(expanded)/g)).toEqual(terms);
});

test('many neighbors or suggestions are not collected in a full JavaScript heap', () => {
  const { server, client } = start('v VECTOR FLAT 6 TYPE UINT8 DIM 1 DISTANCE_METRIC L2');
  for (let i = 0; i < 5000; i++) for (const line of [`HSET k${i} v a`, `FT.SUGADD s w${i} 1`]) client.cmd(line);
  server.host.process.heap.canAllocate = (bytes) => bytes < 100_000;
  for (const query of ['*=>[KNN 1 @v $q]', '@v:[VECTOR_RANGE 1 $q]'])
    expect(client.run('FT.SEARCH', 'i', query, ...'PARAMS 2 q a DIALECT 2'.split(' '))).toMatch(/^-OOM .*heap/);
  expect(client.cmd('FT.SUGGET s w MAX 5000').slice(0, 99)).toMatch(/^-OOM .*heap/);
  expect(client.cmd('FT.SUGGET s w MAX 1')).toBe('*1\r\n$2\r\nw0\r\n');
});
