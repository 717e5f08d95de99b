/** Function libraries in RDB files, AOF base files and FUNCTION DUMP payloads. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { splitArguments } from '../../../src/base/quoting.js';
import { Slice } from '../../../src/base/slice.js';
import { eachKey } from '../../../src/keyspace/scan.js';
import { AofWriter } from '../../../src/persistence/aof/aof-writer.js';
import { Dumps } from '../../../src/persistence/dump.js';
import { Libraries } from '../../../src/persistence/functions/libraries.js';
import { peek } from '../../../src/persistence/rdb-peek.js';
import { RdbWriter } from '../../../src/persistence/rdb-writer.js';
import { feedAll, goldenFile, handMade, quietServer, startLoading } from '../files.js';
import { libraryOf } from './samples.js';

const SIZES = [1, 7, 1000];
const golden = goldenFile('libraries.rdb');
/** The code of the libraries in the golden file. */
const CODES = readFileSync(new URL('../../golden/rdb/libraries.txt', import.meta.url))
  .toString('latin1')
  .split('\n')
  .filter((line) => line.startsWith('FUNCTION'))
  .map((line) => splitArguments(Buffer.from(line, 'latin1'))?.[2] as Buffer);

const codesOf = (libraries: Libraries): string[] =>
  [...libraries.all].map(({ code }) => Buffer.from(code).toString('latin1'));

function text(bytes: string): number[] {
  return [bytes.length, ...Buffer.from(bytes, 'latin1')];
}

describe('an RDB file with function libraries from redis-server 7.0.15', () => {
  test.each(SIZES)('loads in chunks of %d bytes and is written back identically', (size) => {
    const { server, loader } = startLoading();
    expect(feedAll(loader, golden.bytes, size).kind).toBe('done');
    expect(codesOf(loader.libraries).sort()).toEqual(CODES.map((code) => code.toString('latin1')).sort());
    expect(server.run('DEBUG', 'DIGEST')).toBe(golden.digest);
    const writer = new RdbWriter({ compress: true, checksum: true, usage: 'none' });
    writer.begin([...loader.aux]);
    for (const { code } of loader.libraries.all) writer.library(code);
    for (const index of [0, 3]) {
      const db = server.engine.database(index);
      writer.selectDatabase(index, db.size, 0);
      eachKey(db, (e) => writer.entry(db, e));
    }
    writer.end();
    expect(Buffer.from(writer.take())).toEqual(golden.bytes);
  });

  test('peek() detects the keys that follow the libraries', () => expect(peek(golden.bytes).content).toBe('keys'));
});

describe('a library in the format of the Redis 7.0 release candidates loads', () => {
  const name = text('mylib');
  const engine = text('LUA');
  const code = text('redis.register');
  test.each([
    ['without a description', [246, ...name, ...engine, 0, ...code]],
    ['with a description', [246, ...name, ...engine, 1, ...text('told of at length'), ...code]],
  ])('%s', (_, bytes) => {
    for (const size of SIZES) {
      const { loader } = startLoading();
      expect(feedAll(loader, handMade(bytes), size).kind).toBe('done');
      expect(codesOf(loader.libraries)).toEqual(['#!LUA name=mylib\nredis.register']);
    }
  });
});

describe('loading an RDB file fails if a function library has', () => {
  const twice = [245, ...text('#!lua name=a\n'), 245, ...text('#!lua name=a\nx')];
  // biome-ignore format: a table
  const cases: [string, number[], string][] = [
    ['no shebang line',   [245, ...text('f')],                                 'Missing library metadata'],
    ['an unknown engine', [246, ...text('a'), ...text('js'), 0, ...text('f')], "Engine 'js' not found"],
    ['a duplicate name',  twice,                                               "Library 'a' already exists"],
    ['an invalid code length', [245, 0x82],                                         'Invalid length.'],
    ['an invalid description flag', [246, ...text('a'), ...text('lua'), 0xc0, 1],        'Invalid length.'],
  ];

  test.each(cases)('%s', (_, bytes, reason) => {
    const actual = reason === 'Invalid length.' ? reason : `Failed loading library, ${reason}`;
    for (const size of SIZES)
      expect(feedAll(startLoading().loader, handMade(bytes), size)).toEqual({ kind: 'broken', reason: actual });
  });

  test('a duplicate library is accepted with the `replaces` option, and the last one is kept', () => {
    const { loader } = startLoading({ replaces: true });
    expect(feedAll(loader, handMade(twice), 1).kind).toBe('done');
    expect(codesOf(loader.libraries)).toEqual(['#!lua name=a\nx']);
  });
});

test('the AOF writer emits FUNCTION LOAD before the keys', () => {
  const writer = new AofWriter(1_700_000_000);
  writer.begin();
  writer.library(Buffer.from('#!lua name=a\n\xff', 'latin1'));
  writer.selectDatabase(0);
  expect(Buffer.from(writer.take()).toString('latin1')).toBe(
    '#TS:1700000000\r\n*3\r\n$8\r\nFUNCTION\r\n$4\r\nLOAD\r\n$14\r\n#!lua name=a\n\xff\r\n' +
      '*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n',
  );
});

describe('a FUNCTION DUMP payload', () => {
  const dumps = new Dumps(quietServer().engine, { rdbcompression: true, sanitizeDumpPayload: 'no' });
  const libraries = new Libraries();
  for (const name of ['one', 'two']) libraries.load(libraryOf(name), 'append');
  const payload = dumps.payloadOfLibraries(libraries);

  test('restores the same libraries that were dumped', () => {
    expect(dumps.verify(Slice.of(Buffer.from(payload)))).toBe(true);
    const back = dumps.librariesOf(Slice.of(Buffer.from(payload)));
    if (typeof back === 'string') throw new Error(back);
    expect(codesOf(back)).toEqual(codesOf(libraries));
  });

  test.each([
    ['a key', [0, 1, 97], 'given type is not a function'],
    ['a truncated library', [245, 5, 35], 'Failed loading library payload'],
    ['an invalid library', [245, 1, 35], 'Missing library metadata'],
    ['duplicate names', [245, ...text('#!lua name=a\n'), 245, ...text('#!lua name=a\n')], "Library 'a' already exists"],
  ])('is rejected if it contains %s', (_, bytes, why) => {
    expect(dumps.librariesOf(Slice.of(Buffer.from([...bytes, ...Array<number>(10).fill(0)])))).toBe(why);
  });
});
