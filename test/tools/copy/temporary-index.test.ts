/** The copy of a TEMPORARY index must not delete documents that are in use at the source. */
import { expect, test } from 'vitest';
import { withoutTimer } from '../../../src/tools/copy/idle-timers.js';
import { Report } from '../../../src/tools/copy/job.js';
import { HOLD_MS } from '../../../src/tools/copy/simulation/world.js';
import { runToEnd, startFollower, stopFollower, worldOf } from './scene.js';

function inUse(setting = {}) {
  const world = worldOf({ hasBloom: true, ...setting });
  world.source.run('FT.CREATE recent TEMPORARY 4 PREFIX 1 doc: SCHEMA title TEXT'.split(' '));
  for (let i = 0; i < 30; i++) world.source.run(['HSET', `doc:${i}`, 'title', 'word']);
  const query = (): void => {
    world.source.run(['FT.SEARCH', 'recent', 'word']);
    world.sim.clock.after(250, query);
  };
  query();
  return world;
}

test('a single copy keeps the documents and the index, and says that it has no timer', async () => {
  const world = inUse();
  expect((await runToEnd(world, { mode: 'once' })).output).toContain('created as permanent');
  await world.driver.pass(6000);
  expect([world.target.run(['DBSIZE']), String(world.target.run(['FT._LIST']))]).toEqual([30, 'recent']);
});

test.each(['', '-ft._dump'])('a follower keeps the documents of an old and a new index %s', async (sourceRules) => {
  const world = inUse({ sourceRules });
  await startFollower(world);
  world.source.run('FT.CREATE later TEMPORARY 3 PREFIX 1 doc: SCHEMA title TEXT'.split(' '));
  for (let i = 0; i < 6; i++) {
    world.source.run(['FT.SEARCH', 'later', 'word']);
    await world.driver.pass(1000);
  }
  await stopFollower(world);
  expect(world.target.run(['DBSIZE'])).toBe(30);
  expect(world.target.run(['FT._LIST'])).toHaveLength(2);
});

test('a cutover starts the timer, which outlasts the hold, and a later run repairs what it deleted', async () => {
  const world = inUse();
  const { end, output } = await runToEnd(world, { mode: 'cutover' });
  expect([end?.outcome, output]).toEqual(['verified', expect.stringContaining('now has 1 TEMPORARY index')]);
  await world.driver.pass(HOLD_MS + 3500);
  expect(world.target.run(['DBSIZE'])).toBe(30);
  await world.driver.pass(1500);
  expect(world.target.run(['DBSIZE'])).toBe(0);
  expect((await runToEnd(world, { mode: 'cutover', acceptsLoss: true })).end?.outcome).toBe('verified');
  expect(world.target.run(['DBSIZE'])).toBe(30);
});

test('the index stays permanent if the user may not create a TEMPORARY one', async () => {
  const world = inUse({ targetRules: '-del' });
  expect((await runToEnd(world, { mode: 'cutover' })).output).toContain('keeps a permanent search index "recent"');
  expect(String(world.target.run(['FT._LIST']))).toBe('recent');
});

test.each([
  ['FT._CREATEIFNX i ASYNC temporary 5 SCHEMA a TEXT', 'FT._CREATEIFNX i ASYNC SCHEMA a TEXT'],
  [
    'FT.CREATE TEMPORARY PREFIX 2 SCHEMA TEMPORARY TEMPORARY 5 SCHEMA',
    'FT.CREATE TEMPORARY PREFIX 2 SCHEMA TEMPORARY SCHEMA',
  ],
  [
    'FT.CREATE i SCORE_FIELD TEMPORARY SCHEMA TEMPORARY TEXT',
    'FT.CREATE i SCORE_FIELD TEMPORARY SCHEMA TEMPORARY TEXT',
  ],
])('only the option is removed from %s', (given, expected) => {
  expect(withoutTimer(given.split(' '), new Report({ note() {}, problem() {} })).join(' ')).toBe(expected);
});
