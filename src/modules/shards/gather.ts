/**
 * Asks all shards so that each key counts exactly once. A state machine without I/O: it yields its effects.
 *
 *   ask all ─┬─ no slot is open ────────────────────────────────────────────┬─▶ each slot has one owner? ─▶ done
 *      ▲     └─ hold each ─▶ list the keys of open slots ─▶ ask ─▶ release ─┘               │ no
 *      └─────────────────────────────── wait ◀──────────────────────────────────────────────┘
 *
 * The shards answer at different moments. That is harmless for a stable slot, whose owner has all its keys; a change of
 * owner in between shows as a slot with two owners or none. The keys of an open slot are on two shards, so both hold
 * back MIGRATE until they have answered. Holds are taken in the order of the node IDs, which rules out a deadlock.
 */
import { SLOT_COUNT } from '../../slots/slot-set.js';
import {
  KEYS_MOVED,
  type Layout,
  openSlotsOf,
  type Question,
  type ShardRequest,
  type ShardResponse,
} from './protocol.js';

export interface Topology {
  /** In the order of their IDs. A primary without slots is asked too, because it may be importing its first one. */
  primaries(): readonly { readonly id: string; readonly hasSlots: boolean }[];
  ownerOf(slot: number): string | null;
}

export type Effect =
  /** Resumes with the responses in the same order. */
  | { readonly kind: 'send'; readonly requests: readonly (readonly [to: string, request: ShardRequest])[] }
  | { readonly kind: 'wait'; readonly ms: number }
  /** Ends the holds that were requested so far. */
  | { readonly kind: 'release' };

export interface Answer<T = unknown> {
  readonly node: string;
  readonly value: T;
  readonly layout: Layout;
}

export type Failure =
  | { readonly why: 'error'; readonly message: string }
  | { readonly why: 'unavailable'; readonly node: string; readonly reason: string; readonly isLost?: boolean }
  | { readonly why: 'unassigned'; readonly slot: number };

export type Outcome = readonly Answer[] | Failure;
export type Exchange = Generator<Effect, Outcome, readonly ShardResponse[]>;

/** About two seconds in all, which covers a manual failover or the handoff of a slot. */
const RETRY_DELAYS_MS = [0, 1, 2, 5, 10, 20, 50, 100, 100, 200, 200, 300, 500, 500];

/** A shard may get the question more than once. `hold` must be unique among the coordinator's running commands. */
export function* gather(topology: Topology, question: Question, hold: number): Exchange {
  for (let attempt = 0; ; attempt++) {
    const primaries = topology.primaries();
    const optional = primaries.filter(({ hasSlots }) => !hasSlots).map(({ id }) => id);
    const ids = primaries.map(({ id }) => id);
    let outcome = yield* sendAll(ids, () => ({ kind: 'ask', question, open: null }), optional);
    if (!('why' in outcome) && outcome.some(({ layout }) => openSlotsOf(layout).length > 0)) {
      outcome = yield* askHeld(
        outcome.map(({ node }) => node),
        question,
        hold,
      );
      yield { kind: 'release' };
    }
    const failure = 'why' in outcome ? outcome : checkCover(outcome, topology);
    if (failure === null) return outcome;
    if (failure.why === 'error' || attempt === RETRY_DELAYS_MS.length) return failure;
    // A new connection is worth a try, but a failover takes longer than a client should wait.
    if (failure.why === 'unavailable' && failure.isLost && attempt > 0) return failure;
    yield { kind: 'wait', ms: RETRY_DELAYS_MS[attempt] };
  }
}

/** Asks one node, which answers the question at most once. */
export function* call(node: string, question: Question): Exchange {
  for (let attempt = 0; ; attempt++) {
    const responses = yield { kind: 'send', requests: [[node, { kind: 'call', question }]] };
    if (responses[0].kind !== 'refused' || attempt === RETRY_DELAYS_MS.length) return outcomeOf([node], responses, []);
    yield { kind: 'wait', ms: RETRY_DELAYS_MS[attempt] };
  }
}

function* askHeld(ids: readonly string[], question: Question, hold: number): Exchange {
  const open = new Set<number>();
  for (const id of ids) {
    const held = yield* sendAll([id], () => ({ kind: 'hold', hold }));
    if ('why' in held) return held;
    for (const slot of openSlotsOf(held[0].layout)) open.add(slot);
  }
  const slots = [...open];
  const lists = yield* sendAll(ids, () => ({ kind: 'list-keys', slots }));
  if ('why' in lists) return lists;
  const skipped = skippedKeys(slots, lists as readonly Answer<string[][]>[]);
  const answers = yield* sendAll(ids, (id) => ({
    kind: 'ask',
    question,
    open: { hold, slots, skipped: skipped.get(id)!.flat() },
  }));
  if ('why' in answers) return answers;
  // A hold does not stop a claim. The new owner would skip the keys that the former one has listed and then deleted.
  const moved = answers.find(({ layout }, i) =>
    slots.some((slot) => owns(layout, slot) !== owns(lists[i].layout, slot)),
  );
  if (moved === undefined) return answers;
  return { why: 'unavailable', node: moved.node, reason: KEYS_MOVED };
}

/**
 * A MIGRATE that timed out leaves its key on both sides, and may do so even after the keys were listed. The copy that
 * clients read counts, which is the owner's.
 */
function skippedKeys(slots: readonly number[], lists: readonly Answer<string[][]>[]): Map<string, string[][]> {
  const skipped = new Map(lists.map(({ node }): [string, string[][]] => [node, []]));
  for (const [i, slot] of slots.entries()) {
    const rank = ({ layout }: Answer): number => (owns(layout, slot) ? Number(migrates(layout, slot)) : 2);
    const sides = lists.filter(({ layout, value }) => value[i].length > 0 || layout.importing.includes(slot));
    sides.sort((a, b) => rank(a) - rank(b));
    for (const [k, { node }] of sides.entries())
      skipped.get(node)!.push(...sides.slice(0, k).map(({ value }) => value[i]));
  }
  return skipped;
}

function* sendAll(
  ids: readonly string[],
  requestTo: (id: string) => ShardRequest,
  optional: readonly string[] = [],
): Exchange {
  return outcomeOf(ids, yield { kind: 'send', requests: ids.map((id) => [id, requestTo(id)]) }, optional);
}

function outcomeOf(ids: readonly string[], responses: readonly ShardResponse[], optional: readonly string[]): Outcome {
  const answers: Answer[] = [];
  for (const [i, response] of responses.entries()) {
    const node = ids[i];
    if (response.kind === 'answer') answers.push({ node, value: response.value, layout: response.layout });
    else if (response.kind === 'error') return { why: 'error', message: response.message };
    else if (!optional.includes(node))
      return { why: 'unavailable', node, reason: response.reason, isLost: response.kind === 'lost' };
  }
  return answers;
}

const owns = ({ owned }: Layout, slot: number): boolean => owned.some(({ from, to }) => from <= slot && slot <= to);
const migrates = ({ migrating }: Layout, slot: number): boolean => migrating.some((move) => move.slot === slot);

/** Two owners are allowed only at the end of a key-by-key migration, when the target is told first. */
function checkCover(answers: readonly Answer[], topology: Topology): Failure | null {
  for (const { slot, with: target } of answers.flatMap(({ layout }) => layout.migrating))
    if (!answers.some(({ node }) => node === target))
      return {
        why: 'unavailable',
        node: target,
        reason: `slot ${slot} is being migrated to it, but it is not a reachable primary`,
      };
  const ranges = answers.flatMap(({ node, layout }) => layout.owned.map(({ from, to }) => ({ node, from, to })));
  let next = 0;
  for (const { node, from, to } of ranges.sort((a, b) => a.from - b.from)) {
    if (from > next) break;
    for (let slot = from; slot < next && slot <= to; slot++)
      if (!answers.some(({ layout }) => migrates(layout, slot)))
        return { why: 'unavailable', node, reason: `another shard also claims its slot ${slot}` };
    next = Math.max(next, to + 1);
  }
  if (next === SLOT_COUNT) return null;
  const node = topology.ownerOf(next);
  return node === null
    ? { why: 'unassigned', slot: next }
    : { why: 'unavailable', node, reason: `it does not serve slot ${next}` };
}
