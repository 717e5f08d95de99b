/**
 * Writes and reads the RDB encoding of module values (RDB_TYPE_MODULE_2).
 *
 *   │ 0x81 │ type ID, 64 bits │ tag │ field │ tag │ field │ … │ 0 │      ID: nine 6-bit letters, 10 bits of version
 *
 * The type decides which fields there are (keyspace/types/modules/module-type.ts). A long string is written
 * uncompressed and in chunks, so that a large filter does not stall a snapshot.
 */
import { viewOf } from '../base/bytes.js';
import { FIELD, type FieldTag, MODULE_TYPES, type ModuleLoader } from '../keyspace/types/modules/module-type.js';
import type { ModuleValues } from '../keyspace/types/modules/module-values.js';
import { BAD, MODULE_NAME_CHARS, MORE, moduleName, moduleVersion, OK, type RdbInput, RdbString } from './rdb-input.js';
import { LENGTH_64, TYPE } from './rdb-layout.js';
import { RdbOutput } from './rdb-output.js';

const CHUNK_BYTES = 1 << 18;
const VERSION_BITS = 10;
/** The RDB version of the payloads in an AOF. The encoding of module values is the same in all later versions. */
const PAYLOAD_VERSION = 10;

export class ModuleWriter {
  private readonly tags: FieldTag[] = [];
  private readonly fields: (number | Uint8Array)[] = [];
  private next = 0;
  /** The number of bytes of the current string that have been written. */
  private written = 0;

  constructor(private readonly out: RdbOutput) {}

  /** Writes the type ID and collects the fields, which `step` then writes. */
  start(modules: ModuleValues, r: number): void {
    const { name, version } = MODULE_TYPES[modules.numberAt(r)];
    let id = 0n;
    for (const letter of name) id = (id << 6n) | BigInt(MODULE_NAME_CHARS.indexOf(letter));
    id = (id << BigInt(VERSION_BITS)) | BigInt(version);
    this.out.length64(Number(id >> 32n), Number(id & 0xffff_ffffn));
    this.tags.length = this.fields.length = this.next = this.written = 0;
    modules.typeAt(r).save(r, {
      unsigned: (n) => this.add(FIELD.UNSIGNED, n),
      double: (x) => this.add(FIELD.DOUBLE, x),
      string: (bytes) => this.add(FIELD.STRING, bytes),
    });
  }

  private add(tag: FieldTag, field: number | Uint8Array): void {
    this.tags.push(tag);
    this.fields.push(field);
  }

  /** Writes the next field or chunk. Returns true when the value is complete. */
  step(): boolean {
    const { out, next } = this;
    if (next === this.fields.length) {
      out.length(FIELD.END);
      this.fields.length = 0;
      return true;
    }
    const field = this.fields[next];
    if (this.written === 0) out.length(this.tags[next]);
    if (typeof field !== 'number') this.writeString(field);
    else if (this.tags[next] === FIELD.DOUBLE) out.double(field);
    else out.length(field);
    if (this.written === 0) this.next++;
    return false;
  }

  private writeString(bytes: Uint8Array): void {
    const { out, written } = this;
    if (bytes.length <= 4 * CHUNK_BYTES) return out.string(bytes, viewOf(bytes), 0, bytes.length);
    if (written === 0) out.length(bytes.length);
    const n = Math.min(CHUNK_BYTES, bytes.length - written);
    out.raw(bytes, viewOf(bytes), written, n);
    this.written = written + n === bytes.length ? 0 : written + n;
  }
}

/** Creates the payloads of the RESTORE commands with which an AOF rewrite recreates module values. */
export class ModulePayloads {
  private readonly out = new RdbOutput({ compress: false, checksum: true });
  private readonly writer = new ModuleWriter(this.out);

  of(modules: ModuleValues, r: number): Uint8Array {
    const { out, writer } = this;
    out.crc.reset();
    out.byte(TYPE.MODULE_2);
    writer.start(modules, r);
    for (let isDone = false; !isDone; ) isDone = writer.step();
    out.byte(PAYLOAD_VERSION);
    out.byte(0);
    out.checksum();
    return out.take();
  }
}

/** Builds a module value as its bytes arrive. At most one field is buffered. */
export class ModuleReader {
  number = 0;
  readonly bytes = new RdbString();
  reason = '';
  private name = '';
  private loader: ModuleLoader | null = null;
  private expected: number = FIELD.END;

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
    const r = allocate();
    modules.initialize(r, type);
    this.name = name;
    this.loader = modules.get(type).load(r, this);
    return this.resume(this.loader);
  }

  /** Reads the available fields. Returns OK after the last one, or MORE or BAD. */
  step(input: RdbInput): number {
    for (;;) {
      const start = input.p;
      const read = this.readField(input);
      if (read === MORE) return input.rewind(start);
      if (read !== OK) return this.corrupt();
      if (this.loader === null) return OK;
      if (this.resume(this.loader) !== OK) return BAD;
    }
  }

  private readField(input: RdbInput): number {
    const tag = input.length();
    if (tag < 0) return tag;
    if (tag !== this.expected) return BAD;
    if (tag === FIELD.STRING) return input.text(this.bytes);
    if (tag === FIELD.UNSIGNED) return Math.min((this.number = input.length()), OK);
    if (tag === FIELD.DOUBLE) {
      if (!input.has(Float64Array.BYTES_PER_ELEMENT)) return MORE;
      this.number = input.double();
    }
    return OK;
  }

  private resume(loader: ModuleLoader): number {
    const next = loader.next();
    this.expected = next.done ? FIELD.END : next.value;
    if (!next.done) return OK;
    this.loader = null;
    return next.value ? OK : this.corrupt();
  }

  private corrupt(): number {
    return this.bad(`A value of the module type '${this.name}' is corrupt.`);
  }

  private bad(reason: string): number {
    this.reason = reason;
    return BAD;
  }
}
