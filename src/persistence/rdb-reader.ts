/**
 * An incremental RDB loader. `feed` takes chunks of any size and loads each key as soon as it is complete.
 *
 *   stage   MAGIC ─▶ OPCODE ⇄ KEY ⇄ ELEMENTS          a step reads one whole item, or rewinds to its start
 *                      ├─▶ CHECKSUM ─▶ DONE            and waits for more bytes
 *                      └─⇄ MODULE_AUX
 *
 * The time spent in `feed` is proportional to the chunk size, so the caller controls how long the event loop is
 * blocked. A key is inserted only once it is complete. A primary drops expired keys, while a replica keeps them until
 * its primary deletes them. A value that cannot be loaded fails the load with an error that names the key.
 *
 * HOT path. Variables: `r` is the result of a step, either OK to continue or one of the codes in rdb-input.ts.
 */
import { REDACTED } from '../base/text.js';
import { SLOT_COUNT } from '../slots/slot-set.js';
import { quote } from '../base/quoting.js';
import type { Database } from '../keyspace/database.js';
import { NO_EXPIRY, NONE } from '../keyspace/entry.js';
import type { Engine } from '../keyspace/engine.js';
import { BulkInserter } from '../keyspace/bulk-inserter.js';
import { Libraries } from './functions/libraries.js';
import { readCode } from './functions/library-encoding.js';
import { ModuleValueSkipper } from './inspect/module-value.js';
import { describeDatabase, type FeedResult, type LoadOptions, type LoadTarget } from './load-types.js';
import { AuxReader } from './module-aux.js';
import { ELEMENTS, EMPTY, UNKNOWN_TYPE, ValueBuilder } from './rdb-builder.js';
import { BAD, MORE, moduleName, moduleVersion, OK, RdbInput, RdbString } from './rdb-input.js';
import { CHECKSUM_BYTES, CHECKSUM_SINCE, LENGTH_64, MAGIC_BYTES, OPCODE, UNSUPPORTED_TYPES } from './rdb-layout.js';
import {
  describeNewerType,
  isNewerOpcode,
  isSlotImport,
  SLOT_IMPORT_AUX,
  NO_HEADER,
  skipNewerOpcode,
  readHeader,
  typeIn,
  typeInFile,
} from './versions/rdb-versions.js';

const NEED_MORE: FeedResult = { kind: 'more' };

export const STAGE = {
  MAGIC: 0,
  OPCODE: 1,
  KEY: 2,
  ELEMENTS: 3,
  CHECKSUM: 4,
  DONE: 5,
  BROKEN: 6,
  MODULE_AUX: 7,
} as const;

export const UNSET = -1;
const MAX_KEY_DISPLAY_BYTES = 128; // longer keys are truncated in error messages
const MAX_SKIPPED_MODULES = 32; // bounds the warning that names them

export class RdbLoader {
  readonly aux = new Map<string, string>();
  /** The function libraries found in the file. The loader only collects them, so the caller must install them. */
  readonly libraries = new Libraries();
  /** The module types whose aux records were skipped. Such a record holds no keys. */
  readonly skippedModules = new Set<string>();
  keysLoaded = 0;
  keysExpired = 0;
  emptyKeysSkipped = 0;
  /** Bytes of the file consumed so far. */
  bytesLoaded = 0;
  /** True if the file was saved with checksums disabled. */
  checksumMissing = false;
  /** True if the load failed on valid data that sextet does not support, rather than on corruption. */
  isUnsupported = false;

  protected readonly input: RdbInput;
  protected readonly builder: ValueBuilder;
  protected readonly key = new RdbString();
  protected readonly value = new RdbString();
  protected readonly skipper = new ModuleValueSkipper();
  /** The module type of the latest aux record. */
  protected auxModule = '';
  protected db: Database;
  protected stage: number = STAGE.MAGIC;
  // The type and metadata of the next key.
  protected type = 0;
  protected expireAt = NO_EXPIRY;
  protected idleSeconds = UNSET;
  protected frequency = UNSET;
  private readonly engine: Engine;
  private readonly inserter: BulkInserter;
  private from = 0; // the input position when the current `feed` call began
  protected header = NO_HEADER;
  private reason = '';
  private auxReader: AuxReader | null = null;

  constructor(
    private readonly target: LoadTarget,
    private readonly options: LoadOptions,
  ) {
    this.db = target.database(0);
    this.engine = this.db.engine;
    this.input = new RdbInput(options.checksum);
    this.builder = new ValueBuilder(this.engine);
    if (options.isPrimary && !options.keepsExpiredFields) this.builder.fieldTtls.dropsBefore = options.now;
    this.builder.fieldTtls.onDropped = (field) => options.expiredField?.(this.db.index, this.keyBytes(), field);
    this.inserter = new BulkInserter(this.engine);
  }

  get validatedCount(): number {
    return this.builder.validator.validated;
  }

  /** Parses the next chunk. The caller may reuse the buffer afterwards. */
  feed(bytes: Uint8Array): FeedResult {
    const { input } = this;
    input.accept(bytes);
    const held = input.end - input.p;
    if (held < input.wanted) {
      if (this.stage === STAGE.CHECKSUM) input.retain();
      else input.wait();
      return NEED_MORE;
    }
    input.wanted = 0;
    this.from = input.p;
    const r = this.run();
    this.bytesLoaded = this.offset;
    if (r === BAD || !this.flush()) return this.broken();
    if (this.stage === STAGE.DONE) {
      const rest = input.end - input.p;
      input.p = input.end;
      input.retain();
      return { kind: 'done', rest };
    }
    input.retain();
    return NEED_MORE;
  }

  get version(): number {
    return this.header.version;
  }

  /** False for RDB versions before 5, whose files end without a checksum. */
  get hasChecksum(): boolean {
    return this.header.version >= CHECKSUM_SINCE;
  }

  /** The file offset of the next byte. Only meaningful during `feed`. */
  protected get offset(): number {
    return this.bytesLoaded + this.input.p - this.from;
  }

  /** Aborts the load and frees the incomplete value. Keys that have already been inserted remain in the database. */
  abandon(): void {
    this.inserter.abandon();
    this.builder.abandon();
    this.input.wanted = 0;
    this.stage = STAGE.BROKEN;
  }

  private broken(): FeedResult {
    this.abandon();
    return { kind: 'broken', reason: this.reason };
  }

  protected bad(reason: string): number {
    this.reason = reason;
    return BAD;
  }

  /** Fails the load on data that is valid but unsupported. */
  protected unsupported(reason: string): number {
    this.isUnsupported = true;
    return this.bad(reason);
  }

  /** Runs steps until the input is exhausted, an error occurs or the file ends. */
  private run(): number {
    const { input } = this;
    for (;;) {
      const start = input.p;
      const r = this.step();
      if (this.stage === STAGE.DONE) return OK;
      if (r === OK) continue;
      const keepsProgress = this.stage === STAGE.ELEMENTS || this.stage === STAGE.MODULE_AUX;
      return r === MORE && !keepsProgress ? input.rewind(start) : r;
    }
  }

  protected step(): number {
    const { stage } = this;
    if (stage === STAGE.OPCODE) return this.readOpcode();
    if (stage === STAGE.KEY) return this.readKey();
    if (stage === STAGE.ELEMENTS) return this.finishKey(this.stepValue());
    if (stage === STAGE.MAGIC) return this.readMagic();
    if (stage === STAGE.CHECKSUM) return this.readChecksum();
    if (stage === STAGE.MODULE_AUX) return this.stepModuleAux();
    return stage === STAGE.DONE ? OK : this.bad('The load has already failed.');
  }

  // ── header, opcodes and checksum ──────────────────────────────────────────

  protected readMagic(): number {
    const { input } = this;
    if (!input.has(MAGIC_BYTES)) return MORE;
    const header = readHeader(input.u8.subarray(input.p, input.p + MAGIC_BYTES), this.options.triesNewerVersions);
    if (typeof header === 'string') return this.bad(header);
    this.header = header;
    input.p += MAGIC_BYTES;
    this.stage = STAGE.OPCODE;
    return OK;
  }

  private readChecksum(): number {
    const { input } = this;
    if (!this.hasChecksum) {
      this.stage = STAGE.DONE;
      return OK;
    }
    input.updateChecksum(input.p);
    if (!input.has(CHECKSUM_BYTES)) return MORE;
    const { view, p, crc } = input;
    this.checksumMissing = view.getInt32(p, true) === 0 && view.getInt32(p + 4, true) === 0;
    if (this.options.checksum && !this.checksumMissing && !crc.isAt(view, p)) {
      const got = view.getBigUint64(p, true).toString(16);
      const expected = BigInt(`0x${crc}`).toString(16);
      return this.bad(`Wrong RDB checksum: the content gives ${expected}, and the file states ${got}.`);
    }
    input.p += CHECKSUM_BYTES;
    this.stage = STAGE.DONE;
    return OK;
  }

  protected readOpcode(): number {
    const { input } = this;
    const code = input.byte();
    if (code < OPCODE.FUNCTION2) {
      if (code === MORE) return MORE;
      if (isSlotImport(this.header, code)) return this.readSlotImport();
      if (isNewerOpcode(this.header, code)) return this.skipNewerOpcode(code);
      this.type = typeIn(this.header, code);
      this.stage = STAGE.KEY;
      return OK;
    }
    switch (code) {
      case OPCODE.EXPIRETIME_MS:
        if (!input.has(8)) return MORE;
        this.expireAt = input.int64();
        if (this.expireAt === -1) this.expireAt = NO_EXPIRY;
        return OK;
      case OPCODE.EXPIRETIME:
        if (!input.has(4)) return MORE;
        this.expireAt = input.view.getInt32(input.p, true) * 1000;
        input.p += 4;
        return OK;
      case OPCODE.IDLE:
        this.idleSeconds = input.length();
        return this.checkLength(this.idleSeconds);
      case OPCODE.FREQ:
        this.frequency = input.byte();
        return this.checkLength(this.frequency);
      case OPCODE.EOF:
        this.stage = STAGE.CHECKSUM;
        return OK;
      case OPCODE.SELECTDB:
        return this.selectDatabase();
      case OPCODE.RESIZEDB: {
        const keys = input.length();
        this.inserter.expect(Math.max(0, keys));
        return this.checkLength(keys < 0 ? keys : input.length());
      }
      case OPCODE.AUX:
        return this.readAux();
      case OPCODE.MODULE_AUX:
        return this.readModuleAux();
      default:
        return this.readLibrary(code);
    }
  }

  /** Converts the result of reading a length to OK, MORE or BAD. */
  protected checkLength(n: number): number {
    if (n >= 0) return OK;
    return n === MORE ? MORE : this.bad('Invalid length.');
  }

  private skipNewerOpcode(code: number): number {
    const r = skipNewerOpcode(this.header, code, this.input);
    return typeof r === 'string' ? this.unsupported(r) : this.checkLength(r);
  }

  private readSlotImport(): number {
    const { input, key } = this;
    const r = input.text(key);
    if (r !== OK) return this.checkLength(r);
    const count = input.length();
    if (count < 0) return this.checkLength(count);
    const ranges: string[] = [];
    while (ranges.length < count) {
      const from = input.length();
      const to = from < 0 ? from : input.length();
      if (to < 0) return this.checkLength(to);
      if (from > to || to >= SLOT_COUNT || count > SLOT_COUNT) return this.bad('Invalid slot range of a slot import.');
      ranges.push(`${from}-${to}`);
    }
    this.aux.set(SLOT_IMPORT_AUX + key.toString(), ranges.join(' '));
    return OK;
  }

  protected selectDatabase(): number {
    const index = this.input.length();
    if (index < 0) return this.checkLength(index);
    const { databaseCount } = this.target;
    if (index >= databaseCount) return this.bad(describeDatabase(index, databaseCount));
    if (!this.flush()) return BAD;
    this.db = this.target.database(index);
    return OK;
  }

  protected readAux(): number {
    const { input, key, value } = this;
    const name = input.text(key);
    if (name !== OK) return this.checkLength(name);
    const read = input.text(value);
    if (read !== OK) return this.checkLength(read);
    this.aux.set(key.toString().toLowerCase(), value.toString());
    return OK;
  }

  /** Reads the module ID. The rest of the record is tagged like a module value, and may span many chunks. */
  private readModuleAux(): number {
    const start = this.input.p;
    const name = moduleName(this.input);
    if (name === MORE) return MORE;
    if (this.input.u8[start] !== LENGTH_64) return this.bad('Invalid module type ID.');
    this.auxModule = name;
    this.auxReader = this.options.moduleAux?.knows(name) ? new AuxReader(name, moduleVersion(this.input)) : null;
    this.skipper.begin();
    this.stage = STAGE.MODULE_AUX;
    return OK;
  }

  protected stepModuleAux(): number {
    const r = (this.auxReader ?? this.skipper).step(this.input);
    if (r !== OK) return this.checkLength(r);
    if (this.auxReader !== null) this.options.moduleAux?.take(this.auxReader);
    else if (this.skippedModules.size < MAX_SKIPPED_MODULES) this.skippedModules.add(this.auxModule);
    this.stage = STAGE.OPCODE;
    return OK;
  }

  private readLibrary(opcode: number): number {
    const code = readCode(this.input, opcode);
    return typeof code === 'number' ? this.checkLength(code) : this.keepLibrary(code);
  }

  protected keepLibrary(code: Uint8Array): number {
    const loaded = this.libraries.load(code, this.options.replaces === true ? 'replace' : 'append');
    return loaded.ok ? OK : this.bad(`Failed loading library, ${loaded.why}`);
  }

  // ── keys ──────────────────────────────────────────────────────────────────

  private readKey(): number {
    const { input, key } = this;
    const read = input.text(key);
    if (read !== OK) return this.checkLength(read);
    const r = this.startValue();
    if (r === ELEMENTS) {
      this.stage = STAGE.ELEMENTS;
      return OK;
    }
    return this.finishKey(r);
  }

  /** Starts reading a value, after its key name has been read. */
  protected startValue(): number {
    return this.builder.start(this.input, this.type, this.key, this.expireAt);
  }

  protected stepValue(): number {
    return this.builder.step(this.input);
  }

  /** Finishes a key: stores it, skips it if it is empty or expired, or fails the load if it is corrupt. */
  protected finishKey(r: number): number {
    if (r === MORE) return MORE;
    if (r === BAD) {
      const tooNew = this.builder.reason.startsWith(UNKNOWN_TYPE) ? describeNewerType(this.header, this.type) : null;
      if (tooNew !== null) return this.unsupported(`${tooNew} ${this.describeKey()}`);
      this.isUnsupported = UNSUPPORTED_TYPES.has(this.type) || this.builder.isOverLimit;
      return this.bad(`${this.builder.reason} ${this.describeKey()}`);
    }
    if (r === EMPTY) {
      this.emptyKeysSkipped++;
      this.options.skipped?.(this.keyBytes());
      this.builder.abandon();
    } else if (this.options.isPrimary && this.expireAt < this.options.now) {
      this.keysExpired++;
      this.options.expired?.(this.db.index, this.keyBytes());
      this.builder.abandon();
    } else if (!this.insertKey()) return BAD;
    this.stage = STAGE.OPCODE;
    this.expireAt = NO_EXPIRY;
    this.idleSeconds = this.frequency = UNSET;
    return OK;
  }

  /** Queues a complete key for bulk insertion. Returns false if the key is a duplicate. */
  protected insertKey(): boolean {
    const { builder, db } = this;
    const { entry } = builder;
    if (this.idleSeconds !== UNSET || this.frequency !== UNSET) this.setUsage(entry);
    builder.entry = NONE;
    this.keysLoaded++;
    if (this.options.replaces === true) this.removeExisting(entry);
    return this.inserter.add(db, entry) || this.rejectDuplicate();
  }

  /** Inserts all queued keys. Called at the end of every `feed` and before a change of database. */
  private flush(): boolean {
    return this.inserter.flush() || this.rejectDuplicate();
  }

  /**
   * Deletes any existing key with the same name as entry `e`. Keys that are still queued are not checked, because a
   * valid file has no duplicates.
   */
  private removeExisting(e: number): void {
    const { db } = this;
    const existing = db.peekBytes(db.bytes(e), db.view(e), db.keyOffset(e), db.keyLength(e));
    if (existing !== NONE) db.remove(existing);
  }

  private rejectDuplicate(): boolean {
    const { db, inserter } = this;
    this.reason = `RDB has duplicated key '${this.nameOf(db.keyBytes(inserter.duplicate))}' in DB ${db.index}`;
    db.release(inserter.duplicate);
    return false;
  }

  private setUsage(e: number): void {
    const { usage, usageClock, now } = this.engine;
    if (usage === 'lfu') {
      if (this.frequency >= 0) this.db.setUsage(e, usageClock.lfuBits(now, this.frequency));
    } else if (this.idleSeconds >= 0) this.db.setUsage(e, usageClock.idleBits(now, this.idleSeconds));
  }

  protected get databaseIndex(): number {
    return this.db.index;
  }

  protected nameOf(key: Uint8Array): string {
    return this.options.hidesKeys ? REDACTED : formatKey(key);
  }

  private describeKey(): string {
    return `(key '${this.nameOf(this.keyBytes())}' in DB ${this.databaseIndex}, type ${typeInFile(this.type)})`;
  }

  protected keyBytes(): Uint8Array {
    const { builder, db, key } = this;
    return builder.entry === NONE ? key.copy() : db.keyBytes(builder.entry);
  }
}

/** Returns the warning for the module aux records that a load skips. */
export function describeSkippedModules(names: ReadonlySet<string>): string {
  const types = [...names].map((name) => `'${name}'`).join(', ');
  return `Module data that belongs to no key is skipped and will not be saved again: ${types}`;
}

/** Formats a key for an error message. Long keys are truncated, and unprintable bytes are escaped. */
function formatKey(bytes: Uint8Array): string {
  return quote(bytes.subarray(0, MAX_KEY_DISPLAY_BYTES)).slice(1, -1);
}
