/**
 * Decides whether this node serves a request or redirects it, and returns the reason (`getNodeByQuery`).
 *
 *    no keys ─────────────────────────────▶ serve
 *    slot of the first key has no owner ──▶ slot-unbound
 *    keys in several slots ───────────────▶ cross-slot
 *    the cluster is down ─────────────────▶ cluster-down, read-only-when-down (depending on the config)
 *    slot is migrating, keys are missing ─▶ ask; try-again if only some are missing
 *    slot is importing, after ASKING ─────▶ serve; try-again if there are several keys and some are missing
 *    read on a replica, after READONLY ───▶ serve, if its primary owns the slot
 *    otherwise ───────────────────────────▶ serve if this node owns the slot, else moved
 *
 * The checks run in the same order as in Redis 7.0.15. For example, a cross-slot request gets CROSSSLOT even while the
 * cluster is down. Most requests never get here, because the fast path checks `isMine` and `isMoving` first.
 */

import type { Endpoint } from './endpoint.js';

/** The request properties that determine redirection. For a transaction, they cover all queued commands. */
export interface KeyedRequest {
  /** The slot of the first key. Null if there are no keys, in which case the other fields are ignored. */
  slot: number | null;
  /** The first slot that differs from `slot`, or null if all keys are in one slot. */
  otherSlot: number | null;
  /** True if there are at least two different keys. */
  severalKeys: boolean;
  /** Counts the keys that exist on this node and those that do not. Called only for a migrating or importing slot. */
  countKeys(): { here: number; missing: number };
  /**
   * Marks the two special cases. Shard channels (SSUBSCRIBE etc.) are not looked up as keys, and MIGRATE always runs
   * locally if its slot is migrating or importing.
   */
  kind: 'ordinary' | 'shard-channel' | 'migrate';
  /** True for a write command. False for EXEC, because each queued command was already checked. */
  writes: boolean;
  /** True for a write command, and for an EXEC with a queued write command. */
  writesAnything: boolean;
  /** True if the client has just sent ASKING, or if the command implies ASKING (RESTORE-ASKING). */
  asking: boolean;
  /** True if the client has sent READONLY. */
  readsFromReplicas: boolean;
}

/** This node's view of the cluster state, limited to what redirection needs. */
export interface SlotView<Owner> {
  readonly me: Owner;
  /** The primary that this node replicates, or null if this node is a primary. */
  readonly primary: Owner | null;
  readonly state: 'ok' | 'fail';
  readonly allowReadsWhenDown: boolean;
  readonly allowShardChannelsWhenDown: boolean;
  /** Checks for several slots before it checks that the first one has an owner. Default: false */
  readonly crossSlotFirst?: boolean;
  ownerOf(slot: number): Owner | null;
  migratingTo(slot: number): Owner | null;
  importingFrom(slot: number): Owner | null;
}

export type Redirect<Owner> =
  | { serve: true }
  | { serve: false; why: 'slot-unbound'; slot: number }
  | { serve: false; why: 'cross-slot'; slot: number; otherSlot: number }
  | { serve: false; why: 'cluster-down' | 'read-only-when-down'; slot: number }
  | { serve: false; why: 'try-again'; slot: number; here: number; missing: number }
  | { serve: false; why: 'ask' | 'moved'; slot: number; to: Owner };

const SERVE = { serve: true } as const;

export function decideRedirect<Owner>(request: KeyedRequest, view: SlotView<Owner>): Redirect<Owner> {
  const { slot, otherSlot } = request;
  if (slot === null) return SERVE;
  const owner = view.ownerOf(slot);
  if (otherSlot !== null && (owner !== null || view.crossSlotFirst))
    return { serve: false, why: 'cross-slot', slot, otherSlot };
  if (owner === null) return { serve: false, why: 'slot-unbound', slot };
  if (view.state !== 'ok') {
    const why = refusalWhenDown(request, view);
    if (why) return { serve: false, why, slot };
  }
  const moving = decideOpenSlot(request, slot, owner, view);
  if (moving) return moving;
  if (owner === view.me || replicaServes(request, owner, view)) return SERVE;
  return { serve: false, why: 'moved', slot, to: owner };
}

export function refusalWhenDown<Owner>(
  request: KeyedRequest,
  view: SlotView<Owner>,
): 'cluster-down' | 'read-only-when-down' | null {
  if (request.kind === 'shard-channel') return view.allowShardChannelsWhenDown ? null : 'cluster-down';
  if (!view.allowReadsWhenDown) return 'cluster-down';
  return request.writes ? 'read-only-when-down' : null;
}

/**
 * Decides how to handle a request for a migrating or importing slot. Returns null if the normal ownership rules apply.
 */
function decideOpenSlot<Owner>(
  request: KeyedRequest,
  slot: number,
  owner: Owner,
  view: SlotView<Owner>,
): Redirect<Owner> | null {
  // A replica has open slots only if SETSLOT is replicated. After READONLY it treats them as its primary does.
  if (view.primary !== null && !request.readsFromReplicas) return null;
  const target = owner === (view.primary ?? view.me) ? view.migratingTo(slot) : null;
  const importing = target === null && view.importingFrom(slot) !== null;
  if (target === null && !importing) return null;
  if (request.kind === 'migrate' && view.primary === null) return SERVE;
  const { here, missing } = request.kind === 'shard-channel' ? NO_KEYS : request.countKeys();
  const tryAgain = { serve: false, why: 'try-again', slot, here, missing } as const;
  if (target !== null) {
    if (missing === 0) return null;
    if (here === 0 && target === view.me) return null; // migrating to itself: Redis does not redirect
    return here > 0 ? tryAgain : { serve: false, why: 'ask', slot, to: target };
  }
  if (!request.asking) return null;
  return request.severalKeys && missing > 0 ? tryAgain : SERVE;
}

const NO_KEYS = { here: 0, missing: 0 } as const;

function replicaServes<Owner>(request: KeyedRequest, owner: Owner, view: SlotView<Owner>): boolean {
  if (view.primary !== owner || request.writesAnything) return false;
  return request.readsFromReplicas || request.kind === 'shard-channel';
}

/** Decides whether a client that is blocked on keys of this slot (BLPOP etc.) may stay blocked on this node. */
export function decideBlockedRedirect<Owner>(
  slot: number,
  canReadHere: boolean,
  view: SlotView<Owner>,
): Redirect<Owner> {
  // Unlike decideRedirect, this ignores cluster-allow-reads-when-down. Only a write can unblock the client, and writes
  // are refused while the cluster is down.
  if (view.state !== 'ok') return { serve: false, why: 'cluster-down', slot };
  const owner = view.ownerOf(slot);
  const served = owner === view.me || (canReadHere && owner !== null && owner === view.primary);
  if (served || view.importingFrom(slot) !== null) return SERVE;
  return owner === null ? { serve: false, why: 'slot-unbound', slot } : { serve: false, why: 'moved', slot, to: owner };
}

export type RedirectRefusal<Owner> = Exclude<Redirect<Owner>, { serve: true }>;

const SLOT_NOT_SERVED = 'CLUSTERDOWN Hash slot not served';

/** Returns the error reply, without the leading '-'. `endpointOf` gives a node's address for this client. */
export function describeRedirect<Owner>(
  refusal: RedirectRefusal<Owner>,
  endpointOf: (owner: Owner) => Endpoint,
): string {
  switch (refusal.why) {
    case 'ask':
    case 'moved': {
      const { host, port } = endpointOf(refusal.to);
      if (port === 0) return SLOT_NOT_SERVED; // `noaddr` node: clients retry CLUSTERDOWN but cannot follow port 0
      return `${refusal.why === 'ask' ? 'ASK' : 'MOVED'} ${refusal.slot} ${host}:${port}`;
    }
    case 'cross-slot':
      return "CROSSSLOT Keys in request don't hash to the same slot";
    case 'try-again':
      return 'TRYAGAIN Multiple keys request during rehashing of slot';
    case 'slot-unbound':
      return SLOT_NOT_SERVED;
    case 'cluster-down':
      return 'CLUSTERDOWN The cluster is down';
    case 'read-only-when-down':
      return 'CLUSTERDOWN The cluster is down and only accepts read commands';
  }
}
