/** Vector sets against a Map, and their limits. ../vectors/recorded.test.ts compares them with Redis. */
import { expect, test } from 'vitest';
import { writeFloat } from '../../../src/modules/vector-sets/commands/floats.js';
import { GraphLoader } from '../../../src/modules/vector-sets/graph-loader.js';
import { VECTOR_SET_TYPE } from '../../../src/modules/vector-sets/vector-sets.js';
import { RdbLoader } from '../../../src/persistence/rdb-reader.js';
import { RdbWriter } from '../../../src/persistence/rdb-writer.js';
import { Snapshot } from '../../../src/persistence/snapshot.js';
import { ReplyWriter } from '../../../src/resp/writer.js';
import { blobOf, drawFrom, times } from '../../conformance/vectors/draw.mjs';
import { serverWithAof } from '../../node/persistence/aof/aof-server.js';
import { decode, encode, toBytes } from '../../support/resp.mjs';
import { TestNode } from '../../support/test-node.js';
import { tries } from '../../support/tries.js';
import { faultsOf } from '../vectors/invariants.js';

const CONF = ['compat redis-8', 'enable-debug-command yes'];

function start() {
  const node = new TestNode(...CONF);
  const client = node.connect();
  return { node, engine: node.node.engine, call: (...args) => decode(client.runBytes(args.map(toBytes))) };
}

test('a set equals its model through additions, updates, removals and reloads', () => {
  const { node, engine, call } = start();
  const { below, pick, random } = drawFrom(1);
  const model = new Map();
  const steps = tries(200_000, 4000);
  for (let step = 1; step <= steps; step++) {
    const name = `${pick('', 'a long prefix ')}${below(1000)}`;
    if (random() < 0.2) expect(call('VREM', 'k', name)).toBe(+model.delete(name));
    else {
      const vector = times(4, () => below(6) - 2.5);
      const options = ['NOQUANT', 'M', 4, 'EF', 20, 'SETATTR', `{"step":${step}}`];
      expect(call('VADD', 'k', 'VALUES', 4, ...vector, name, ...options)).toBe(+!model.has(name));
      model.set(name, { vector, step });
    }
    if (step % 1000 !== 0) continue;
    expect(faultsOf(engine.values.modules.get(VECTOR_SET_TYPE).sets.find(Boolean).graph)).toEqual([]);
    expect(call('VRANGE', 'k', '[5', '+')).toEqual([...model.keys()].filter((key) => key >= '5').sort());
    expect(call('DEBUG', 'RELOAD')).toBe('OK');
  }
  let found = 0;
  for (const [name, { vector, step }] of [...model].slice(-100)) {
    expect(call('VEMB', 'k', name).map(Number)).toEqual(vector.map((x) => expect.closeTo(x, 5)));
    found += call('VSIM', 'k', 'ELE', name, 'EF', 10, 'FILTER-EF', 60, 'FILTER', `.step == ${step}`).includes(name);
  }
  expect(found).toBeGreaterThan(97);
  for (const n of [100, 900])
    expect(new Set(call('VRANDMEMBER', 'k', n).filter((name) => model.has(name))).size).toBe(n);
  const rest = engine.arena.used - call('MEMORY', 'USAGE', 'k');
  call('UNLINK', 'k');
  node.advance(1000);
  expect(call('INFO', 'memory')).toContain('lazyfreed_objects:1');
  expect(Math.abs(engine.arena.used - rest)).toBeLessThanOrEqual(32);
});

test.each([1, -1, 7, 2 ** 33])('a graph loads from ids that are %d apart', (gap) => {
  const { graph } = start().engine.values.modules.get(VECTOR_SET_TYPE).create(1, 0, 4);
  const loader = new GraphLoader(graph, 100);
  const uid = (node) => 500 + (node % 100) * gap;
  for (let node = 0; node < 100; node++) {
    loader.addNode(uid(graph.append()), 0);
    for (const other of [node + 1, node + 99]) loader.addLink(uid(other), 0);
  }
  expect([loader.addNode(uid(50), 0), loader.finish(), faultsOf(graph)]).toEqual([false, true, []]);
});

test.each([2, 9, 10, 15, 20])('VRANDMEMBER returns %i distinct elements of 20, and can return each', (n) => {
  const { call } = start();
  for (let i = 0; i < 20; i++) call('VADD', 'k', 'VALUES', 1, 1, i);
  const samples = times(100, () => call('VRANDMEMBER', 'k', n));
  for (const sample of samples) expect(new Set(sample).size).toBe(n);
  expect(new Set(samples.flat()).size).toBe(20);
});

function startSnapshot() {
  const { engine, call } = start();
  const { random } = drawFrom(4);
  const add = (name) =>
    call('VADD', 'k', 'VALUES', 3, ...times(3, random), name, 'M', 4, 'EF', 8, 'SETATTR', `${random()}`.padEnd(4000));
  times(300, add);
  const writer = new RdbWriter({ compress: false, checksum: true, usage: 'none' });
  return { engine, call, add, writer, snapshot: new Snapshot(engine, writer, []) };
}

test.each(['DUMP k', 'DEL k', 'UNLINK k', 'RENAME k longer-name', 'EXPIRE k 100', 'MOVE k 1', 'FLUSHDB'])(
  'a write during a snapshot saves only the elements that it changes, also with %s in between',
  (command) => {
    const { call, add, writer, snapshot } = startSnapshot();
    const { below } = drawFrom(5);
    const contents = (run) => [
      run('DEBUG', 'DIGEST'),
      times(300, (name) => run('VLINKS', 'k', name).map((layer) => layer.sort())),
    ];
    const expected = contents(call);
    add('new');
    expect(snapshot.heldBytes).toBeLessThan(100_000);
    for (let step = 0; snapshot.step(writer.pendingBytes + 1) === 'more'; step++) {
      if (step === 4) call(...command.split(' '));
      if (step === 8) call('DEL', 'longer-name');
      if (step > 20) continue;
      call('VREM', 'k', below(300));
      call('VSETATTR', 'k', below(300), step % 2 === 0 ? '' : '{}');
      add(below(600));
    }
    const copy = start();
    new RdbLoader(copy.engine, { isPrimary: true, checksum: true, now: 0 }).feed(Buffer.from(writer.take()));
    expect(contents(copy.call)).toEqual(expected);
  },
);

test('a cancelled snapshot releases a set', () => {
  const { engine, call, snapshot } = startSnapshot();
  const { sets } = engine.values.modules.get(VECTOR_SET_TYPE);
  call('VREM', 'k', 1);
  snapshot.cancel();
  expect(sets[1].graph.guard).toBe(null);
});

test.each(['yes', 'no'])('an AOF rewrite with the preamble %s keeps sets that change meanwhile', (preamble) => {
  const server = serverWithAof([...CONF, `aof-use-rdb-preamble ${preamble}`]);
  const client = server.connect();
  const { random } = drawFrom(2);
  const add = (key, name) =>
    client.run('VADD', key, 'FP32', blobOf(new Float32Array(2048).map(random)), `${name}`, 'NOQUANT', 'EF', '1');
  for (let i = 0; i < 150; i++) add('k', i);
  server.cmd('BGREWRITEAOF');
  for (let i = 0; i < 20; i++) {
    add('other', i);
    if (i > 2) server.cmd(`VREM k ${i}`);
    server.pass(1);
  }
  server.pass(2000);
  expect(server.field('aof_rewrites')).toBe('1');
  expect(serverWithAof(CONF, server.disk).cmd('DEBUG DIGEST')).toBe(server.cmd('DEBUG DIGEST'));
});

test('vectors count towards maxmemory, and FLUSHALL frees them', () => {
  const { engine, call } = start();
  const limit = Number(/used_memory:(\d+)/.exec(call('INFO', 'memory'))[1]) + 2_000_000;
  call('CONFIG', 'SET', 'maxmemory', limit, 'maxmemory-policy', 'allkeys-random');
  for (let i = 0; i < 40; i++) expect(call('VADD', i, 'FP32', Buffer.alloc(100_000), 'a', 'NOQUANT')).toBe(1);
  expect(call('DBSIZE')).toBeLessThan(22);
  call('FLUSHALL');
  expect(engine.values.modules.get(VECTOR_SET_TYPE).sets).toEqual([null]);
});

test('a set that gets no memory is not created', () => {
  const { engine, call } = start();
  call('SET', 'other', 1);
  const { used } = engine.arena;
  engine.arena.pool.canAllocate = () => false;
  expect(call('VADD', 'k', 'VALUES', 1, 1, 'a').message).toMatch(/^OOM/);
  expect([call('EXISTS', 'k'), engine.arena.used]).toEqual([0, used]);
});

test('a float reads back exactly, and nearly always has the digits of the general formatter', () => {
  const { random, below } = drawFrom(3);
  const reply = new ReplyWriter(start().engine.profile);
  const powers = times(40, (i) => 2 ** (i - 26));
  const floats = [
    ...powers,
    ...times(tries(500_000, 5000), () => Math.fround((random() - 0.5) * 10 ** (below(11) - 6))),
  ];
  const texts = floats.map((x) =>
    [() => writeFloat(reply, x), () => reply.double(x)].map((write) => {
      write();
      return decode(reply.takeFrom(0));
    }),
  );
  expect(floats.filter((x, i) => Number(texts[i][0]) !== x)).toEqual([]);
  expect(texts.filter(([fast, general]) => fast !== general).length / floats.length).toBeLessThan(0.02);
});

test('scores are rounded as in Redis, so the diagonal has the score 1 with itself', () => {
  const { call } = start();
  call('VADD', 'k', 'VALUES', 2, 1, 1, 'a');
  expect(call('VSIM', 'k', 'VALUES', 2, 1, 1, 'WITHSCORES')).toEqual(['a', '1']);
});

const filter = (text) => ['VSIM', 'k', 'ELE', 'a', 'FILTER', text];

test.each([
  ['invalid vector specification', ['VADD', 'n', 'FP32', Buffer.alloc(4 * 65_537), 'a']],
  ['REDUCE exceeds', ['VADD', 'n', 'REDUCE', 65_536, 'FP32', Buffer.alloc(4 * 65_536), 'a']],
  ['more than 1000 operands', filter('('.repeat(100_000))],
  ['more than 1000 operands', filter('1+'.repeat(100_000))],
  ['longer than 1048576 bytes', filter(' '.repeat(2 ** 20 + 1))],
  ['syntax error', filter('1 1 +')],
])('a command beyond a limit is refused: %s', (error, command) => {
  const { call } = start();
  call('VADD', 'k', 'VALUES', 1, 1, 'a');
  expect([call(...command).message, call('DBSIZE')]).toEqual([expect.stringContaining(error), 1]);
});

test('VSIM takes a query in the original or in the reduced dimension', () => {
  const { call } = start();
  const vectors = { a: [1, 2, 3, 4], b: [4, -3, 2, -1], c: [-1, 0, -5, 2] };
  for (const [name, vector] of Object.entries(vectors)) call('VADD', 'k', 'REDUCE', 3, 'VALUES', 4, ...vector, name);
  const nearest = (vector) => call('VSIM', 'k', 'VALUES', vector.length, ...vector, 'COUNT', 1);
  for (const [name, vector] of Object.entries(vectors))
    expect([nearest(vector), nearest(call('VEMB', 'k', name))]).toEqual([[name], [name]]);
  expect(nearest([1, 2]).message).toContain('got 2 but projection expects 4');
});

test('FILTER accepts a double negation and null before a parenthesis, and ignores a deeply nested field', () => {
  const { call } = start();
  call('VADD', 'k', 'VALUES', 1, 1, 'a', 'SETATTR', `{"x":null,"deep":${'['.repeat(100_000)}`);
  expect([call(...filter('not not (.x == null)')), call(...filter('.deep'))]).toEqual([['a'], []]);
});

test('FILTER refuses a field that does not fit in the JavaScript heap', () => {
  const { node, call } = start();
  call('VADD', 'k', 'VALUES', 1, 1, 'a', 'SETATTR', JSON.stringify({ list: Array(50_000).fill([]), n: 1 }));
  node.host.process.heap.canAllocate = (bytes) => bytes < 1 << 20;
  expect(String(call('VSIM', 'k', 'ELE', 'a', 'FILTER', '1 in .list'))).toMatch(/OOM .*heap/);
  expect(call('VSIM', 'k', 'ELE', 'a', 'FILTER', '.n == 1')).toEqual(['a']);
});

test('the size of the JavaScript heap limits the number of sets', () => {
  const { node, engine, call } = start();
  expect(engine.heapLimitBytes).toBe(node.host.process.heap.limitBytes);
  engine.heapLimitBytes = 4096;
  const add = (key, name = 'a') => String(call('VADD', key, 'VALUES', 1, 1, name));
  expect([add('one'), add('two'), add('two', 'b')]).toEqual(['1', '1', '1']);
  expect(add('three')).toMatch(/OOM .*heap/);
  const restore = "return redis.pcall('RESTORE', 'three', 0, redis.call('DUMP', 'one'))";
  expect(String(call('EVAL', restore, 0))).toMatch(/OOM .*heap/);
  expect([call('DEBUG', 'RELOAD'), call('DBSIZE'), call('DEL', 'one'), add('three')]).toEqual(['OK', 2, 1, '1']);
});

test('a snapshot keeps attributes that are overwritten in place', () => {
  const { call, writer, snapshot } = startSnapshot();
  const before = times(300, (name) => call('VGETATTR', 'k', name));
  for (const [name, text] of before.entries()) call('VSETATTR', 'k', name, 'x'.repeat(text.length));
  while (snapshot.step(Infinity) === 'more');
  const copy = start();
  new RdbLoader(copy.engine, { isPrimary: true, checksum: true, now: 0 }).feed(Buffer.from(writer.take()));
  expect(times(300, (name) => copy.call('VGETATTR', 'k', name))).toEqual(before);
});

test('a pipeline gets the replies of single commands while its keys change their types', () => {
  const [single, pipelined] = times(2, () => new TestNode(...CONF).connect());
  const { below, pick } = drawFrom(3);
  const command = (key, name) =>
    pick(
      ['VADD', key, 'VALUES', '1', '1', name],
      ['VSETATTR', key, name, 'x'.repeat(below(80))],
      [pick('VGETATTR', 'VISMEMBER'), key, name],
      pick(['DEL', key], ['ARSET', key, '0', name], ['SISMEMBER', key, name], ['RENAME', key, 'a']),
    );
  for (let round = 0; round < 100; round++) {
    const requests = times(16, () => encode(...command(pick('a', 'b'), `name ${below(3)}`)));
    for (const request of requests) single.send(request);
    pipelined.send(Buffer.concat(requests));
    expect(pipelined.take()).toBe(single.take());
  }
});
