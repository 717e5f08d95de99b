/**
 * Aux records: the state of a module that belongs to no key (RDB_OPCODE_MODULE_AUX).
 *
 *   │ 0xf7 │ type ID │ 2 │ 1 before the keys, 2 after them │ tag │ field │ … │ 0 │
 *
 * All records are written before the keys, because they must show the moment at which a snapshot began. Redis passes
 * the stated position to the module, wherever the record is.
 */
import { FIELD } from '../keyspace/types/modules/module-type.js';
import { writeModuleId } from './module-values.js';
import { BAD, MORE, moduleName, moduleVersion, OK, RdbInput, RdbString } from './rdb-input.js';
import { OPCODE } from './rdb-layout.js';
import { RdbOutput } from './rdb-output.js';

/** A byte string, a signed 64-bit integer or a double. */
export type AuxField = string | bigint | number;

export interface AuxRecord {
  readonly name: string;
  readonly version: number;
  /** The first field is the position. */
  readonly fields: readonly AuxField[];
}

export const BEFORE_KEYS = 1n;
export const AFTER_KEYS = 2n;
/** A tag that Redis defines, but never writes. */
const SIGNED = 1;

export function encodeAuxRecords(records: readonly AuxRecord[]): Uint8Array {
  const out = new RdbOutput({ compress: false, checksum: false });
  for (const { name, version, fields } of records) {
    out.byte(OPCODE.MODULE_AUX);
    writeModuleId(out, name, version);
    for (const field of fields) {
      out.length(typeof field === 'string' ? FIELD.STRING : typeof field === 'number' ? FIELD.DOUBLE : FIELD.UNSIGNED);
      if (typeof field === 'string') out.latin1(field);
      else if (typeof field === 'number') out.double(field);
      else out.length64(Number(BigInt.asUintN(32, field >> 32n)), Number(BigInt.asUintN(32, field)));
    }
    out.length(FIELD.END);
  }
  return out.take();
}

/** Returns null unless the bytes are a sequence of whole records. */
export function decodeAuxRecords(bytes: Uint8Array): AuxRecord[] | null {
  const input = new RdbInput(false);
  const records: AuxRecord[] = [];
  for (input.accept(bytes); input.p < input.end; ) {
    const name = input.byte() === OPCODE.MODULE_AUX ? moduleName(input) : MORE;
    if (name === MORE) return null;
    const reader = new AuxReader(name, moduleVersion(input));
    if (reader.step(input) !== OK) return null;
    records.push(reader);
  }
  return records;
}

/** Collects the fields that follow the type ID, as their bytes arrive. */
export class AuxReader implements AuxRecord {
  readonly fields: AuxField[] = [];
  private readonly text = new RdbString();

  constructor(
    readonly name: string,
    readonly version: number,
  ) {}

  /** Returns OK after the last field, or MORE or BAD. */
  step(input: RdbInput): number {
    for (;;) {
      const start = input.p;
      const tag = input.length();
      if (tag === FIELD.END) return OK;
      const read = tag < 0 ? tag : this.readField(input, tag);
      if (read !== OK) return read === MORE ? input.rewind(start) : BAD;
    }
  }

  private readField(input: RdbInput, tag: number): number {
    if (tag === FIELD.STRING) {
      const read = input.text(this.text);
      if (read === OK) this.fields.push(this.text.toString());
      return read;
    }
    if (tag === FIELD.UNSIGNED || tag === SIGNED) {
      const read = input.length64();
      if (read === OK) this.fields.push(BigInt.asIntN(64, (BigInt(input.high) << 32n) | BigInt(input.low)));
      return read;
    }
    if (tag !== FIELD.DOUBLE) return BAD;
    if (!input.has(Float64Array.BYTES_PER_ELEMENT)) return MORE;
    this.fields.push(input.double());
    return OK;
  }
}
