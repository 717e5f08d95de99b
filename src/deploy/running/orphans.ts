/**
 * Finds orphans: nodes whose directory was deleted while they were running. They still use their ports, but no file
 * records their pids. Nodes whose directory was only moved are not orphans, nor are new nodes at the same path.
 */
import { isAlive, sendSignal } from '../up/launch.js';
import { until } from '../../system/wait.js';
import { canonical } from './directory-claim.js';
import { type Launched, launchedProcesses } from './launched.js';

/** Returns the orphans of a data directory, sorted by name. The path must be absolute. */
export async function orphansOf(dir: string): Promise<Launched[]> {
  return removedFrom(canonical(dir), 'node');
}

function removedFrom(path: string, wanted: Launched['role']): Launched[] {
  return launchedProcesses().filter(({ role, dir, isRemoved }) => role === wanted && dir === path && isRemoved);
}

/**
 * Kills orphans with SIGKILL. A graceful shutdown would fail, because they have no directory to save their data in.
 * Their proxy would stop by itself, but perhaps only after the next start has asked for its port.
 */
export async function killOrphans(orphans: readonly Launched[]): Promise<void> {
  const all = [...orphans, ...(orphans[0] ? removedFrom(orphans[0].dir, 'proxy') : [])];
  for (const { pid } of all) sendSignal(pid, 'SIGKILL');
  await until(async () => !all.some(({ pid }) => isAlive(pid)) || null, { everyMs: 10, atMostMs: 10_000 });
}
