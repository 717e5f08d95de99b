/** A follower mirrors a slot that changes its owner without its keys, although no stream names them. */
import { expect, test } from 'vitest';
import { slotOf } from '../../src/copy/key-reader.js';
import { ask } from '../../src/copy/simulation/side.js';
import type { World } from '../../src/copy/simulation/world.js';
import { runToEnd, startFollower, stopFollower, worldOf } from './scene.js';

const SLOT = String(slotOf(Buffer.from('{a}')));
const inTarget = ({ target }: World) => ['{a}1', '{a}2', 'b', '{a}theirs'].map((key) => target.run(['GET', key]));
const describeTarget = (world: World) => inTarget(world).join();

/** Returns a function that gives the slot to one of two primaries. Each keeps its keys. */
function prepare(): { world: World; assign: (owner: 0 | 1) => void } {
  const world = worldOf({ source: 'cluster', sourceLines: ['notify-keyspace-events EA'] });
  const { source } = world;
  for (const key of ['{a}1', '{a}2', 'b']) source.run(['SET', key, 'old']);
  const owners = [1, 0].map((count) =>
    source.primaries.find((one) => Math.sign(Number(ask(one, ['CLUSTER', 'COUNTKEYSINSLOT', SLOT]))) === count),
  );
  const assign = (owner: 0 | 1): void => {
    source.onAll('CLUSTER', 'DELSLOTS', SLOT);
    const id = String(ask(owners[owner], ['CLUSTER', 'MYID']));
    for (const primary of source.primaries) ask(primary, ['CLUSTER', 'SETSLOT', SLOT, 'NODE', id]);
  };
  return { world, assign };
}

async function expectTarget(world: World, values: string): Promise<void> {
  await world.driver.passUntil(() => describeTarget(world) === values, 15_000, 100);
  expect(describeTarget(world)).toBe(values);
}

test.each([false, true])('keys vanish and return with their slot (usesScan: %s)', async (usesScan) => {
  const { world, assign } = prepare();
  await startFollower(world, { usesScan });
  world.target.run(['SET', '{a}theirs', 'kept']);
  assign(1);
  world.source.run(['SET', '{a}2', 'new']);
  await expectTarget(world, ',new,old,kept');
  assign(0);
  await expectTarget(world, 'old,old,old,kept');
});

test('without SCAN at the source, a follower deletes the vanished keys and says what it cannot see', async () => {
  const { world, assign } = prepare();
  world.source.onAll('ACL', 'SETUSER', 'copier', '-scan');
  await startFollower(world);
  assign(1);
  await expectTarget(world, ',,old,');
  expect(world.run.messages.join()).toContain('the source refuses SCAN');
});

test('a follower that resumes finds the slots that have moved meanwhile', async () => {
  const { world, assign } = prepare();
  await startFollower(world);
  await stopFollower(world);
  assign(1);
  await startFollower(world);
  expect(describeTarget(world)).toBe(',,old,');
  expect(world.run.messages.join()).not.toContain('new snapshot');
});

test('a follower audits moved slots before it stops', async () => {
  const { world, assign } = prepare();
  await startFollower(world);
  assign(1);
  expect((await stopFollower(world)).end?.outcome).toBe('stopped');
  expect(describeTarget(world)).toBe(',,old,');
});

test("a snapshot's keys do not stay in the target if another primary owns their slot", async () => {
  const { world, assign } = prepare();
  assign(1);
  world.source.run(['SET', '{a}2', 'new']);
  await startFollower(world);
  await expectTarget(world, ',new,old,');
});

test("a single copy leaves out the keys that a primary has of another one's slot", async () => {
  const { world, assign } = prepare();
  assign(1);
  world.source.run(['SET', '{a}2', 'new']);
  expect((await runToEnd(world, { mode: 'once' })).end?.isSuccess).toBe(true);
  expect(describeTarget(world)).toBe(',new,old,');
});
