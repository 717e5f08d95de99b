/** A snapshot contains the data as it was when the snapshot started, regardless of concurrent writes. */
import { randomBytes } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { FLAG } from '../../src/commands/row.js';
import { CommandTable } from '../../src/commands/table.js';
import { randomSlot } from '../../src/keyspace/scan.js';
import { ALL_GROUPS } from '../../src/modules/builtin.js';
import { RdbWriter } from '../../src/persistence/rdb-writer.js';
import { Snapshot } from '../../src/persistence/snapshot.js';
import { CommandRunner } from '../support/command-runner.js';
import { aDraw, anyWrite, aTurn, type Draw, ELSEWHERE, isFlush, NEWER_TEMPLATES, TEMPLATES } from './any-write.js';
import { type Content, contentOf } from './content.js';
import { Recorder } from './recorder.js';
import { DATABASES, leakedBytes, loadedFrom } from './snapshots.js';
import { tries } from '../support/tries.js';

function filled(draws: readonly Draw[]): CommandRunner {
  const server = new CommandRunner(DATABASES);
  const { limits } = server.engine.values;
  // Low limits make more values use the hash table encoding.
  limits.hashMaxListpackEntries = limits.zsetMaxListpackEntries = limits.setMaxIntsetEntries = 4;
  limits.streamNodeMaxEntries = 3;
  for (const draw of draws) if (!isFlush(draw)) anyWrite(server, draw);
  return server;
}

/** Runs a snapshot with interleaved writes. Returns the emitted keys and the result of loading the file. */
function taken(
  server: CommandRunner,
  turns: readonly (Draw | null)[],
  bytes: number,
): { emitted: Content; loaded: Content } {
  const { recorder, snapshot } = begun(server);
  const file: Uint8Array[] = [];
  for (const turn of turns) {
    if (turn !== null) anyWrite(server, turn);
    else {
      snapshot.step(bytes);
      file.push(recorder.take());
    }
  }
  file.push(...restOf(snapshot, recorder, bytes));
  return { emitted: recorder.content, loaded: loadedFrom(file) };
}

function begun({ engine }: CommandRunner): { recorder: Recorder; snapshot: Snapshot } {
  const recorder = Recorder.of(engine);
  return { recorder, snapshot: new Snapshot(engine, recorder, [['redis-ver', '7.0.15']]) };
}

/** Finishes the snapshot in steps of `bytes`. */
function restOf(snapshot: Snapshot, recorder: Recorder, bytes: number): Uint8Array[] {
  const file: Uint8Array[] = [];
  while (snapshot.step(bytes) === 'more') file.push(recorder.take());
  return [...file, recorder.take()];
}

describe('with random concurrent writes', () => {
  const runs = fc.tuple(
    fc.array(aDraw, { minLength: 20, maxLength: 300, size: 'max' }),
    fc.array(aTurn, { minLength: 20, maxLength: 200, size: 'max' }),
    fc.integer({ min: 1, max: 100 }),
  );

  test('the snapshot contains the data as it was when the snapshot started', () => {
    fc.assert(
      fc.property(runs, ([before, turns, bytes]) => {
        const server = filled(before);
        const moment = contentOf(server.engine);
        expect(taken(server, turns, bytes)).toEqual({ emitted: moment, loaded: moment });
        expect(leakedBytes(server)).toBe(0);
      }),
      { numRuns: tries(25) },
    );
  });

  test('the snapshot contains the keys of slots that are trimmed while it runs', () => {
    fc.assert(
      fc.property(runs, ([before, turns, bytes]) => {
        const server = filled(before);
        const { engine } = server;
        const moment = contentOf(engine);
        const { recorder, snapshot } = begun(server);
        for (const [i, turn] of turns.entries()) {
          if (turn !== null) anyWrite(server, turn);
          else if (snapshot.step(bytes) === 'more') recorder.take();
          const db = engine.database(i % DATABASES);
          if (i % 4 === 0 && db.size > 0) engine.lazyFree.flushed.takeSlot(db, randomSlot(db));
          engine.lazyFree.work(() => true);
        }
        restOf(snapshot, recorder, bytes);
        expect(recorder.content).toEqual(moment);
        expect(leakedBytes(server)).toBe(0);
      }),
      { numRuns: tries(15) },
    );
  });

  test('later snapshots are correct after an aborted one', () => {
    fc.assert(
      fc.property(runs, fc.nat(300), ([before, turns, bytes], brokenAt) => {
        const server = filled(before);
        const broken = new Snapshot(server.engine, Recorder.of(server.engine), []);
        for (const turn of turns.slice(0, brokenAt)) turn === null ? broken.step(bytes) : anyWrite(server, turn);
        broken.cancel();
        for (const turn of turns) if (turn !== null) anyWrite(server, turn);
        for (let i = 0; i < 3; i++) {
          const moment = contentOf(server.engine);
          expect(taken(server, turns, bytes)).toEqual({ emitted: moment, loaded: moment });
        }
        expect(leakedBytes(server)).toBe(0);
      }),
      { numRuns: tries(10) },
    );
  });
});

describe('a very large value that changes during a snapshot', () => {
  const MEMBERS = 300;
  /** Command templates. `m` stands for an existing member, `n` for a new member, and `v` for a value. */
  const CHANGES: Record<string, readonly string[]> = {
    set: ['SREM k m', 'SADD k n', 'SPOP k', 'SPOP k 120', 'SMOVE k other m', 'SINTERSTORE k k other'],
    hash: ['HSET k m v', 'HSET k n v', 'HDEL k m', 'HINCRBY k m 1', 'HINCRBY k n 1', 'HSETNX k n v'],
    zset: ['ZADD k 5 m', 'ZADD k 6 n', 'ZREM k m', 'ZINCRBY k 3 m', 'ZPOPMIN k', 'ZPOPMAX k 120', 'ZINCRBY k 3 n'],
  };
  const ANY = [
    'EXPIRE k 100',
    'PERSIST k',
    'RENAME k k2',
    'RENAME k2 k',
    'MOVE k2 1',
    'COPY k k2',
    'DEL k2',
    'UNLINK k',
  ];
  const aChange = fc.record({ what: fc.nat(1000), x: fc.nat(MEMBERS - 1), bytes: fc.integer({ min: -600, max: 300 }) });

  function words(template: string, x: number, text: string): string[] {
    return template.split(' ').map((word) => ({ m: `${x}`, n: `new${x}`, v: text })[word] ?? word);
  }

  test.each(['set', 'hash', 'zset'] as const)('a %s is saved as it was when the snapshot started', (type) => {
    const change = [...(CHANGES[type] ?? []), ...(CHANGES[type] ?? []), ...ANY];
    const fill = { set: 'SADD k m', hash: 'HSET k m v', zset: 'ZADD k 1 m' }[type];
    fc.assert(
      fc.property(fc.array(aChange, { maxLength: 150, size: 'max' }), (changes) => {
        const made = new CommandRunner(DATABASES);
        made.run('SADD', 'other', '1', '2', '3', 'x');
        for (let i = 0; i < MEMBERS; i++) made.run(...words(fill, i, `${i}`));
        if (type === 'hash') made.run('HSET', 'k', '7', 'long'.repeat(50)); // forces the hashtable encoding
        if (type === 'set') made.run('SADD', 'k', 'text');
        if (type === 'zset') made.run('ZADD', 'k', '1', 'long'.repeat(50));
        const moment = contentOf(made.engine);
        const { recorder, snapshot } = begun(made);
        const file: Uint8Array[] = [];
        for (const { what, x, bytes } of changes) {
          made.run(...words(change[what % change.length] ?? '', x, 'v'.repeat(x)));
          if (bytes > 0) snapshot.step(bytes);
          file.push(recorder.take());
        }
        file.push(...restOf(snapshot, recorder, 200));
        expect(loadedFrom(file)).toEqual(moment);
        expect([snapshot.heldBytes, made.engine.values.members.guard]).toEqual([0, null]);
        expect(leakedBytes(made)).toBe(0);
      }),
      { numRuns: tries(15) },
    );
  });

  test('changing the value does not serialize all of it, and aborting the snapshot leaks no memory', () => {
    const made = new CommandRunner(DATABASES);
    made.run('SADD', 'k', ...Array.from({ length: 20_000 }, (_, i) => `m${i}`));
    const recorder = new RdbWriter({ compress: true, checksum: true, usage: 'none' });
    const snapshot = new Snapshot(made.engine, recorder, []);
    made.run('SREM', 'k', 'm5');
    made.run('SADD', 'k', 'm5', 'new');
    expect(snapshot.heldBytes).toBeLessThan(100);
    made.run('UNLINK', 'k');
    expect(snapshot.heldBytes).toBeLessThan(100);
    expect(made.engine.lazyFree.pending).toBe(0); // the snapshot still needs the value
    snapshot.cancel();
    expect([made.engine.lazyFree.pending, made.engine.values.members.guard]).toEqual([1, null]);
    expect(leakedBytes(made)).toBe(0);
  });
});

describe('snapshot steps', () => {
  const server = (keys: number): CommandRunner => {
    const made = new CommandRunner(DATABASES);
    for (let i = 0; i < keys; i++) made.run('SET', `k${i}`, 'v'.repeat(50));
    return made;
  };

  test('only one snapshot can run at a time', () => {
    const { engine } = server(1);
    const snapshot = new Snapshot(engine, Recorder.of(engine), []);
    expect(() => new Snapshot(engine, Recorder.of(engine), [])).toThrow('a snapshot is already in progress');
    snapshot.cancel();
    snapshot.cancel();
    expect([snapshot.step(1000), engine.snapshot]).toEqual(['done', null]);
    expect(() => new Snapshot(engine, Recorder.of(engine), [])).not.toThrow();
  });

  test('a step stops at the byte limit and writes nothing until the output is taken', () => {
    const { engine } = server(200);
    const recorder = Recorder.of(engine);
    const snapshot = new Snapshot(engine, recorder, []);
    expect(snapshot.step(1000)).toBe('more');
    const waiting = recorder.pendingBytes;
    expect(waiting).toBeGreaterThanOrEqual(1000);
    expect(waiting).toBeLessThan(1200);
    expect([snapshot.step(1000), recorder.pendingBytes]).toEqual(['more', waiting]);
  });

  test('each key is emitted once while its table grows and shrinks', () => {
    const made = server(0);
    const each = (command: string, from: number, to: number, ...rest: string[]): void => {
      for (let i = from; i < to; i++) made.run(command, `{one}${i}`, ...rest);
    };
    each('SET', 0, 3000, 'v');
    const moment = contentOf(made.engine);
    const { recorder, snapshot } = begun(made);
    const file: Uint8Array[] = [];
    for (const change of [() => each('SET', 3000, 20_000, 'new'), () => each('DEL', 1500, 20_000)]) {
      expect(snapshot.step(recorder.pendingBytes + 3000)).toBe('more');
      change();
      file.push(recorder.take());
    }
    file.push(...restOf(snapshot, recorder, 500));
    expect([snapshot.progress.keys, loadedFrom(file)]).toEqual([3000, moment]);
  });

  test('run() checks the clock every few kilobytes', () => {
    const { recorder, snapshot } = begun(server(5000));
    let [before, most, looks] = [recorder.pendingBytes, 0, 0];
    const state = snapshot.run(100_000, () => {
      most = Math.max(most, recorder.pendingBytes - before);
      before = recorder.pendingBytes;
      return ++looks === 5;
    });
    expect([state, looks]).toEqual(['more', 5]);
    expect(most).toBeLessThan(6000);
  });

  test('a huge value is written in chunks, and keys that change in the meantime are written after it', () => {
    const made = server(0);
    made.run('RPUSH', 'big', ...Array.from({ length: 6 }, () => randomBytes(15_000).toString('hex')));
    made.run('SET', 'small', 'before');
    const { recorder, snapshot } = begun(made);
    while (recorder.begun === 0) snapshot.step(100);
    made.run('SET', 'small', 'after');
    const held = snapshot.heldBytes;
    recorder.take();
    expect(snapshot.step(20_000)).toBe('more');
    expect(recorder.pendingBytes).toBeLessThan(60_000);
    expect(held).toBeGreaterThan(0);
    made.run('RPUSH', 'big', 'one more'); // forces the rest of the list to be written
    expect(recorder.pendingBytes).toBeGreaterThan(100_000);
    expect(snapshot.progress).toMatchObject({ keys: 2, keysAtBegin: 2, keysAhead: 1 });
    restOf(snapshot, recorder, 20_000);
    expect(recorder.content[0]?.get('small')).toBe('string Infinity before');
  });

  test('a step visits a limited number of hash buckets even if all keys have already been written', () => {
    const made = server(3000);
    const { recorder, snapshot } = begun(made);
    for (let i = 0; i < 3000; i++) made.run('APPEND', `k${i}`, 'x');
    expect(snapshot.progress).toMatchObject({ keys: 3000, keysAtBegin: 3000, keysAhead: 3000 });
    recorder.take();
    let steps = 0;
    while (snapshot.step(1000) === 'more') steps++;
    expect(steps).toBeGreaterThan(10);
  });

  test('the per-key marks of an aborted snapshot are cleared incrementally', () => {
    const made = server(5000);
    const snapshot = new Snapshot(made.engine, Recorder.of(made.engine), []);
    snapshot.step(1000);
    snapshot.cancel();
    let slices = 0;
    for (; made.engine.mustSweep; slices++) made.engine.lazyFree.work(() => true);
    expect(slices).toBeGreaterThan(2);
    const moment = contentOf(made.engine);
    expect(taken(made, [], 1000)).toEqual({ emitted: moment, loaded: moment });
  });

  test('keys deleted by FLUSHALL during a snapshot are still written, and are freed afterwards', () => {
    const made = server(1000);
    const [moment, before] = [contentOf(made.engine), made.engine.arena.used];
    const { recorder, snapshot } = begun(made);
    snapshot.step(1000);
    recorder.take();
    made.run('FLUSHALL');
    made.run('SET', 'k1', 'new');
    made.engine.lazyFree.work(() => false);
    expect([made.run('DBSIZE'), made.engine.lazyFree.pending]).toEqual([':1\r\n', 1000]);
    restOf(snapshot, recorder, 1000);
    expect(recorder.content).toEqual(moment);
    while (made.engine.lazyFree.work(() => false));
    expect(made.engine.arena.used).toBeLessThan(before);
    expect([made.engine.lazyFree.pending, made.run('GET', 'k1')]).toEqual([0, '$3\r\nnew\r\n']);
  });

  test('an expired key that has not been deleted yet is written', () => {
    const made = server(0);
    made.run('SET', 'k', 'v', 'PX', '10');
    made.now += 100;
    expect(taken(made, [], 1000).emitted[0]?.get('k')).toBe(`string ${made.now - 90} v`);
  });
});

test('the anyWrite() test helper covers every write command', () => {
  const known = new Set([...TEMPLATES, ...NEWER_TEMPLATES].map((template) => template.split(' ')[0]?.toLowerCase()));
  const isKnown = (name: string): boolean => known.has(name) || ELSEWHERE.has(name) || name.includes('|');
  const writing = new CommandTable(ALL_GROUPS).commands.filter(
    // test/modules/values.test.ts covers the types that modules implement.
    ({ flags, module, name }) => (flags & FLAG.WRITE) !== 0 && module === null && !name.startsWith('ar'),
  );
  expect(writing.map(({ name }) => name).filter((name) => !isKnown(name))).toEqual([]);
});

test('keys that were buffered while a very large value was being written are output in small steps', () => {
  const server = new CommandRunner(DATABASES);
  const value = (i: number) => `${i}`.padEnd(200, '.');
  for (let i = 0; i < 17_000; i++) server.run('SADD', 'big', `member ${i}`);
  for (let i = 0; i < 3000; i++) server.run('SET', `key ${i}`, value(i));
  const moment = contentOf(server.engine);
  const writer = new RdbWriter({ compress: false, checksum: true, usage: 'none' });
  const snapshot = new Snapshot(server.engine, writer, []);
  for (let i = 0; i < 9000; i++) server.run('SREM', 'big', `member ${i}`);
  snapshot.step(4096);
  for (let i = 0; i < 2000; i++) server.run('DEL', `key ${i}`);
  expect(snapshot.heldBytes).toBeGreaterThan(500_000);
  const file = [writer.take()];
  for (let i = 2000; snapshot.step(4096) === 'more'; i++) {
    server.run('DEL', `key ${i}`);
    file.push(writer.take());
  }
  expect(Math.max(...file.map(({ length }) => length))).toBeLessThan(64 * 1024);
  expect(loadedFrom([...file, writer.take()])).toEqual(moment);
  expect(snapshot.heldBytes).toBe(0);
});
