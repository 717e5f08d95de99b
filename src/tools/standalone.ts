/** The parts of `sextet up --standalone` that differ from a cluster: the `replicaof` directives and readiness. */
import { fieldOf } from '../client/info.js';
import { replicationTopologyOf } from './admin/replication-topology.js';
import type { ClusterDescription, ClusterDirectory, Member } from './cluster-directory.js';
import type { ManagedNode, Progress } from './manager.js';
import { LOCALHOST } from './ports.js';
import { type Setting, valueIn } from './redis-conf.js';
import type { Topology } from './topology.js';
import { UserError } from './user-error.js';
import { until } from './wait.js';

const POLLING = { everyMs: 15, atMostMs: 60_000 };

/**
 * Returns the `replicaof` directive that a node needs, if any. A new node replicates the current primary. An existing
 * node keeps its role, which a failover may have changed, and only follows its primary to a new port.
 */
export function replicaofFor(
  member: Member,
  config: string,
  previous: ClusterDescription | null,
  { members }: ClusterDescription,
  dir: Pick<ClusterDirectory, 'configOf'>,
): Setting[] {
  let primary: Member | undefined;
  if (dir.configOf(member) === null) {
    primary = members.find(
      (other) => !other.isSentinel && valueIn(dir.configOf(other) ?? 'replicaof', 'replicaof') === null,
    );
  } else {
    const before = previous?.members.find(({ port }) => valueIn(config, 'replicaof') === `${LOCALHOST} ${port}`);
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
