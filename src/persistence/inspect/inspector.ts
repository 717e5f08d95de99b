/**
 * Inspects an RDB file without loading it. Each value is built as in a real load, passed to a visitor, and freed.
 *
 *   bytes ▸ RdbInspector.feed ▸ visitor.aux … database … key key key …
 *
 * The inspector therefore finds the same errors as the loader and reports real in-memory sizes, while holding only one
 * value at a time. The data of unknown modules is skipped and reported by name. A key that occurs twice in a
 * database is an error even if it has expired, because a replica and the AOF loader do not skip expired keys.
 */
import type { Database } from '../../keyspace/database.js';
import { Engine } from '../../keyspace/engine.js';
import { NO_EXPIRY } from '../../keyspace/entry.js';
import type { TypeProvider } from '../../keyspace/types/modules/module-values.js';
import { readLibrary } from '../functions/library.js';
import type { AuxReceiver } from '../load-types.js';
import { ELEMENTS, EMPTY } from '../rdb-builder.js';
import { BAD, MORE, moduleName, moduleVersion, OK } from '../rdb-input.js';
import { RDB_TYPE_NAMES, OPCODE, TYPE } from '../rdb-layout.js';
import { UNSET, RdbLoader, STAGE } from '../rdb-reader.js';
import type { ContentSize } from './module-value.js';
import { SeenKeys } from './seen-keys.js';

/** A key found in the RDB file. The `key` bytes are valid only until the visitor callback returns. */
export interface FoundKey {
  readonly database: number;
  readonly key: Uint8Array;
  /** The RDB type number (`TYPE` in rdb-layout.ts). */
  readonly rdbType: number;
  /** The file offset at which the key's data starts. The data is `bytes` long, including the value and metadata. */
  readonly offset: number;
  readonly bytes: number;
  /** The expiry time as Unix time in ms, or null if the key has no TTL. */
  readonly expireAt: number | null;
  /** The LRU idle time and LFU frequency stored with the key, or null if absent. */
  readonly idleSeconds: number | null;
  readonly frequency: number | null;
}

/** Describes a value that sextet cannot load. */
export interface UnsupportedValueInfo {
  /** `hash`, or the name of a module type. */
  readonly type: string;
  readonly entries: number | null;
  readonly content: Readonly<ContentSize>;
}

export interface Visitor {
  aux(name: string, value: string, offset: number): void;
  database(index: number, offset: number): void;
  /** Called for a loadable value. Entry `e` of `db` is freed when the visitor returns. */
  key(found: FoundKey, db: Database, e: number): void;
  unsupportedKey(found: FoundKey, info: UnsupportedValueInfo): void;
  /** Called for an empty collection, which the loader skips. */
  emptyKey(found: FoundKey): void;
  /** Called for a function library or module aux data. */
  extra(what: 'function' | 'module', name: string, offset: number): void;
}

/** Maps each opcode to the parsing step that redis-check-rdb reports when an error occurs there. */
const DOING: ReadonlyMap<number, string> = new Map([
  [OPCODE.EXPIRETIME, 'read-expire'],
  [OPCODE.EXPIRETIME_MS, 'read-expire'],
  [OPCODE.SELECTDB, 'read-len'],
  [OPCODE.RESIZEDB, 'read-len'],
  [OPCODE.AUX, 'read-aux'],
  [OPCODE.MODULE_AUX, 'read-module-aux'],
  [OPCODE.FUNCTION2, 'read-functions'],
  [OPCODE.FUNCTION_PRE_GA, 'read-functions'],
]);

/** Options for the scratch engine. One database is enough, because no key is ever inserted. */
export const ENGINE = { databaseCount: 1, hashKey: [1, 2], random: () => 0 } as const;
const ALL_DATABASES = Number.MAX_SAFE_INTEGER;
/** If a large value grows the arena beyond this size, the arena is released afterwards. */
const MAX_IDLE_ARENA_BYTES = 1 << 26;

export class RdbInspector extends RdbLoader {
  private readonly scratch: Engine;
  private readonly seen = new SeenKeys();
  /** The type name of the module value being skipped. */
  private moduleType = '';
  private index = 0;
  private keyOffset = 0;
  private name: Uint8Array | null = null;
  private opcode = 0;
  private stepAt: number = STAGE.MAGIC;

  constructor(
    private readonly visitor: Visitor,
    checksum: boolean,
    /** The current Unix time in ms. */
    now: number,
    modules: readonly TypeProvider[] = [],
    moduleAux?: AuxReceiver,
  ) {
    const scratch = new Engine({ ...ENGINE, modules });
    const target = { databaseCount: ALL_DATABASES, database: () => scratch.database(0) };
    super(target, { checksum, now, isPrimary: false, moduleAux, triesNewerVersions: true });
    this.scratch = scratch;
  }

  get hasNewerVersion(): boolean {
    return this.header.version > this.header.flavor.newest;
  }

  /** The name of the parsing step that was running when the file ended or corruption was detected. */
  get doing(): string {
    const { stepAt } = this;
    if (stepAt === STAGE.OPCODE) return DOING.get(this.opcode) ?? 'read-type';
    if (stepAt === STAGE.KEY) return this.name === null ? 'read-key' : 'read-object-value';
    if (stepAt === STAGE.ELEMENTS) return 'read-object-value';
    if (stepAt === STAGE.MODULE_AUX) return 'read-module-aux';
    return stepAt === STAGE.CHECKSUM ? 'check-sum' : 'start';
  }

  /** The key whose value was being read. Null between keys, or before the key name has been read. */
  get currentKey(): FoundKey | null {
    return this.name === null ? null : this.found(this.name, this.bytesLoaded);
  }

  private found(key: Uint8Array, end: number): FoundKey {
    const { keyOffset, expireAt, frequency, idleSeconds, index, type } = this;
    return {
      database: index,
      key,
      rdbType: type,
      offset: keyOffset,
      bytes: end - keyOffset,
      expireAt: expireAt === NO_EXPIRY ? null : expireAt,
      idleSeconds: idleSeconds === UNSET ? null : idleSeconds,
      frequency: frequency === UNSET ? null : frequency,
    };
  }

  // ── opcodes ───────────────────────────────────────────────────────────────

  protected override step(): number {
    this.stepAt = this.stage;
    if (this.stage === STAGE.OPCODE) {
      this.name = null;
      const isFirst = this.expireAt === NO_EXPIRY && this.idleSeconds === UNSET && this.frequency === UNSET;
      if (isFirst) this.keyOffset = this.offset;
    }
    return super.step();
  }

  protected override readOpcode(): number {
    const { input } = this;
    this.opcode = input.p < input.end ? input.u8[input.p] : 0;
    const r = super.readOpcode();
    const isUnknown = this.stage === STAGE.KEY && !RDB_TYPE_NAMES.has(this.type);
    if (!isUnknown) return r;
    const reason = `Invalid object type: ${this.type}`;
    return this.hasNewerVersion ? this.unsupported(reason) : this.bad(reason);
  }

  protected override readAux(): number {
    const r = super.readAux();
    if (r === OK) this.visitor.aux(this.key.toString(), this.value.toString(), this.offset);
    return r;
  }

  protected override selectDatabase(): number {
    const index = this.input.length();
    if (index < 0) return this.checkLength(index);
    this.index = index;
    this.visitor.database(index, this.offset);
    return OK;
  }

  protected override keepLibrary(code: Uint8Array): number {
    const r = super.keepLibrary(code);
    const read = readLibrary(code);
    if (r === OK && read.ok) this.visitor.extra('function', read.library.name, this.offset);
    return r;
  }

  protected override stepModuleAux(): number {
    const r = super.stepModuleAux();
    if (r === OK) this.visitor.extra('module', this.auxModule, this.offset);
    return r;
  }

  // ── keys ──────────────────────────────────────────────────────────────────

  protected override startValue(): number {
    const { skipper, input, key, type } = this;
    this.name = key.copy();
    this.moduleType = '';
    if (type !== TYPE.MODULE_2) return super.startValue();
    const start = input.p;
    const name = moduleName(input);
    if (name === MORE) return MORE;
    if (this.scratch.values.modules.find(name, moduleVersion(input)) !== null) {
      input.p = start;
      return super.startValue();
    }
    this.moduleType = name;
    skipper.begin();
    return ELEMENTS;
  }

  protected override stepValue(): number {
    if (this.moduleType === '') return super.stepValue();
    const r = this.skipper.step(this.input);
    if (r === BAD) this.builder.reason = 'Invalid length or string.';
    return r;
  }

  protected override finishKey(r: number): number {
    if (r === EMPTY && this.name !== null) this.visitor.emptyKey(this.found(this.name, this.offset));
    return super.finishKey(r);
  }

  protected override insertKey(): boolean {
    const { builder, db, skipper, moduleType, name, offset, scratch, visitor } = this;
    if (name === null) throw new Error('a value was completed without a key');
    if (!this.seen.add(this.index, name)) {
      this.bad(`RDB has duplicated key '${this.nameOf(name)}' in DB ${this.index}`);
      builder.abandon();
      return false;
    }
    const found = this.found(name, offset);
    this.keysLoaded++;
    if (moduleType !== '') visitor.unsupportedKey(found, { type: moduleType, entries: null, content: skipper.content });
    else visitor.key(found, db, builder.entry);
    builder.abandon();
    if (scratch.arena.reserved > MAX_IDLE_ARENA_BYTES) scratch.flushAll();
    return true;
  }

  protected override get databaseIndex(): number {
    return this.index;
  }

  protected override keyBytes(): Uint8Array {
    return this.name ?? super.keyBytes();
  }
}
