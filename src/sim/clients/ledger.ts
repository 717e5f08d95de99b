/**
 * Records every write: which node executed it, whether it was acknowledged, and whether it may be lost.
 *
 *   sent ──▶ served by 7002 ──▶ acknowledged ──▶ WAIT: on all replicas
 *                                   │
 *                                   └── lost in a failover? allowed only with a reason: `excuse`
 *
 * Each key is written by one client, in one of these patterns. Its value then shows which writes were applied:
 *
 *   register  SET k v1, SET k v2 …        v2: all writes up to v2 were applied
 *   list      APPEND k ";v1", ";v2" …     ";v1;v3": v2 was lost
 *   deleted   SET k v1, DEL k             the key must not reappear
 *   volatile  SET k v1 PX …               the key must be gone after its TTL, even after a failover
 *   hash      HSETEX k … v1, t2 …         like a list; v1 must keep its expiry time, and t2 must expire
 *   json      JSON.ARRAPPEND k $ "v2" …   like a list
 *   bloom     BF.INSERT k ITEMS 0, 1 …    like a list
 *
 * A key whose last write got no reply is not written again, because that write may still be in flight.
 */
import { keySlot } from '../../slots/key-slot.js';
import type { Allowance } from '../simulation/allowances.js';

export type KeyKind = 'register' | 'list' | 'deleted' | 'volatile' | 'hash' | 'json' | 'bloom';

/** The kinds whose value keeps the token of every write. */
const CUMULATIVE: ReadonlySet<KeyKind> = new Set(['list', 'hash', 'json', 'bloom']);

/**
 * The node instance that executed a write, and the time of execution. The write is lost when that instance exits,
 * unless it was persisted or replicated.
 */
export interface WriteOrigin {
  readonly machine: string;
  readonly instance: number;
  readonly atMs: number;
  /**
   * True if `atMs` is the time of a reply to RESTORE or of a change of the slot's owner. The write entered the stream
   * before that, and a replica that lags may still have it from before the slot left this shard.
   */
  readonly isImported?: boolean;
}

export interface Write {
  readonly key: Key;
  /** A unique string that identifies the write in the key's value. Null for DEL. */
  readonly token: string | null;
  readonly sentAtMs: number;
  state: 'open' | 'acknowledged' | 'unknown' | 'refused';
  /** True if the last attempt was preceded by ASKING. */
  isAsking: boolean;
  /** The instance that executed the write, or null if none did. */
  served: WriteOrigin | null;
  /** True if WAIT reported that all replicas have the write. */
  isReplicated: boolean;
  /** The reason why losing this write is allowed, or null if the write must survive. */
  excuse: Allowance | null;
}

export class Key {
  readonly slot: number;
  readonly writes: Write[] = [];
  /** True once clients have stopped writing to this key. */
  isRetired = false;

  constructor(
    readonly name: string,
    readonly kind: KeyKind,
  ) {
    const bytes = Buffer.from(name);
    this.slot = keySlot(bytes, 0, bytes.length);
  }
}

/** Hash tags concentrate the keys in a few slots, so that migrated slots contain keys. */
export const TAGS: readonly string[] = Array.from({ length: 60 }, (_, i) => `{${i}}`);
export const TAG_SLOTS: readonly number[] = TAGS.map((tag) => keySlot(Buffer.from(tag), 0, tag.length));

/** The TTL of a volatile key. It is short enough for all such keys to expire before the run ends. */
export const TTL_MS = 800;

/** The first letter of a hash field that expires after TTL_MS. */
const SHORT_LIVED = 't';

export function isShortLived(token: string): boolean {
  return token.startsWith(SHORT_LIVED);
}

export class Ledger {
  readonly keys: Key[] = [];
  private tokenCount = 0;

  newKey(name: string, kind: KeyKind): Key {
    const key = new Key(name, kind);
    this.keys.push(key);
    return key;
  }

  begin(key: Key, isRemoval: boolean, atMs: number): Write {
    const prefix = key.kind === 'hash' && this.tokenCount % 3 === 0 ? SHORT_LIVED : 'v';
    const token = isRemoval ? null : `${prefix}${++this.tokenCount}`;
    const outcome = { state: 'open', served: null, isReplicated: false, excuse: null } as const;
    const write: Write = { key, token, sentAtMs: atMs, isAsking: false, ...outcome };
    key.writes.push(write);
    return write;
  }

  get counts(): { acknowledged: number; replicated: number; unknown: number; excused: number } {
    const counts = { acknowledged: 0, replicated: 0, unknown: 0, excused: 0 };
    for (const key of this.keys)
      for (const write of key.writes) {
        if (write.state === 'acknowledged') counts.acknowledged++;
        if (write.state === 'unknown') counts.unknown++;
        if (write.isReplicated) counts.replicated++;
        if (write.state === 'acknowledged' && write.excuse !== null) counts.excused++;
      }
    return counts;
  }
}

/** Returns true if `found`, the value read from the key, shows that `write` was applied. */
export function isIn(found: string | null, write: Write): boolean {
  const { key, token } = write;
  if (key.kind === 'volatile') return true; // a missing volatile key may simply have expired
  if (CUMULATIVE.has(key.kind)) return token !== null && (isShortLived(token) || tokensOf(found).includes(token));
  const last = key.writes.findIndex((other) => other.token === found);
  const index = key.writes.indexOf(write);
  if (found !== null) return last >= index;
  return key.kind === 'deleted' && key.writes.some((other) => other.token === null && mayHaveRun(other));
}

/** A write that is still on its way explains nothing, because it may yet be refused. */
function mayHaveRun({ state, served }: Write): boolean {
  return state === 'open' ? served !== null : state !== 'refused';
}

/** Returns the index in `key.writes` of the newest write that `found` contains. */
export function newestIn(found: string, key: Key): number {
  const last = tokensOf(found).at(-1);
  return key.writes.findIndex(({ token }) => token === last);
}

/**
 * Returns an error message if `found` contains an unknown, duplicated or out-of-order token. Lost writes cannot explain
 * such a value.
 */
export function whyImpossible(found: string | null, key: Key): string | null {
  if (found === null) return null;
  const possible = key.writes.filter((write) => write.state !== 'refused').map((write) => write.token);
  let at = -1;
  for (const token of CUMULATIVE.has(key.kind) ? tokensOf(found) : [found]) {
    const next = possible.indexOf(token);
    if (next < 0) return `no client wrote "${token}"`;
    if (next <= at) return `"${token}" is duplicated or out of order`;
    at = next;
  }
  return null;
}

export function tokensOf(found: string | null): string[] {
  return found === null ? [] : found.split(';').filter((token) => token !== '');
}
