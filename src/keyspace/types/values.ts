/**
 * The value types of one server, and the operations that the keyspace needs from every kind of value.
 *
 * The type objects (`lists`, `hashes`, …) hold no data; the arena does. `r` is the address of a record (record.ts).
 */
import type { Arena } from '../arena.js';
import {
  HASH_LISTPACK,
  HASH_LISTPACK_TTL,
  HASH_TABLE,
  HASH_TABLE_TTL,
  type Kind,
  LIST,
  MODULE,
  LIST_LISTPACK,
  SEPARATE_BYTES,
  SET_INTSET,
  SET_LISTPACK,
  SET_TABLE,
  STREAM,
  STRING,
  STRING_EMBSTR,
  STRING_RAW,
  ZSET_LISTPACK,
  ZSET_TREE,
} from '../entry.js';
import type { Mover, Position } from '../memory/mover.js';
import type { KeyHasher } from '../hash.js';
import type { TableOps } from '../slot-table.js';
import { HashType } from './hash.js';
import { TypeLimits } from './limits.js';
import { ListType } from './list.js';
import { ModuleValues } from './modules/module-values.js';
import { attachRecord, kindOf, recordOf } from './record.js';
import { SetType } from './set.js';
import { SetCombiner } from './set-combiner.js';
import { SortedSetBuilder } from './sorted-set-builder.js';
import { SortedSetType } from './sorted-set.js';
import { StreamType } from './stream.js';
import { Intsets } from './structures/intset.js';
import { ListMover } from './structures/list-mover.js';
import { Members } from './structures/members.js';
import { Listpacks } from './structures/listpack-block.js';
import { ScoreTree, TREE } from './structures/score-tree.js';
import { NameLists } from './structures/name-lists.js';
import { SharedHashes } from './structures/shared-hashes.js';
import { HashTtls } from './hash-ttls.js';
import { OrderedIndex } from './structures/ordered-index.js';

/** The operations on one kind of value. See the TypeValues methods of the same names for their documentation. */
interface ValueOps {
  freeEffort(r: number): number;
  freeSome(r: number, budget: number): boolean;
  copy(from: number, to: number): void;
  count(r: number): number;
  memory(r: number, samples: number): number;
}

/** The methods of a value type that work for any of its encodings, selected by the `kind` argument. */
interface EncodedType {
  copy(kind: Kind, from: number, to: number): void;
  countOf(kind: Kind, r: number): number;
  memory(kind: Kind, r: number, samples: number): number;
}

/** A string is stored inside its entry and owns no other memory. */
const INLINE: ValueOps = { freeEffort: () => 1, freeSome: () => true, copy: () => {}, count: () => 1, memory: () => 0 };

function opsOfKinds(values: TypeValues): Record<Kind, ValueOps> {
  const { lists, sets, hashes, sortedSets, streams, listpacks, intsets, members, tree } = values;
  const encoded = (type: EncodedType, kind: Kind): Omit<ValueOps, 'freeEffort' | 'freeSome'> => ({
    copy: (from, to) => type.copy(kind, from, to),
    count: (r) => type.countOf(kind, r),
    memory: (r, samples) => type.memory(kind, r, samples),
  });
  const oneBlock = (store: { clear(r: number): void }): Pick<ValueOps, 'freeEffort' | 'freeSome'> => ({
    freeEffort: () => 1,
    freeSome: (r) => {
      store.clear(r);
      return true;
    },
  });
  const table: Pick<ValueOps, 'freeEffort' | 'freeSome'> = {
    freeEffort: (r) => members.count(r),
    freeSome: (r, budget) => members.tables.clearSome(r, budget),
  };
  const list: ValueOps = {
    freeEffort: (r) => lists.lists.nodes.nodeCount(r),
    freeSome: (r, budget) => lists.lists.nodes.clear(r, budget),
    copy: (from, to) => lists.copy(from, to),
    count: (r) => lists.lists.length(r),
    memory: (r, samples) => lists.memory(r, samples),
  };
  const { modules } = values;
  return {
    [STRING]: INLINE,
    [STRING_RAW]: INLINE,
    [STRING_EMBSTR]: INLINE,
    [LIST]: list,
    [LIST_LISTPACK]: list,
    [SET_LISTPACK]: { ...oneBlock(listpacks), ...encoded(sets, SET_LISTPACK) },
    [SET_INTSET]: { ...oneBlock(intsets), ...encoded(sets, SET_INTSET) },
    [SET_TABLE]: { ...table, ...encoded(sets, SET_TABLE) },
    [HASH_LISTPACK]: { ...oneBlock(hashes.shared), ...encoded(hashes, HASH_LISTPACK) },
    [HASH_TABLE]: { ...table, ...encoded(hashes, HASH_TABLE) },
    [HASH_LISTPACK_TTL]: { ...oneBlock(listpacks), ...encoded(hashes, HASH_LISTPACK_TTL) },
    [HASH_TABLE_TTL]: {
      freeEffort: table.freeEffort,
      freeSome: (r, budget) => hashes.ttls.clearIndex(r, budget) && table.freeSome(r, budget),
      ...encoded(hashes, HASH_TABLE_TTL),
    },
    [ZSET_LISTPACK]: { ...oneBlock(listpacks), ...encoded(sortedSets, ZSET_LISTPACK) },
    [ZSET_TREE]: {
      freeEffort: table.freeEffort,
      freeSome: (r, budget) => tree.clearSome(r, budget) && table.freeSome(r, budget),
      ...encoded(sortedSets, ZSET_TREE),
    },
    [STREAM]: {
      freeEffort: (r) => streams.freeEffort(r),
      freeSome: (r, budget) => streams.freeSome(r, budget),
      copy: (from, to) => streams.copy(from, to),
      count: (r) => streams.nodes.length(r),
      memory: (r, samples) => streams.memory(r, samples),
    },
    [MODULE]: {
      freeEffort: (r) => modules.typeAt(r).freeEffort(r),
      freeSome: (r, budget) => modules.freeSome(r, budget),
      copy: (from, to) => modules.copy(from, to),
      count: () => 1,
      memory: (r) => modules.typeAt(r).memory(r),
    },
  };
}

type Relocate = (r: number, mover: Mover, at: Position) => boolean;

function relocationOfKinds(values: TypeValues, indexes: OrderedIndex): Record<Kind, Relocate> {
  const { listMover, hashes, streams, listpacks, intsets, members, tree } = values;
  const nothing: Relocate = () => true;
  const list: Relocate = (r, mover) => listMover.relocate(r, mover);
  const table: Relocate = (r, mover, at) => members.relocate(r, mover, at);
  const oneBlock =
    (store: { relocate(r: number, mover: Mover): void }): Relocate =>
    (r, mover) => {
      store.relocate(r, mover);
      return true;
    };
  return {
    [STRING]: nothing,
    [STRING_RAW]: nothing,
    [STRING_EMBSTR]: nothing,
    [LIST]: list,
    [LIST_LISTPACK]: list,
    [SET_LISTPACK]: oneBlock(listpacks),
    [SET_INTSET]: oneBlock(intsets),
    [SET_TABLE]: table,
    [HASH_LISTPACK]: oneBlock(hashes.shared),
    [HASH_TABLE]: table,
    [HASH_LISTPACK_TTL]: oneBlock(listpacks),
    [HASH_TABLE_TTL]: (r, mover, at) => hashes.ttls.relocateTable(r, mover, at),
    [ZSET_LISTPACK]: oneBlock(listpacks),
    [ZSET_TREE]: (r, mover, at) =>
      at.inTurn(
        () => members.relocate(r, mover, at, (m, fresh) => tree.replace(r, m, fresh)),
        () => indexes.relocate(r + TREE, mover, at),
      ),
    [STREAM]: (r, mover, at) => streams.relocate(r, mover, at),
    [MODULE]: nothing,
  };
}

export class TypeValues {
  readonly limits = new TypeLimits();
  readonly listpacks: Listpacks;
  readonly intsets: Intsets;
  readonly members: Members;
  readonly tree: ScoreTree;
  readonly lists: ListType;
  readonly hashes: HashType;
  readonly sets: SetType;
  readonly sortedSets: SortedSetType;
  readonly setCombiner: SetCombiner;
  readonly sortedSetBuilder: SortedSetBuilder;
  readonly streams: StreamType;
  readonly modules: ModuleValues;
  readonly listMover: ListMover;
  private readonly ops: Record<Kind, ValueOps>;
  private readonly relocation: Record<Kind, Relocate>;

  constructor(
    private readonly arena: Arena,
    tables: TableOps,
    hasher: KeyHasher,
  ) {
    this.listpacks = new Listpacks(arena);
    this.intsets = new Intsets(arena);
    this.members = new Members(arena, tables, hasher);
    this.tree = new ScoreTree(arena);
    this.lists = new ListType(arena, this.limits);
    this.listMover = new ListMover(this.lists.lists.nodes);
    const indexes = new OrderedIndex(arena, this.tree);
    const ttls = new HashTtls(arena, this.listpacks, this.members, indexes, this.limits);
    const shared = new SharedHashes(arena, this.listpacks, new NameLists(arena, this.members));
    this.hashes = new HashType(arena, this.listpacks, this.members, this.limits, ttls, shared);
    this.sets = new SetType(arena, this.intsets, this.listpacks, this.members, this.limits);
    this.sortedSets = new SortedSetType(arena, this.listpacks, this.members, this.tree, this.limits);
    this.setCombiner = new SetCombiner(arena, this.sets, this.intsets, this.listpacks);
    this.sortedSetBuilder = new SortedSetBuilder(this.members, this.tree);
    this.streams = new StreamType(arena, this.members, this.tree, this.limits);
    this.modules = new ModuleValues(arena);
    this.ops = opsOfKinds(this);
    this.relocation = relocationOfKinds(this, indexes);
  }

  /** Frees all memory owned by the collection at `r`. */
  free(kind: Kind, r: number): void {
    this.freeSome(kind, r, Number.MAX_SAFE_INTEGER);
  }

  /** Estimates the number of blocks that `free` releases, to decide on lazy freeing (`lazyfreeGetFreeEffort`). */
  freeEffort(kind: Kind, r: number): number {
    return this.ops[kind].freeEffort(r);
  }

  /**
   * Frees about `budget` blocks of a collection that no key refers to. Returns true when nothing is left, and `r` must
   * not be used after that.
   */
  freeSome(kind: Kind, r: number, budget: number): boolean {
    if (!this.ops[kind].freeSome(r, budget)) return false;
    if (SEPARATE_BYTES[kind] !== 0) this.arena.free(r);
    return true;
  }

  /** Makes a deep copy of the collection at `from`. The destination record `to` must be zeroed. */
  copy(kind: Kind, from: number, to: number): void {
    this.ops[kind].copy(from, to);
  }

  /** The number of elements, fields or members of a collection. */
  count(kind: Kind, r: number): number {
    return this.ops[kind].count(r);
  }

  /** The arena bytes that a collection uses in addition to its entry, estimated from `samples` elements. */
  memory(kind: Kind, r: number, samples = Number.POSITIVE_INFINITY): number {
    return SEPARATE_BYTES[kind] + this.ops[kind].memory(r, samples);
  }

  /** Moves the blocks of the value of entry `e` for compaction. Returns false if the value needs another step. */
  relocate(e: number, mover: Mover, at: Position): boolean {
    const { arena } = this;
    const kind = kindOf(arena, e);
    if (SEPARATE_BYTES[kind] !== 0) attachRecord(arena, e, kind, mover.move(recordOf(arena, e)));
    return this.relocation[kind](recordOf(arena, e), mover, at);
  }
}
