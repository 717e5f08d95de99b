/**
 * Converts a value to the commands that create it, one piece at a time.
 *
 *   piece (value-layout.ts) ─▶ ValueBuilder ─▶ a scratch keyspace ─▶ EntryCommands ─▶ RPUSH, SADD, HMSET, XADD …
 *
 * These are the server's own RDB loader and AOF writer, so every encoding that a node can load can be converted.
 */
import type { ModuleTypeName } from '../base/modules.js';
import { Slice } from '../base/slice.js';
import type { Database } from '../keyspace/database.js';
import { Engine } from '../keyspace/engine.js';
import { NO_EXPIRY, NONE } from '../keyspace/entry.js';
import { moduleTypeNumber } from '../keyspace/types/modules/module-type.js';
import { BUILTIN_MODULES } from '../modules/builtin.js';
import { type SeriesLinks, seriesLinksAt } from '../modules/timeseries/external.js';
import { AofReader } from '../persistence/aof/aof-reader.js';
import { EntryCommands } from '../persistence/aof/entry-commands.js';
import { ENGINE } from '../persistence/inspect/inspector.js';
import { ELEMENTS, EMPTY, ValueBuilder } from '../persistence/rdb-builder.js';
import { OK, RdbInput } from '../persistence/rdb-input.js';
import { TYPE } from '../persistence/rdb-layout.js';
import { isStream } from '../persistence/streams/stream-builder.js';
import { ReplyWriter } from '../resp/writer.js';
import { stringChunks } from './string-chunks.js';
import { bytesOf, lengthBytes, typeNameOf, type Value } from './value.js';
import { CorruptData, type Layout, isModuleValue } from './value-layout.js';

/** A command's name is a string, and its arguments are bytes. */
export type Command = readonly [name: string, ...args: Buffer[]];

/** The tail of a stream of type 15 that has no groups: length, last ID and group count. */
const EMPTY_TAIL = Buffer.alloc(4);

export class ValueCommands {
  private readonly engine = new Engine({ ...ENGINE, modules: BUILTIN_MODULES });
  private readonly builder = new ValueBuilder(this.engine);
  private readonly out = new ReplyWriter();
  private readonly writer = new EntryCommands(this.out);

  /** Yields the commands for each piece of a value. Of a stream, these are only the entries. */
  *pieces(key: Buffer, value: Value, maxChunkBytes = Number.POSITIVE_INFINITY): Generator<Command[]> {
    const { type, layout } = value;
    if (type === TYPE.STRING) {
      let name = 'SET';
      for (const chunk of stringChunks(value))
        for (let at = 0; at === 0 || at < chunk.length; at += maxChunkBytes) {
          yield [[name, key, chunk.subarray(at, at + maxChunkBytes)]];
          name = 'APPEND';
        }
    } else if (layout === null || isModuleValue(type)) yield this.commandsOf(key, type, [bytesOf(value)]);
    else {
      const head = bytesOf(value, 0, layout.headBytes);
      for (const { from, to, count } of layout.pieces) {
        const parts = [head, lengthBytes(count), bytesOf(value, from, to)];
        if (!isStream(type)) yield this.commandsOf(key, type, parts);
        else yield this.commandsOf(key, TYPE.STREAM_LISTPACKS, [...parts, EMPTY_TAIL]).filter(isEntry);
      }
    }
  }

  /** Returns the commands for everything in a stream except its entries: XSETID first, then the groups. */
  streamState(key: Buffer, value: Value): Command[] {
    const { tailAt } = value.layout as Layout;
    const tail = bytesOf(value, tailAt);
    const lengthSize = tail.readUInt8() < 64 ? 1 : tail.readUInt8() < 128 ? 2 : tail.readUInt8() === 128 ? 5 : 9;
    const empty = [lengthBytes(0), lengthBytes(0), tail.subarray(lengthSize)];
    return this.commandsOf(key, value.type, empty).filter(([name]) => name !== 'XADD');
  }

  /** Passes the unordered parts of a module value to `add`. Returns false if its type defines no such digest. */
  digest(value: Value, add: (...sequence: Uint8Array[]) => void): boolean {
    const { modules } = this.engine.values;
    if (!isModuleValue(value.type)) return false;
    const type = modules.get(moduleTypeNumber(typeNameOf(value) as ModuleTypeName));
    const digest = (type.digest ?? type.contents)?.bind(type);
    if (digest === undefined) return false;
    this.withEntry(Buffer.alloc(0), value.type, [bytesOf(value)], (db, e) => digest(db.record(e), add));
    return true;
  }

  /** Returns the rules in the encoding of a time series, or null if sextet cannot load it. */
  linksOf(value: Value): SeriesLinks | null {
    let links: SeriesLinks | null = null;
    try {
      this.withEntry(
        Buffer.alloc(0),
        value.type,
        [bytesOf(value)],
        (db, e) => (links = seriesLinksAt(this.engine, db.record(e))),
      );
    } catch (error) {
      if (!(error instanceof CorruptData)) throw error;
    }
    return links;
  }

  private withEntry(key: Buffer, type: number, parts: readonly Buffer[], use: (db: Database, e: number) => void): void {
    const { builder } = this;
    const input = new RdbInput(false);
    input.accept(Buffer.concat(parts));
    try {
      let result = builder.start(input, type, Slice.of(key), NO_EXPIRY);
      if (result === ELEMENTS) result = builder.step(input);
      if (result === EMPTY) return;
      if (result !== OK) throw new CorruptData(builder.reason);
      // A hash is marked as having field TTLs only once it is in a database.
      const [db, e] = [this.engine.database(0), builder.entry];
      builder.entry = NONE;
      db.insert(e);
      use(db, e);
      db.unlink(e, db.tableOf(e));
      db.release(e);
    } finally {
      builder.abandon();
    }
  }

  private commandsOf(key: Buffer, type: number, parts: readonly Buffer[]): Command[] {
    const { out, writer } = this;
    this.withEntry(key, type, parts, (db, e) => {
      writer.start(db, e);
      writer.step(Number.POSITIVE_INFINITY);
    });
    const reader = new AofReader(0);
    reader.feed(out.takeFrom(0));
    const commands: Command[] = [];
    for (let request = reader.next(); request !== null; request = reader.next()) {
      const args = Array.from({ length: request.argc - 1 }, (_, i) => request.bytes(i + 1));
      commands.push([request.text(0), ...args]);
    }
    return commands;
  }
}

/** An empty stream is written as `XADD key MAXLEN 0 …`, which is not an entry. */
function isEntry([name, , id]: Command): boolean {
  return name === 'XADD' && String(id) !== 'MAXLEN';
}
