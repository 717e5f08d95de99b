/** Key slots, slot bitmaps, slot ownership and migration state. */

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { crc16 } from '../../src/base/crc16.js';
import { addressesFor, preferredHost } from '../../src/slots/endpoint.js';
import { ANY_SLOT, keySlot, slotOfPattern } from '../../src/slots/key-slot.js';
import { KeyTally } from '../../src/slots/key-tally.js';
import { SlotMap } from '../../src/slots/slot-map.js';
import { SlotMoves } from '../../src/slots/slot-moves.js';
import * as slotSet from '../../src/slots/slot-set.js';
import { tries } from '../support/tries.js';

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');
const slotOf = (text: string): number => keySlot(bytes(text), 0, text.length);

describe('keySlot', () => {
  test('crc16() returns the standard check value of CRC16/XMODEM', () => {
    expect(crc16(bytes('123456789'), 0, 9)).toBe(0x31c3);
    expect(crc16(bytes('xx123456789yy'), 2, 9)).toBe(0x31c3);
  });

  // biome-ignore format: a table; the numbers are the answers of redis-server 7.0.15 to CLUSTER KEYSLOT
  test.each<[string, number]>([
    ['',               0],
    ['foo',            12182],
    ['bar',            5061],
    ['{user1000}.following', 3443],
    ['{user1000}.followers', 3443],
    ['user1000',       3443],
    ['foo{}{bar}',     8363],
    ['foo{{bar}}zap',  4015],
    ['{bar',           4015],
    ['foo{bar}{zap}',  5061],
    ['foo{bar',        15278],
    ['foo}bar{baz}',   4813],
    ['{}',             15257],
    ['\xff\x00\xfe',   434],
  ])('the slot of %j matches CLUSTER KEYSLOT', (key, slot) => expect(slotOf(key)).toBe(slot));

  test.each([
    ['foo', 12182],
    ['{foo}*', 12182],
    ['x}{a}?', 15495],
    ['foo*', ANY_SLOT],
    ['foo}*', ANY_SLOT],
    ['*{foo}', ANY_SLOT],
    ['{f?o}', ANY_SLOT],
    ['{f[o]o}', ANY_SLOT],
    ['{f\\oo}', ANY_SLOT],
    ['{}*', ANY_SLOT],
  ])('the keys that match %j are in slot %i', (pattern, slot) => expect(slotOfPattern(pattern)).toBe(slot));

  test('braces outside the key are not treated as a hash tag', () => {
    const around = bytes('{a}foo{b}');
    expect(keySlot(around, 3, 3)).toBe(slotOf('foo'));
    expect(keySlot(around, 2, 6)).toBe(slotOf('}foo{b'));
  });

  test('keys with the same hash tag share a slot', () => {
    const tag = fc.string({ minLength: 1 }).filter((text) => !/[{}]/.test(text));
    fc.assert(
      fc.property(tag, fc.string(), (name, rest) => slotOf(`{${name}}${rest}`) === slotOf(name)),
      { numRuns: tries(200) },
    );
  });
});

describe('slot bitmaps', () => {
  const slots = fc.uniqueArray(fc.integer({ min: 0, max: slotSet.SLOT_COUNT - 1 }), { maxLength: 300 });

  test('slotsIn(), countSlots() and rangesIn() report the slots that were set in the bitmap', () => {
    fc.assert(
      fc.property(slots, (members) => {
        const sorted = [...members].sort((a, b) => a - b);
        const bitmap = slotSet.bitmapOf(members);
        expect([...slotSet.slotsIn(bitmap)]).toEqual(sorted);
        expect(slotSet.countSlots(bitmap)).toBe(members.length);
        const unrolled = slotSet.rangesIn(bitmap).flatMap(({ from, to }) => {
          return Array.from({ length: to - from + 1 }, (_, i) => from + i);
        });
        expect(unrolled).toEqual(sorted);
      }),
      { numRuns: tries(100) },
    );
  });

  // biome-ignore format: a table
  test.each<[number[], string]>([
    [[],                        ''],
    [[5],                       '5'],
    [[0, 1, 2],                 '0-2'],
    [[7, 8, 10, 16383, 16382],  '7-8 10 16382-16383'],
  ])('formatRanges() formats the slots %j as %j', (members, text) => {
    expect(slotSet.formatRanges(slotSet.rangesIn(slotSet.bitmapOf(members)))).toBe(text);
  });

  test('a bitmap of all slots is one range, even at an unaligned offset in a packet', () => {
    expect(slotSet.rangesIn(new Uint8Array(2049).fill(0xff, 1).subarray(1))).toEqual([{ from: 0, to: 16383 }]);
  });

  test('two bitmaps compare like their lists of slots, at the edges of words', () => {
    const edges = [0, 1, 31, 32, 63, 64, 16352, 16383];
    const some = fc.subarray(edges);
    fc.assert(
      fc.property(some, some, some, (a, b, excluded) => {
        const bitmaps = [slotSet.bitmapOf(a), slotSet.bitmapOf(b)] as const;
        const differing = edges.filter((slot) => a.includes(slot) !== b.includes(slot));
        const common = a.find((slot) => b.includes(slot) && !excluded.includes(slot));
        expect(slotSet.differingSlots(...bitmaps)).toEqual(differing);
        expect(slotSet.sameBitmap(...bitmaps)).toBe(differing.length === 0);
        expect(slotSet.containsSlots(...bitmaps)).toBe(b.every((slot) => a.includes(slot)));
        expect(slotSet.firstCommonSlot(...bitmaps, new Set(excluded))).toBe(common ?? slotSet.SLOT_COUNT);
      }),
    );
  });

  test('the first slot is the lowest bit of the first byte', () => {
    expect([...slotSet.bitmapOf([0, 9])].slice(0, 2)).toEqual([1, 2]);
  });
});

test('SlotMap reports the same owners as a Map after random assignments', () => {
  const change = fc.tuple(fc.integer({ min: 0, max: 40 }), fc.constantFrom('me', 'b', 'c', null));
  fc.assert(
    fc.property(fc.array(change, { maxLength: 200 }), (changes) => {
      const map = new SlotMap('me');
      const model = new Map<number, string | null>();
      for (const [slot, owner] of changes) {
        map.assign(slot, owner);
        model.set(slot, owner);
      }
      for (let slot = 0; slot <= 41; slot++) {
        expect(map.ownerOf(slot)).toBe(model.get(slot) ?? null);
        expect(map.isMine(slot)).toBe(model.get(slot) === 'me');
      }
      const owned = (owner: string) => [...model].filter(([, o]) => o === owner).map(([slot]) => slot);
      for (const owner of ['me', 'b', 'c']) {
        expect(map.slotsOf(owner)).toEqual(owned(owner).sort((a, b) => a - b));
        expect(map.countOf(owner)).toBe(owned(owner).length);
      }
      expect(map.assignedCount).toBe([...model.values()].filter((owner) => owner !== null).length);
      expect([...map.holders].sort()).toEqual(['b', 'c', 'me'].filter((owner) => owned(owner).length > 0));
    }),
    { numRuns: tries(100) },
  );
});

test('SlotMap.moveAll() transfers all slots of an owner, and rename() keeps the slots under the new ID', () => {
  const map = new SlotMap('me');
  map.assignFree({ from: 0, to: 9 }, 'me');
  map.assignFree({ from: 10, to: 19 }, 'b');
  map.moveAll('b', 'c');
  expect([map.countOf('b'), map.countOf('c')]).toEqual([0, 10]);
  map.rename('me', 'new-me');
  expect([map.isMine(3), map.isMine(13), map.ownerOf(3)]).toEqual([true, false, 'new-me']);
  map.assign(13, 'new-me');
  expect(map.isMine(13)).toBe(true);
  const before = map.version;
  map.assign(13, 'new-me');
  expect(map.version).toBe(before);
  expect(() => map.assign(slotSet.SLOT_COUNT, 'b')).toThrow();
});

test('SlotMoves tracks the migrating and importing states independently', () => {
  const moves = new SlotMoves();
  moves.migrate(9, 'b');
  moves.migrate(7, 'c');
  moves.import(7, 'b');
  expect(moves.migrations()).toEqual([
    { slot: 7, with: 'c' },
    { slot: 9, with: 'b' },
  ]);
  moves.migrate(7, null);
  expect([moves.isMoving(7), moves.isMoving(9), moves.isMoving(8)]).toEqual([true, true, false]);
  moves.close(7);
  expect([moves.importingFrom(7), moves.isMoving(7)]).toEqual([null, false]);
  moves.import(5, 'b');
  moves.rename('b', 'd');
  expect([moves.migratingTo(9), moves.importingFrom(5)]).toEqual(['d', 'd']);
  moves.rename('d', null);
  expect([moves.isEmpty, moves.isMoving(9)]).toEqual([true, false]);
});

test.each(['migrate', 'import'])('SlotMoves.%s() opens a slot until it is closed or its peer is forgotten', (open) => {
  const moves = new SlotMoves();
  const moving = () => [0, 1, 2].filter((slot) => moves.isMoving(slot));
  for (const [slot, peer] of ['b', 'c', 'c'].entries()) moves[open](slot, peer);
  moves.rename('b', null);
  expect(moving()).toEqual([1, 2]);
  moves.close(1);
  expect(moving()).toEqual([2]);
  moves.closeAll();
  expect(moves.isEmpty).toBe(true);
});

// biome-ignore format: a table
test.each<[string[], number, number | 'none', boolean]>([
  [[],                        -1,               'none', false],
  [['foo'],                   12182,            'none', false],
  [['foo', 'foo'],            12182,            'none', false],
  [['{foo}a', '{foo}b'],      12182,            'none', true],
  [['{foo}a', '{foo}'],       12182,            'none', true],
  [['foo', '{foo}', 'foo'],   12182,            'none', true],
  [['', 'foo'],               0,                12182,  true],
  [['foo', ''],               12182,            0,      true],
  [['foo', 'bar'],            12182,            5061,   true],
  [['foo', 'foo', 'bar'],     12182,            5061,   true],
  [['foo', 'bar', 'zap'],     12182,            5061,   true],
])('KeyTally reports the slots of the keys %j and whether the keys differ', (keys, slot, otherSlot, severalKeys) => {
  const tally = new KeyTally();
  tally.add(bytes('left over'), 0, 9);
  tally.reset();
  for (const key of keys) tally.add(bytes(`[${key}]`), 1, key.length);
  expect(tally).toMatchObject({ slot, otherSlot: otherSlot === 'none' ? -1 : otherSlot, severalKeys });
});

test('addressesFor() selects the port and the IP for a client, and preferredHost() follows the endpoint type', () => {
  const [plain, tls] = [false, true].map((isSecure) => ({ isSecure, isIpv6: false }));
  const node = { address: { ip: '10.0.0.1', port: 7000, plainPort: 0 }, hostname: 'one' };
  const both = { address: { ip: '10.0.0.1', port: 7000, plainPort: 6000 }, hostname: '' };
  const one = addressesFor(node, plain!, false);
  expect((['ip', 'hostname', 'unknown-endpoint'] as const).map((type) => preferredHost(one, type))).toEqual([
    '10.0.0.1',
    'one',
    '',
  ]);
  expect(preferredHost(addressesFor(both, plain!, true), 'hostname')).toBe('?');
  expect([plain, tls].map((client) => addressesFor(node, client!, false).port)).toEqual([7000, 7000]);
  expect([plain, tls].map((client) => addressesFor(both, client!, true).port)).toEqual([6000, 7000]);
  expect([plain, tls].map((client) => addressesFor(both, client!, false).port)).toEqual([7000, 6000]);
  const announced = { ...both, details: { clientIpv6: '2001:db8::1', clientPort: 80 } };
  expect(addressesFor(announced, plain!, false)).toMatchObject({ ip: '10.0.0.1', port: 80, tlsPort: 6000 });
  expect(addressesFor(announced, { isSecure: true, isIpv6: true }, false)).toMatchObject({
    ip: '2001:db8::1',
    port: 6000,
  });
});

test.each(['me', 'b'])('SlotMap.assignFree() and release() for %s act like assign() for each slot', (owner) => {
  const stateOf = (map: SlotMap) => ({
    counts: [map.assignedCount, map.countOf(owner), map.holders.length],
    ranges: map.rangesOf(owner),
    slots: Array.from({ length: 32 }, (_, slot) => `${map.ownerOf(slot)} ${map.isMine(slot)}`),
  });
  for (let from = 0; from < 10; from++)
    for (let to = from; to < 26; to++) {
      const [bulk, single] = [new SlotMap<string>('me'), new SlotMap<string>('me')];
      bulk.assignFree({ from, to }, owner);
      for (let slot = from; slot <= to; slot++) single.assign(slot, owner);
      expect(stateOf(bulk)).toEqual(stateOf(single));
      const part = { from: Math.min(from + 1, to), to: Math.max(Math.min(from + 1, to), to - 1) };
      bulk.release(part);
      for (let slot = part.from; slot <= part.to; slot++) single.assign(slot, null);
      expect(stateOf(bulk)).toEqual(stateOf(single));
    }
});
