/** What INFO leaves out is unknown, and must not be taken for empty. */
import { describe, expect, test } from 'vitest';
import { ask } from '../../src/copy/simulation/side.js';
import { ONLY_DATABASE_0, runToEnd, startFollower, stopFollower, worldOf } from './scene.js';

const inDatabase = (side, database: number, ...args: string[]) =>
  ask(side.primaries[0], ['SELECT', String(database)], args);

describe.each(['keyspace', 'databases'] as const)('if INFO hides the %s', (part) => {
  function filled(setting = {}) {
    const lines = ['databases 40', 'notify-keyspace-events EA'];
    const hides = { sourceHides: [part], targetHides: [part] };
    const world = worldOf({ ...hides, sourceLines: lines, targetLines: lines, ...setting });
    for (const database of [0, 39]) inDatabase(world.source, database, 'SET', 'key', 'value');
    return world;
  }

  test.each(['once', 'cutover'] as const)('a scan (%s) copies every database', async (mode) => {
    const world = filled();
    expect((await runToEnd(world, { mode, job: { usesScan: true } })).end?.isSuccess).toBe(true);
    expect([0, 39].map((database) => inDatabase(world.target, database, 'DBSIZE'))).toEqual([1, 1]);
  });

  test('compare finds a key that only one side has', async () => {
    const world = filled();
    await runToEnd(world, { mode: 'once' });
    expect((await runToEnd(world, { mode: 'compare' })).end?.outcome).toBe('verified');
    for (const side of [world.source, world.target]) {
      inDatabase(side, 20, 'SET', 'extra', '1');
      expect((await runToEnd(world, { mode: 'compare' })).end?.outcome).toBe('different');
      inDatabase(side, 20, 'DEL', 'extra');
    }
  });

  test('a follower refuses a used target, and mirrors FLUSHALL', async () => {
    const world = filled();
    world.target.run(['SET', 'key', 'other']);
    expect((await runToEnd(world, { mode: 'follow' })).output).toContain('already has keys');
    await startFollower(world, { existing: 'replace' });
    world.source.run(['FLUSHALL']);
    await stopFollower(world);
    expect(world.target.run(['DBSIZE'])).toBe(0);
  });
});

test('a follower notices an emptied target whose INFO hides the keyspace', async () => {
  const world = worldOf({ targetHides: ['keyspace'] });
  world.source.run(['SET', 'key', 'value']);
  await startFollower(world);
  await stopFollower(world);
  world.target.run(['FLUSHALL']);
  await startFollower(world);
  expect(world.target.run(['DBSIZE'])).toBe(1);
});

test('without the keyspace section and SELECT, the databases must be named', async () => {
  const world = worldOf({ sourceHides: ['keyspace'], sourceRules: '-select -dbsize' });
  world.source.run(['SET', 'key', 'value']);
  world.target.run(['SET', 'old', 'value']);
  for (const mode of ['once', 'compare'] as const) {
    const { output } = await runToEnd(world, { mode, job: { usesScan: true, flushesTarget: true } });
    expect(output).toContain('Cannot tell which databases');
  }
  await runToEnd(world, { mode: 'once', job: { usesScan: true, selection: ONLY_DATABASE_0 } });
  expect(world.target.run(['EXISTS', 'key', 'old'])).toBe(2);
});

test('a cluster whose INFO lacks cluster_enabled is copied whole', async () => {
  const world = worldOf({ source: 'cluster', sourceHides: ['cluster'], sourceRules: '-cluster|nodes' });
  for (const key of ['a', 'b', 'c']) world.source.run(['SET', key, 'value']);
  expect((await runToEnd(world, { mode: 'once' })).output).toContain('refuses CLUSTER NODES');
  expect(world.target.run(['DBSIZE'])).toBe(3);
});

test('indexes are copied from a source whose INFO hides its modules', async () => {
  const world = worldOf({ sourceHides: ['modules'], hasBloom: true });
  world.source.run(['FT.CREATE', 'index', 'SCHEMA', 'title', 'TEXT']);
  await startFollower(world);
  expect(String(world.target.run(['FT._LIST']))).toBe('index');
});
