/**
 * The last step of a key-by-key move: the target takes slots that are open on both nodes and empty on the source.
 *
 *    source's replicas                    PAUSE ──────────────────────── know the claim, UNPAUSE
 *    source              count the keys         a write                                          SETSLOT NODE
 *    target                                              claim, broadcast
 *
 * The claim gets its config epoch without a vote. A replica of the source that is elected at the same moment can get an
 * equal or higher one, and the target then deletes the only copy of the slots' keys. A paused replica does not apply
 * its primary's writes, so it cannot catch up for a manual failover that begins after the write. A manual failover that
 * has begun earlier holds the write, which then fails. No primary is paused, and the pause ends by itself.
 */
import { isDurable } from '../parsers/durability.js';
import { parseInfo } from '../parsers/info.js';
import type { Argument } from '../client/batch.js';
import { sleep } from '../client/client-host.js';
import { rangesOf, slotsIn } from '../slots/role-plan.js';
import { nameOf, type View } from '../parsers/topology.js';
import { ChangeError } from './errors.js';
import { requireNoForeignMarks } from './marks.js';
import {
  announce,
  ask,
  askBatch,
  EMPTY_WRITE,
  isError,
  isReplica,
  missingAfter,
  ownLineOf,
  setSlots,
  viewOf,
  waitUntil,
} from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import { countKeys } from './slot-counts.js';
import type { ReachableNode } from './survey.js';

export interface Handoff extends Transfer<ReachableNode> {
  /** The reachable replicas of the source. */
  readonly replicas: readonly ReachableNode[];
}

export type Claim = 'at-once' | 'one-by-one';

const PAUSE_MS = 1000;
const MAX_PAUSES = 3;

/**
 * Waits until the target can outrank the source: it must know the source's epoch, and no collision may be about to
 * raise that epoch.
 *
 * A target without slots first takes the highest epoch. If it fails, only a replica that replaces it is then promoted
 * with a higher one, and open-slots-plan.ts relies on that.
 *
 * Returns the views of the source and the target.
 */
export async function prepareEpochs({ from, to }: Transfer<ReachableNode>): Promise<readonly View[]> {
  const nodes = [from, to];
  const announced = new Set<string>();
  let hasBumped = false;
  let views: readonly View[] = [];
  await waitUntil(from, 'the nodes to agree on their config epochs', async () => {
    views = await Promise.all(nodes.map(viewOf));
    const [source, target] = views.map(({ lines, viewer }) => lines.get(viewer));
    // A replica reports its primary's epoch, which would look like a collision that never ends.
    if (source?.role === 'replica') throw new ChangeError('failed', `${from.member.name} has become a replica`);
    const isNew = target?.slots.length === 0;
    if (isNew && !hasBumped) {
      hasBumped = true;
      if (String(await ask(to, 'CLUSTER', 'BUMPEPOCH')).startsWith('BUMPED')) return ['a new epoch'];
    }
    const missing: string[] = [];
    for (const [about, view] of [[source, views[1]] as const, [isNew ? target : undefined, views[0]] as const]) {
      if (!about || !view || (view.lines.get(about.id)?.configEpoch ?? 0) >= about.configEpoch) continue;
      missing.push(`the epoch of ${(about === source ? from : to).member.name} is not known yet`);
      if (announced.size < announced.add(`${about.id} ${about.configEpoch}`).size)
        await announce(nodes, views, about.id, view.viewer);
    }
    const rivals = [...(views[0]?.lines.values() ?? [])].filter(
      ({ id, role, configEpoch, linked, flags }) =>
        id > from.id && role === 'primary' && configEpoch === source?.configEpoch && linked && flags.length === 1,
    );
    return [...missing, ...rivals.map((line) => `${nameOf(line)} has the same config epoch as ${from.member.name}`)];
  });
  return views;
}

/**
 * Returns how the target has taken the slots. Returns null, and changes nothing, if the source still has keys there.
 */
export async function handOff(handoff: Handoff, claim: () => Promise<Claim>): Promise<Claim | null> {
  const { from, to, slots, replicas } = handoff;
  // A migrating slot gains no keys, so the count holds for as long as the source is the primary.
  const [left, source] = await Promise.all([countKeys(from, slots), ownLineOf(from)]);
  requireNoForeignMarks(handoff, source);
  if (source.role === 'replica') throw new ChangeError('failed', `${from.member.name} has become a replica`);
  if (left.size > 0) return null;
  const claimAndWait = async (): Promise<Claim> => {
    const claimed = await claim();
    await missingAfter(PAUSE_MS, from, async () => {
      const known = await Promise.all(replicas.map((node) => knowsOwner(node, to, slots)));
      return known.includes(false) ? ['the claim'] : [];
    });
    return claimed;
  };
  const how = await (replicas.length === 0 ? claim() : withoutManualFailover(from, replicas, claimAndWait));
  await setSlots(from, slots, 'NODE', to.id).catch(async (error) => {
    // A source that hears from the target that it has lost its last slot becomes a replica and refuses SETSLOT.
    if (!(await isReplica(from))) throw error;
  });
  return how;
}

/**
 * Runs short work during which no manual failover can promote one of the replicas. If a server refuses the pause or the
 * write, the work runs without that protection, as redis-cli's does.
 */
export async function withoutManualFailover<T>(
  primary: ReachableNode,
  replicas: readonly ReachableNode[],
  work: () => Promise<T>,
): Promise<T> {
  // A durable primary would hold every write until its replicas go on.
  if (isDurable(parseInfo(primary.info))) return work();
  const { host } = primary.connection;
  let isPaused = false;
  try {
    for (let attempt = 1; ; attempt++) {
      const pausedAt = host.monotonicMs();
      const pauses = await Promise.all(replicas.map((node) => ask(node, 'CLIENT', 'PAUSE', PAUSE_MS, 'WRITE')));
      isPaused = !pauses.every(isError);
      const [, hasFailedOver] = await Promise.all([isPaused && ask(primary, ...EMPTY_WRITE), isReplica(primary)]);
      if (hasFailedOver) throw new ChangeError('failed', `${primary.member.name} has become a replica`);
      // If this process or a node has stalled, the pause may be over.
      if (host.monotonicMs() - pausedAt < PAUSE_MS / 2 || attempt === MAX_PAUSES) return await work();
    }
  } finally {
    const replies = await Promise.all(replicas.map((node) => ask(node, 'CLIENT', 'UNPAUSE').catch(() => null)));
    if (isPaused && replies.some(isError)) await sleep(host, PAUSE_MS);
  }
}

async function knowsOwner(node: ReachableNode, owner: ReachableNode, slots: readonly number[]): Promise<boolean> {
  const known = new Set(slotsIn((await viewOf(node)).lines.get(owner.id)?.slots ?? []));
  return slots.every((slot) => known.has(slot));
}

/**
 * Each SETSLOT NODE costs the target an fsync and a broadcast. So a transaction takes all slots but the last, whose
 * SETSLOT NODE broadcasts the result. If the server refuses the transaction, as a full one does, each slot takes the
 * slow way.
 *
 * The write makes the claim wait for a manual failover of the target, and then fail. ADDSLOTS alone would work on a
 * replica. A manual failover that begins later tells the replica about the claim.
 */
export async function prepareClaim({ to, slots }: Transfer<ReachableNode>, view: View): Promise<() => Promise<Claim>> {
  const hasReplicas = [...view.lines.values()].some(({ primaryId }) => primaryId === to.id);
  const guard = hasReplicas ? [EMPTY_WRITE] : [];
  const assign = (slot: number): Argument[] => ['CLUSTER', 'SETSLOT', slot, 'NODE', to.id];
  const bounds = rangesOf(slots.slice(0, -1)).flatMap((range) => [range.from, range.to]);
  const hasTransactions = bounds.length > 0 && !(await askBatch(to, [['MULTI'], ['EXEC']])).some(isError);
  const transaction = [
    ['MULTI'],
    ...guard,
    ['CLUSTER', 'DELSLOTSRANGE', ...bounds],
    ['CLUSTER', 'ADDSLOTSRANGE', ...bounds],
    ['CLUSTER', 'BUMPEPOCH'],
    ['EXEC'],
    ...slots.slice(-1).map(assign),
  ];
  return async () => {
    if (hasTransactions && !(await askBatch(to, transaction)).flat().some(isError)) return 'at-once';
    const replies = await askBatch(to, [...guard, ...slots.map(assign)]);
    // This repeats the commands that have failed, and reports the error.
    const failed = slots.filter((_, i) => isError(replies[guard.length + i]));
    await setSlots(to, failed, 'NODE', to.id);
    return 'one-by-one';
  };
}
