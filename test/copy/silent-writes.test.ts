/** A follower without PSYNC copies the effect of every write command, also of those without a keyspace event. */
import { expect, test } from 'vitest';
import { PROFILE_NAMES } from '../../src/base/profiles.js';
import { ReplyError } from '../../src/resp/reply-parser.js';
import { ask } from '../../src/copy/simulation/side.js';
import { libraryOf } from '../../src/copy/simulation/workload.js';
import { SAMPLES, SETUP, UNCOUNTED } from '../conformance/copy/guarantees/silent-writes.mjs';
import { some } from '../support/tries.js';
import { startFollower, worldOf } from './scene.js';

const MORE_SETUP =
  `TS.CREATE ts; TS.CREATE sums; TS.CREATE spare; TS.CREATERULE ts sums AGGREGATION sum 10; TS.ADD ts 1 1
  TS.ADD ts 15 1; FT.CREATE index PREFIX 1 doc: SCHEMA a TEXT; FT.ALIASADD old index; FT.DICTADD words a b
  FT.SUGADD suggestions a 1; FT.SUGADD suggestions b 1; HSET doc:1 a b`.split(/\s*[;\n]\s*/);
const MORE_SAMPLES = `TS.CREATE n; TS.ALTER ts RETENTION 99; TS.ALTER ts LABELS a b; TS.ADD ts 25 1; TS.MADD ts 2 1
  TS.INCRBY ts 1; TS.DECRBY ts 1; TS.DEL ts 0 5; TS.DELETERULE ts sums; TS.CREATERULE ts spare AGGREGATION max 5
  FT.CREATE n PREFIX 1 n SCHEMA a TEXT; FT.ALTER index SCHEMA ADD b TAG; FT.DROPINDEX index DD; FT.DROP index
  FT.ALIASADD n index; FT.ALIASUPDATE n index; FT.ALIASDEL old; FT.SYNUPDATE index g a b; FT.DICTADD words c
  FT.DICTDEL words a; FT.SUGADD suggestions a 2 INCR; FT.SUGDEL suggestions a; XADD x IDMP p i * f v
  XCFGSET x IDMP-DURATION 7`.split(/\s*[;\n]\s*/);
const ALL = [...SAMPLES, ...MORE_SAMPLES].filter(
  (line) => !UNCOUNTED.test(line) && !/\$(dump|other|functions)/.test(line),
);
const LIBRARIES = { $library: libraryOf('sample', 1), $another: libraryOf('another', 1) };

/** The payloads themselves, so that the comparison of the tool has no part in it. */
function payloadsOf({ primaries: [server] }): Map<string, string> {
  const read = (...args: string[]) =>
    [ask(server, args)].map((reply) => (Buffer.isBuffer(reply) ? reply.toString('hex') : String(reply)))[0];
  const keys = ask(server, ['KEYS', '*']).map(String);
  // A vector set has another graph after a load, and a set or a hash another order.
  const reads = {
    vectorset: (key) => read('VCARD', key) + read('VGETATTR', key, 'a'),
    set: (key) => read('SCARD', key),
    hash: (key) =>
      ask(server, ['HKEYS', key])
        .map(String)
        .sort()
        .map((field) => [field, read('HGET', key, field), read('HPEXPIRETIME', key, 'FIELDS', '1', field)]),
  };
  const contentOf = (key: string) => reads[String(ask(server, ['TYPE', key]))]?.(key) ?? read('DUMP', key);
  return new Map([
    ...keys.map((key) => [key, `${contentOf(key)} ${read('PEXPIRETIME', key)}`]),
    ['functions', String(ask(server, ['FUNCTION', 'LIST']).length)],
    ['definitions', String(read('FT._DUMP')?.length)],
  ]);
}

test.each(some([...PROFILE_NAMES].reverse(), 9))(
  'every write arrives under %s',
  async (profile) => {
    const lines = [`compat ${profile}`, 'notify-keyspace-events EA'];
    const world = worldOf({ sourceLines: lines, targetLines: lines, hasBloom: true });
    const run = (line: string) => world.source.run(line.split(' ').map((word) => LIBRARIES[word] ?? word));
    const differences = (): string[] => {
      expect(world.sim.violation).toBeNull();
      // A server does not answer while it saves after FLUSHALL.
      if ([world.source, world.target].some(({ primaries }) => primaries[0].isPaused)) return ['no answer'];
      const [a, b] = [world.source, world.target].map(payloadsOf);
      return [...new Set([...a.keys(), ...b.keys()])].filter((key) => a.get(key) !== b.get(key));
    };
    await startFollower(world, { usesScan: true });
    const missed: string[] = [];
    for (const sample of new Set([...some(ALL, 100), ...ALL.filter((line) => line.startsWith('XCFGSET'))])) {
      for (const line of [...SETUP, ...MORE_SETUP]) run(line);
      // The audits for the setup must be over, or they would find the change by chance.
      await world.driver.pass(8000);
      expect(differences(), `before ${sample}`).toEqual([]);
      if (run(sample) instanceof ReplyError) continue;
      await world.driver.passUntil(() => differences().length === 0, 8000, 500);
      if (differences().length > 0) missed.push(`${sample}: ${differences()}`);
    }
    expect(missed).toEqual([]);
  },
  600_000,
);
