/**
 * Invariants about replicas that may replace their primary. The election delay (42) is recomputed from the candidate's
 * own node table:
 *
 *   scheduled ──500 ms──┬── 1 s for each sibling replica with a higher offset ──▶ may request votes
 *                       └ a manual failover requests votes at once
 */
import type { Election } from '../../gossip/failover/election.js';
import type { Machine } from '../simulation/machine.js';
import type { CoreStep } from './core-step.js';

const SETTLE_MS = 500;
const PER_RANK_MS = 1000;

export class ElectionDelayWatcher {
  private readonly scheduled = new Map<Machine, { election: Election; atMs: number }>();

  readonly check = (step: CoreStep): string | null => {
    const { machine, sim, after, effects } = step;
    const { now } = sim.clock;
    const { election } = after;
    if (election === null) return null;
    const known = this.scheduled.get(machine);
    const plan = known?.election === election ? known : { election, atMs: now };
    this.scheduled.set(machine, plan);
    const isManual = after.manualFailover !== null;
    const asks = effects.some((effect) => effect.kind === 'Log' && effect.text.startsWith('Starting a failover'));
    if (!asks || isManual) return null;
    const before = siblingsAhead(step);
    const waitedMs = now + (machine.instance?.aheadMs ?? 0) - plan.atMs;
    if (Math.ceil(waitedMs) >= SETTLE_MS + before * PER_RANK_MS) return null;
    return `it waited only ${Math.round(waitedMs)} ms, although ${before} sibling replicas have more data`;
  };
}

function siblingsAhead({ after }: CoreStep): number {
  const { me, table } = after;
  const primary = table.primaryOf(me);
  if (primary === null) return 0;
  const offset = after.announcedOffset();
  const siblings = table.replicasOf(primary).filter((node) => node.id !== me.id && !node.noFailover);
  return siblings.filter(({ replOffset }) => replOffset > offset).length;
}

/** Invariant 31: a replica does not discard its data to sync with a primary that restarted empty. */
export function emptyDatasetIsNotSynced({ event, effects, after }: CoreStep): string | null {
  if (event.kind !== 'ResyncOffered') return null;
  const { history, keysOffered, keysHeld, offsetOffered, offsetHeld, emptiedEpoch } = event.offer;
  if (history === 'shared' || keysOffered > 0 || keysHeld === 0) return null;
  const primary = after.me.role === 'replica' ? after.table.primaryOf(after.me) : null;
  if (primary === null || after.slots.countOf(primary.id) === 0) return null;
  const hadOurs = after.syncedWith === primary.id || (after.data === 'of-shard' && offsetOffered < offsetHeld);
  const isRight = after.syncedWith !== primary.id && emptiedEpoch > after.dataEpoch;
  if (!hadOurs || isRight) return null;
  if (after.options.noFailover) return null;
  const isTaken = effects.some((effect) => effect.kind === 'Resync' && effect.verdict.may);
  return isTaken ? `it discards ${keysHeld} keys to sync with the empty primary ${primary.id}` : null;
}
