/**
 * Writes the commands that recreate a key: SET, or RPUSH, SADD, HMSET or ZADD with up to 64 elements each, then
 * PEXPIREAT. A hash with field TTLs is written field by field. A field that has expired keeps its time, so that loading
 * the file does not bring it back.
 *
 *   EntryCommands     iterates over a value, at once or in chunks
 *        ├─▶ MemberCommands     groups the elements into commands and ends with the expire time
 *        └─▶ StreamCommands     writes a stream (stream-commands.ts)
 *
 * HOT path. A value must not change while it is written in chunks. The key name is copied, because the entry may move
 * between chunks.
 */
import { viewOf } from '../../base/bytes.js';
import { Slice } from '../../base/slice.js';
import {
  NO_EXPIRY,
  TYPE_HASH,
  TYPE_LIST,
  TYPE_MODULE,
  TYPE_OF_KIND,
  TYPE_SET,
  TYPE_STREAM,
  TYPE_STRING,
  TYPE_ZSET,
  type ValueType,
} from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { RIGHT } from '../../keyspace/types/common.js';
import { HashCursor } from '../../keyspace/types/hash.js';
import { ListCursor } from '../../keyspace/types/list.js';
import { SetCursor } from '../../keyspace/types/set.js';
import { ScoreCursor } from '../../keyspace/types/sorted-set.js';
import type { TypeValues } from '../../keyspace/types/values.js';
import { BASE_SIZE, MAX_HEADER_BYTES, ReplyWriter } from '../../resp/writer.js';
import { ModulePayloads } from '../module-values.js';
import { StreamWriter } from '../streams/stream-format.js';
import { SizeCheck } from './size-check.js';
import { StreamCommands } from './stream-commands.js';
import type { Profile } from '../../base/profiles.js';

/** AOF_REWRITE_ITEMS_PER_CMD in Redis. A field-value or score-member pair counts as one element. */
const ELEMENTS_PER_COMMAND = 64;
/** A command ends early at this size, because 64 large elements together could exceed what the loader accepts. */
const BATCH_BYTES = BASE_SIZE;
/** An upper bound for the RESP framing of an element, including a score. */
const ELEMENT_OVERHEAD_BYTES = 3 * MAX_HEADER_BYTES;
/** Longer strings are written in chunks of this size. */
const CHUNK_BYTES = 1 << 18;

/** Describes how an AOF rewrite recreates one type of value (`rewriteObject` and related functions in Redis). */
interface AofFormat {
  /**
   * The name of the command that adds elements, and the number of arguments per element. Null if the type writes its
   * own commands.
   */
  readonly add: readonly [name: string, width: number] | null;
  start(writer: EntryCommands, db: Database, e: number): void;
  /** Writes the next element, or the next chunk of a long string. Returns false when the value is complete. */
  next(writer: EntryCommands): boolean;
}

const FORMATS: Record<ValueType, AofFormat> = {
  [TYPE_STRING]: {
    add: null,
    start: (writer, db, e) => writer.startString(db, e),
    next: (writer) => writer.nextChunk(),
  },
  [TYPE_LIST]: {
    add: ['RPUSH', 1],
    start: (writer, db, e) => db.engine.values.lists.seek(e, 0, writer.list),
    next: ({ values, list, text, members }) => {
      values.lists.read(list, text);
      members.element(text);
      return values.lists.step(list, RIGHT);
    },
  },
  [TYPE_SET]: {
    add: ['SADD', 1],
    start: (writer, db, e) => db.engine.values.sets.start(e, writer.set),
    next: ({ values, set, members }) => {
      if (!values.sets.next(set)) return false;
      members.element(set.member);
      return true;
    },
  },
  [TYPE_ZSET]: {
    add: ['ZADD', 2],
    start: (writer, db, e) => db.engine.values.sortedSets.seek(e, 0, writer.scores),
    next: ({ values, scores, members }) => {
      members.scored(scores.member, scores.score);
      return values.sortedSets.step(scores, RIGHT);
    },
  },
  [TYPE_HASH]: {
    add: ['HMSET', 2],
    start: (writer, db, e) => db.engine.values.hashes.start(e, writer.hash),
    next: ({ values, hash, members }) => {
      if (!values.hashes.next(hash)) return false;
      members.field(hash.field, hash.value, hash.expireAt);
      return true;
    },
  },
  [TYPE_MODULE]: {
    add: null,
    start: (writer, db, e) => writer.startModule(db, e),
    next: (writer) => writer.nextOfModule(),
  },
  [TYPE_STREAM]: { add: null, start: (writer, db, e) => writer.writeStream(db, e), next: () => false },
};

const SET = '*3\r\n$3\r\nSET\r\n';
const RESTORE = '*4\r\n$7\r\nRESTORE\r\n';
const PEXPIREAT = '*3\r\n$9\r\nPEXPIREAT\r\n';

function bulk(out: ReplyWriter, slice: Slice): void {
  out.bulk(slice.u8, slice.view, slice.off, slice.len);
}

export function writeExpire(out: ReplyWriter, key: Slice, expireAt: number): void {
  if (expireAt === NO_EXPIRY) return;
  out.raw(PEXPIREAT);
  bulk(out, key);
  out.bulkInteger(expireAt);
}

/** Writes the elements of a collection, split over as many commands as needed. */
export class MemberCommands {
  private key = new Slice();
  private name = '';
  private width = 0;
  private left = 0;
  private inCommand = 0;
  private expireAt = NO_EXPIRY;
  /** How a field TTL is written, or null if the collection has none. */
  private ttlDialect: Profile['fieldTtlDialect'] | null = null;
  /** Collects the elements of the next command, whose header needs their number. */
  private readonly batch: ReplyWriter;

  constructor(
    private readonly out: ReplyWriter,
    private readonly sizes: SizeCheck,
  ) {
    this.batch = new ReplyWriter(out.profile);
  }

  /** The number of bytes that have not reached the output yet. */
  get batchBytes(): number {
    return this.batch.pos;
  }

  /** `key` must stay valid until all elements have been written. */
  start(db: Database, e: number, key: Slice): void {
    const { profile, values } = db.engine;
    const type = db.type(e);
    const { add } = FORMATS[type];
    if (add === null) throw new Error(`values of type ${type} are not written element by element`);
    this.name = add[0];
    this.width = add[1];
    this.key = key;
    this.left = values.count(db.kind(e), db.record(e));
    this.inCommand = this.batch.pos = 0;
    this.expireAt = db.expireAt(e);
    this.ttlDialect = db.hasFieldTtls(e) ? profile.fieldTtlDialect : null;
  }

  element(element: Slice): void {
    bulk(this.open(element.len), element);
    this.close();
  }

  field(field: Slice, value: Slice, at: number): void {
    if (this.ttlDialect !== null) return this.fieldWithTtl(field, value, at);
    const out = this.open(field.len + value.len);
    bulk(out, field);
    bulk(out, value);
    this.close();
  }

  private fieldWithTtl(field: Slice, value: Slice, at: number): void {
    this.sizes.command(this.key.len + field.len + value.len);
    const time = at === NO_EXPIRY ? null : BigInt(at).toString();
    if (time !== null && this.ttlDialect === 'valkey')
      this.command('HSETEX', 'PXAT', time, 'FIELDS', '1', field, value);
    else {
      this.command('HMSET', field, value);
      if (time !== null) this.command('HPEXPIREAT', time, 'FIELDS', '1', field);
    }
    this.close();
  }

  private command(name: string, ...args: readonly (string | Slice)[]): void {
    const { out } = this;
    out.arrayHeader(2 + args.length);
    for (const arg of [name, this.key, ...args]) {
      if (typeof arg === 'string') out.bulkText(arg);
      else bulk(out, arg);
    }
  }

  scored(member: Slice, score: number): void {
    const out = this.open(member.len);
    out.double(score);
    bulk(out, member);
    this.close();
  }

  /** Returns the writer for an element of `bytes` bytes. An element that exceeds a batch gets its own command. */
  private open(bytes: number): ReplyWriter {
    const { batch } = this;
    const needed = bytes + ELEMENT_OVERHEAD_BYTES;
    if (batch.pos + needed > BATCH_BYTES) this.flush();
    if (needed > BATCH_BYTES) {
      this.header(1, bytes);
      return this.out;
    }
    this.inCommand++;
    return batch;
  }

  private flush(): void {
    const { batch } = this;
    if (this.inCommand === 0) return;
    this.header(this.inCommand, batch.pos);
    this.out.rawBytes(batch.buf.subarray(0, batch.pos));
    this.inCommand = batch.pos = 0;
  }

  private header(elements: number, bytes: number): void {
    const { out } = this;
    this.sizes.command(this.key.len + bytes);
    out.arrayHeader(2 + this.width * elements);
    out.bulkText(this.name);
    bulk(out, this.key);
  }

  private close(): void {
    this.left--;
    if (this.left === 0 || this.inCommand === ELEMENTS_PER_COMMAND) this.flush();
    if (this.left === 0) writeExpire(this.out, this.key, this.expireAt);
  }
}

/** Writes one key, at once or in chunks. */
export class EntryCommands {
  readonly members: MemberCommands;
  private readonly key = new Slice();
  readonly text = new Slice();
  readonly list = new ListCursor();
  readonly set = new SetCursor();
  readonly hash = new HashCursor();
  readonly scores = new ScoreCursor();
  values!: TypeValues;
  private stream: StreamWriter | null = null;
  private payloads: ModulePayloads | null = null;
  private format = FORMATS[TYPE_STRING];
  private expireAt = NO_EXPIRY;
  /** The number of bytes of the current string that have been written so far. */
  private written = 0;

  constructor(
    private readonly out: ReplyWriter,
    private readonly sizes = new SizeCheck(),
  ) {
    this.members = new MemberCommands(out, sizes);
  }

  start(db: Database, e: number): void {
    const { key, members } = this;
    const { values } = db.engine;
    const kind = db.kind(e);
    const type = TYPE_OF_KIND[kind];
    const format = (this.format = FORMATS[type]);
    this.values = values;
    this.expireAt = db.expireAt(e);
    key.set(db.bytes(e), db.view(e), db.keyOffset(e), db.keyLength(e));
    if (format.add !== null) members.start(db, e, key);
    format.start(this, db, e);
  }

  /** Writes a stream at once. Snapshots write huge streams incrementally with streams/open-stream.ts instead. */
  writeStream({ engine }: Database, e: number): void {
    const { streams } = engine.values;
    const end = (): void => writeExpire(this.out, this.key, this.expireAt);
    this.stream ??= new StreamWriter(streams, new StreamCommands(this.out, this.sizes, engine, this.key, end));
    this.stream.write(e);
  }

  startString(db: Database, e: number): void {
    const { out, text } = this;
    this.sizes.command(this.key.len + db.valueLength(e));
    out.raw(SET);
    bulk(out, this.key);
    text.set(db.bytes(e), db.view(e), db.valueOffset(e), db.valueLength(e));
    this.written = 0;
  }

  /** Ends a string whose length and bytes the caller has written. */
  endString(): void {
    this.out.raw('\r\n');
    writeExpire(this.out, this.key, this.expireAt);
  }

  /** A module value is recreated by RESTORE. The payload's length comes first, so it is built before it is written. */
  startModule(db: Database, e: number): void {
    const { out } = this;
    (this.payloads ??= new ModulePayloads(this.sizes.onUnloadable)).start(this.values.modules, db.record(e));
    out.raw(RESTORE);
    bulk(out, this.key);
    out.bulkInteger(0);
  }

  nextOfModule(): boolean {
    const { out } = this;
    const payload = this.payloads as ModulePayloads;
    if (!payload.isComplete) {
      if (payload.step()) out.raw(`$${payload.length}\r\n`);
      this.sizes.command(this.key.len + payload.length);
      return true;
    }
    out.rawBytes(payload.pieces.shift() as Uint8Array);
    if (!payload.pieces.isEmpty()) return true;
    out.raw('\r\n');
    writeExpire(out, this.key, this.expireAt);
    return false;
  }

  /** Copies the key name, because the key's entry may move in memory between two chunks. */
  copyKey(): void {
    const copy = this.key.copy();
    this.key.set(copy, viewOf(copy), 0, copy.length);
  }

  /** Writes about `bytes` more bytes. Returns true when the key is complete. */
  step(bytes: number): boolean {
    const target = this.producedBytes + bytes;
    for (let before = this.producedBytes; before < target; before = this.producedBytes) {
      if (!this.format.next(this)) return true;
      if (this.producedBytes === before && Number.isFinite(bytes)) break; // a module type did work without output
    }
    return false;
  }

  private get producedBytes(): number {
    return this.out.mark() + this.members.batchBytes;
  }

  /** Writes a short string at once, or the next chunk of a long one. */
  nextChunk(): boolean {
    const { out, text, written } = this;
    if (text.len <= CHUNK_BYTES) bulk(out, text);
    else {
      if (written === 0) out.raw(`$${text.len}\r\n`);
      const n = Math.min(CHUNK_BYTES, text.len - written);
      out.rawBytes(text.u8.subarray(text.off + written, text.off + written + n));
      this.written += n;
      if (this.written < text.len) return true;
      out.raw('\r\n');
    }
    writeExpire(out, this.key, this.expireAt);
    return false;
  }
}
