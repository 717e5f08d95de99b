/**
 * The serialized payloads of DUMP, RESTORE and MIGRATE.
 *
 *   │ type │ value in RDB encoding     │ version u16 │ CRC64 of the preceding bytes │
 *   │ function libraries, RDB encoding │ version u16 │ CRC64                        │    FUNCTION DUMP and RESTORE
 *
 * Payloads are untrusted input, and the checksum only detects accidental corruption. The value is therefore always
 * fully validated while it is built.
 */
import type { Slice } from '../base/slice.js';
import type { Engine } from '../keyspace/engine.js';
import { NONE } from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import type { Libraries } from './functions/libraries.js';
import { readPayload, writeLibrary } from './functions/library-encoding.js';
import { ELEMENTS, ValueBuilder } from './rdb-builder.js';
import { OK, RdbInput } from './rdb-input.js';
import { CHECKSUM_BYTES, UNSUPPORTED_TYPES } from './rdb-layout.js';
import { type OutputOptions, RdbOutput } from './rdb-output.js';
import { isHuge, typeNumber, ValueWriter } from './rdb-values.js';
import { formatOfValue, RDB_FORMATS } from './versions/formats.js';
import { headerOfPayload, isTypeTooNew, NO_HEADER, type RdbHeader, typeIn } from './versions/rdb-versions.js';

const VERSION_BYTES = 2;
const FOOTER_BYTES = VERSION_BYTES + CHECKSUM_BYTES;
/** The largest payload that a server accepts with the default `proto-max-bulk-len`. */
const MAX_PAYLOAD_BYTES = 512 * 1024 * 1024;

export interface DumpSettings {
  readonly rdbcompression: boolean;
  readonly rdbVersionCheck?: string;
  readonly sanitizeDumpPayload: 'no' | 'yes' | 'clients';
}

/** Creates, verifies and restores payloads. Each node has one instance. */
export class Dumps implements OutputOptions {
  readonly checksum = true;
  /** Set by DEBUG SET-SKIP-CHECKSUM-VALIDATION, so that fuzzers can send modified payloads without a valid checksum. */
  skipsChecksum = false;
  /** The reason why the last `build` failed. */
  reason = '';
  /** True if the last `build` failed on a valid type that sextet does not have, or on one of its limits. */
  isUnsupported = false;
  /**
   * The INFO field dump_payload_sanitizations. Every listpack is validated, but a validation is counted only if
   * `sanitize-dump-payload` requires it.
   */
  sanitized = 0;
  private readonly out = new RdbOutput(this);
  private readonly values = new ValueWriter(this.out);
  private readonly input = new RdbInput(false);
  private readonly builder: ValueBuilder;

  constructor(
    private readonly engine: Engine,
    private readonly settings: DumpSettings,
  ) {
    this.builder = new ValueBuilder(engine);
  }

  /** Resets the counter for CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.sanitized = 0;
  }

  get compress(): boolean {
    return this.settings.rdbcompression;
  }

  /** Serializes the value of a key. The caller owns the returned buffer. */
  payload(db: Database, e: number): Uint8Array {
    this.write(db, e);
    return this.out.take();
  }

  /** Like `payload`, without the copy. The bytes are valid until the next payload is created. */
  lendPayload(db: Database, e: number): Uint8Array {
    this.write(db, e);
    return this.out.lend();
  }

  private write(db: Database, e: number): void {
    const { out, values } = this;
    out.crc.reset();
    out.format = formatOfValue(db, e);
    out.byte(typeNumber(db, e, out.format));
    if (!values.start(db, e)) values.step(Number.POSITIVE_INFINITY);
    this.addFooter();
  }

  /**
   * Like `payload`, but faster for huge values, because MIGRATE blocks all clients. Compressing a huge value takes
   * longer than sending it uncompressed, so it is compressed only if the payload would otherwise exceed `maxBytes`.
   */
  quickPayload(db: Database, e: number, maxBytes = MAX_PAYLOAD_BYTES): Uint8Array {
    if (!isHuge(db, e)) return this.payload(db, e);
    this.out.mayCompress = false;
    const payload = this.payload(db, e);
    this.out.mayCompress = true;
    return payload.length <= maxBytes ? payload : this.payload(db, e);
  }

  payloadOfLibraries(libraries: Libraries): Uint8Array {
    const { out } = this;
    out.crc.reset();
    out.format = RDB_FORMATS[this.engine.profile.rdbVersion];
    for (const { code } of libraries.all) writeLibrary(out, code);
    this.addFooter();
    return out.take();
  }

  private addFooter(): void {
    const { out } = this;
    out.byte(out.format.version & 255);
    out.byte(out.format.version >> 8);
    out.checksum();
  }

  /** Parses the function libraries in a payload that has passed `verify`. Returns the libraries or an error message. */
  librariesOf(payload: Slice): Libraries | string {
    return readPayload(openBody(new RdbInput(false), payload));
  }

  /**
   * Checks the RDB version and the checksum of a payload. Redis 8 leaves the checksum out in a slot migration, and its
   * replicas receive such payloads too, so a primary's payload may have a checksum of zero in every profile.
   */
  verify(payload: Slice, fromPrimary = false): boolean {
    const { u8, view, off, len } = payload;
    if (len < FOOTER_BYTES) return false;
    const footer = off + len - FOOTER_BYTES;
    if (this.headerOf(payload) === null) return false;
    const mayBeZero = fromPrimary || this.engine.profile.zeroPayloadChecksum;
    const { crc } = this.out;
    crc.reset(); // to zero
    if (this.skipsChecksum || (mayBeZero && crc.isAt(view, footer + VERSION_BYTES))) return true;
    crc.update(u8, view, off, len - CHECKSUM_BYTES);
    return crc.isAt(view, footer + VERSION_BYTES);
  }

  private headerOf({ view, off, len }: Slice): RdbHeader | null {
    return headerOfPayload(view.getUint16(off + len - FOOTER_BYTES, true), this.settings.rdbVersionCheck === 'relaxed');
  }

  private count(validated: number): void {
    const { sanitizeDumpPayload } = this.settings;
    const isRequested =
      sanitizeDumpPayload === 'clients' ? !this.engine.isExpirySuspended : sanitizeDumpPayload === 'yes';
    if (isRequested) this.sanitized += validated; // not for the primary's payloads in `clients` mode
  }

  /**
   * Deserializes a payload that has passed `verify` into a new entry for `key`, with the expiry time `at`. Returns NONE
   * if the value is corrupt. The entry is not in a database yet, so the caller must `insert` or `release` it.
   */
  build(payload: Slice, key: Slice, at: number): number {
    const entry = this.buildFrom(openBody(this.input, payload), this.headerOf(payload) ?? NO_HEADER, key, at);
    this.input.close();
    return entry;
  }

  private buildFrom(input: RdbInput, header: RdbHeader, key: Slice, at: number): number {
    const { builder } = this;
    const type = typeIn(header, input.byte());
    this.isUnsupported = UNSUPPORTED_TYPES.has(type) && !isTypeTooNew(header, type) && header.version > 10;
    if (isTypeTooNew(header, type)) {
      this.reason = `Unknown RDB encoding type ${type}`;
      return NONE;
    }
    let r = type;
    try {
      if (type >= 0) r = builder.start(input, type, key, at);
      if (r === ELEMENTS) r = builder.step(input);
    } catch (error) {
      builder.abandon(); // out of memory
      throw error;
    }
    if (r !== OK) {
      this.reason = r > OK || builder.reason === '' ? 'Bad data format' : builder.reason;
      this.isUnsupported ||= type >= 0 && builder.isOverLimit;
      builder.abandon();
      return NONE;
    }
    const { entry } = builder;
    builder.entry = NONE;
    this.count(builder.validator.validated);
    builder.validator.validated = 0;
    return entry;
  }
}

function openBody(input: RdbInput, { u8, view, off, len }: Slice): RdbInput {
  return input.open(u8, view, off, len - FOOTER_BYTES);
}
