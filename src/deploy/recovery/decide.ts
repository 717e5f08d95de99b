/**
 * Decides which data a stopped node starts with. Replicas copy whatever their primary starts with.
 *
 * A node loads the file that Redis would load, unless recorded facts show that another copy is the right one. If the
 * facts do not tell, the other copy is kept. Under `durability quorum` the nodes elect a complete copy themselves.
 */

/** The data of one node in one place, and its position in the replication stream. */
export interface Copy {
  readonly node: string;
  readonly kind: 'aof' | 'dump' | 'memory';
  /** The replication ID, or '' if it is unknown. */
  readonly id: string;
  readonly offset: number;
  readonly savedAt: number;
  /** True if the node recorded that each of its writes went into this copy. */
  readonly isComplete: boolean;
  /** True if this is not the file that the node left. */
  readonly isChanged: boolean;
  /** A server loads a `truncated` AOF up to its last whole command, and refuses a `corrupt` file. */
  readonly damage?: 'truncated' | 'corrupt' | undefined;
}

export interface NodeFacts {
  readonly name: string;
  readonly wantsAof: boolean;
  readonly hasCrashed: boolean;
  /** True if a power failure has lost the record of the last run. A changed RDB file may then be the node's own. */
  readonly hasLostRecord?: boolean;
  /** The replication IDs that the node has had, oldest first, or null in the directory of an earlier release. */
  readonly ids: readonly string[] | null;
  /** The AOF `isStale` if the RDB file is newer, and `isUntouched` if nothing has written it since a clean stop. */
  readonly aof: (Copy & { readonly isStale: boolean; readonly isUntouched: boolean }) | null;
  /** Only a changed file has its `content` read. For a running node, this is the file that it would save. */
  readonly dump: (Copy & { readonly content?: DumpContent }) | null;
}

export interface DumpContent {
  readonly keys: number;
  readonly foreignKeys: number;
  readonly error: string | null;
}

export interface Facts extends NodeFacts {
  /** A primary is `replaced` if one of its replicas was promoted. A node is `new` until it has joined. */
  readonly role: 'primary' | 'replica' | 'replaced' | 'new';
  readonly isDurable: boolean;
  readonly replicas: readonly NodeFacts[];
}

export type KeepReason = 'quorum' | 'replica' | 'foreign-keys' | 'has-aof' | 'older-than-aof' | 'may-be-newer';

export interface Plan {
  readonly why: 'own' | 'placed' | 'unreadable' | 'restored' | 'resync' | 'newer-replica' | 'incomplete';
  /** Null if the node starts without keys. */
  readonly load: Copy | null;
  /** The copies that are renamed, because a save or a sync would overwrite them. */
  readonly keep: readonly { readonly copy: Copy; readonly why: KeepReason }[];
  /** The replicas that start without keys. With keys, they would refuse to copy a primary that restarts with none. */
  readonly empty?: readonly string[];
}

export function decideRecovery(facts: Facts): Plan {
  const { dump } = facts;
  if (!dump?.isChanged) {
    const plan = chooseCopy(facts);
    // Redis would load the RDB file, and turning the AOF off is how its users return to a snapshot.
    const isPassedOver = dump !== null && !facts.wantsAof && plan.load !== null && plan.load === facts.aof;
    return isPassedOver ? { ...plan, keep: [{ copy: dump, why: 'older-than-aof' }, ...plan.keep] } : plan;
  }
  const why = objectionToDump(facts);
  if (why === null) {
    const stopped = facts.replicas.filter((replica) => replica.dump?.kind !== 'memory').map(({ name }) => name);
    const empty = dump.content?.keys === 0 ? stopped : [];
    return { why: dump.content?.error ? 'unreadable' : 'placed', load: dump, keep: [], empty };
  }
  const plan = chooseCopy({ ...facts, dump: null });
  return { ...plan, keep: [{ copy: dump, why }, ...plan.keep] };
}

/** Returns the reason for not loading an RDB file that the user has put there, or null. */
function objectionToDump({ isDurable, role, wantsAof, aof, dump }: Facts): KeepReason | null {
  if (isDurable) return 'quorum';
  if (role === 'replica' || role === 'replaced') return 'replica';
  if (aof === null || aof.damage === 'corrupt' || (aof.isStale && !aof.isChanged)) return null;
  // Both files may come from a backup. After a crash, the RDB file may have arrived before the last writes.
  if (wantsAof && !aof.isUntouched) return 'has-aof';
  return dump?.content?.foreignKeys ? 'foreign-keys' : null;
}

function chooseCopy(facts: Facts): Plan {
  const { role, dump, replicas } = facts;
  const own = ownCopyOf(facts);
  const others = replicas.flatMap((replica) => bestCopyOf(replica) ?? []);
  if (role !== 'primary' || facts.isDurable) {
    const mustResync = own?.damage === 'corrupt' && (role === 'replica' || role === 'replaced' || others.length > 0);
    return mustResync ? { why: 'resync', load: dump, keep: [] } : { why: 'own', load: own, keep: [] };
  }
  const shard = [facts, ...replicas];
  const kept = (copies: readonly Copy[]) => copies.map((copy) => ({ copy, why: 'may-be-newer' as const }));
  if (own?.isChanged && isTakenAsItIs(own)) {
    const left = dump?.isComplete ? [dump] : others.filter(({ isChanged }) => !isChanged);
    return { why: 'restored', load: own, keep: kept(left) };
  }
  if (own?.isComplete && !own.damage) return { why: 'own', load: own, keep: [] };
  if (dump?.isComplete && own?.damage === 'truncated' && own.id === '')
    return { why: 'incomplete', load: own, keep: kept([dump]) };
  if (dump?.isComplete) return { why: 'own', load: dump, keep: [] };

  // An old snapshot does not replace a corrupt AOF, which the user may be able to repair.
  const isCorrupt = own?.damage === 'corrupt';
  const rivals = others.filter(({ kind, isComplete }) => !isCorrupt || kind !== 'dump' || isComplete);
  const load = newestOf(isCorrupt ? [own.id === '' ? null : own, ...rivals] : [own, dump, ...rivals], shard) ?? own;
  const unordered = rivals.filter((copy) => load !== null && copy !== load && compare(copy, load, shard) === null);
  return { why: load && others.includes(load) ? 'newer-replica' : 'incomplete', load, keep: kept(unordered) };
}

/** A truncated AOF of unknown age may be the newest copy. One with a position is compared by that. */
function isTakenAsItIs({ damage, id }: Copy): boolean {
  return !damage || (damage === 'truncated' && id === '');
}

/** Returns the file that Redis would load, unless a change of `appendonly` has left the data in the other one. */
function ownCopyOf({ wantsAof, hasCrashed, aof, dump }: NodeFacts): Copy | null {
  if (aof === null) return dump;
  // A power failure also changes an AOF that was in use: it can drop the last commands.
  if (aof.isChanged && isTakenAsItIs(aof)) return wantsAof || (hasCrashed && !aof.isStale) ? aof : (dump ?? aof);
  if (aof.isStale) return dump ?? (wantsAof ? aof : null);
  return !wantsAof && dump && (dump.isComplete || aof.damage === 'corrupt') ? dump : aof;
}

/** Returns the copy that a node can give to another. The RDB file of a shutdown has the exact offset. */
export function bestCopyOf(node: NodeFacts): Copy | null {
  const dump = node.dump?.isChanged ? null : node.dump;
  const own = ownCopyOf({ ...node, dump });
  return own?.damage === 'corrupt' || (dump?.isComplete && dump.id !== '') ? dump : own;
}

/** Of copies that are equal or have no known order, the first is returned. `shard` starts with the primary. */
export function newestOf<T extends Copy>(copies: readonly (T | null)[], shard: readonly NodeFacts[]): T | null {
  return copies.reduce((best, copy) => (copy && (!best || (compare(copy, best, shard) ?? 0) > 0) ? copy : best), null);
}

/** Positive if `a` is newer, and null if nothing tells. Offsets can begin again under a new replication ID. */
function compare(a: Copy, b: Copy, shard: readonly NodeFacts[]): number | null {
  if (a.id === b.id && a.id !== '') return a.offset - b.offset;
  for (const { ids } of shard)
    if (ids?.includes(a.id) && ids.includes(b.id)) return ids.indexOf(a.id) - ids.indexOf(b.id);
  // An RDB file has no ID until the first replica connects, but an AOF without one may be of any age.
  const lastId = [a, b].some(({ kind, id }) => kind === 'aof' && id === '') ? null : shard[0]?.ids?.at(-1);
  if (a.id === lastId || b.id === lastId) return a.id === lastId ? 1 : -1;
  if (!shard.some(({ name, ids }) => ids === null && (name === a.node || name === b.node))) return null;
  // Only times are left. A replica that lags may save late, so two RDB files must also agree by their offsets.
  const later = a.savedAt - b.savedAt;
  if (a.kind === 'aof' || b.kind === 'aof') return a.damage || b.damage ? null : later;
  return later * (a.offset - b.offset) >= 0 ? a.offset - b.offset : null;
}
