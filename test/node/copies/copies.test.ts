/**
 * Every copy agrees with its primary. Seeded commands from the whole table run on a primary. After each round, a client
 * must read the same from the primary as from
 *
 *   its replica · a replica restarted from its RDB file · the AOF · both forms of a rewritten AOF · the RDB file
 *
 * The caches of tracking clients are checked along the way. SEXTET_SEED selects other seeds.
 */
import { expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';
import { seeds, tries } from '../../support/tries.js';
import { ALL_TEMPLATES, EXCUSED } from './commands.js';
import { commandsOf, namesOf, Run, SETUPS, STANDALONE } from './run.js';

const SEED_BASE = 1000 * (Number(process.env.SEXTET_SEED ?? 1) - 1);

test.each(Object.entries(SETUPS))('each command of %s is drawn or excused', (_, setup) => {
  const covered = new Set([...ALL_TEMPLATES.flatMap(namesOf), ...Object.values(EXCUSED).join(' ').split(' ')]);
  const excused = new Set(Object.values(EXCUSED).join(' ').split(' '));
  const names = commandsOf(new TestNode(...setup, STANDALONE).connect());
  expect(names.length).toBeGreaterThan(300);
  const missing = names.filter((name) => !covered.has(name) && !excused.has(name.split('|')[0]!));
  expect(missing.filter((name) => !name.endsWith('|help'))).toEqual([]);
});

test('each template is a valid command in some profile', () => {
  const [modules, valkey] = ['redis-8 with modules', 'valkey-9'].map((name) => new Run(SETUPS[name]!, 1).malformed());
  expect(modules!.filter((template) => valkey!.includes(template) || !/^CLUSTER/.test(template))).toEqual([]);
});

const RUNS = Object.keys(SETUPS).flatMap((name, i) =>
  seeds(20, 1).map((n) => [name, SEED_BASE + 100 * i + n] as const),
);

test.each(RUNS)('every copy agrees with its primary in %s, seed %i', (name, seed) => {
  const run = new Run(SETUPS[name]!, seed);
  for (let round = tries(8, 2); round > 0; round--) run.round();
});
