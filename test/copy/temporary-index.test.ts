/** The copy of a TEMPORARY index must not delete documents that are in use at the source. */
import { expect, test } from 'vitest';
import { withoutTimer } from '../../src/copy/idle-timers.js';
import { Report } from '../../src/copy/job.js';
import { TOOL } from '../../src/copy/simulation/tool-process.js';
import { HOLD_MS, USER, type World } from '../../src/copy/simulation/world.js';
import { ended, runToEnd, startFollower, stopFollower, worldOf } from './scene.js';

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
  await world.driver.pass(2 * HOLD_MS + 3500);
  expect(world.target.run(['DBSIZE'])).toBe(30);
  await world.driver.pass(1500);
  expect(world.target.run(['DBSIZE'])).toBe(0);
  expect((await runToEnd(world, { mode: 'cutover', acceptsLoss: true })).end?.outcome).toBe('verified');
  expect(world.target.run(['DBSIZE'])).toBe(30);
});

/** Starts a cutover, and calls `happen` when it first sends a request that matches. */
function cutOverWith(world: World, request: RegExp, happen: () => void): ReturnType<typeof ended> {
  const { process } = world.start({ mode: 'cutover' });
  const { onWrite } = process;
  process.onWrite = (to, bytes) => {
    onWrite(to, bytes);
    if (!request.test(Buffer.from(bytes).toString('latin1'))) return;
    process.onWrite = onWrite;
    happen();
  };
  return ended(world);
}

const TIMER = /TEMPORARY/;
const HOLD = new RegExp(`PAUSE\\r\\n\\$\\d+\\r\\n${HOLD_MS}\\r`);
const contentsOf = ({ target }: World) => [target.run(['DBSIZE']), String(target.run(['FT._LIST']))];

/** Suspends the tool while it saves a state that names a verified cutover, once. */
function suspendInLastSave({ run: { process } }: World): void {
  const save = process.save.bind(process);
  process.save = (text) => {
    if (JSON.parse(text).heldUntil > 0) {
      process.save = save;
      process.suspend(9000);
    }
    return save(text);
  };
}

test.each([
  ['its timers start', TIMER, ({ run }: World) => run.process.suspend(9000)],
  ['it awaits the hold', HOLD, ({ run }: World) => run.process.suspend(9000)],
  ['it saves the cutover', HOLD, suspendInLastSave],
])('a cutover that is suspended while %s exits with the whole hold ahead', async (_, request, suspend) => {
  const world = inUse();
  let exitedAt = 0;
  world.onExit = () => (exitedAt = world.sim.clock.now);
  expect((await cutOverWith(world, request, () => suspend(world))).end?.outcome).toBe('verified');
  await world.driver.pass(exitedAt + HOLD_MS - 500 - world.sim.clock.now);
  expect(world.source.run(['SET', 'late', '1'])).toBeUndefined();
  expect(contentsOf(world)).toEqual([30, 'recent']);
});

test('a source that restarts while the target delays its last answer is paused again', async () => {
  const world = inUse({ sourceLines: ['appendonly yes', 'appendfsync always'] });
  const { sim, source, target } = world;
  const [from, to] = [source.servers[0]!, target.servers[0]!];
  const { end } = await cutOverWith(world, HOLD, () => {
    sim.network.cut(to.name, TOOL);
    sim.clock.after(100, () => from.kill('killed'));
    sim.clock.after(200, () => from.boot());
    sim.clock.after(2000, () => sim.network.heal(to.name, TOOL));
  });
  expect([end?.outcome, source.run(['SET', 'late', '1'])]).toEqual(['verified', undefined]);
});

test.each([
  ['its timers start', TIMER],
  ['it awaits the hold', HOLD],
])('a cutover that is stopped while %s leaves no pause and no timer', async (_, request) => {
  const world = inUse();
  const { end } = await cutOverWith(world, request, () => world.sim.clock.after(0, () => world.run.stop.abort()));
  expect([end?.outcome, String(world.source.run(['SET', 'late', '1']))]).toEqual(['stopped-early', 'OK']);
  await world.driver.pass(3 * HOLD_MS);
  expect(contentsOf(world)).toEqual([30, 'recent']);
});

test('after a kill while the timers start, the source recovers and the next run repairs the target', async () => {
  const world = inUse();
  await cutOverWith(world, TIMER, () => world.sim.clock.after(1, () => world.run.process.kill()));
  expect([String(world.source.run(['SET', 'late', '1'])), world.target.run(['DBSIZE'])]).toEqual(['OK', 0]);
  await startFollower(world);
  await world.driver.pass(3 * HOLD_MS);
  expect(contentsOf(world)).toEqual([31, 'recent']);
});

test('a cutover fails if the target drops the index and refuses to create it again', async () => {
  const world = inUse();
  const deny = (): void => world.target.onAll('ACL', 'SETUSER', USER, '-ft.create');
  const { end, output } = await cutOverWith(world, /_FORCEKEEPDOCS/, deny);
  expect([end?.outcome, String(world.source.run(['SET', 'late', '1']))]).toEqual(['failed', 'OK']);
  expect(output).toMatch(/may be missing.*refuses to create it again/s);
});

test('the run after a cutover keeps the index although a replica of the target is late', async () => {
  const world = inUse({ target: 'replicated' });
  const { sim, target } = world;
  const [primary, replica] = [target.primaries[0]!.name, target.replicas[0]!.name];
  await runToEnd(world, { mode: 'cutover' });
  await world.driver.pass(HOLD_MS);
  const run = world.start({ mode: 'follow', acceptsLoss: true });
  sim.network.cut(replica, primary);
  await world.driver.passUntil(() => run.status === 'following', 60_000);
  sim.network.heal(replica, primary);
  await stopFollower(world);
  expect(contentsOf(world)).toEqual([30, 'recent']);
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
