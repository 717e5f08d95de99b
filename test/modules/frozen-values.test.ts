/** A snapshot has a large array or time series as it was at the start, whatever commands run between its steps. */
import { describe, expect, test } from 'vitest';
import { OutOfMemoryError } from '../../src/keyspace/memory/segment-pool.js';
import { RdbLoader } from '../../src/persistence/rdb-reader.js';
import { RdbWriter } from '../../src/persistence/rdb-writer.js';
import { Snapshot } from '../../src/persistence/snapshot.js';
import { drawFrom, times } from '../conformance/vectors/draw.mjs';
import { TestNode } from '../support/test-node.js';
import { tries } from '../support/tries.js';

const { below, pick } = drawFrom(1);
const index = () => pick(0n, 0n, 0n, 2n ** 32n - 999n, 2n ** 64n - 9002n) + BigInt(below(9000));
const value = () => pick(below(1e6), -below(1e12), 'short', `a-long-value-${below(1e9)}`);
const range = (from: number) => `${from} ${from + below(pick(3, 700))}`;
const series = (encoding: string) => ({
  fill: () => [
    `TS.CREATE k ${encoding} CHUNK_SIZE 48 DUPLICATE_POLICY LAST`,
    `TS.MADD ${times(1000, (i) => `k ${9 * i} ${below(99) / 10}`).join(' ')}`,
  ],
  change: (key: string) =>
    pick(
      `TS.MADD ${times(5, () => `${key} ${pick(below(12_000), 9 * below(1000))} ${below(99)}`).join(' ')}`,
      `TS.DEL ${key} ${range(below(9000))}`,
      `TS.ALTER ${key} RETENTION ${8000 + below(999)}`,
    ),
  rewrite: 'TS.DEL k - +',
});
const TYPES = {
  array: {
    fill: () => [
      `ARINSERT k ${times(1500, value).join(' ')}`,
      `ARMSET k ${times(40, () => `${index()} ${'x'.repeat(pick(9, 9000))}`).join(' ')}`,
    ],
    change: (key: string) =>
      pick(
        `ARMSET ${key} ${times(9, () => `${index()} ${value()}`).join(' ')}`,
        `ARDELRANGE ${key} ${range(below(9000))}`,
        `ARINSERT ${key} ${times(99, value).join(' ')}`,
      ),
    rewrite: 'ARRING k 5000 x',
  },
  'compressed series': series('COMPRESSED'),
  'uncompressed series': series('UNCOMPRESSED'),
};

function start() {
  const server = new TestNode('compat redis-8', 'loadmodule redistimeseries.so', 'array-slice-size 256');
  return { server, engine: server.node.engine, client: server.connect() };
}
const [live, model, loaded] = [start(), start(), start()];

/** Runs a command also on a server without a snapshot. */
const run = (line: string) => expect(live.client.cmd(line) === model.client.cmd(line), line).toBe(true);

function startSnapshot(fill: string[]) {
  for (const line of ['FLUSHALL', ...fill]) run(line);
  const payload = live.client.cmd('DUMP k');
  const writer = new RdbWriter({ compress: false, checksum: true, usage: 'none' });
  writer.isHuge = () => true;
  const snapshot = new Snapshot(live.engine, writer, []);
  return {
    snapshot,
    step: () => snapshot.step(writer.pendingBytes + 1) === 'more',
    expectOldValue() {
      loaded.client.cmd('FLUSHALL');
      new RdbLoader(loaded.engine, { isPrimary: true, checksum: true, now: 0 }).feed(Buffer.from(writer.take()));
      expect(loaded.client.cmd('DUMP k') === payload).toBe(true);
    },
  };
}

function expectNewValueAndNoLeak(key: string): void {
  for (const line of [`DUMP ${key}`, `DEL ${key} c`]) run(line);
  for (const { server } of [live, model]) server.advance(200);
  expect(live.engine.arena.used).toBe(model.engine.arena.used);
}

describe.each(Object.entries(TYPES))('%s', (_, { fill, change, rewrite }) => {
  const commands = ['DUMP k', 'COPY k c', 'DEL k', 'RENAME k a-much-longer-name', 'EXPIRE k 9999', rewrite];

  test.each(commands)('writes neither wait for a snapshot nor change it, also with %s in between', (command) => {
    for (let round = 0; round < tries(10, 1); round++) {
      const { snapshot, step, expectOldValue } = startSnapshot(fill());
      let key = 'k';
      run(change(key));
      expect(snapshot.heldBytes).toBeLessThan(1000);
      for (let n = 0; step(); n++) {
        if (n === 2) run(command);
        if (n === 2 && command.startsWith('RENAME')) key = command.split(' ')[2];
        if (n < 30) for (const line of times(3, () => change(key))) run(line);
      }
      expectOldValue();
      expectNewValueAndNoLeak(key);
    }
  });

  test('a cancelled snapshot frees its copies', () => {
    const { snapshot } = startSnapshot(fill());
    for (let i = 0; i < 30; i++) run(change('k'));
    snapshot.cancel();
    expectNewValueAndNoLeak('k');
  });
});

test.each([0, 1, 2, 9, 150])('an array is saved at once if allocation %i for its copies fails', (failing) => {
  const { step, expectOldValue } = startSnapshot(TYPES.array.fill());
  const { arena } = live.engine;
  const { alloc } = arena;
  let left = failing;
  arena.alloc = (bytes) => {
    if (left-- === 0) throw new OutOfMemoryError('injected');
    return alloc.call(arena, bytes);
  };
  run('ARDELRANGE k 5 1400');
  arena.alloc = alloc;
  while (step());
  expectOldValue();
  expectNewValueAndNoLeak('k');
});
