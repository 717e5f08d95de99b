/** The parts of `sextet up --standalone` that differ from a cluster: the `replicaof` directives and readiness. */
import { fieldOf } from '../../client/info.js';
import { replicationTopologyOf } from '../admin/replication-topology.js';
import type { ClusterDescription, ClusterDirectory, Member } from './cluster-directory.js';
import type { ManagedNode, Progress } from './manager.js';
import { LOCALHOST } from './ports.js';
import { type Setting, valueIn } from './redis-conf.js';
import { monitoredPrimaryOf, serversOf } from '../sentinel/local.js';
import type { Topology } from '../topology.js';
import { UserError } from '../user-error.js';
import { until } from '../wait.js';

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

/** Waits until each replica of another node in the list is connected to it. */
export async function whenReplicating(nodes: readonly ManagedNode[], progress: Progress): Promise<Topology> {
  let waiting: ManagedNode | undefined;
  const topology = await until(async () => {
    const infos = await Promise.all(nodes.map(({ connection }) => connection.text('INFO')));
    const isConnecting = (info: string) =>
      fieldOf(info, 'master_link_status') === 'down' &&
      nodes.some(({ port }) => port === Number(fieldOf(info, 'master_port')));
    waiting = nodes[infos.findIndex(isConnecting)];
    if (waiting === undefined)
      return replicationTopologyOf(nodes.map(({ port }, i) => ({ host: LOCALHOST, port, info: infos[i] ?? '' })));
    progress.step('waiting for the replicas to synchronize');
    return null;
  }, POLLING);
  if (topology) return topology;
  throw new UserError(`${waiting?.name} cannot synchronize with its primary. See its node.log for the reason`);
}
