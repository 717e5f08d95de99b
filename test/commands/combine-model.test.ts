/** Compares unions, intersections, differences and ZRANGESTORE with plain Sets and Maps, in every encoding. */
import { describe, expect, test } from 'vitest';
import { PROFILE_NAMES, PROFILES, type ProfileName } from '../../src/base/profiles.js';
import { seeded } from '../golden/seeded.mjs';
import { CommandRunner } from '../support/command-runner.js';
import { decode } from '../support/resp.mjs';

type Scored = [member: string, score: number];

const KEYS = ['a', 'b', 'c'];
const MEMBERS: readonly ((i: number) => string)[] = [
  (i) => String(i - 5),
  (i) => String((i - 5) * 70_000),
  (i) => String(BigInt(i - 5) * 1_234_567_890_123_457n),
  (i) => `same-${i}-ends`,
  (i) => (i % 3 === 0 ? `m${i}` : String(i)),
  (i) => String(i).padStart(i % 20 === 7 ? 70 : 2, 'x'),
];
const OPERATIONS: Readonly<Record<string, (isIn: boolean[]) => boolean>> = {
  UNION: () => true,
  INTER: (isIn) => !isIn.includes(false),
  DIFF: (isIn) => isIn.lastIndexOf(true) === 0,
};

/** Yields an empty server and three random sources, for each size and each kind of member. */
function* cases(profile: ProfileName) {
  const random = seeded(7);
  const below = (n: number) => Math.floor(random() * n);
  const server = new CommandRunner(1, { profile: PROFILES[profile] });
  const call = (...args: (string | number)[]) => decode(server.runBytes(args.map(String)));
  call('SET', 'keeps the tables allocated', 1);
  const { used } = server.engine.arena;
  for (const size of [4, 40, 200, 900]) {
    for (const member of MEMBERS) {
      const scored = (): Scored => [member(below(size)), below(size) / 4];
      yield { call, below, sources: KEYS.map(() => new Map(Array.from({ length: 1 + below(size) }, scored))) };
      call('DEL', ...KEYS, 'd', 'e');
      expect(server.engine.arena.used).toBe(used);
    }
  }
}

function combine(operation: string, sources: Map<string, number>[]): Scored[] {
  return [...new Set(sources.flatMap((source) => [...source.keys()]))]
    .filter((member) => OPERATIONS[operation](sources.map((source) => source.has(member))))
    .map((member) => [member, sources.reduce((sum, source) => sum + (source.get(member) ?? 0), 0)]);
}

const sorted = (items: Iterable<Scored>) => [...items].sort(([a, x], [b, y]) => x - y || (a < b ? -1 : 1));

describe.each(PROFILE_NAMES)('under %s', (profile) => {
  test('combined sets have the members of the model, and take as much memory as a copy', () => {
    for (const { call, sources } of cases(profile)) {
      for (const [i, key] of KEYS.entries()) call('SADD', key, ...sources[i].keys());
      for (const operation of Object.keys(OPERATIONS)) {
        const expected = combine(operation, sources)
          .map(([member]) => member)
          .sort();
        expect(call(`S${operation}`, ...KEYS).sort()).toEqual(expected);
        expect(call(`S${operation}STORE`, 'd', ...KEYS)).toBe(expected.length);
        expect(call('SMEMBERS', 'd').sort()).toEqual(expected);
        expect(call('SINTERCARD', 2, 'd', 'd', 'LIMIT', 9)).toBe(Math.min(9, expected.length));
        // SDIFFSTORE may delete members from its result, which leaves spare room.
        if (operation !== 'DIFF' && call('COPY', 'd', 'e', 'REPLACE') === 1)
          expect(call('MEMORY', 'USAGE', 'd', 'SAMPLES', 0)).toBe(call('MEMORY', 'USAGE', 'e', 'SAMPLES', 0));
      }
      expect(call('SINTERCARD', 3, ...KEYS)).toBe(combine('INTER', sources).length);
    }
  });

  test('combined sorted sets and stored ranges have the order, ranks and encoding of the model', () => {
    for (const { call, below, sources } of cases(profile)) {
      const expectStored = (expected: Scored[]) => {
        expect(call('ZRANGE', 'd', 0, -1, 'WITHSCORES').join()).toBe(expected.join());
        if (expected.length === 0) return;
        const isSmall = expected.length <= 128 && expected.every(([member]) => member.length <= 64);
        expect(call('OBJECT', 'ENCODING', 'd')).toBe(isSmall ? 'listpack' : 'skiplist');
        for (let rank = expected.length - 1; rank >= 0; rank -= 41)
          expect(call('ZRANK', 'd', expected[rank][0])).toBe(rank);
      };
      for (const [i, key] of KEYS.entries()) call('ZADD', key, ...[...sources[i]].flat().reverse());
      for (const operation of Object.keys(OPERATIONS)) {
        const expected = sorted(combine(operation, sources));
        expect(call(`Z${operation}`, 3, ...KEYS, 'WITHSCORES').join()).toBe(expected.join());
        call(`Z${operation}STORE`, 'd', 3, ...KEYS);
        expectStored(expected);
      }
      expect(call('ZINTERCARD', 3, ...KEYS)).toBe(combine('INTER', sources).length);
      expect(call('ZINTERCARD', 3, ...KEYS, 'LIMIT', 7)).toBe(Math.min(7, combine('INTER', sources).length));
      const all = sorted(sources[0]);
      for (const [, bound] of all.slice(0, 130)) {
        expect(call('ZCOUNT', 'a', bound, '+inf')).toBe(all.filter(([, score]) => score >= bound).length);
        expect(call('ZCOUNT', 'a', '-inf', bound)).toBe(all.filter(([, score]) => score <= bound).length);
      }
      const skipped = below(all.length);
      call('ZRANGESTORE', 'd', 'a', skipped, -1);
      expectStored(all.slice(skipped));
      call('ZRANGESTORE', 'd', 'a', '+inf', '-inf', 'BYSCORE', 'REV', 'LIMIT', skipped, -1);
      expectStored(all.slice(0, all.length - skipped));
    }
  });
});
