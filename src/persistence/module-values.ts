/**
 * Writes and reads the RDB encoding of module values (RDB_TYPE_MODULE_2).
 *
 *   │ 0x81 │ type ID, 64 bits │ tag │ field │ tag │ field │ … │ 0 │      ID: nine 6-bit letters, 10 bits of version
 *
 * A native type has its own type byte, and neither the ID nor the tags.
 *
 * The type decides which fields there are (keyspace/types/modules/module-type.ts). A long string is written
 * uncompressed and in chunks, so that a large filter does not stall a snapshot.
 */
import Denque from 'denque';
import { viewOf } from '../base/bytes.js';
import type { Slice } from '../base/slice.js';
import { MAX_STRING } from '../keyspace/entry.js';
import { OutOfMemoryError } from '../keyspace/memory/segment-pool.js';
import {
  FIELD,
  type FieldTag,
  MODULE_TYPES,
  type ModuleLoader,
  type ModuleOutput,
  type ModuleSaver,
} from '../keyspace/types/modules/module-type.js';
import type { ModuleValues } from '../keyspace/types/modules/module-values.js';
import { BAD, MODULE_NAME_CHARS, MORE, moduleName, moduleVersion, OK, type RdbInput, RdbString } from './rdb-input.js';
import { LENGTH_64, TYPE } from './rdb-layout.js';
import { RdbOutput } from './rdb-output.js';
import { NATIVE_TYPES_SINCE } from './versions/formats.js';

const CHUNK_BYTES = 1 << 18;
const STEP_BYTES = 1 << 16;
const MAX_COMPRESSED_BYTES = 1 << 20;
const MAX_SCRATCH_BYTES = 32;
const VERSION_BITS = 10;
/** The RDB version of the payloads in an AOF. The encoding of module values is the same in all later versions. */
const PAYLOAD_VERSION = 10;

/** Writes the 64-bit ID of a value type or an aux record. */
export function writeModuleId(out: RdbOutput, name: string, version: number): void {
  let id = 0n;
  for (const letter of name) id = (id << 6n) | BigInt(MODULE_NAME_CHARS.indexOf(letter));
  id = (id << BigInt(VERSION_BITS)) | BigInt(version);
  out.length64(Number(id >> 32n), Number(id & 0xffff_ffffn));
}

export class ModuleWriter implements ModuleOutput {
  /** Writes that wait for later steps, because this step has written enough. */
  private readonly deferred = new Denque<() => void>();
  private readonly scratch = Buffer.alloc(8);
  private readonly scratchView = viewOf(this.scratch);
  private saver: ModuleSaver | null = null;
  private isTagged = true;
  /** The `pendingBytes` of the output from which writes are deferred. */
  private limit = 0;

  constructor(private readonly out: RdbOutput) {}

  /** Writes the type ID and, of a small value, the fields. */
  start(modules: ModuleValues, r: number): void {
    const { name, version, native } = modules.infoAt(r);
    this.isTagged = native === undefined;
    if (this.isTagged) writeModuleId(this.out, name, version);
    this.deferred.clear();
    this.limit = this.out.pendingBytes + STEP_BYTES;
    this.saver = modules.typeAt(r).save(r, this) ?? null;
  }

  /** Does a small piece of work, which may write nothing. Returns true when the value is complete. */
  step(): boolean {
    this.limit = this.out.pendingBytes + STEP_BYTES;
    const write = this.deferred.shift();
    if (write !== undefined) write();
    else if (this.saver === null) {
      if (this.isTagged) this.out.length(FIELD.END);
      return true;
    } else this.resume(this.saver);
    return false;
  }

  /** A saver runs out of memory if, for example, the escaped text of one JSON string exceeds 2 GiB. */
  private resume(saver: ModuleSaver): void {
    try {
      if (saver.next().done) this.saver = null;
    } catch (error) {
      if (!(error instanceof OutOfMemoryError) || this.out.onUnloadable === null) throw error;
      this.out.onUnloadable(error.message);
    }
  }

  /** Writes the tag, unless the field has to wait for a later step. Frequent fields use this to avoid a closure. */
  private begin(tag: FieldTag): boolean {
    if (!this.deferred.isEmpty() || this.out.pendingBytes >= this.limit) return false;
    if (this.isTagged) this.out.length(tag);
    return true;
  }

  private field(tag: FieldTag, write: () => void): void {
    if (this.begin(tag)) return write();
    this.deferred.push(() => {
      if (this.isTagged) this.out.length(tag);
      write();
    });
  }

  unsigned(n: number): void {
    if (this.begin(FIELD.UNSIGNED)) this.out.length(n);
    else this.field(FIELD.UNSIGNED, this.out.length.bind(this.out, n));
  }

  unsigned64(high: number, low: number): void {
    if (this.begin(FIELD.UNSIGNED)) this.out.length64(high >>> 0, low >>> 0);
    else this.field(FIELD.UNSIGNED, this.out.length64.bind(this.out, high >>> 0, low >>> 0));
  }

  float(x: number): void {
    this.field(FIELD.FLOAT, () => this.out.raw(this.scratch, this.scratchView, 0, this.scratch.writeFloatLE(x)));
  }

  double(x: number): void {
    this.field(FIELD.DOUBLE, () => this.out.double(x));
  }

  bits64(high: number, low: number): void {
    if (this.begin(FIELD.DOUBLE)) this.out.bits64(high, low);
    else this.field(FIELD.DOUBLE, this.out.bits64.bind(this.out, high, low));
  }

  slice(value: Slice): void {
    const { u8, off, len } = value;
    if (len <= MAX_COMPRESSED_BYTES && this.begin(FIELD.STRING)) this.out.slice(value);
    else this.string(len <= MAX_SCRATCH_BYTES ? value.copy() : u8.subarray(off, off + len));
  }

  string(bytes: Uint8Array): void {
    if (bytes.length > MAX_COMPRESSED_BYTES) this.pieces([bytes]);
    else this.field(FIELD.STRING, () => this.out.string(bytes, viewOf(bytes), 0, bytes.length));
  }

  pieces(pieces: readonly Uint8Array[]): void {
    const length = pieces.reduce((sum, piece) => sum + piece.length, 0);
    if (length <= MAX_COMPRESSED_BYTES) return this.string(Buffer.concat(pieces));
    // Only the text of a JSON document can be this long.
    if (length > MAX_STRING) this.out.onUnloadable?.(`a value of ${length} bytes is too large to be loaded again`);
    this.field(FIELD.STRING, () => this.out.length(length));
    for (const piece of pieces)
      for (let at = 0; at < piece.length; at += CHUNK_BYTES)
        this.deferred.push(() => this.out.raw(piece, viewOf(piece), at, Math.min(CHUNK_BYTES, piece.length - at)));
  }

  encoded(u8: Uint8Array, view: DataView, length: number): void {
    this.flush();
    this.out.raw(u8, view, 0, length);
  }

  flush(): void {
    while (!this.deferred.isEmpty()) this.deferred.shift()!();
    this.limit = this.out.pendingBytes + STEP_BYTES;
  }
}

/** Creates the payloads of the RESTORE commands with which an AOF rewrite recreates module values. */
export class ModulePayloads {
  /** The payload, once `isComplete` is true. The caller takes the pieces. */
  readonly pieces = new Denque<Uint8Array>();
  length = 0;
  isComplete = false;
  private readonly out = new RdbOutput({ compress: false, checksum: true });
  private readonly writer = new ModuleWriter(this.out);
  private version = PAYLOAD_VERSION;

  constructor(onUnloadable: RdbOutput['onUnloadable']) {
    this.out.onUnloadable = onUnloadable;
  }

  start(modules: ModuleValues, r: number): void {
    const { native } = modules.infoAt(r);
    this.version = native === undefined ? PAYLOAD_VERSION : NATIVE_TYPES_SINCE;
    this.length = 0;
    this.isComplete = false;
    this.out.crc.reset();
    this.out.byte(native?.rdbType ?? TYPE.MODULE_2);
    this.writer.start(modules, r);
  }

  /** Does a small piece of work. Returns true when the payload is complete. */
  step(): boolean {
    const { out } = this;
    this.isComplete = this.writer.step();
    if (this.isComplete) {
      out.byte(this.version);
      out.byte(0);
      out.checksum();
    } else if (out.pendingBytes < CHUNK_BYTES) return false;
    this.length += out.pendingBytes;
    this.pieces.push(out.take());
    return this.isComplete;
  }
}

/** Builds a module value as its bytes arrive. At most one field is buffered. */
export class ModuleReader {
  version = 0;
  number = 0;
  high = 0;
  low = 0;
  readonly bytes = new RdbString();
  reason = '';
  /** True if `reason` names a limit that the value exceeds. */
  isOverLimit = false;
  private name = '';
  private isTagged = true;
  private loader: ModuleLoader | null = null;
  private expected: number = FIELD.END;
  private input: RdbInput | null = null;

  constructor(private readonly modules: ModuleValues) {}

  /** Reads the type ID, and calls `allocate` for a record if the type is built in. Returns OK, MORE or BAD. */
  start(input: RdbInput, allocate: () => number): number {
    const { modules } = this;
    const start = input.p;
    const name = moduleName(input);
    if (name === MORE) return MORE;
    if (input.u8[start] !== LENGTH_64) return this.bad('Invalid module type ID.');
    const version = moduleVersion(input);
    const type = modules.find(name, version);
    if (type === null) return this.bad(`Values of the module type '${name}' (version ${version}) cannot be loaded.`);
    this.version = version;
    return this.startType(type, allocate());
  }

  /** Starts a value whose type is known, in the zeroed record `r`. */
  startType(type: number, r: number): number {
    const { modules } = this;
    modules.initialize(r, type);
    this.isOverLimit = false;
    this.name = MODULE_TYPES[type].name;
    this.isTagged = MODULE_TYPES[type].native === undefined;
    this.loader = modules.get(type).load(r, this);
    return this.resume(this.loader, null);
  }

  /** Reads the available fields. Returns OK after the last one, or MORE or BAD. */
  step(input: RdbInput): number {
    for (;;) {
      const start = input.p;
      const read = this.readField(input);
      if (read === MORE) return input.rewind(start);
      if (read !== OK) return this.corrupt();
      if (this.loader === null) return OK;
      if (this.resume(this.loader, input) !== OK) return BAD;
    }
  }

  get unread(): RdbInput | null {
    return this.input;
  }

  tryRead(tag: FieldTag): boolean {
    const { input } = this;
    if (input === null) return false;
    const start = input.p;
    this.expected = tag;
    if (this.readField(input) === OK) return true;
    input.p = start;
    return false;
  }

  private readField(input: RdbInput): number {
    const tag = this.isTagged ? input.length() : this.expected;
    if (tag < 0) return tag;
    if (tag !== this.expected) return BAD;
    if (tag === FIELD.STRING) return input.text(this.bytes);
    if (tag === FIELD.UNSIGNED) {
      const read = input.length64();
      if (read !== OK) return read;
      this.high = input.high;
      this.low = input.low;
      this.number = input.high * 2 ** 32 + input.low;
    } else if (tag === FIELD.FLOAT) {
      if (!input.has(Float32Array.BYTES_PER_ELEMENT)) return MORE;
      this.number = input.view.getFloat32(input.p, true);
      input.p += Float32Array.BYTES_PER_ELEMENT;
    } else if (tag === FIELD.DOUBLE) {
      if (!input.has(Float64Array.BYTES_PER_ELEMENT)) return MORE;
      this.low = input.view.getUint32(input.p, true);
      this.high = input.view.getUint32(input.p + 4, true);
      this.number = input.double();
    }
    return OK;
  }

  private resume(loader: ModuleLoader, input: RdbInput | null): number {
    this.input = input;
    const next = loader.next();
    this.input = null;
    this.expected = next.done ? FIELD.END : next.value;
    if (!next.done) return OK;
    this.loader = null;
    if (this.isOverLimit) return BAD;
    return next.value ? OK : this.corrupt();
  }

  exceeds(what: string, limit: number): false {
    this.isOverLimit = true;
    this.reason = `In a value of the module type '${this.name}', ${what} exceeds the limit of ${limit}.`;
    return false;
  }

  private corrupt(): number {
    return this.bad(`A value of the module type '${this.name}' is corrupt.`);
  }

  private bad(reason: string): number {
    this.isOverLimit = false;
    this.reason = reason;
    return BAD;
  }
}
