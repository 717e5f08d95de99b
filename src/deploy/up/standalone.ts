/** The parts of `sextet up --standalone` that differ from a cluster: the `replicaof` directives and readiness. */
import { fieldOf } from '../../parsers/info.js';
import { describeSplit, replicationTopologyOf } from '../../parsers/replication-topology.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../directory/cluster-directory.js';
import type { ManagedNode, Progress, StartOutcome } from './manager.js';
import { LOCALHOST } from '../ports.js';
import { type Setting, valueIn } from '../redis-conf.js';
import { monitoredPrimaryOf, serversOf } from './sentinels.js';
import { pause } from '../../system/wait.js';
import { runningMs } from '../../system/running-time.js';

const POLLING = { everyMs: 15, atMostMs: 60_000 };

/** Returns the primary according to the configuration files. If its own file is lost, those of its replicas name it. */
export function configuredPrimaryOf(
  previous: ClusterDescription | null,
  description: ClusterDescription,
  dir: Pick<ClusterDirectory, 'configOf'>,
): Member | undefined {
  const servers = serversOf(description);
  const configs = servers.map((member) => dir.configOf(member));
  const missing = servers.filter((_, i) => configs[i] === null);
  const followed = configs.map((config) => followedBy(config ?? '', previous)?.name);
  // A primary that was down during a failover still has a file without `replicaof`.
  const monitored = previous && monitoredPrimaryOf(previous, dir);
  return (
    servers.find(({ name }) => name === monitored?.name) ??
    servers[configs.findIndex((config) => config !== null && valueIn(config, 'replicaof') === null)] ??
    missing.find(({ name }) => followed.includes(name)) ??
    missing[0]
  );
}

export function followedBy(config: string, description: ClusterDescription | null): Member | undefined {
  return description?.members.find(({ port }) => valueIn(config, 'replicaof') === `${LOCALHOST} ${port}`);
}

/**
 * Returns the `replicaof` directive that a node needs, if any. A new node replicates the current primary. An existing
 * node keeps its role, which a failover may have changed, and only follows its primary to a new port.
 */
export function replicaofFor(
  member: Member,
  config: string | null,
  previous: ClusterDescription | null,
  { members }: ClusterDescription,
  currentPrimary: Member | undefined,
): Setting[] {
  let primary = currentPrimary === member ? undefined : currentPrimary;
  if (config !== null) {
    const before = followedBy(config, previous);
    primary = members.find(({ name, port }) => name === before?.name && port !== before.port);
  }
  return primary ? [['replicaof', `${LOCALHOST} ${primary.port}`]] : [];
}

/** Makes the servers that have missed a failover from `formerPort` follow the promoted replica at their next start. */
export function repointStopped(
  dir: ClusterDirectory,
  stopped: readonly Member[],
  formerPort: number,
  promoted: Member,
): void {
  for (const member of stopped) {
    const config = dir.configOf(member);
    if (
      config !== null &&
      (member.port === formerPort || valueIn(config, 'replicaof') === `${LOCALHOST} ${formerPort}`)
    )
      dir.writeConfig(member, config, [['replicaof', `${LOCALHOST} ${promoted.port}`]]);
  }
}

/** The time that a replica gets to reach a primary which `up` does not start. */
const OUTSIDE_GRACE_MS = 3_000;

/** Waits until each replica is connected to its primary. */
export async function whenReplicating(nodes: readonly ManagedNode[], progress: Progress): Promise<StartOutcome> {
  const startedAt = runningMs();
  for (;;) {
    const servers = await Promise.all(
      nodes.map(async ({ name, host = LOCALHOST, port, connection }) => ({
        name,
        host,
        port,
        info: await connection.text('INFO'),
      })),
    );
    const unlinked = servers.filter(({ info }) => fieldOf(info, 'master_link_status') === 'down');
    // A replica without a link refuses to synchronize its own replicas.
    const sources = servers.filter((server) => !unlinked.includes(server)).map(({ port }) => String(port));
    const canAdvance = unlinked.some(
      ({ info }) => sources.includes(fieldOf(info, 'master_port')) || fieldOf(info, 'master_sync_in_progress') === '1',
    );
    if (unlinked.length === 0 || runningMs() - startedAt > (canAdvance ? POLLING.atMostMs : OUTSIDE_GRACE_MS)) {
      const problems = unlinked.map(
        ({ name, info }) =>
          `${name} has no link to its primary ${fieldOf(info, 'master_host')}:${fieldOf(info, 'master_port')}. See its node.log for the reason.`,
      );
      return { topology: replicationTopologyOf(servers), problems: [...describeSplit(servers), ...problems] };
    }
    progress.step('waiting for the replicas to synchronize');
    await pause(POLLING.everyMs);
  }
}
