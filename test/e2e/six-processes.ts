/** Starts a cluster of six sextet processes as `sextet up` does, on free ports and in a temporary directory. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serverCommand } from '../../src/deploy/spawn.js';
import { startCluster, type RunningCluster } from '../../src/deploy/up/cluster.js';
import { ClusterDirectory } from '../../src/deploy/directory/cluster-directory.js';
import type { Setting } from '../../src/deploy/redis-conf.js';

export const ROOT = join(import.meta.dirname, '..', '..');
const QUIET = { step: () => {}, note: () => {} };

export interface SixProcesses {
  readonly cluster: RunningCluster;
  /** The client ports. The first three belong to the primaries. */
  readonly ports: readonly number[];
  stop(): Promise<void>;
}

/** `settings` are added to the redis.conf that `sextet up` writes. */
export async function startSixProcesses(...settings: readonly Setting[]): Promise<SixProcesses> {
  const tempDir = mkdtempSync(join(tmpdir(), 'sextet-six-'));
  const dir = new ClusterDirectory(join(tempDir, 'data'));
  const server = serverCommand(ROOT, {});
  const options = { nodes: 6, replicas: 1, port: 0, settings, server };
  const cluster = await startCluster(dir, options, QUIET, new AbortController().signal);
  return {
    cluster,
    ports: cluster.processes.map(({ member }) => member.port),
    async stop() {
      const killed = await cluster.stop();
      rmSync(tempDir, { recursive: true, force: true });
      if (killed.length > 0) throw new Error(`These nodes had to be killed: ${killed.join(', ')}`);
    },
  };
}
