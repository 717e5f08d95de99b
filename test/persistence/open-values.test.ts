/** A write to a huge value during a snapshot copies only what it touches, and does not reach the file. */
import { randomBytes } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { AofWriter } from '../../src/persistence/aof/aof-writer.js';
import type { KeyWriter } from '../../src/persistence/key-writer.js';
import { RdbWriter } from '../../src/persistence/rdb-writer.js';
import { Snapshot } from '../../src/persistence/snapshot.js';
import { CommandRunner } from '../support/command-runner.js';
import { tries } from '../support/tries.js';
import { serverOf } from './aof/files.js';
import { type Content, contentOf } from './content.js';
import { DATABASES, leakedBytes, loadedFrom } from './snapshots.js';

const FORMATS: Record<string, { create(): KeyWriter; load(file: Uint8Array[]): Content }> = {
  RDB: { create: () => new RdbWriter({ compress: true, checksum: true, usage: 'none' }), load: loadedFrom },
  AOF: {
    create: () => new AofWriter(null),
    load: (file) => contentOf(serverOf(Buffer.concat(file)).engine).slice(0, DATABASES),
  },
};

/** Scripts separate their commands with semicolons. */
function run(server: CommandRunner, script: string, words: Record<string, string> = {}): string {
  const replies = script.split('; ').map((line) => server.run(...line.split(' ').map((word) => words[word] ?? word)));
  return replies.join('');
}

// biome-ignore format: a table
const KEY_CHANGES = [
  'EXPIRE k 100', 'PERSIST k', 'RENAME k k2; RENAME k2 k', 'RENAME other k', 'COPY k other REPLACE', 'SWAPDB 0 1',
  'DEL k', 'UNLINK k', 'PEXPIREAT k 1', 'SET k x', 'FLUSHALL', 'MOVE k 0; SELECT 0; FLUSHDB; SELECT 1',
];
const ELEMENTS = 120;
const STRING = Array.from({ length: 15_000 }, (_, i) => i).join('');

/** `i` is an index or an element, `n` a small count, `v` a new value, and `byte` and `bit` are offsets. */
// biome-ignore format: a table
const MODELS = {
  list: {
    fill: `RPUSH k ${Array.from({ length: ELEMENTS }, (_, i) => (i % 7 === 0 ? 'often' : i)).join(' ')}`,
    changes: [
      'LPUSH k v', 'RPUSH k v', 'RPUSH k i i i', 'LPOP k', 'RPOP k', 'LPOP k n', 'RPOP k n', 'LSET k i v', 'LSET k i n',
      'LINSERT k BEFORE i v', 'LINSERT k AFTER i n', 'LREM k 0 i', 'LREM k n often', 'LREM k -3 often', 'LTRIM k n -1',
      'LTRIM k 0 -7', 'LMOVE k k LEFT RIGHT', 'RPOPLPUSH k other', 'LMOVE other k LEFT RIGHT',
    ],
  },
  string: {
    fill: `SET k ${STRING}`,
    changes: [
      'SETRANGE k byte v', 'SETRANGE k 16380 v', 'SETBIT k bit 1', 'BITFIELD k SET i64 bit -1', 'APPEND k v', 'INCR k',
      'BITFIELD k INCRBY u8 262140 i', 'PFADD k v', `SET other ${'y'.repeat(STRING.length)} KEEPTTL`,
      'BITOP NOT other k', 'SETRANGE other 200000 v',
    ],
  },
  'BITOP result': {
    fill: `SET k ${STRING}; BITOP NOT k k`,
    changes: ['BITOP NOT k k', 'BITOP XOR k k other', 'SETBIT k bit 1'],
  },
};

describe.each(Object.entries(FORMATS))('%s', (_, { create, load }) => {
  const aTurn = fc.noBias(
    fc.record({ what: fc.nat(9999), x: fc.nat(STRING.length), isStep: fc.nat(5).map((n) => !n) }),
  );
  const aRun = fc.record({
    turns: fc.array(aTurn, { maxLength: 60, size: 'max' }),
    nodeSize: fc.constantFrom(1, 3, 7, 50),
    isCancelled: fc.constantFrom(false, false, false, true),
  });

  test.each(Object.entries(MODELS))('a %s is saved as it was when the snapshot started', (_, { fill, changes }) => {
    const property = fc.property(aRun, ({ turns, nodeSize, isCancelled }) => {
      const [server, unsaved] = [new CommandRunner(DATABASES), new CommandRunner(DATABASES)];
      for (const each of [server, unsaved]) {
        const { limits } = each.engine.values;
        limits.listMaxListpackSize = nodeSize;
        run(each, `SELECT 1; ${fill}; COPY k other; EXPIRE other 1000`);
        limits.listMaxListpackSize += turns.length % 5; // leaves room for inserts and merges
      }
      const atStart = contentOf(server.engine);
      const writer = Object.assign(create(), { openAbove: 6, openAboveBytes: 50_000, isHuge: () => true });
      const snapshot = new Snapshot(server.engine, writer, []);
      const file = [writer.take()];
      for (const { what, x, isStep } of turns) {
        const scripts = what < 700 ? KEY_CHANGES : changes;
        const script = scripts[what % scripts.length]!;
        const words = { i: `${x % ELEMENTS}`, n: `${x % 9}`, v: 'v'.repeat(x % 300), byte: `${x}`, bit: `${x * 7}` };
        expect(run(server, script, words)).toBe(run(unsaved, script, words));
        if (isStep && snapshot.step(30) === 'more') file.push(writer.take());
        server.engine.lazyFree.work(() => false);
      }
      if (isCancelled) snapshot.cancel();
      while (snapshot.step(4096) === 'more') file.push(writer.take());
      if (!isCancelled) expect(load([...file, writer.take()])).toEqual(atStart);
      expect(contentOf(server.engine)).toEqual(contentOf(unsaved.engine));
      expect(leakedBytes(server)).toBe(0);
    });
    fc.assert(property, { numRuns: tries(20) });
  });

  test.each(['SADD', 'RPUSH'])('a value built by %s survives a move to a saved database and its flush', (command) => {
    const server = new CommandRunner(DATABASES);
    server.engine.values.limits.listMaxListpackSize = 3;
    run(server, `SELECT 1; ${command} k ${Array.from({ length: 200 }, (_, i) => `m${i}`).join(' ')}`);
    const atStart = contentOf(server.engine);
    const writer = Object.assign(create(), { openAbove: 6 });
    const snapshot = new Snapshot(server.engine, writer, []);
    snapshot.step(writer.pendingBytes + 1);
    run(server, 'MOVE k 0; SELECT 0; FLUSHDB');
    server.engine.lazyFree.work(() => false);
    while (snapshot.step(1 << 20) === 'more');
    expect([load([writer.take()]), leakedBytes(server)]).toEqual([atStart, 0]);
  });

  test.each(['HSET k i v', 'ZADD k i i', 'XADD k i f v'])('an open value built by %s is saved with its TTL', (fill) => {
    const server = new CommandRunner(DATABASES);
    for (let i = 1; i <= 150; i++) run(server, fill, { i: `${i}`, v: 'v'.repeat(500) });
    run(server, 'EXPIRE k 1000');
    const atStart = contentOf(server.engine);
    const writer = Object.assign(create(), { openAbove: 6, openAboveBytes: 50_000, isHuge: () => true });
    const snapshot = new Snapshot(server.engine, writer, []);
    expect(snapshot.step(writer.pendingBytes + 100)).toBe('more');
    run(server, 'PERSIST k');
    while (snapshot.step(1 << 20) === 'more');
    expect(load([writer.take()])).toEqual(atStart);
  });

  test.each(['RPUSH k v', 'HSET k i v', 'XADD k i f v'])('a few huge elements of %s take several steps', (fill) => {
    const server = new CommandRunner(DATABASES);
    const v = randomBytes(150_000).toString('hex');
    for (let i = 1; i <= 16; i++) run(server, fill, { i: `${i}`, v });
    const writer = create();
    const snapshot = new Snapshot(server.engine, writer, []);
    while (snapshot.step(4096) === 'more') expect(writer.take().length).toBeLessThan(10 * v.length);
  });

  const LIST_CHANGES = 'RPUSH k x; LPUSH k x; LSET k 50 x; LINSERT k AFTER x y; LREM k 1 y; RPOP k 20; LTRIM k 30 40';
  // biome-ignore format: a table
  test.each([
    ['list of small elements', 200, `RPUSH k${' element'.repeat(200)}`, `RPOP k 30000; ${LIST_CHANGES}`],
    ['list of large elements', 200, 'RPUSH k v',    LIST_CHANGES],
    ['hash of large values',   200, 'HSET k i v',   'HSET k 5 x; HDEL k 6'],
    ['set',                    200, 'SADD k iv',    'SADD k x; SPOP k'],
    ['sorted set',             200, 'ZADD k i iv',  'ZADD k 5 x; ZPOPMIN k'],
    ['stream',                 200, 'XADD k i f v', 'XADD k * f x; XDEL k 50; XTRIM k MAXLEN 5'],
    ['string',                 200, 'APPEND k v',   'SETBIT k 9999999 1; SETRANGE k 3000000 x; APPEND k x'],
  ])('writes to a huge %s buffer only the parts that they change', (_, count, fill, changes) => {
    const v = 'v'.repeat(22_000);
    for (const stepsBefore of [0, 2]) {
      const server = new CommandRunner(DATABASES);
      for (let i = 1; i <= count; i++) run(server, fill, { i: `${i}`, v, iv: i + v });
      const writer = create();
      const snapshot = new Snapshot(server.engine, writer, []);
      for (let i = 0; i < stepsBefore; i++) snapshot.step(writer.pendingBytes + 100);
      const before = snapshot.heldBytes;
      expect(run(server, `${changes}; EXPIRE k 100; RENAME k k2; DEL k2`)).not.toContain('ERR');
      expect(snapshot.heldBytes - before).toBeLessThan(100_000);
    }
  });
});
