/**
 * DUMP payloads round-trip in every encoding, and a corrupted payload is either rejected or yields a valid value. The
 * golden replies in test/commands/dump.test.ts compare the bytes with redis-server.
 */
import fc from 'fast-check';
import { describe, expect, test, vi } from 'vitest';
import { viewOf } from '../../src/base/bytes.js';
import { Crc64 } from '../../src/base/crc64.js';
import { PROFILES } from '../../src/base/profiles.js';
import { Slice } from '../../src/base/slice.js';
import { NO_EXPIRY, NONE } from '../../src/keyspace/entry.js';
import { CHECKSUM_BYTES } from '../../src/persistence/rdb-layout.js';
import { describeValue } from './content.js';
import { payloads, sealed, smallServer } from './fuzz/payloads.js';
import { CommandRunner } from '../support/command-runner.js';
import { tries } from '../support/tries.js';

const text = fc.oneof(
  { arbitrary: fc.integer({ min: -70_000, max: 70_000 }).map((n) => Buffer.from(String(n))), weight: 3 },
  { arbitrary: fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n).map((n) => Buffer.from(String(n))), weight: 1 },
  { arbitrary: fc.uint8Array({ maxLength: 30 }).map((bytes) => Buffer.from(bytes)), weight: 3 },
  { arbitrary: fc.integer({ min: 0, max: 5000 }).map((n) => Buffer.alloc(n, 'abcab')), weight: 1 },
);
const score = fc.double({ noNaN: true }).map((x) => (Number.isFinite(x) ? String(x) : x > 0 ? 'inf' : '-inf'));
const some = <T>(one: fc.Arbitrary<T>) => fc.array(one, { minLength: 1, maxLength: 12 });
const integer = fc.integer({ min: -100_000, max: 100_000 }).map((n) => Buffer.from(String(n)));

/** A command that creates the key k. */
const command: fc.Arbitrary<(string | Buffer)[]> = fc.oneof(
  text.map((value) => ['SET', 'k', value]),
  some(text).map((values) => ['RPUSH', 'k', ...values]),
  some(integer).map((members) => ['SADD', 'k', ...members]),
  some(text).map((members) => ['SADD', 'k', ...members]),
  some(fc.tuple(text, text)).map((fields) => ['HSET', 'k', ...fields.flat()]),
  some(fc.tuple(score, text)).map((members) => ['ZADD', 'k', ...members.flat()]),
);

const server = smallServer(); // small limits produce every encoding
const { engine } = server;
const db = engine.database(0);
const dumps = server.session.node.dumps;

function entryOf(key: string): number {
  const bytes = Buffer.from(key);
  return db.peekBytes(bytes, viewOf(bytes), 0, bytes.length);
}

/** Restores a payload to the key r. Returns false if it is rejected. */
function restore(payload: Uint8Array): boolean {
  const e = dumps.build(Slice.of(payload), Slice.of('r'), NO_EXPIRY);
  if (e === NONE) return false;
  const old = entryOf('r');
  if (old !== NONE) db.remove(old);
  return db.insert(e);
}

const describeKey = (key: string): string =>
  `${describeValue(db, entryOf(key))} ${server.run('OBJECT', 'ENCODING', key)}`;

function payloadOf(key: string): Uint8Array {
  return dumps.payload(db, entryOf(key));
}

test('each byte of a payload is checksummed exactly once', () => {
  server.run('SET', 'k', 'x'.repeat(100_000));
  const summed = vi.spyOn(Crc64.prototype, 'update');
  const payload = payloadOf('k');
  expect(summed.mock.calls.reduce((sum, [, , , n]) => sum + n, 0)).toBe(payload.length - CHECKSUM_BYTES);
  summed.mockRestore();
});

describe('the MIGRATE payload', () => {
  const quickPayloadOf = (key: string, most?: number): Uint8Array => dumps.quickPayload(db, entryOf(key), most);

  test('is not compressed for a huge value, and restores correctly', () => {
    server.run('DEL', 'k');
    for (let i = 1; i < 100; i++) server.run('XADD', 'k', `${i}-1`, 'field', 'x'.repeat(4000), 'n', String(i * 300));
    const payload = quickPayloadOf('k');
    expect(payload.length).toBeGreaterThan(2 * payloadOf('k').length);
    expect(dumps.verify(Slice.of(payload))).toBe(true);
    expect(restore(payload)).toBe(true);
    expect(describeKey('r')).toBe(describeKey('k'));
    expect(quickPayloadOf('k', payload.length - 1)).toEqual(payloadOf('k')); // compressed if it would exceed the limit
  });

  test('equals the DUMP payload for a small value', () => {
    server.run('SET', 'k', 'x'.repeat(1000));
    expect(quickPayloadOf('k')).toEqual(payloadOf('k'));
  });
});

test('DUMP followed by RESTORE preserves the content and encoding of any value', () => {
  fc.assert(
    fc.property(command, (args) => {
      server.run('DEL', 'k');
      server.run(...args);
      const payload = payloadOf('k');
      expect(dumps.verify(Slice.of(payload))).toBe(true);
      expect(restore(payload)).toBe(true);
      expect(describeKey('r')).toBe(describeKey('k'));
    }),
    { numRuns: tries(400) },
  );
});

describe('a corrupted payload', () => {
  test('fails verification after any bit flip or truncation', () => {
    server.run('DEL', 'k');
    server.run('RPUSH', 'k', 'a', 'b', 'c');
    const payload = payloadOf('k');
    for (let bit = 0; bit < payload.length * 8; bit++) {
      const corrupted = Uint8Array.from(payload);
      corrupted[bit >> 3] = (corrupted[bit >> 3] ?? 0) ^ (1 << (bit & 7));
      expect(dumps.verify(Slice.of(corrupted)), `bit ${bit}`).toBe(false);
    }
    for (let n = 0; n < payload.length; n++) expect(dumps.verify(Slice.of(payload.subarray(0, n)))).toBe(false);
  });

  test('is rejected or yields a valid value if its checksum is correct, and leaks no memory', () => {
    server.run('FLUSHALL');
    server.run('SET', 'stays', 'v');
    let refused = 0;
    let taken = 0;
    const change = fc.tuple(fc.nat(), fc.nat(255), fc.constantFrom('turn', 'insert', 'remove'));
    fc.assert(
      fc.property(command, fc.array(change, { minLength: 1, maxLength: 3 }), (args, changes) => {
        const { used } = engine.arena;
        server.run(...args);
        const payload = corrupt(payloadOf('k'), changes);
        server.run('DEL', 'k');
        if (restore(payload)) {
          taken++;
          expectValid();
          server.run('DEL', 'r');
        } else refused++;
        expect(engine.arena.used).toBe(used);
      }),
      { numRuns: tries(3000) },
    );
    expect(Math.min(refused, taken)).toBeGreaterThan(tries(3000) / 10);
  });
});

function corrupt(payload: Uint8Array, changes: readonly [number, number, string][]): Uint8Array {
  const body = [...payload.subarray(0, -10)];
  for (const [where, value, how] of changes) {
    const at = where % (body.length + 1);
    if (how === 'turn') body[at] = value;
    else if (how === 'insert') body.splice(at, 0, value);
    else body.splice(at, 1);
  }
  return sealed(Uint8Array.from(body));
}

/** Checks that the value can be iterated, dumped, restored and modified. */
function expectValid(): void {
  const before = describeKey('r');
  expect(restore(payloadOf('r'))).toBe(true);
  expect(describeKey('r')).toBe(before);
  const type = server.run('TYPE', 'r').trim().slice(1);
  const steps: Record<string, string[][]> = {
    string: [['APPEND', 'r', 'x']],
    list: [
      ['LPUSH', 'r', 'a', '1'],
      ['RPUSH', 'r', 'b'],
      ['LSET', 'r', '1', 'c'],
      ['LTRIM', 'r', '1', '-2'],
    ],
    set: [
      ['SADD', 'r', '5', 'x'],
      ['SREM', 'r', '5'],
      ['SPOP', 'r'],
    ],
    hash: [
      ['HSET', 'r', 'f', 'v', 'g', '1'],
      ['HDEL', 'r', 'f'],
      ['HINCRBY', 'r', 'g', '1'],
    ],
    zset: [
      ['ZADD', 'r', '1', 'x', '-inf', 'y'],
      ['ZREM', 'r', 'x'],
      ['ZPOPMAX', 'r'],
      ['ZRANK', 'r', 'y'],
    ],
  };
  for (const step of steps[type] ?? []) expect(server.run(...step)).not.toMatch(/^-ERR/);
  if (entryOf('r') !== NONE) expect(describeKey('r')).toContain(type);
}

test('RESTORE rejects a zipmap with a wrong count, as Redis does', () => {
  const zipmap = (count: string): Buffer =>
    Buffer.from(`091a${count}0161010061013701003702626302006263022d3302002d33ff`, 'hex');
  const replies = ['04', 'fe', 'ff', '05'].map((count) =>
    server.run('RESTORE', 'r', '0', sealed(zipmap(count)), 'REPLACE'),
  );
  expect(replies).toEqual(['+OK\r\n', '+OK\r\n', '-ERR Bad data format\r\n', '-ERR Bad data format\r\n']);
});

test.each([11, 12, 13, 14, 80])('RESTORE accepts a payload of RDB version %i', (version) => {
  expect(server.run('RESTORE', 'r', '0', sealed(Buffer.of(0, 1, 120), [version, 0]), 'REPLACE')).toBe('+OK\r\n');
  expect(server.run('GET', 'r')).toBe('$1\r\nx\r\n');
});

test.each([16, 79, 83])('RESTORE rejects a payload of the unknown RDB version %i', (version) => {
  const reply = '-ERR DUMP payload version or checksum are wrong\r\n';
  expect(server.run('RESTORE', 'r', '0', sealed(Buffer.of(0, 1, 120), [version, 0]), 'REPLACE')).toBe(reply);
});

test('RESTORE names a type that sextet does not have', () => {
  const reply = '-ERR Bad data format: Values of type 29 (template hash, since Redis 8.10) cannot be loaded.\r\n';
  expect(server.run('RESTORE', 'r', '0', sealed(Buffer.of(29, 0), [15, 0]), 'REPLACE')).toBe(reply);
});

test('RESTORE rejects a payload of version 10 with a Redis 7.2 encoding, as Redis 7.0 does', () => {
  const [, body] = payloads().find(([name]) => name === 'set-listpack') ?? [];
  expect(server.run('RESTORE', 'r', '0', sealed(body ?? Buffer.of(0)), 'REPLACE')).toBe('-ERR Bad data format\r\n');
  expect(dumps.reason).toBe('Unknown RDB encoding type 20');
});

// biome-ignore format: a table
test.each([
  ['a value that extends into the footer',         '0005680a002e51822c78f04555'],
  ['a text score with trailing bytes', '0305016103302e35013703312e3502626303322e35022d3303332e80016eff0a00fbcd939b98ccd3e6'],
  ['a non-numeric listpack score',                 '0c1f1f0000001a00000006000001e003feff03f8020332803505016303c02c01ff0a0015674d90b72f89f0'],
  ['a zipmap with trailing bytes',                 '091a040161010095013701003702626302006263022d330000ffffff0a006e9d393b552b60e0'],
  ['corrupt LZF of length 0',                      '00c30d4000c805616263946261e0b7040161620a009ed8681a31490399'],
  ['an integer encoding as a length',              '02c100300a005accf660a1de37f8'],
  ['an oversized listpack back-length',            '12030216160000000500816102070182626303dffd02c12c02ff02232300000005008081f270110104f2c063ff04f38096980005f4351cdcdf0200000009ff02c31c418008800100000200e04678e03c000348e12c79e0ff00e01a000202aeff0a00fc2655aabbfff211'],
])('RESTORE rejects a corrupt payload that Redis accepts: %s', (_, payload) => {
  expect(server.run('RESTORE', 'r', '0', Buffer.from(payload, 'hex'), 'REPLACE')).toBe('-ERR Bad data format\r\n');
});

test('a string of 2 MB is compressed only if it shrinks to 32 KiB', () => {
  const counting = Array.from({ length: 300_000 }, (_, i) => i).join();
  for (const value of ['x'.repeat(2_000_000), counting]) {
    server.run('SET', 'k', value);
    const payload = payloadOf('k');
    expect(payload.length < value.length).toBe(value !== counting);
    expect(restore(payload)).toBe(true);
    expect(describeKey('r') === describeKey('k')).toBe(true);
  }
});

describe('RESTORE of a listpack set', () => {
  const newer = new CommandRunner(1, { profile: PROFILES['redis-8'] });
  const asText = (member: string): number[] => [0x80 + member.length, ...Buffer.from(member), member.length + 1];
  const FIVE = [5, 1];

  function restoreSet(...entries: number[][]): string {
    const size = entries.flat().length + 7;
    const payload = Buffer.from([20, size, size, 0, 0, 0, entries.length, 0, ...entries.flat(), 255, 12, 0]);
    return newer.run('RESTORE', 'r', '0', Buffer.concat([payload, Buffer.alloc(CHECKSUM_BYTES)]), 'REPLACE');
  }

  test.each([
    ['usual entries', [asText('a'), FIVE, asText('')], ['a', '5', '']],
    ['an integer stored as text', [asText('a'), asText('5')], ['a', '5']],
    ['an integer in a wide encoding', [asText('a'), [0xc0, 5, 2]], ['a', '5']],
  ])('stores %s as SADD does', (_, entries, members) => {
    newer.run('DEL', 'k');
    newer.run('SADD', 'k', ...members);
    expect(restoreSet(...entries)).toBe('+OK\r\n');
    expect(newer.run('DUMP', 'r')).toBe(newer.run('DUMP', 'k'));
    expect(newer.run('MEMORY', 'USAGE', 'r')).toBe(newer.run('MEMORY', 'USAGE', 'k'));
  });

  test('rejects a repeated member, also in another encoding', () => {
    expect(restoreSet(FIVE, asText('a'), FIVE)).toContain('Bad data format');
    expect(restoreSet(FIVE, asText('5'))).toContain('Bad data format');
  });

  test('keeps the listpack if a member exceeds set-max-listpack-value, as Redis 8.8 and Valkey 9.1 do', () => {
    newer.engine.values.limits.setMaxListpackValue = 3;
    const encodings = ['abc', 'abcd'].map((member) => {
      restoreSet(FIVE, asText(member));
      return newer.run('OBJECT', 'ENCODING', 'r');
    });
    expect(encodings).toEqual([expect.stringContaining('listpack'), expect.stringContaining('listpack')]);
  });
});

test.each([64, 65])('RESTORE of a set of %i members takes as much memory as SADD', (count) => {
  const older = new CommandRunner();
  older.run('SADD', 'k', ...Array.from({ length: count }, (_, i) => (i < 3 ? `${i}` : `m${i}`)));
  const reply = older.runBytes(['DUMP', 'k']);
  older.run('RESTORE', 'r', '0', reply.subarray(reply.indexOf('\n') + 1, -2));
  expect(older.run('SINTERCARD', '2', 'k', 'r')).toBe(`:${count}\r\n`);
  expect(older.run('MEMORY', 'USAGE', 'r')).toBe(older.run('MEMORY', 'USAGE', 'k'));
});
