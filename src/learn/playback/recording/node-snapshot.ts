/**
 * Takes a snapshot of a node's own view of the cluster. An unchanged snapshot is reused, which keeps long recordings
 * small.
 */
import { majorityOf } from '../../../gossip/durable/record.js';
import { type ClusterHealth, describeNotServing } from '../../../gossip/members/coverage.js';
import type { ClusterState } from '../../../gossip/cluster-state.js';
import type { NodeId } from '../../../gossip/node-table.js';
import { readDirectly } from '../../../sim/invariants/read-directly.js';
import type { Machine } from '../../../sim/simulation/machine.js';
import type { Service } from '../services/service.js';
import type { AtomicMigration, NodeSnapshot, Timer } from '../types.js';
import { openSlotsOf, timersOf } from './node-activity.js';

export type NameOf = (id: NodeId) => string;

export interface SnapshotOptions {
  /** The service that runs the machines that are not cluster nodes. */
  readonly service: Service | undefined;
  /** The key whose value the snapshots include. */
  readonly followedKey: string | undefined;
}

type Election = NodeSnapshot['election'];

/** Takes a snapshot of the machine's node. Returns `before` itself if nothing has changed. */
export function snapshotOf(
  machine: Machine,
  before: NodeSnapshot | null,
  nameOf: NameOf,
  nowMs: number,
  { service, followedKey }: SnapshotOptions,
): NodeSnapshot {
  const view = machine.node?.membership?.cluster.view;
  const state =
    view === undefined
      ? (service?.snapshot(machine, stoppedSnapshot(machine, before)) ?? stoppedSnapshot(machine, before))
      : runningSnapshot(machine, view, nameOf, timersOf(machine, view, before, nowMs, nameOf));
  const after =
    followedKey === undefined ? state : { ...state, value: machine.node && readDirectly(machine.node, followedKey) };
  return before !== null && isSame(before, after) ? before : after;
}

/** Returns the snapshot of a stopped node, which has no cluster state except its last known ID. */
function stoppedSnapshot(machine: Machine, before: NodeSnapshot | null): NodeSnapshot {
  return {
    name: machine.name,
    id: before?.id ?? '',
    life: 'dead',
    role: null,
    primary: null,
    state: 'fail',
    why: null,
    currentEpoch: 0,
    configEpoch: 0,
    slots: [],
    offset: 0,
    keys: 0,
    knows: [],
    suspects: [],
    failed: [],
    election: null,
    ...machineState(machine),
  };
}

function machineState({ wallErrorMs, disk }: Machine): Pick<NodeSnapshot, 'clockErrorMs' | 'diskIsFull'> {
  return { clockErrorMs: wallErrorMs, diskIsFull: disk.isFull };
}

function runningSnapshot(
  machine: Machine,
  view: Readonly<ClusterState>,
  nameOf: NameOf,
  timers: readonly Timer[],
): NodeSnapshot {
  const { me, health, table } = view;
  const others = table.members();
  const { full, partial } = machine.node!.replication.scheduler.counts;
  const isReplica = me.role === 'replica';
  return {
    name: machine.name,
    id: me.id,
    life: machine.isPaused ? 'paused' : 'runs',
    role: isReplica ? 'replica' : 'primary',
    primary: isReplica && me.primaryId !== null ? nameOf(me.primaryId) : null,
    state: health.state,
    why: whyOf(health, nameOf),
    currentEpoch: view.currentEpoch,
    configEpoch: me.configEpoch,
    slots: rangesOf(view),
    offset: me.replOffset,
    syncs: { full, partial },
    keys: machine.node?.engine.size ?? 0,
    knows: others.map(({ id }) => nameOf(id)),
    suspects: others.filter((node) => node.health === 'suspected').map(({ id }) => nameOf(id)),
    failed: others.filter((node) => node.health === 'failed').map(({ id }) => nameOf(id)),
    ...(view.durable && {
      inSync: view.durable.own?.committed?.inSync.map(({ node }) => nameOf(node)),
      shard: view.durable.shardId,
      records: view.durable.committedRecords.map(({ shard, term, version, primary, inSync }) => ({
        shard,
        term,
        version,
        primary: nameOf(primary),
        inSync: inSync.map(({ node }) => nameOf(node)),
      })),
    }),
    election: electionOf(view),
    timers,
    openSlots: openSlotsOf(view, nameOf),
    atomicMigration: atomicMigrationOf(machine, nameOf),
    ...machineState(machine),
  };
}

function whyOf(health: ClusterHealth, nameOf: NameOf): string | null {
  if (health.state === 'ok') return null;
  return describeNotServing('nodeId' in health ? { ...health, nodeId: nameOf(health.nodeId) } : health);
}

function rangesOf({ slots, me }: Readonly<ClusterState>): NodeSnapshot['slots'] {
  return slots.rangesOf(me.id).map(({ from, to }) => [from, to] as const);
}

function atomicMigrationOf({ node }: Machine, nameOf: NameOf): AtomicMigration | null {
  const spec = node?.clusterApi?.migrations.runningJob;
  if (spec === undefined) return null;
  const isSource = spec.side === 'source';
  return {
    direction: isSource ? 'export' : 'import',
    peer: nameOf(isSource ? spec.targetId : spec.sourceId),
    slots: spec.ranges.map(({ from, to }) => [from, to] as const),
  };
}

function electionOf(view: Readonly<ClusterState>): Election {
  const { election } = view;
  const candidacy = view.durable?.candidacy;
  if (candidacy)
    return { epoch: candidacy.term, votes: candidacy.votes.size, needed: majorityOf(candidacy.record), isTerm: true };
  if (election === null || election.epoch === null) return null;
  return { epoch: election.epoch, votes: election.votes.size, needed: view.quorum() };
}

/** Deep equality for plain data. This function runs after every event, so it avoids allocating key and value arrays. */
function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a) && a.length !== (b as unknown[]).length) return false;
  for (const name in a) if (!isSame(a[name as never], b[name as never])) return false;
  return true;
}
