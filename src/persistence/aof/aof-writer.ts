/**
 * Writes an AOF base file as commands (aof-use-rdb-preamble no), like rewriteAppendOnlyFileRio in Redis.
 *
 *   #TS:1700000000 ▸ FUNCTION LOAD code ▸ … ▸ SELECT 0 ▸ SET k v ▸ RPUSH l … 64 elements ▸ RPUSH l … the rest ▸
 *   PEXPIREAT l 1700000010000 ▸ …
 *
 * The output matches Redis byte for byte for ordered values, except that large elements are spread over more commands.
 * Members of large sets, hashes and sorted sets may come in a different order. A SELECT is written at every change of
 * database, because a snapshot emits keys in any order.
 *
 * HOT path. Variables: `e` is the entry address of a key, and `m` is the address of a collection member.
 */
import { Slice } from '../../base/slice.js';
import { HASH_TABLE, HASH_TABLE_TTL, type MemberKind, SET_TABLE, ZSET_TREE } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { readEntry } from '../../keyspace/types/structures/listpack.js';
import type { TypeValues } from '../../keyspace/types/values.js';
import { ReplyWriter } from '../../resp/writer.js';
import {
  type ChunkedEntry,
  type KeyWriter,
  type ListNodeWriter,
  OPEN_ABOVE,
  OPEN_ABOVE_BYTES,
  type StringPartWriter,
} from '../key-writer.js';
import { isHuge } from '../rdb-values.js';
import type { StreamFormat } from '../streams/stream-format.js';
import { EntryCommands, MemberCommands, writeExpire } from './entry-commands.js';
import { SizeCheck } from './size-check.js';
import { StreamCommands } from './stream-commands.js';

/** Returns the `#TS` annotation, which records when the commands that follow it were written. */
export function timestampAnnotation(seconds: number): string {
  return `#TS:${seconds}\r\n`;
}

export class AofWriter implements KeyWriter {
  readonly openAbove: number = OPEN_ABOVE;
  readonly openAboveBytes: number = OPEN_ABOVE_BYTES;
  private readonly out = new ReplyWriter();
  private readonly sizes = new SizeCheck();
  private readonly commands = new EntryCommands(this.out, this.sizes);
  private readonly one = new Slice();
  private readonly two = new Slice();
  /** The collection that is being written member by member. */
  private members: MemberCommands | null = null;

  /** `seconds` is the Unix time for the timestamp annotation, or null if aof-timestamp-enabled is off. */
  constructor(private readonly seconds: number | null) {}

  get pendingBytes(): number {
    return this.out.mark();
  }

  take(): Uint8Array {
    return Buffer.from(this.lend());
  }

  lend(): Uint8Array {
    const { out } = this;
    if (out.spilledBytes > 0) return Buffer.concat(out.takeSpilled());
    const lent = out.buf.subarray(0, out.pos);
    out.pos = 0;
    return lent;
  }

  onUnloadable(listener: (reason: string) => void): void {
    this.sizes.onUnloadable = listener;
    // A ReplyWriter that cannot grow drops its contents.
    this.out.onOutOfMemory = () => listener('there is not enough memory for a command');
  }

  createSideWriter(): KeyWriter {
    const side = new AofWriter(null);
    if (this.sizes.onUnloadable !== null) side.onUnloadable(this.sizes.onUnloadable);
    return side;
  }

  /** Writes only the timestamp annotation, because an AOF in command format has no aux fields. */
  begin(): void {
    if (this.seconds !== null) this.out.raw(timestampAnnotation(this.seconds));
  }

  library(code: Uint8Array): void {
    const { out } = this;
    out.arrayHeader(3);
    out.bulkText('FUNCTION');
    out.bulkText('LOAD');
    out.bulkBytes(code);
  }

  moduleAux(_records: unknown, commands: () => readonly (readonly string[])[]): void {
    for (const args of commands()) {
      this.out.arrayHeader(args.length);
      for (const arg of args) this.out.bulkText(arg);
    }
  }

  selectDatabase(index: number): void {
    const { out } = this;
    out.arrayHeader(2);
    out.bulkText('SELECT');
    out.bulkInteger(index);
  }

  entry(db: Database, e: number): void {
    const { commands } = this;
    commands.start(db, e);
    while (!commands.step(Number.POSITIVE_INFINITY));
  }

  /** Commands are never compressed, so there is nothing to turn off. */
  withoutCompression(write: () => void): void {
    write();
  }

  isHuge(db: Database, e: number): boolean {
    return isHuge(db, e);
  }

  startEntry(db: Database, e: number): ChunkedEntry {
    const commands = new EntryCommands(this.out, this.sizes);
    commands.start(db, e);
    commands.copyKey();
    return { writeChunk: (bytes) => commands.step(bytes) };
  }

  startMembers(db: Database, e: number): void {
    const key = Slice.of(Buffer.from(db.keyBytes(e)));
    this.members = new MemberCommands(this.out, this.sizes);
    this.members.start(db, e, key);
  }

  member(values: TypeValues, kind: MemberKind, m: number): void {
    const { members, one, two } = this;
    if (members === null) throw new Error('member() was called before startMembers()');
    values.members.key(m, one);
    switch (kind) {
      case SET_TABLE:
        return members.element(one);
      case HASH_TABLE:
      case HASH_TABLE_TTL:
        values.members.value(m, two);
        return members.field(one, two, values.members.expireAt(m));
      case ZSET_TREE:
        return members.scored(one, values.tree.score(m));
      default:
        return kind satisfies never;
    }
  }

  startList(db: Database, e: number): ListNodeWriter {
    const members = new MemberCommands(this.out, this.sizes);
    members.start(db, e, Slice.of(Buffer.from(db.keyBytes(e))));
    return ({ u8, view, off, len }) => {
      for (let p = off; p < off + len; members.element(this.one)) p = readEntry(u8, view, p, this.one);
    };
  }

  startString(db: Database, e: number): StringPartWriter {
    const { commands, out } = this;
    commands.start(db, e);
    commands.copyKey();
    out.raw(`$${db.valueLength(e)}\r\n`);
    return ({ u8, off, len }, isLast) => {
      out.rawBytes(u8.subarray(off, off + len));
      if (isLast) commands.endString();
    };
  }

  startStream(db: Database, e: number): StreamFormat {
    const { out } = this;
    const key = Slice.of(Buffer.from(db.keyBytes(e)));
    const expireAt = db.expireAt(e);
    return new StreamCommands(out, this.sizes, db.engine, key, () => writeExpire(out, key, expireAt));
  }

  append(bytes: Uint8Array): void {
    this.out.rawBytes(bytes);
  }

  /** Does nothing, because an AOF in command format has no trailer. */
  end(): void {}
}
