/**
 * Splits a stream of RDB bytes into keys and their encoded values. It decodes no value, and holds at most one chunk and
 * the start of one value in memory; the rest of a large value goes to a temporary file.
 *
 * HOT path (benchmark: copy).
 */
import { viewOf } from '../base/bytes.js';
import { Crc64 } from '../base/crc64.js';
import { BUILTIN_MODULES } from '../modules/builtin.js';
import { moduleOfAux } from '../modules/definitions.js';
import { type AuxRecord, decodeAuxRecords } from '../persistence/module-aux.js';
import {
  CHECKSUM_BYTES,
  CHECKSUM_SINCE,
  MAGIC_BYTES,
  OPCODE,
  TYPE,
  UNSUPPORTED_TYPES,
} from '../persistence/rdb-layout.js';
import { isNewerOpcode, type RdbHeader, readHeader, typeIn } from '../persistence/versions/rdb-versions.js';
import { UserError } from '../system/user-error.js';
import { release, SPOOL_ABOVE_BYTES, Spool } from '../client/spool.js';
import { stringChunks } from './string-chunks.js';
import { bytesOf, typeNameOf, type Entry, type Value } from './value.js';
import {
  CorruptData,
  headBytesOf,
  isKnownType,
  isSingleString,
  type Layout,
  type Parser,
  readLayout,
  readLength,
  STRING,
  skipLengths,
  skipParts,
  Window,
} from './value-layout.js';

const SLOT_INFO = 244;
const VALKEY_SLOT_IMPORT = 243;
const NOTHING = -1;

/** The data has something whose end cannot be found. DUMP can still read the other keys. */
export class UnknownEncoding extends UserError {}

export class RdbScanner {
  /** The code of the function libraries found so far. */
  readonly libraries: Buffer[] = [];
  readonly auxRecords: AuxRecord[] = [];
  readonly aux = new Map<string, string>();
  /** The magic string and version. */
  header: Buffer = Buffer.alloc(0);
  /** The bytes after the end of the RDB data, or null before the end. */
  rest: Buffer | null = null;
  private entries: Entry[] = [];
  private readonly window = new Window();
  private readonly crc = new Crc64();
  private readonly parser = this.parse();
  /** The offset of the item that is being read, or NOTHING. Its bytes are in the window or in `spool`. */
  private itemAt = NOTHING;
  private spool: Spool | null = null;

  /** Returns the keys that this chunk completes. The caller must `release` the bytes of each value. */
  feed(chunk: Buffer): Entry[] {
    const { window } = this;
    const passed = Math.min(window.p, window.buf.length);
    const itemStart = Math.max(0, this.itemAt - window.base);
    if (this.itemAt !== NOTHING && passed - itemStart > SPOOL_ABOVE_BYTES) this.spool ??= new Spool();
    this.spool?.append(window.buf.subarray(itemStart, passed));
    const dropped = this.itemAt === NOTHING || this.spool !== null ? passed : itemStart;
    this.crc.update(window.buf, viewOf(window.buf), 0, dropped);
    window.slide(dropped, chunk);
    this.parser.next();
    const { entries } = this;
    this.entries = [];
    return entries;
  }

  /** The number of bytes that have been parsed. */
  get offset(): number {
    return this.window.offset;
  }

  close(): void {
    this.spool?.close();
  }

  private *parse(): Parser<void> {
    const { window } = this;
    this.header = Buffer.from(yield* this.readBytes(MAGIC_BYTES));
    const header = readHeader(this.header, true); // unknown types and opcodes are refused where they occur
    if (typeof header === 'string') throw new CorruptData(header);
    let database = 0;
    let expireAt: number | null = null;
    for (;;) {
      while (!window.has(1)) yield;
      const code = window.buf[window.p++] as number;
      if (code === OPCODE.EOF) return yield* this.readChecksum(header);
      if (code === OPCODE.EXPIRETIME_MS) expireAt = Number((yield* this.readBytes(8)).readBigInt64LE());
      else if (code === OPCODE.EXPIRETIME) expireAt = (yield* this.readBytes(4)).readInt32LE() * 1000;
      else if (code === OPCODE.SELECTDB) database = yield* readLength(window);
      else if (code >= OPCODE.FUNCTION2 || isNewerOpcode(header, code)) yield* this.readOpcode(header, code);
      else {
        const type = typeIn(header, code);
        const key = this.takePlainString() ?? (yield* this.readString());
        const value = this.takeSingleString(type) ?? (yield* this.readValue(type));
        this.entries.push({ database, key, expireAt: expireAt === -1 ? null : expireAt, value });
        expireAt = null;
      }
    }
  }

  private *readOpcode(header: RdbHeader, code: number): Parser<void> {
    const { window } = this;
    if (code === OPCODE.AUX) this.aux.set(String(yield* this.readString()), String(yield* this.readString()));
    else if (code === OPCODE.FUNCTION2) this.libraries.push(yield* this.readString());
    else if (code === OPCODE.RESIZEDB) yield* skipLengths(window, 2);
    else if (code === OPCODE.IDLE) yield* skipLengths(window, 1);
    else if (code === OPCODE.FREQ) window.skip(1);
    else if (code === OPCODE.MODULE_AUX) yield* this.readModuleAux();
    else if (code === SLOT_INFO) yield* skipLengths(window, 3);
    else if (code === VALKEY_SLOT_IMPORT && header.flavor.name === 'Valkey') {
      yield* skipParts(window, STRING);
      yield* skipLengths(window, 2 * (yield* readLength(window)));
    } else throw new UnknownEncoding(`the RDB opcode ${code} is not supported`);
  }

  /** An aux record has the layout of a module value. */
  private *readModuleAux(): Parser<void> {
    const value = yield* this.readValue(TYPE.MODULE_2);
    const isKnown = moduleOfAux(BUILTIN_MODULES, typeNameOf(value)) !== undefined;
    const records = isKnown ? decodeAuxRecords(Buffer.concat([Buffer.of(OPCODE.MODULE_AUX), bytesOf(value)])) : null;
    release(value.bytes);
    if (records === null) this.aux.set('module-aux', 'yes');
    else this.auxRecords.push(...records);
  }

  private *readChecksum({ version }: RdbHeader): Parser<void> {
    const { window, crc } = this;
    if (version >= CHECKSUM_SINCE) {
      while (!window.has(CHECKSUM_BYTES)) yield;
      const view = viewOf(window.buf);
      crc.update(window.buf, view, 0, window.p);
      if (view.getBigUint64(window.p) !== 0n && !crc.isAt(view, window.p)) throw new CorruptData('wrong checksum');
      window.p += CHECKSUM_BYTES;
    }
    this.rest = window.buf.subarray(window.p);
  }

  private *readBytes(n: number): Parser<Buffer> {
    const { window } = this;
    while (!window.has(n)) yield;
    return window.buf.subarray(window.p, (window.p += n));
  }

  /** The fast path for a short key that is completely in the window. */
  private takePlainString(): Buffer | null {
    const { window } = this;
    const length = window.buf[window.p] ?? 64;
    return length < 64 && window.has(1 + length) ? window.buf.subarray(window.p + 1, (window.p += 1 + length)) : null;
  }

  /** The fast path for a value that is one string and completely in the window. */
  private takeSingleString(type: number): Value | null {
    const { window } = this;
    const from = window.p;
    if (!isSingleString(type)) return null;
    if (window.skip(headBytesOf(type)) && window.skip(STRING) && window.has(0))
      return { type, bytes: window.buf, from, to: window.p, layout: null };
    window.p = from;
    return null;
  }

  private *readString(): Parser<Buffer> {
    const value = yield* this.readValue(TYPE.STRING);
    const text = Buffer.concat([...stringChunks(value)]);
    release(value.bytes);
    return text;
  }

  private *readValue(type: number): Parser<Value> {
    const { window } = this;
    if (!isKnownType(type))
      throw new UnknownEncoding(
        `values of type ${type} (${UNSUPPORTED_TYPES.get(type) ?? 'unknown'}) are not supported`,
      );
    this.itemAt = window.offset;
    let layout: Layout | null = null;
    if (isSingleString(type)) yield* skipParts(window, headBytesOf(type), STRING);
    else layout = yield* readLayout(window, type);
    while (!window.has(0)) yield;
    const { spool } = this;
    const from = this.itemAt - window.base;
    this.itemAt = NOTHING;
    this.spool = null;
    if (spool === null) return { type, bytes: window.buf, from, to: window.p, layout };
    spool.append(window.buf.subarray(0, window.p));
    return { type, bytes: spool, from: 0, to: spool.length, layout };
  }
}
