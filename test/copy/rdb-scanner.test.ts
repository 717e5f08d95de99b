import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { PROFILES } from '../../src/base/profiles.js';
import { type FoundKey, RdbInspector } from '../../src/persistence/inspect/inspector.js';
import { releaseEntries } from '../../src/copy/key-reader.js';
import { plainEncodingOf } from '../../src/copy/plain-encoding.js';
import { RdbScanner } from '../../src/copy/rdb-scanner.js';
import { Spool } from '../../src/client/spool.js';
import { stringChunks } from '../../src/copy/string-chunks.js';
import { bytesOf, type Entry, lengthBytes, payloadOf, valueOfPayload } from '../../src/copy/value.js';
import { ValueCommands } from '../../src/copy/value-commands.js';
import { CommandRunner } from '../support/command-runner.js';

const GOLDEN = new URL('../golden/rdb/', import.meta.url);

function scan(file: Buffer, chunkBytes: number): { entries: Entry[]; rest: Buffer | null } {
  const scanner = new RdbScanner();
  const entries: Entry[] = [];
  for (let at = 0; at < file.length; at += chunkBytes)
    entries.push(...scanner.feed(file.subarray(at, at + chunkBytes)));
  return { entries, rest: scanner.rest };
}

/** Returns what the server's own loader finds, or null if it cannot load the file. */
function load(file: Buffer): string[] | null {
  const found: string[] = [];
  const add = ({ database, key, expireAt, rdbType }: FoundKey) =>
    found.push(`${database} ${Buffer.from(key)} ${expireAt} ${rdbType}`);
  const ignore = () => {};
  const visitor = { aux: ignore, database: ignore, extra: ignore, key: add, unsupportedKey: add, emptyKey: add };
  return new RdbInspector(visitor, true, 0).feed(file).kind === 'done' ? found : null;
}

describe('recorded RDB files', () => {
  const files = readdirSync(GOLDEN, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.rdb'))
    .map((name) => ({ name, file: readFileSync(new URL(name, GOLDEN)) }))
    .filter(({ file }) => load(file) !== null);

  test('there are files of many releases', () => expect(files.length).toBeGreaterThan(5));

  test.each(files)('$name has the keys that the loader finds, in chunks of any size', ({ file }) => {
    const [whole, pieces] = [scan(file, file.length), scan(file, 7)];
    const describeKey = ({ database, key, expireAt, value }: Entry) => `${database} ${key} ${expireAt} ${value.type}`;
    const contentOf = ({ value }: Entry) => bytesOf(value).toString('latin1');
    expect(whole.entries.map(describeKey)).toEqual(load(file));
    expect(pieces.entries.map(contentOf)).toEqual(whole.entries.map(contentOf));
    expect(pieces.rest).toHaveLength(0);
    releaseEntries([...whole.entries, ...pieces.entries]);
  });

  test('a changed byte fails the checksum', () => {
    const file = Buffer.from(
      files.find((one) => one.file.readBigUInt64LE(one.file.length - 8) !== 0n && one.file.includes('redis-ver'))!.file,
    );
    file[file.indexOf('redis-ver')] ^= 1;
    expect(() => scan(file, 100)).toThrow('wrong checksum');
  });
});

describe('large values', () => {
  function dump(server: CommandRunner): Buffer {
    const reply = server.runBytes(['DUMP', 'k']);
    return reply.subarray(reply.indexOf('\n') + 1, -2);
  }

  test('a compressed string is decoded in bounded chunks', () => {
    // The literal "abc", then back references that each repeat the last three bytes 88 times.
    const data = Buffer.from(`\x02abc${'\xe0\xff\x02'.repeat(20_000)}`, 'latin1');
    const length = 3 + 264 * 20_000;
    const parts = [Buffer.from([0xc3]), lengthBytes(data.length), lengthBytes(length), data];
    const chunks = [...stringChunks(valueOfPayload(payloadOf(0, parts, 10)))];
    expect(Math.max(...chunks.map((chunk) => chunk.length))).toBeLessThan(1_100_000);
    expect(Buffer.concat(chunks).equals(Buffer.alloc(length, 'abc'))).toBe(true);
  });

  test.each([3, 600])('a hash of %i fields keeps its field TTLs when it is converted', (count) => {
    const server = new CommandRunner(1, { profile: PROFILES['redis-8'] });
    server.run('HSET', 'k', ...Array.from({ length: 2 * count }, (_, i) => `f${i}`));
    server.run('HPEXPIREAT', 'k', '4000000000000', 'FIELDS', '1', 'f2');
    const commands = [...new ValueCommands().pieces(Buffer.from('k'), valueOfPayload(dump(server)))].flat();
    for (const rdbVersion of [12, 80]) {
      const { type, bytes } = plainEncodingOf(commands, { name: '', rdbVersion });
      expect(server.run('RESTORE', 'copy', '0', payloadOf(type, [bytes], rdbVersion), 'REPLACE')).toBe('+OK\r\n');
      expect(server.run('HPEXPIRETIME', 'copy', 'FIELDS', '2', 'f0', 'f2')).toBe('*2\r\n:-1\r\n:4000000000000\r\n');
    }
  });

  test('a list in a file goes to a temporary file, and its pieces give back its elements', () => {
    const server = new CommandRunner();
    const elements = Array.from({ length: 40_000 }, (_, i) => String(Math.sin(i)));
    server.run('RPUSH', 'k', ...elements);
    const payload = dump(server);
    const file = Buffer.concat([
      Buffer.from('REDIS0004'),
      payload.subarray(0, 1),
      Buffer.from('\x01k'),
      payload.subarray(1, -10),
      Buffer.from([255]),
    ]);
    const [{ key, value }] = scan(file, 65_536).entries;
    const pieces = [...new ValueCommands().pieces(key, value)];
    expect([value.bytes instanceof Spool, pieces.length > 3]).toEqual([true, true]);
    expect(pieces.flat().flatMap(([, , ...args]) => args.map(String))).toEqual(elements);
    releaseEntries([{ database: 0, key, expireAt: null, value }]);
  });
});

test('a newer RDB version is read unless it has an unknown type', () => {
  const fileWith = (type: string) => Buffer.from(`REDIS0016${type}\x01k\x01v\xff${'\0'.repeat(8)}`, 'latin1');
  expect(scan(fileWith('\0'), 64).entries.map(({ key }) => String(key))).toEqual(['k']);
  expect(() => scan(fileWith('\x50'), 64)).toThrow('type 80');
});
