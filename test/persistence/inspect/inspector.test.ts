/**
 * The RDB inspector: files from redis-server in any chunking, skipped module data, and the step reported for an error.
 */
import { describe, expect, test, vi } from 'vitest';
import { type FoundKey, RdbInspector, type Visitor } from '../../../src/persistence/inspect/inspector.js';
import { RdbInput } from '../../../src/persistence/rdb-input.js';
import type { Database } from '../../../src/keyspace/database.js';
import { feedAll, goldenFile, handMade } from '../files.js';

const KEY_A = [0, 1, 97, 1, 120]; // key a with the string value x
const MODULE_ID = [0x81, ...Buffer.from('00100000000ffc01', 'hex')]; // module type ABAAAAAP_

/** Records each visitor call as a line. */
class Notes implements Visitor {
  readonly lines: string[] = [];
  readonly found: FoundKey[] = [];

  aux(name: string, value: string, offset: number): void {
    this.lines.push(`${offset} aux ${name}=${value}`);
  }
  database(index: number, offset: number): void {
    this.lines.push(`${offset} database ${index}`);
  }
  key(found: FoundKey, _db?: Database): void {
    this.note('key', found);
  }
  unsupportedKey(found: FoundKey, { type, entries }: { type: string; entries: number | null }): void {
    this.note(`${type} of ${entries},`, found);
  }
  emptyKey(found: FoundKey): void {
    this.note('empty', found);
  }
  extra(what: string, name: string, offset: number): void {
    this.lines.push(`${offset} ${what} ${name}`);
  }

  private note(what: string, found: FoundKey): void {
    const { database, key, rdbType, offset, bytes, expireAt, idleSeconds, frequency } = found;
    const actual = [expireAt, idleSeconds, frequency].join(' ').trim();
    this.found.push({ ...found, key: Uint8Array.from(key) });
    this.lines.push(
      `${offset}+${bytes} ${what} ${database} ${Buffer.from(key).toString('latin1')} ${rdbType} ${actual}`,
    );
  }
}

function inspect(bytes: Uint8Array, size = 1 << 20) {
  const notes = new Notes();
  const inspector = new RdbInspector(notes, true, 0);
  const fed = feedAll(inspector, bytes, size);
  return { notes, inspector, fed };
}

describe.each(['seven.rdb', 'lfu.rdb', 'strange.rdb', 'libraries.rdb'])('%s from redis-server 7.0.15', (name) => {
  const { bytes } = goldenFile(name);
  const whole = inspect(bytes);

  test.each([1, 2, 7, 64, 1000])('is inspected with the same result when it is fed in chunks of %i bytes', (size) => {
    const { notes, inspector, fed } = inspect(bytes, size);
    expect(fed).toEqual({ kind: 'done', rest: 0 });
    expect(notes.lines).toEqual(whole.notes.lines);
    expect(inspector.bytesLoaded).toBe(bytes.length);
  });

  test('each key starts where the previous key ends, except after a SELECTDB opcode', () => {
    const { found } = whole.notes;
    const gaps = found.slice(1).map(({ offset }, i) => offset - found[i]!.offset - found[i]!.bytes);
    expect(gaps.filter((gap) => gap !== 0).every((gap) => gap >= 5)).toBe(true); // SELECTDB n RESIZEDB n n
    expect(gaps.filter((gap) => gap !== 0)).toHaveLength(1);
  });
});

test('the inspector reports function libraries by name and reports an empty stream as a key', () => {
  expect(inspect(goldenFile('strange.rdb').bytes).notes.lines.slice(5)).toEqual([
    '155 function tools',
    '157 database 0',
    '160+239 key 0 stream 19 4102444800000',
    '399+17 key 0 empty 19 ',
    '416+10 key 0 before 0 ',
    '428 database 9',
    '431+9 key 9 after 0 ',
  ]);
});

describe('the inspector reports non-key and module data, then continues with the next key', () => {
  const text = [5, 3, 97, 98, 99];
  // biome-ignore format: a table
  const cases: [string, number[], string][] = [
    ['a module value',            [7, 1, 115, ...MODULE_ID, 1, 5, 2, 0x41, 0, 3, 0, 0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 0, ...text, 0],                           'ABAAAAAP_ of null, 0 s 7'],
    ['an empty module value', [7, 1, 115, ...MODULE_ID, 0],                                                                                                'ABAAAAAP_ of null, 0 s 7'],
    ['module aux data', [247, ...MODULE_ID, 2, 2, ...text, 0],                                                                                       'module ABAAAAAP_'],
    ['functions',                 [245, 16, ...Buffer.from('#!lua name=mine\n')],                                                                              'function mine'],
    ['pre-GA functions',          [246, 4, ...Buffer.from('mine'), 3, ...Buffer.from('lua'), 1, 1, 100, 1, 120],                                               'function mine'],
  ];

  test.each(cases)('%s', (_, bytes, line) => {
    for (const size of [1, 3, 1000]) {
      const { notes, fed } = inspect(handMade(bytes, KEY_A), size);
      expect(fed.kind).toBe('done');
      expect(notes.lines[0]).toContain(line);
      expect(notes.lines[1]).toContain('key 0 a 0');
    }
  });
});

describe.each([
  ['a module value', [7, 1, 115, ...MODULE_ID]],
  ['module aux data', [247, ...MODULE_ID, 2, 2]],
])('module data (%s)', (_, head) => {
  test('is parsed only once, even if it spans many chunks', () => {
    const parts = 20_000;
    const part = [5, 20, ...Buffer.alloc(20, 'x')];
    const file = handMade([...head, ...Array<number[]>(parts).fill(part).flat(), 0], KEY_A);
    const reads = vi.spyOn(RdbInput.prototype, 'length');
    const { fed } = inspect(file, 1000);
    expect(fed.kind).toBe('done');
    expect(reads.mock.calls.length).toBeGreaterThan(parts);
    expect(reads.mock.calls.length).toBeLessThan(1.1 * parts);
    reads.mockRestore();
  });
});

test('the inspector reports an empty collection and accepts any database index', () => {
  const { notes, fed } = inspect(handMade([254, 0x80, 0, 1, 0, 0], [2, 1, 98, 0], KEY_A));
  expect(fed.kind).toBe('done');
  expect(notes.lines).toEqual(['15 database 65536', '15+4 empty 65536 b 2 ', '19+5 key 65536 a 0 ']);
});

describe('the inspector reports the step and key at which a truncated or corrupt file failed', () => {
  const MAGIC = Buffer.from('REDIS0010');
  // biome-ignore format: a table
  const cases: [string, number[], 'more' | 'broken', string, string | null, number][] = [
    // bytes                                      result    step                 key   bytes read
    ['nothing after the header', [],                              'more',   'read-type',         null, 9],
    ['a truncated expiry time in ms', [252, 1, 2],                     'more',   'read-expire',       null, 9],
    ['a truncated expiry time in seconds', [253, 1],                        'more',   'read-expire',       null, 9],
    ['an invalid database index', [254, 0xc0],                     'broken', 'read-len',          null, 11],
    ['a truncated RESIZEDB', [251, 1],                        'more',   'read-len',          null, 9],
    ['a truncated aux field', [250, 1, 97],                    'more',   'read-aux',          null, 9],
    ['a truncated module ID', [247, 0x81],                     'more',   'read-module-aux',   null, 9],
    ['truncated module aux data', [247, ...MODULE_ID, 2, 2, 5, 9], 'more',   'read-module-aux',   null, 22],
    ['an unknown module opcode', [247, ...MODULE_ID, 2, 2, 9],    'broken', 'read-module-aux',   null, 22],
    ['a truncated library', [245, 5],                        'more',   'read-functions',    null, 9],
    ['a truncated pre-GA library', [246, 5],                        'more',   'read-functions',    null, 9],
    ['an invalid library', [245, 1, 120],                   'broken', 'read-functions',    null, 12],
    ['a truncated key', [0, 5, 97],                      'more',   'read-key',          null, 10],
    ['a truncated value', [0, 1, 97, 5, 98],               'more',   'read-object-value', 'a',  10],
    ['a corrupt value', [16, 1, 97, 3, 98, 98, 98],      'broken', 'read-object-value', 'a',  16],
    ['a set with a missing member', [2, 1, 97, 2, 1, 98],            'more',   'read-object-value', 'a',  15],
    ['a duplicate set member', [2, 1, 97, 2, 1, 98, 1, 98],     'broken', 'read-object-value', 'a',  17],
    ['a corrupt stream', [15, 1, 97, 0, 0xc0],            'broken', 'read-object-value', 'a',  14],
    ['a pre-GA module value', [6, 1, 97, 0],                   'broken', 'read-object-value', 'a',  12],
    ['an unknown type', [99, 1, 97, 0],                  'broken', 'read-type',         null, 10],
    ['a truncated checksum', [255, 1, 2],                     'more',   'check-sum',         null, 10],
    ['a wrong checksum', [255, 1, 2, 3, 4, 5, 6, 7, 8],   'broken', 'check-sum',         null, 10],
  ];

  test.each(cases)('input: %s', (_, bytes, kind, doing, key, read) => {
    for (const size of [1, 1000]) {
      const { inspector, fed } = inspect(Buffer.concat([MAGIC, Buffer.from(bytes)]), size);
      const at = inspector.currentKey === null ? null : Buffer.from(inspector.currentKey.key).toString();
      expect([fed.kind, inspector.doing, at, inspector.bytesLoaded]).toEqual([kind, doing, key, read]);
      if (key !== null) expect(inspector.currentKey?.offset).toBe(9);
    }
  });

  test('input: a wrong file signature', () => {
    expect(inspect(Buffer.from('RUBIS0010')).inspector.doing).toBe('start');
  });
});

test('memory usage stays bounded while many large values are inspected', () => {
  const big = (key: number) => [0, 1, key, 0x80, 0x00, 0x20, 0, 0]; // 2 MiB
  const value = Buffer.alloc(1 << 21, 'x');
  const file = Buffer.concat([
    Buffer.from('REDIS0010'),
    ...Array.from({ length: 60 }, (_, key) => [Buffer.from(big(key)), value]).flat(),
  ]);
  const reserved: number[] = [];
  class Arena extends Notes {
    override key(_found: FoundKey, db?: Database): void {
      reserved.push(db?.engine.arena.reserved ?? 0);
    }
  }
  feedAll(new RdbInspector(new Arena(), true, 0), file, 1 << 20);
  expect(reserved).toHaveLength(60);
  expect(Math.max(...reserved)).toBeLessThan(1 << 27);
});
