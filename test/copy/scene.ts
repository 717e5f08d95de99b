/** Runs the tools between two simulated deployments, without faults. */
import { selectionOf } from '../../src/copy/job.js';
import { type Command, type Run, type Setting, World } from '../../src/copy/simulation/world.js';

/** Both sides are empty single servers, unless the setting says otherwise. */
export function worldOf(setting: Partial<Setting> = {}): World {
  const sides = { source: 'single', target: 'single', sourceLines: [], targetLines: [] } as const;
  const world = new World(1, { ...sides, sourceRules: '', targetRules: '', ...setting }, false);
  for (const primary of world.source.primaries) primary.command('FLUSHALL');
  return world;
}

export async function ended(world: World): Promise<Run & { output: string }> {
  const { run } = world;
  await world.driver.passUntil(() => run.end !== null, 60_000, 50);
  if (world.sim.violation !== null) throw new Error(JSON.stringify(world.sim.violation));
  return { ...run, output: run.messages.join('\n') };
}

export function runToEnd(world: World, command: Command): ReturnType<typeof ended> {
  world.start(command);
  return ended(world);
}

export async function startFollower(world: World, job: Command['job'] = {}): Promise<void> {
  const run = world.start({ mode: 'follow', job });
  await world.driver.passUntil(() => run.status === 'following' || run.end !== null, 60_000, 50);
}

export function stopFollower(world: World): ReturnType<typeof ended> {
  world.run.stop.abort();
  return ended(world);
}

export const ONLY_DATABASE_0 = selectionOf({ match: [], exclude: [], types: [], databases: new Map([[0, 0]]) });
