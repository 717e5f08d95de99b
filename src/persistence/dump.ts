/**
 * DUMP, RESTORE and MIGRATE: one value as bytes that travel alone.
 *
 *   │ type │ value as in an RDB file │ version u16 │ CRC64 of all before it │
 *   │ libraries as in an RDB file    │                                      │     FUNCTION DUMP and RESTORE
 *
 * A payload may come from anyone: the checksum says no more than that it arrived as it was sent. Whether the value is
 * sound is found out while it is built, in full, always.
 */
import type { Slice } from '../base/slice.js';
import type { Engine } from '../keyspace/engine.js';
import { NONE } from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import type { Libraries } from './functions/libraries.js';
import { readPayload, writeLibrary } from './functions/library-form.js';
import { ELEMENTS, ValueBuilder } from './rdb-builder.js';
import { OK, RdbInput } from './rdb-input.js';
import { CHECKSUM_BYTES, NEWEST_OF_PAYLOADS, RDB_VERSION } from './rdb-layout.js';
import { type OutputOptions, RdbOutput } from './rdb-output.js';
import { isHuge, typeNumber, ValueWriter } from './rdb-values.js';

const VERSION_BYTES = 2;
const FOOTER_BYTES = VERSION_BYTES + CHECKSUM_BYTES;
/** The longest payload that a server takes: the default of its `proto-max-bulk-len`. */
const PAYLOAD_MAX = 512 * 1024 * 1024;

export interface DumpSettings {
  readonly rdbcompression: boolean;
  readonly sanitizeDumpPayload: 'no' | 'yes' | 'clients';
}

/** Makes payloads and takes them in: one for a node. */
export class Dumps implements OutputOptions {
  readonly checksum = true;
  /** DEBUG SET-SKIP-CHECKSUM-VALIDATION: fuzzers need it to get past the checksum. */
  skipsChecksum = false;
  /** The reason why the last `build` failed. */
  reason = '';
  /** INFO dump_payload_sanitizations. All packs are looked into; those count that `sanitize-dump-payload` means. */
  sanitized = 0;
  private readonly out = new RdbOutput(this);
  private readonly values = new ValueWriter(this.out);
  private readonly builder: ValueBuilder;

  constructor(
    private readonly engine: Engine,
    private readonly settings: DumpSettings,
  ) {
    this.builder = new ValueBuilder(engine);
  }

  /** CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.sanitized = 0;
  }

  get compress(): boolean {
    return this.settings.rdbcompression;
  }

  /** The payload of a key's value: a copy, the caller's own. */
  payload(db: Database, e: number): Uint8Array {
    const { out, values } = this;
    out.crc.reset();
    out.byte(typeNumber(db.kind(e)));
    if (!values.start(db, e)) values.step(Number.POSITIVE_INFINITY);
    return this.sealed();
  }

  /**
   * The same for MIGRATE, while all clients wait: a huge value is not packed, since packing and unpacking take longer
   * than sending it as it is. Only what would be too long then is packed after all.
   */
  quickPayload(db: Database, e: number, most = PAYLOAD_MAX): Uint8Array {
    if (!isHuge(db, e)) return this.payload(db, e);
    this.out.packs = false;
    const payload = this.payload(db, e);
    this.out.packs = true;
    return payload.length <= most ? payload : this.payload(db, e);
  }

  payloadOfLibraries(libraries: Libraries): Uint8Array {
    const { out } = this;
    out.crc.reset();
    for (const { code } of libraries.all) writeLibrary(out, code);
    return this.sealed();
  }

  private sealed(): Uint8Array {
    const { out } = this;
    out.byte(RDB_VERSION & 255);
    out.byte(RDB_VERSION >> 8);
    out.checksum();
    return out.take();
  }

  /** The libraries of a payload that was verified, or the reason why it has none. */
  librariesOf(payload: Slice): Libraries | string {
    return readPayload(bodyOf(payload));
  }

  /** Whether a payload is of a version that is known, and arrived as it was sent. */
  verify(payload: Slice): boolean {
    const { u8, view, off, len } = payload;
    if (len < FOOTER_BYTES) return false;
    const footer = off + len - FOOTER_BYTES;
    if (view.getUint16(footer, true) > RDB_VERSION) return false;
    if (this.skipsChecksum) return true;
    const { crc } = this.out;
    crc.reset();
    crc.update(u8, view, off, len - CHECKSUM_BYTES);
    return crc.isAt(view, footer + VERSION_BYTES);
  }

  private count(packs: number): void {
    const { sanitizeDumpPayload } = this.settings;
    const isAsked = sanitizeDumpPayload === 'clients' ? !this.engine.isExpirySuspended : sanitizeDumpPayload === 'yes';
    if (isAsked) this.sanitized += packs; // `clients` are all but our primary
  }

  /**
   * Builds the value of a payload that was verified, for a key that expires at `at`. The entry is in no table yet: the
   * caller passes it to `hang` or `release`. NONE if the value is not sound.
   */
  build(payload: Slice, key: Slice, at: number): number {
    const { builder } = this;
    const input = bodyOf(payload);
    const type = input.byte();
    if (type > NEWEST_OF_PAYLOADS) {
      this.reason = `Unknown RDB encoding type ${type}`;
      return NONE;
    }
    let r = type;
    try {
      if (type >= 0) r = builder.start(input, type, key, at);
      if (r === ELEMENTS) r = builder.step(input);
    } catch (error) {
      builder.abandon(); // there was no memory for all of it
      throw error;
    }
    if (r !== OK) {
      this.reason = r > OK || builder.reason === '' ? 'Bad data format' : builder.reason;
      builder.abandon();
      return NONE;
    }
    const { entry } = builder;
    builder.entry = NONE;
    this.count(builder.check.looked);
    builder.check.looked = 0;
    return entry;
  }
}

function bodyOf({ u8, off, len }: Slice): RdbInput {
  const input = new RdbInput(false);
  input.accept(u8.subarray(off, off + len - FOOTER_BYTES));
  return input;
}
