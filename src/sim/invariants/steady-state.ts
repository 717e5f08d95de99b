/**
 * Invariants 8, 13, 20, 25, 37 to 39 and 49, which must hold once the cluster has been free of faults for a while:
 *
 * - Slot owners have distinct config epochs, and no replica follows another replica.
 * - Replicas have the offset and the data of their primary, and orphaned primaries have received a replica.
 * - Node IDs survive restarts, and nodes.conf contains no node in handshake.
 * - Under `valkey-9`, two primaries have the same shard ID only if both own slots, as in Valkey after a successor has
 *   missed a migration.
 */
import type { Cluster } from '../../gossip/cluster.js';
import { ineligibility } from '../../gossip/failover/election.js';
import { candidacy } from '../../gossip/failover/candidate.js';
import type { Node } from '../../node/node.js';
import type { Ledger } from '../clients/ledger.js';
import type { Machine } from '../simulation/machine.js';
import type { Watcher, Simulation } from '../simulation/simulation.js';
import { staleAddress } from './addresses.js';
import { storedValue } from '../clients/values.js';

/**
 * The time allowed for replicas to catch up. A replica notices its primary's power failure only after repl-timeout (4
 * s) and must then resync.
 */
const CATCH_UP_MS = 6000;

/**
 * The time allowed for replica migration. Up to ten replicas with smaller node IDs may be unaware of the orphaned
 * primary, and each of them delays the migration by 2 s.
 */
const ADOPTION_MS = 25_000;

/** Waits for the cluster to converge, then reports the problems that remain. */
export function checkSteadyState(sim: Simulation, ledger: Ledger): void {
  sim.passUntil(() => orphanLeftAlone(clustersOf(sim)) === null, ADOPTION_MS);
  sim.passUntil(() => problemsOf(sim, ledger).length === 0, CATCH_UP_MS);
  for (const [invariant, what] of problemsOf(sim, ledger)) sim.violate(invariant, what);
}

function problemsOf(sim: Simulation, ledger: Ledger): (readonly [invariant: string, message: string])[] {
  const nodes = sim.running.flatMap((machine) => (machine.node === null ? [] : [{ machine, node: machine.node }]));
  const clusters = clustersOf(sim);
  const found: [string, string | null][] = [
    ['8: slot owners have distinct config epochs', sameEpoch(clusters)],
    ['13: replicas follow primaries', followsReplica(clusters)],
    ['37: all nodes have the current addresses', staleAddress(sim)],
    ['39: an orphaned primary gets a replica', orphanLeftAlone(clusters)],
    ['49: a shard has one primary', secondPrimary(sim, clusters)],
  ];
  for (const { machine, node } of nodes) {
    const primary = primaryOf(sim, node);
    if (primary === null) continue;
    found.push(['20: handshake nodes are not saved', handshakeKept(machine)]);
    if (keepsOldData(sim, node) && sim.allowances.use('replica-keeps-data', machine)) continue;
    found.push(['38: replicas catch up', notCaughtUp(machine, node, primary)]);
    found.push(['25: replicas hold the same data', otherData(machine, node, primary, ledger)]);
  }
  return found.flatMap(([invariant, what]) => (what === null ? [] : [[invariant, what] as const]));
}

function clustersOf(sim: Simulation): Cluster[] {
  return sim.running.flatMap(({ node }) => node?.membership?.cluster ?? []);
}

function sameEpoch(clusters: readonly Cluster[]): string | null {
  const owners = new Map<number, string>();
  for (const { view } of clusters) {
    if (view.me.role !== 'primary' || view.slots.countOf(view.me.id) === 0) continue;
    const other = owners.get(view.me.configEpoch);
    if (other !== undefined) return `${other} and ${view.me.id} both have config epoch ${view.me.configEpoch}`;
    owners.set(view.me.configEpoch, view.me.id);
  }
  return null;
}

/** Valkey recognizes a successor by its shard ID. In Redis, a replaced primary can stay a primary without slots. */
function secondPrimary(sim: Simulation, clusters: readonly Cluster[]): string | null {
  const primaries = new Map<string, string>();
  for (const { view } of clusters) {
    if (view.profile.server !== 'valkey' || view.me.role !== 'primary') continue;
    const other = primaries.get(view.me.shardId);
    // A successor that had missed a migration leaves those slots to the old primary, in Valkey too.
    const isEmpty = (id: string): boolean => view.slots.countOf(id) === 0;
    if (other !== undefined && (isEmpty(other) || isEmpty(view.me.id)))
      return `${other} and ${view.me.id} are primaries with the same shard ID`;
    if (other !== undefined) sim.allowances.use('split-shard', view.me.shardId);
    primaries.set(view.me.shardId, view.me.id);
  }
  return null;
}

function followsReplica(clusters: readonly Cluster[]): string | null {
  const roles = new Map(clusters.map(({ view }) => [view.me.id, view.me.role]));
  for (const { view } of clusters) {
    const { id, primaryId } = view.me;
    if (primaryId !== null && roles.get(primaryId) === 'replica') return `${id} follows ${primaryId}, a replica`;
  }
  return null;
}

/**
 * Looks for a primary that is still orphaned even though a replica of another primary could migrate to it without
 * violating cluster-migration-barrier.
 */
function orphanLeftAlone(clusters: readonly Cluster[]): string | null {
  for (const { view } of clusters) {
    const { me, table, slots, options } = view;
    const working = (id: string): number =>
      table.all().filter((node) => node.primaryId === id && node.role === 'replica' && node.health !== 'failed').length;
    if (me.role !== 'replica' || !options.allowReplicaMigration) continue;
    if (working(me.primaryId ?? '') <= Math.max(1, options.migrationBarrier)) continue;
    const isOrphan = (id: string): boolean => slots.countOf(id) > 0 && working(id) === 0;
    const orphan = table.all().find((node) => node.role === 'primary' && node.canBeOrphaned && isOrphan(node.id));
    if (orphan !== undefined) return `${orphan.id} has no replica, and ${me.id} does not migrate to it`;
  }
  return null;
}

function primaryOf(sim: Simulation, node: Node): Machine | null {
  const id = node.membership?.cluster.view.me.primaryId ?? null;
  return id === null ? null : sim.machineOf(id);
}

/**
 * True if a replica holds data that its primary lost, but the data is too old or incomplete for an election. Such a
 * replica does not sync until an operator intervenes or a key is written to the primary (see
 * gossip/failover/rescue.ts).
 */
export function keepsOldData(sim: Simulation, { membership }: Node): boolean {
  const view = membership?.cluster.view;
  if (view?.rescue == null) return false;
  const why = ineligibility(candidacy(view, sim.clock.now))?.why;
  return why === 'data-too-old' || why === 'replication-halted';
}

function notCaughtUp(machine: Machine, node: Node, primary: Machine): string | null {
  if (primary.node === null) return null;
  const mine = node.replication.history;
  const theirs = primary.node.replication.history;
  if (!node.replication.primaryLink.isSynced || node.replication.primaryLink.stream === null)
    return `${machine.name} is not connected to ${primary.name}: ${node.replication.primaryLink.follower.state}`;
  if (mine.id !== theirs.id) return `${machine.name} has replication ID ${mine.id}, ${primary.name} has ${theirs.id}`;
  return mine.offset === theirs.offset
    ? null
    : `${machine.name} is at offset ${mine.offset}, ${primary.name} at ${theirs.offset}`;
}

function otherData(machine: Machine, node: Node, primary: Machine, ledger: Ledger): string | null {
  if (primary.node === null) return null;
  const [mine, theirs] = [node.engine.size, primary.node.engine.size];
  if (mine !== theirs) return `${machine.name} has ${mine} keys, ${primary.name} has ${theirs}`;
  for (const key of ledger.keys) {
    if (key.kind === 'volatile') continue; // expiry depends on each node's wall clock, which may have jumped
    const [here, there] = [storedValue(node, key), storedValue(primary.node, key)];
    if (here !== there) return `${key.name} is ${here} at ${machine.name} and ${there} at ${primary.name}`;
  }
  return null;
}

function handshakeKept(machine: Machine): string | null {
  const kept = machine.disk.inode('nodes.conf');
  const text = kept === null ? '' : Buffer.from(kept.bytes).toString('latin1');
  return text.includes('handshake') ? `${machine.name} saved a handshake node in nodes.conf` : null;
}

/** Invariant 20: a node keeps its ID across restarts. */
export class NodeIdWatcher implements Watcher {
  private readonly names = new Map<Machine, string>();

  constructor(private readonly sim: Simulation) {}

  booted(machine: Machine, node: Node): void {
    const id = node.membership?.cluster.myId ?? '';
    const before = this.names.get(machine);
    if (before !== undefined && before !== id)
      this.sim.violate('20: node IDs survive restarts', `the ID of ${machine.name} changed from ${before} to ${id}`);
    this.names.set(machine, id);
  }

  stepped(machine: Machine): void {
    const id = machine.node?.membership?.cluster.myId;
    if (id !== undefined) this.names.set(machine, id); // CLUSTER RESET HARD assigns a new ID
  }
}
