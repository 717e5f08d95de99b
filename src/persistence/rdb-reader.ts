/**
 * Loads an RDB file that arrives in pieces of any size: `feed` takes one, and loads each key as soon as it is complete.
 *
 *   stage   MAGIC ─▶ OPCODE ⇄ KEY ⇄ ELEMENTS          a step reads one whole thing, or goes back to its start
 *                      └─▶ CHECKSUM ─▶ DONE            and waits for more bytes
 *
 * A feed costs no more time than its bytes are worth, so the size of a feed is the size of a slice. A key is put into
 * its database when it is complete, never before. A primary drops expired keys at once; a replica keeps them until its
 * primary says so. A value that cannot be loaded ends the load, with a reason that names the key.
 *
 * HOT. `r` is what a step gave: OK to go on, or one of the codes of rdb-input.ts.
 */
import { quote } from '../base/quoting.js';
import type { Database } from '../keyspace/database.js';
import { NO_EXPIRY, NONE } from '../keyspace/entry.js';
import type { Engine } from '../keyspace/engine.js';
import { BulkInserter } from '../keyspace/bulk-inserter.js';
import { Libraries } from './functions/libraries.js';
import { readCode } from './functions/library-form.js';
import { describeDatabase, type Fed, type LoadOptions, type LoadTarget } from './load-terms.js';
import { ELEMENTS, EMPTY, ValueBuilder } from './rdb-builder.js';
import { mayBeMortal } from './versions/mortal-fields.js';
import { BAD, MORE, moduleName, OK, RdbInput, RdbText } from './rdb-input.js';
import { CHECKSUM_BYTES, CHECKSUM_SINCE, MAGIC_BYTES, OPCODE, UNREADABLE } from './rdb-layout.js';
import { isLaterOpcode, NO_HEAD, passLater, readHead, typeIn, typeInFile } from './versions/rdb-versions.js';

const MORE_PLEASE: Fed = { kind: 'more' };

export const STAGE = { MAGIC: 0, OPCODE: 1, KEY: 2, ELEMENTS: 3, CHECKSUM: 4, DONE: 5, BROKEN: 6 } as const;

export const NOT_SAID = -1;
const SHOWN_BYTES = 128; // the longest part of a key in a message

export class RdbLoader {
  readonly aux = new Map<string, string>();
  /** Libraries of functions in the file: the caller of the load keeps them. */
  readonly libraries = new Libraries();
  keysLoaded = 0;
  keysExpired = 0;
  emptyKeysSkipped = 0;
  /** Bytes that belonged to the file so far. */
  bytesLoaded = 0;
  /** True if the file says that no checksum was computed for it. */
  checksumMissing = false;
  /** True if the load ended at a sound value for which there is no place here: the file is not damaged. */
  isForeign = false;

  protected readonly input: RdbInput;
  protected readonly builder: ValueBuilder;
  protected readonly key = new RdbText();
  protected readonly value = new RdbText();
  protected db: Database;
  protected stage: number = STAGE.MAGIC;
  // Facts from opcodes about the key that follows.
  protected type = 0;
  protected expireAt = NO_EXPIRY;
  protected idleSeconds = NOT_SAID;
  protected frequency = NOT_SAID;
  private readonly engine: Engine;
  private readonly hangers: BulkInserter;
  private from = 0; // where in the input this feed began
  private head = NO_HEAD;
  private reason = '';

  constructor(
    private readonly target: LoadTarget,
    private readonly options: LoadOptions,
  ) {
    this.db = target.database(0);
    this.engine = this.db.engine;
    this.input = new RdbInput(options.checksum);
    this.builder = new ValueBuilder(this.engine);
    this.builder.mortals.now = options.now;
    this.hangers = new BulkInserter(this.engine);
  }

  get packsChecked(): number {
    return this.builder.check.looked;
  }

  /** Takes the next bytes, in any split. They may be overwritten after it returns. */
  feed(bytes: Uint8Array): Fed {
    const { input } = this;
    input.accept(bytes);
    const held = input.end - input.p;
    if (held < input.wanted) {
      if (this.stage === STAGE.CHECKSUM) input.keep();
      else input.wait();
      return MORE_PLEASE;
    }
    input.wanted = 0;
    this.from = input.p;
    const r = this.run();
    this.bytesLoaded = this.offset;
    if (r === BAD || !this.settle()) return this.broken();
    if (this.stage === STAGE.DONE) {
      const rest = input.end - input.p;
      input.p = input.end;
      input.keep();
      return { kind: 'done', rest };
    }
    input.keep();
    return MORE_PLEASE;
  }

  /** False for files of old versions, which end without a checksum. */
  get hasChecksum(): boolean {
    return this.head.version >= CHECKSUM_SINCE;
  }

  /** The offset in the file of the next byte, in the middle of a feed. */
  protected get offset(): number {
    return this.bytesLoaded + this.input.p - this.from;
  }

  /** Frees a value that was not complete. The keys that are complete stay. */
  abandon(): void {
    this.hangers.abandon();
    this.builder.abandon();
    this.input.wanted = 0;
    this.stage = STAGE.BROKEN;
  }

  private broken(): Fed {
    this.abandon();
    return { kind: 'broken', reason: this.reason };
  }

  protected bad(reason: string): number {
    this.reason = reason;
    return BAD;
  }

  /** Ends the load at bytes that are sound, but that nothing here can hold. */
  private noPlace(reason: string): number {
    this.isForeign = true;
    return this.bad(reason);
  }

  /** Steps until bytes are missing, something is wrong or the file ends. */
  private run(): number {
    const { input } = this;
    for (;;) {
      const start = input.p;
      const r = this.step();
      if (this.stage === STAGE.DONE) return OK;
      if (r === OK) continue;
      if (r === MORE && this.stage !== STAGE.ELEMENTS) return input.retreat(start);
      return r;
    }
  }

  protected step(): number {
    const { stage } = this;
    if (stage === STAGE.OPCODE) return this.readOpcode();
    if (stage === STAGE.KEY) return this.readKey();
    if (stage === STAGE.ELEMENTS) return this.conclude(this.stepValue());
    if (stage === STAGE.MAGIC) return this.readMagic();
    if (stage === STAGE.CHECKSUM) return this.readChecksum();
    return stage === STAGE.DONE ? OK : this.bad('The file was broken before.');
  }

  // ── around the keys ───────────────────────────────────────────────────────

  protected readMagic(): number {
    const { input } = this;
    if (!input.has(MAGIC_BYTES)) return MORE;
    const head = readHead(input.u8.subarray(input.p, input.p + MAGIC_BYTES));
    if (typeof head === 'string') return this.bad(head);
    this.head = head;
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
    input.countChecksum(input.p);
    if (!input.has(CHECKSUM_BYTES)) return MORE;
    const { view, p, crc } = input;
    this.checksumMissing = view.getInt32(p, true) === 0 && view.getInt32(p + 4, true) === 0;
    if (this.options.checksum && !this.checksumMissing && !crc.isAt(view, p)) {
      const got = view.getBigUint64(p, true).toString(16);
      const expected = BigInt(`0x${crc}`).toString(16);
      return this.bad(`Wrong RDB checksum expected: (${expected}) but got (${got}). Aborting now.`);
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
      if (isLaterOpcode(this.head, code)) return this.passLater(code);
      this.type = typeIn(this.head, code);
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
        return this.verdict(this.idleSeconds);
      case OPCODE.FREQ:
        this.frequency = input.byte();
        return this.verdict(this.frequency);
      case OPCODE.EOF:
        this.stage = STAGE.CHECKSUM;
        return OK;
      case OPCODE.SELECTDB:
        return this.selectDatabase();
      case OPCODE.RESIZEDB: {
        const keys = this.verdict(input.length());
        return keys === OK ? this.verdict(input.length()) : keys;
      }
      case OPCODE.AUX:
        return this.readAux();
      case OPCODE.MODULE_AUX:
        return this.readModuleAux();
      default:
        return this.readLibrary(code);
    }
  }

  /** The result of reading a length: OK, or the code in its place. */
  protected verdict(n: number): number {
    if (n >= 0) return OK;
    return n === MORE ? MORE : this.bad('Invalid length.');
  }

  private passLater(code: number): number {
    const r = passLater(this.head, code, this.input);
    return typeof r === 'string' ? this.noPlace(r) : this.verdict(r);
  }

  protected selectDatabase(): number {
    const index = this.input.length();
    if (index < 0) return this.verdict(index);
    const { databaseCount } = this.target;
    if (index >= databaseCount) return this.bad(describeDatabase(index, databaseCount));
    if (!this.settle()) return BAD;
    this.db = this.target.database(index);
    return OK;
  }

  protected readAux(): number {
    const { input, key, value } = this;
    const name = input.text(key);
    if (name !== OK) return this.verdict(name);
    const read = input.text(value);
    if (read !== OK) return this.verdict(read);
    this.aux.set(key.toString().toLowerCase(), value.toString());
    return OK;
  }

  protected readModuleAux(): number {
    const name = moduleName(this.input);
    if (name === MORE) return MORE;
    return this.bad(`The RDB file contains AUX module data I can't load: no matching module '${name}'`);
  }

  private readLibrary(opcode: number): number {
    const code = readCode(this.input, opcode);
    return typeof code === 'number' ? this.verdict(code) : this.keepLibrary(code);
  }

  protected keepLibrary(code: Uint8Array): number {
    const loaded = this.libraries.load(code, this.options.replaces === true ? 'replace' : 'append');
    return loaded.ok ? OK : this.bad(`Failed loading library, ${loaded.why}`);
  }

  // ── keys ──────────────────────────────────────────────────────────────────

  private readKey(): number {
    const { input, key } = this;
    const read = input.text(key);
    if (read !== OK) return this.verdict(read);
    const r = this.startValue();
    if (r === ELEMENTS) {
      this.stage = STAGE.ELEMENTS;
      return OK;
    }
    return this.conclude(r);
  }

  /** Begins the value, once the key is read. */
  protected startValue(): number {
    return this.builder.start(this.input, this.type, this.key, this.expireAt);
  }

  protected stepValue(): number {
    return this.builder.step(this.input);
  }

  /** Ends a key whose value is complete, empty or broken: it is stored, skipped or ends the load. */
  protected conclude(r: number): number {
    if (r === MORE) return MORE;
    if (r === BAD) {
      this.isForeign = UNREADABLE.has(this.type);
      return this.bad(`${this.builder.reason} ${this.whichKey()}`);
    }
    if (r === EMPTY) {
      this.emptyKeysSkipped++;
      this.options.skipped?.(this.keyBytes());
      this.builder.abandon();
    } else if (this.options.isPrimary && this.expireAt < this.options.now) {
      this.keysExpired++;
      this.options.expired?.(this.db.index, this.keyBytes());
      this.builder.abandon();
    } else if (!this.hang()) return BAD;
    this.stage = STAGE.OPCODE;
    this.expireAt = NO_EXPIRY;
    this.idleSeconds = this.frequency = NOT_SAID;
    return OK;
  }

  /** Queues a complete key for its place in the database: they are put there many at a time. */
  protected hang(): boolean {
    const { mortals } = this.builder;
    if (mayBeMortal(this.type) && mortals.count > 0)
      return this.noPlace(`${mortals.describe()} ${this.whichKey()}`) === OK;
    return this.store();
  }

  protected store(): boolean {
    const { builder, db } = this;
    const { entry } = builder;
    if (this.idleSeconds !== NOT_SAID || this.frequency !== NOT_SAID) this.stamp(entry);
    builder.entry = NONE;
    this.keysLoaded++;
    if (this.options.replaces === true) this.removeTwin(entry);
    return this.hangers.add(db, entry) || this.refuseTwin();
  }

  /** Puts all queued keys into their databases: at the end of each feed none is held back. */
  private settle(): boolean {
    return this.hangers.flush() || this.refuseTwin();
  }

  /** Removes a key of the same name that was there before the load: a file has no key twice. */
  private removeTwin(e: number): void {
    const { db } = this;
    const twin = db.peekBytes(db.bytes(e), db.view(e), db.keyOffset(e), db.keyLength(e));
    if (twin !== NONE) db.remove(twin);
  }

  private refuseTwin(): boolean {
    const { db, hangers } = this;
    this.reason = `RDB has duplicated key '${shown(db.keyBytes(hangers.duplicate))}' in DB ${db.index}`;
    db.release(hangers.duplicate);
    return false;
  }

  private stamp(e: number): void {
    const { usage, usageClock, now } = this.engine;
    if (usage === 'lfu') {
      if (this.frequency >= 0) this.db.setUsage(e, usageClock.lfuBits(now, this.frequency));
    } else if (this.idleSeconds >= 0) this.db.setUsage(e, usageClock.idleBits(now, this.idleSeconds));
  }

  protected get databaseIndex(): number {
    return this.db.index;
  }

  private whichKey(): string {
    return `(key '${shown(this.keyBytes())}' in DB ${this.databaseIndex}, type ${typeInFile(this.type)})`;
  }

  protected keyBytes(): Uint8Array {
    const { builder, db, key } = this;
    return builder.entry === NONE ? key.copy() : db.keyBytes(builder.entry);
  }
}

/** A key for a message: a long one is cut, and bytes that would break the line are escaped. */
function shown(bytes: Uint8Array): string {
  return quote(bytes.subarray(0, SHOWN_BYTES)).slice(1, -1);
}
