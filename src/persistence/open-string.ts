/**
 * Writes a huge string, such as a bitmap, into a snapshot page by page while clients keep changing it.
 *
 * SETRANGE, SETBIT and BITFIELD announce the bytes that they overwrite, and the unwritten pages among them are copied.
 * APPEND writes beyond the original length. Every other write gives the key a new entry and leaves the old one to the
 * snapshot. A string of this size is neither a number nor a HyperLogLog, whose commands also write in place.
 */
import { viewOf } from '../base/bytes.js';
import { Slice } from '../base/slice.js';
import type { Database } from '../keyspace/database.js';
import type { Engine } from '../keyspace/engine.js';
import { NONE } from '../keyspace/entry.js';
import type { KeyWriter, StringPartWriter } from './key-writer.js';

const PAGE_BYTES = 16 * 1024;

/** The public fields are as in `OpenMembers`. A string has no record, so `record` is its entry. */
export class OpenString {
  orphan = NONE;
  private readonly length: number;
  private readonly write: StringPartWriter;
  private nextPage = 0;
  private readonly copies = new Map<number, Uint8Array>();
  private readonly part = new Slice();

  constructor(
    _engine: Engine,
    private readonly db: Database,
    public record: number,
    readonly index: number,
    readonly writer: KeyWriter,
  ) {
    this.length = db.valueLength(record);
    this.write = writer.startString(db, record);
  }

  get isDone(): boolean {
    return this.nextPage * PAGE_BYTES >= this.length;
  }

  get heldBytes(): number {
    return this.copies.size * PAGE_BYTES + this.writer.pendingBytes;
  }

  writeChunk(bytes: number): void {
    for (let written = 0; written < bytes && !this.isDone; written += PAGE_BYTES) {
      const page = this.nextPage++;
      this.write(this.read(page), this.isDone);
      this.copies.delete(page);
    }
  }

  /** Called before the bytes in the range [from, to) are overwritten. */
  changing(from: number, to: number): void {
    const end = Math.min(to, this.length);
    for (let page = Math.max(this.nextPage, Math.floor(from / PAGE_BYTES)); page * PAGE_BYTES < end; page++)
      if (!this.copies.has(page)) this.copies.set(page, this.read(page).copy());
  }

  /** Returns the original bytes of a page. */
  private read(page: number): Slice {
    const { db, part, record: e } = this;
    const copy = this.copies.get(page);
    const from = page * PAGE_BYTES;
    if (copy !== undefined) part.set(copy, viewOf(copy), 0, copy.length);
    else part.set(db.bytes(e), db.view(e), db.valueOffset(e) + from, Math.min(PAGE_BYTES, this.length - from));
    return part;
  }
}
