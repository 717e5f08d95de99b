/**
 * Writes values in their RDB encoding, at once or in chunks (Redis: rdbSaveObject).
 *
 *   small collections    one string with a complete listpack or intset, in Redis' in-memory format
 *   lists                the node count, then each node as such a string
 *   large collections    the count, then the elements; sorted sets in descending order, which loads fastest
 *   streams              nodes, counters and groups: at once here, in chunks by streams/open-stream.ts
 *   module values        tagged fields (module-values.ts)
 *   long strings         uncompressed from 1 MiB on unless very repetitive, so that no step takes long
 *
 * HOT path. Variables: `r` is the address of a collection's record. A value must not change while it is written in
 * chunks.
 */
import { LZF_MAX_RATIO } from '../base/lzf.js';
import { Slice } from '../base/slice.js';
import {
  HASH_LISTPACK,
  HASH_LISTPACK_TTL,
  HASH_TABLE,
  HASH_TABLE_TTL,
  type Kind,
  LIST,
  LIST_LISTPACK,
  type MemberKind,
  MODULE,
  SET_INTSET,
  SET_LISTPACK,
  SET_TABLE,
  STREAM,
  STRING,
  STRING_EMBSTR,
  STRING_RAW,
  ZSET_LISTPACK,
  ZSET_TREE,
} from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import { LEFT, RIGHT } from '../keyspace/types/common.js';
import type { ModuleType } from '../keyspace/types/modules/module-type.js';
import { readEntry } from '../keyspace/types/structures/listpack.js';
import { TableCursor } from '../keyspace/types/structures/members.js';
import { TreeCursor } from '../keyspace/types/structures/score-tree.js';
import type { TypeValues } from '../keyspace/types/values.js';
import { ModuleWriter } from './module-values.js';
import { CONTAINER, TYPE } from './rdb-layout.js';
import type { RdbOutput } from './rdb-output.js';
import { RdbStream } from './streams/rdb-stream.js';
import { StreamWriter } from './streams/stream-format.js';
import type { RdbFormat } from './versions/formats.js';
import { FieldTtlWriter, hashTypeFor } from './versions/field-ttls.js';
import { typeInFile } from './versions/rdb-versions.js';

/** Strings of at least this length are written uncompressed and in chunks. */
export const LONG_STRING = 1 << 20;
/**
 * The exception is a string that compresses to this size, such as a sparse bitmap. The compressor stops at the limit,
 * which bounds its time. Clients notice the file's size: a small file loads without LOADING errors.
 */
const REPETITIVE_BYTES = 1 << 15;
/**
 * A value is written in chunks if it has more than MANY_NODES list nodes or more than MANY_MEMBERS members. The limits
 * are low because a single element can be large.
 */
const MANY_NODES = 16;
const MANY_MEMBERS = 64;
/** The number of bytes of a long string that are written in one step. */
const CHUNK_BYTES = 1 << 18;

/** Describes how one kind of value is written to an RDB file. */
interface ValueFormat {
  readonly type: number | ((db: Database, e: number, format: RdbFormat) => number);
  /** True if the value is large enough to be written in chunks. */
  isHuge(db: Database, e: number): boolean;
  start(writer: ValueWriter, db: Database, e: number): boolean;
  /**
   * Writes the next element or chunk, and returns true when the value is complete. Null if `start` writes everything.
   */
  readonly step: ((writer: ValueWriter) => boolean) | null;
}

function hasMoreParts(limit: number): ValueFormat['isHuge'] {
  return (db, e) => db.engine.values.freeEffort(db.kind(e), db.record(e)) > limit;
}

const never = (): boolean => false;

const STRING_FORMAT: ValueFormat = {
  type: TYPE.STRING,
  isHuge: (db, e) => db.valueLength(e) >= LONG_STRING,
  start: (writer, db, e) => writer.startString(db, e),
  step: (writer) => writer.stepString(),
};

const LIST_FORMAT: ValueFormat = {
  type: TYPE.LIST_QUICKLIST_2,
  isHuge: hasMoreParts(MANY_NODES),
  start: (writer, db, e) => writer.startList(db, e),
  step: (writer) => writer.stepList(),
};

function smallFormat(type: ValueFormat['type'], start: ValueFormat['start']): ValueFormat {
  return { type, isHuge: never, start, step: null };
}

function tableFormat(kind: MemberKind, type: ValueFormat['type']): ValueFormat {
  return {
    type,
    isHuge: hasMoreParts(MANY_MEMBERS),
    start: (writer, db, e) => writer.startTable(db, e),
    step: (writer) => writer.stepTable(kind),
  };
}

const FORMATS: Record<Kind, ValueFormat> = {
  [STRING]: STRING_FORMAT,
  [STRING_RAW]: STRING_FORMAT,
  [STRING_EMBSTR]: STRING_FORMAT,
  [LIST]: LIST_FORMAT,
  [LIST_LISTPACK]: LIST_FORMAT,
  [SET_LISTPACK]: smallFormat(
    (db, e) => (db.engine.values.sets.emulatesTable(e) ? TYPE.SET : TYPE.SET_LISTPACK),
    (writer, db, e) => writer.writeSetListpack(db, e),
  ),
  [SET_INTSET]: smallFormat(TYPE.SET_INTSET, (writer, db, e) => writer.writeIntset(db, e)),
  [SET_TABLE]: tableFormat(SET_TABLE, TYPE.SET),
  [HASH_LISTPACK]: smallFormat(TYPE.HASH_LISTPACK, (writer, db, e) => writer.writeHashListpack(db, e)),
  [HASH_TABLE]: tableFormat(HASH_TABLE, TYPE.HASH),
  [HASH_LISTPACK_TTL]: smallFormat(hashTypeFor, (writer, db, e) => writer.writeListpackWithTtls(db, e)),
  [HASH_TABLE_TTL]: tableFormat(HASH_TABLE_TTL, hashTypeFor),
  [ZSET_LISTPACK]: smallFormat(TYPE.ZSET_LISTPACK, (writer, db, e) => writer.writeListpack(db, e)),
  [ZSET_TREE]: {
    type: TYPE.ZSET_2,
    isHuge: hasMoreParts(MANY_MEMBERS),
    start: (writer, db, e) => writer.startTree(db, e),
    step: (writer) => writer.stepTree(),
  },
  [STREAM]: {
    type: (_db, _e, format) => format.streamType,
    isHuge: hasMoreParts(MANY_MEMBERS),
    start: (writer, db, e) => writer.writeStream(db, e),
    step: null,
  },
  [MODULE]: {
    type: (db, e) => db.engine.values.modules.infoAt(db.record(e)).native?.rdbType ?? TYPE.MODULE_2,
    isHuge: (db, e) => isHugeModuleValue(db.engine.values.modules.typeAt(db.record(e)), db.record(e)),
    start: (writer, db, e) => writer.startModule(db, e),
    step: (writer) => writer.module.step(),
  },
};

/** A module value with this many blocks is huge. Checked first, because measuring its memory can take long. */
const MANY_BLOCKS = 8192;

function isHugeModuleValue(type: ModuleType, r: number): boolean {
  return type.freeEffort(r) >= MANY_BLOCKS || type.memory(r) >= LONG_STRING;
}

/** Returns the type byte of a value. */
export function typeNumber(db: Database, e: number, format: RdbFormat): number {
  const { type } = FORMATS[db.kind(e)];
  return typeof type === 'number' ? type : typeInFile(type(db, e, format));
}

/** True if a value is large enough to be written in chunks. */
export function isHuge(db: Database, e: number): boolean {
  return FORMATS[db.kind(e)].isHuge(db, e);
}

export class ValueWriter {
  private kind: Kind = STRING;
  private r = 0;
  private values!: TypeValues;
  private readonly table = new TableCursor();
  private readonly tree = new TreeCursor();
  private stream: StreamWriter | null = null;
  private moduleWriter: ModuleWriter | null = null;
  private readonly one = new Slice();
  private readonly two = new Slice();
  /** The next node of a list, the next member of a sorted set, or the next byte of a string. */
  private next = 0;
  private stop = 0;

  private readonly fieldTtls: FieldTtlWriter;

  constructor(private readonly out: RdbOutput) {
    this.fieldTtls = new FieldTtlWriter(out);
  }

  /** Writes the header of a value, or all of a small value. Returns true if nothing is left for `step`. */
  start(db: Database, e: number): boolean {
    this.kind = db.kind(e);
    this.values = db.engine.values;
    return FORMATS[this.kind].start(this, db, e);
  }

  /** Writes about `bytes` more bytes. Returns true when the value is complete. */
  step(bytes: number): boolean {
    const { out } = this;
    const { step } = FORMATS[this.kind];
    if (step === null) return true;
    const target = out.pendingBytes + bytes;
    for (let before = out.pendingBytes; before < target; before = out.pendingBytes) {
      if (step(this)) return true;
      if (out.pendingBytes === before && Number.isFinite(bytes)) break; // a module type did work without output
    }
    return false;
  }

  // ── called through FORMATS ────────────────────────────────────────────────

  writeIntset(db: Database, e: number): boolean {
    const { intsets } = this.values;
    const r = db.record(e);
    intsets.integers(r, this.one);
    this.out.intset(this.one, intsets.width(r));
    return true;
  }

  writeListpack(db: Database, e: number): boolean {
    const { listpacks } = this.values;
    const r = db.record(e);
    listpacks.entries(r, this.one);
    this.out.listpack(this.one, listpacks.count(r));
    return true;
  }

  writeHashListpack(db: Database, e: number): boolean {
    const { hashes } = db.engine.values;
    hashes.serialize(e, this.one);
    this.out.listpack(this.one, hashes.count(e) * 2);
    return true;
  }

  writeSetListpack(db: Database, e: number): boolean {
    const { listpacks, sets } = this.values;
    if (!sets.emulatesTable(e)) return this.writeListpack(db, e);
    const r = db.record(e);
    this.out.length(listpacks.count(r));
    for (let p = 0; p < listpacks.end(r); this.out.slice(this.one)) p = listpacks.read(r, p, this.one);
    return true;
  }

  writeListpackWithTtls(db: Database, e: number): boolean {
    if (this.fieldTtls.begin(db, e) === TYPE.HASH_LISTPACK_TTL) return this.writeListpack(db, e);
    this.fieldTtls.writeAll(this.values.hashes, e);
    return true;
  }

  writeStream(db: Database, e: number): boolean {
    const { streams } = db.engine.values;
    this.stream ??= new StreamWriter(streams, new RdbStream(this.out, streams));
    this.stream.write(e);
    return true;
  }

  get module(): ModuleWriter {
    return (this.moduleWriter ??= new ModuleWriter(this.out));
  }

  startModule(db: Database, e: number): boolean {
    this.module.start(this.values.modules, db.record(e));
    return false;
  }

  startList(db: Database, e: number): boolean {
    const { nodes } = this.values.lists.lists;
    const r = db.record(e);
    this.out.length(nodes.nodeCount(r));
    this.next = nodes.end(r, LEFT);
    return false;
  }

  startTable(db: Database, e: number): boolean {
    this.r = db.record(e);
    this.startMembers(db, e);
    this.values.members.start(this.table);
    return false;
  }

  /** Writes what precedes the members of a large collection. */
  startMembers(db: Database, e: number): void {
    if (db.kind(e) === HASH_TABLE_TTL) this.fieldTtls.begin(db, e);
    this.out.length(db.engine.values.members.count(db.record(e)));
  }

  startTree(db: Database, e: number): boolean {
    const r = db.record(e);
    const count = this.values.members.count(r);
    this.out.length(count);
    this.next = this.values.tree.seek(r, count - 1, this.tree);
    return false;
  }

  startString(db: Database, e: number): boolean {
    const { out } = this;
    const n = db.valueLength(e);
    const off = db.valueOffset(e);
    if (n < LONG_STRING) {
      out.string(db.bytes(e), db.view(e), off, n);
      return true;
    }
    const mayFit = n <= REPETITIVE_BYTES * LZF_MAX_RATIO;
    if (mayFit && out.compressed(db.bytes(e), db.view(e), off, n, REPETITIVE_BYTES)) return true;
    out.length(n);
    this.one.set(db.bytes(e), db.view(e), off, n);
    this.next = off;
    this.stop = off + n;
    return false;
  }

  stepString(): boolean {
    const { one } = this;
    const n = Math.min(CHUNK_BYTES, this.stop - this.next);
    this.out.raw(one.u8, one.view, this.next, n);
    this.next += n;
    return this.next === this.stop;
  }

  stepList(): boolean {
    const { one, next } = this;
    if (next === 0) return true;
    const { lists } = this.values.lists;
    lists.entries(next, one);
    this.next = lists.nodes.neighbour(next, RIGHT);
    this.listNode(one, lists.nodes.count(next));
    return false;
  }

  listNode(entries: Slice, count: number): void {
    const { out, two, values } = this;
    if (count === 1 && entries.len > values.limits.listPackedThreshold) {
      readEntry(entries.u8, entries.view, entries.off, two);
      if (two.len >= values.limits.listPackedThreshold) {
        out.length(CONTAINER.PLAIN);
        return out.slice(two);
      }
    }
    out.length(CONTAINER.PACKED);
    out.listpack(entries, count);
  }

  stepTable(kind: MemberKind): boolean {
    const { values } = this;
    const m = values.members.next(this.r, this.table);
    if (m === 0) return true;
    this.member(values, kind, m);
    return false;
  }

  /** Writes a member, with its value or score if it has one. */
  member(values: TypeValues, kind: MemberKind, m: number): void {
    const { out, one, two } = this;
    values.members.key(m, one);
    if (kind === HASH_TABLE_TTL) {
      values.members.value(m, two);
      return this.fieldTtls.field(one, two, values.members.expireAt(m));
    }
    out.slice(one);
    switch (kind) {
      case SET_TABLE:
        return;
      case HASH_TABLE:
        values.members.value(m, two);
        return out.slice(two);
      case ZSET_TREE:
        return out.double(values.tree.score(m));
      default:
        return kind satisfies never;
    }
  }

  stepTree(): boolean {
    const { next, values } = this;
    if (next === 0) return true;
    this.member(values, ZSET_TREE, next);
    this.next = values.tree.previous(this.tree);
    return false;
  }
}
