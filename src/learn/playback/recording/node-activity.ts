/** Reads what a cluster node is waiting for and which slots it is migrating, for the lab to draw. */
import type { ClusterState } from '../../../gossip/cluster-state.js';
import { NEVER } from '../../../gossip/node-table.js';
import type { SlotMove } from '../../../slots/slot-moves.js';
import type { Machine } from '../../../sim/simulation/machine.js';
import type { NodeSnapshot, OpenSlots, Timer } from '../types.js';

/** Longer than a round trip in the lab, so that an ordinary heartbeat does not add snapshots to the recording. */
const OVERDUE_MS = 300;

type NameOf = (id: string) => string;

/** `nowMs` is the playback time. */
export function timersOf(
  machine: Machine,
  view: Readonly<ClusterState>,
  before: NodeSnapshot | null,
  nowMs: number,
  nameOf: NameOf,
): Timer[] {
  // The node's monotonic clock counts from the start of its process.
  const uptimeMs = machine.sim.clock.now - (machine.instance?.startedAt ?? 0);
  const playbackTime = (at: number): number => Math.round(at - uptimeMs + nowMs);
  const { nodeTimeoutMs } = view.options;
  const timers: Timer[] = [];
  for (const { id, health, pingSentAt, heardAt } of view.table.members()) {
    const silentSince = Math.max(pingSentAt, heardAt);
    if (health !== 'ok' || pingSentAt === NEVER || uptimeMs - silentSince < OVERDUE_MS) continue;
    timers.push({
      kind: 'node-timeout',
      node: nameOf(id),
      endsAtMs: playbackTime(silentSince + nodeTimeoutMs),
      lengthMs: nodeTimeoutMs,
    });
  }
  const { election } = view;
  if (election !== null && election.epoch === null && election.startsAt > uptimeMs) {
    const endsAtMs = playbackTime(election.startsAt);
    const known = before?.timers?.find((timer) => timer.kind === 'election-delay' && timer.endsAtMs === endsAtMs);
    timers.push(known ?? { kind: 'election-delay', node: machine.name, endsAtMs, lengthMs: endsAtMs - nowMs });
  }
  return timers;
}

export function openSlotsOf({ moves }: Readonly<ClusterState>, nameOf: NameOf): OpenSlots[] {
  if (moves.isEmpty) return [];
  const byPeer = (state: OpenSlots['state'], all: readonly SlotMove<string>[]): OpenSlots[] =>
    [...new Set(all.map((move) => move.with))].map((id) => {
      const slots = all.filter((move) => move.with === id);
      return { state, peer: nameOf(id), first: slots[0]!.slot, count: slots.length };
    });
  return [...byPeer('MIGRATING', moves.migrations()), ...byPeer('IMPORTING', moves.imports())];
}
