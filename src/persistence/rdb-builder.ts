/**
 * Builds a value from its RDB encoding, for loading and for RESTORE (Redis: rdbLoadObject).
 *
 *   start ─▶ OK: complete ─▶ `entry` is not in a database yet: the caller inserts or frees it
 *     │
 *     └────▶ ELEMENTS ─▶ step, step … as bytes arrive ─▶ OK
 *
 * Short strings and small collections are encoded as one string and built at once. Long strings are built in chunks and
 * large collections element by element, so at most one element is buffered. Lengths, counts and uniqueness are all
 * validated. `reason` holds the error, using Redis' message where there is one.
 *
 * HOT path. Variables: `e` is the address of the entry being built. That address does not change until the value is
 * complete.
 */
import { Slice } from '../base/slice.js';
import type { Engine } from '../keyspace/engine.js';
import {
  HASH_LISTPACK,
  HASH_LISTPACK_TTL,
  HASH_TABLE,
  HASH_TABLE_TTL,
  type Kind,
  LIST,
  MODULE,
  NO_EXPIRY,
  NONE,
  SET_INTSET,
  SET_LISTPACK,
  SET_TABLE,
  STREAM,
  STRING,
  ZSET_LISTPACK,
  ZSET_TREE,
} from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import { RIGHT } from '../keyspace/types/common.js';
import { nativeTypeNumber } from '../keyspace/types/modules/module-type.js';
import { INTSET_HEADER } from '../keyspace/types/structures/intset.js';
import { checkListpack, LISTPACK_FRAME, LISTPACK_HEADER, readEntry } from '../keyspace/types/structures/listpack.js';
import { ScoreTreeLoader } from '../keyspace/types/structures/score-tree-loader.js';
import { FieldTtlReader, hasMinimum, isFieldTtlListpack, isFieldTtlTable } from './versions/field-ttls.js';
import { EntryList, oldScore, oldScoreBytes } from './versions/legacy-encodings.js';
import { isIntset, ListpackValidator } from './listpack-validator.js';
import { ModuleReader } from './module-values.js';
import { BAD, MORE, OK, type RdbInput, RdbString } from './rdb-input.js';
import { CONTAINER, COUNTED, TYPE, UNSUPPORTED_TYPES, SINGLE_STRING } from './rdb-layout.js';
import { isStream, StreamBuilder } from './streams/stream-builder.js';
import { typeInFile } from './versions/rdb-versions.js';

/** The value is incomplete: call `step` to continue. */
export const ELEMENTS = 1;
/** The value is an empty collection, which cannot be stored in a key. */
export const EMPTY = -4;

/** Strings of at least this length are copied in chunks as they arrive. */
const LONG_STRING = 1 << 20;
/** Memory for a long string is allocated only after 1/16 of the string has arrived. */
const ALLOCATE_AFTER_FRACTION = 16;

export const UNKNOWN_TYPE = 'Unknown RDB encoding type';
const BAD_STRING = 'Invalid length or string.';

const OLD_NAMES: ReadonlyMap<number, string> = new Map([
  [TYPE.LIST_ZIPLIST, 'List'],
  [TYPE.ZSET_ZIPLIST, 'Zset'],
  [TYPE.HASH_ZIPLIST, 'Hash'],
]);

export class ValueBuilder {
  /** The entry that was built or is being built, or NONE. */
  entry = NONE;
  reason = '';
  readonly fieldTtls: FieldTtlReader;
  /** This database is used only to allocate entries. Any database works, because all databases share one arena. */
  private readonly entries: Database;
  private readonly value = new RdbString();
  private readonly field = new RdbString();
  readonly validator: ListpackValidator;
  private readonly stream: StreamBuilder;
  private readonly module: ModuleReader;
  /**
   * The insertion state of the sorted set being built. Each builder has its own state, because a RESTORE may build
   * another sorted set between two chunks of a load.
   */
  private readonly descent: ScoreTreeLoader;
  private readonly list = new EntryList();
  private readonly listpack = new Slice();
  private key = new Slice();
  private at = NO_EXPIRY;
  private type = 0;
  private remaining = 0;
  /** The length of the longest member of a sorted set. */
  private longest = 0;

  constructor(private readonly engine: Engine) {
    this.entries = engine.database(0);
    this.validator = new ListpackValidator(engine.hasher);
    this.fieldTtls = new FieldTtlReader(engine);
    this.stream = new StreamBuilder(engine.values.streams, this.validator);
    this.module = new ModuleReader(engine.values.modules);
    this.descent = new ScoreTreeLoader(engine.values.tree);
  }

  /** Frees the entry unless the caller has taken it. */
  abandon(): void {
    if (this.entry !== NONE) this.entries.release(this.entry);
    this.entry = NONE;
  }

  /** True if the last failure was due to a limit of sextet. The value may be valid. */
  get isOverLimit(): boolean {
    return this.module.isOverLimit && this.reason === this.module.reason;
  }

  private bad(reason: string): number {
    this.reason = reason;
    return BAD;
  }

  /**
   * Starts building the value for `key`, with the expiry time `at`. Returns OK, ELEMENTS, EMPTY, MORE or BAD. After
   * MORE, the caller must rewind the input and call `start` again when more bytes have arrived.
   */
  start(input: RdbInput, type: number, key: Slice, at: number): number {
    this.type = type;
    this.key = key;
    this.at = at;
    this.reason = BAD_STRING;
    if (type === TYPE.STRING) return this.startString(input);
    if (hasMinimum(type) && !this.fieldTtls.readMinimum(input)) return MORE;
    if (isStream(type)) return this.startStream(input);
    if (type === TYPE.MODULE_2) return this.startModule(input);
    if (COUNTED.has(type)) return this.startCounted(input);
    if (this.isNative(type)) return this.startNative(nativeTypeNumber(type));
    const unreadable = UNSUPPORTED_TYPES.get(type);
    if (unreadable !== undefined)
      return this.bad(`Values of type ${typeInFile(type)} (${unreadable}) cannot be loaded.`);
    if (!SINGLE_STRING.has(type)) return this.bad(`${UNKNOWN_TYPE} ${type}`);
    const read = input.text(this.value);
    return read === OK ? this.readEncoded() : read;
  }

  private startString(input: RdbInput): number {
    const { value } = this;
    const n = input.longString(LONG_STRING);
    if (n > 0) {
      // Allocate only after part of the string has arrived, so that a bogus length cannot exhaust memory.
      if (!input.has(Math.ceil(n / ALLOCATE_AFTER_FRACTION))) return MORE;
      this.allocate(STRING, n);
      this.remaining = n;
      return ELEMENTS;
    }
    const read = input.text(value);
    if (read !== OK) return read;
    this.entries.putBytes(this.allocate(STRING, value.len), 0, value.u8, value.view, value.off, value.len);
    return OK;
  }

  /** Copies the available bytes of a long string. */
  private stepString(input: RdbInput): number {
    const { entries, entry } = this;
    const n = Math.min(this.remaining, input.end - input.p);
    entries.putBytes(entry, entries.valueLength(entry) - this.remaining, input.u8, input.view, input.p, n);
    input.p += n;
    this.remaining -= n;
    if (this.remaining === 0) return OK;
    input.has(1);
    return input.rewind(input.p);
  }

  private allocate(kind: Kind, capacity: number): number {
    const { key } = this;
    return (this.entry = this.entries.newEntry(key.u8, key.view, key.off, key.len, kind, this.at, capacity));
  }

  // ── collections encoded as one string ─────────────────────────────────────

  private readEncoded(): number {
    const { type, value, list, listpack } = this;
    this.validator.validated++;
    if (type === TYPE.SET_INTSET) return this.readIntset();
    if (type === TYPE.SET_LISTPACK) return this.readSetListpack();
    if (type === TYPE.HASH_LISTPACK || type === TYPE.ZSET_LISTPACK) {
      const count = checkListpack(value.u8, value.view, value.off, value.len);
      listpack.set(value.u8, value.view, value.off + LISTPACK_HEADER, value.len - LISTPACK_FRAME);
      return this.readListpack(count);
    }
    if (isFieldTtlListpack(type)) return this.readListpackWithTtls();
    list.clear();
    if (type === TYPE.HASH_ZIPMAP) {
      if (!list.addZipmap(value)) return this.bad('Zipmap integrity check failed.');
    } else if (!list.addZiplist(value)) return this.bad(`${OLD_NAMES.get(type)} ziplist integrity check failed.`);
    if (type === TYPE.LIST_ZIPLIST) return this.readZiplist();
    listpack.set(list.u8, list.view, 0, list.end);
    return this.readListpack(list.count);
  }

  private readListpackWithTtls(): number {
    const e = this.allocate(this.kindWithTtls(0), 0);
    if (!this.fieldTtls.readListpack(this.value, e)) return this.bad('Hash listpack integrity check failed.');
    return this.engine.values.hashes.count(e) === 0 ? EMPTY : OK;
  }

  private kindWithTtls(count: number): Kind {
    const { profile, values } = this.engine;
    return profile.listpackHashTtls && count <= values.limits.hashMaxListpackEntries
      ? HASH_LISTPACK_TTL
      : HASH_TABLE_TTL;
  }

  private readIntset(): number {
    const { value } = this;
    const { intsets, sets } = this.engine.values;
    if (!isIntset(value.view, value.off, value.len)) return this.bad('Intset integrity check failed.');
    const width = value.view.getUint32(value.off, true);
    const count = (value.len - INTSET_HEADER) / width;
    const e = this.allocate(SET_INTSET, 0);
    intsets.adopt(this.entries.record(e), value.u8, value.off + INTSET_HEADER, count, width);
    sets.convertIfTooLarge(e);
    return OK;
  }

  /** Reads a listpack-encoded set (Redis 7.2). */
  private readSetListpack(): number {
    const { value, field, listpack } = this;
    const { limits, listpacks, sets } = this.engine.values;
    const count = checkListpack(value.u8, value.view, value.off, value.len);
    if (count < 0) return this.bad('Set listpack integrity check failed.');
    if (count === 0) return EMPTY;
    const isListpack = limits.listpackSetsAndLists && sets.fitsListpack(count, 0);
    const e = this.allocate(isListpack ? SET_LISTPACK : SET_INTSET, 0);
    listpack.set(value.u8, value.view, value.off + LISTPACK_HEADER, value.len - LISTPACK_FRAME);
    // Adding the members one by one searches the listpack for each, which takes quadratic time. As in Redis,
    // a loaded listpack stays one even if a member exceeds `set-max-listpack-value`.
    if (isListpack && this.validator.isCanonicalSet(listpack, count)) {
      listpacks.adopt(this.entries.record(e), listpack.u8, listpack.view, listpack.off, count);
      return OK;
    }
    for (let n = count, p = listpack.off; n > 0; n--) {
      p = readEntry(value.u8, value.view, p, field);
      if (!this.addSetMember(field, n)) return this.bad('Set listpack integrity check failed.');
    }
    return OK;
  }

  /**
   * Builds a small hash or sorted set from `this.listpack`. `count` is the number of listpack entries, or −1 if the
   * listpack is malformed.
   */
  private readListpack(count: number): number {
    const { validator, type, listpack } = this;
    const { listpacks, hashes, sortedSets } = this.engine.values;
    const isHash = type !== TYPE.ZSET_LISTPACK && type !== TYPE.ZSET_ZIPLIST;
    const failure = isHash ? 'Hash listpack integrity check failed.' : 'Zset listpack integrity check failed.';
    if (count < 0 || count % 2 !== 0) return this.bad(failure);
    if (count === 0) return EMPTY;
    const e = this.allocate(isHash ? HASH_LISTPACK : ZSET_LISTPACK, 0);
    const r = this.entries.record(e);
    // `load` accepts only a hash whose fields are unique.
    if (!isHash || !hashes.shared.load(r, listpack, count >> 1)) {
      const isValid = validator.hasUniqueFields(listpack, count) && (isHash || validator.scoresAscend(listpack, count));
      if (!isValid) return this.bad(failure);
      listpacks.adopt(r, listpack.u8, listpack.view, listpack.off, count);
    }
    if (isHash) hashes.convertIfTooLarge(e);
    else sortedSets.convertIfTooLarge(e);
    if (type === TYPE.HASH_ZIPMAP) hashes.convertIfTooLong(e, this.list.longest);
    return OK;
  }

  /** Reads a ziplist-encoded list by pushing its elements one by one. */
  private readZiplist(): number {
    const { list, engine } = this;
    if (list.count === 0) return EMPTY;
    const e = this.allocate(LIST, 0);
    list.each((element) => engine.values.lists.push(e, RIGHT, element));
    engine.values.lists.updateEncoding(e, 'new');
    return OK;
  }

  // ── collections encoded element by element ────────────────────────────────

  /** Starts a stream. Unlike other collections, a stream may be empty. */
  private startStream(input: RdbInput): number {
    const nodes = input.length();
    if (nodes < 0) return nodes;
    this.stream.start(this.allocate(STREAM, 0), this.type, nodes);
    return ELEMENTS;
  }

  private startModule(input: RdbInput): number {
    const r = this.module.start(input, () => this.entries.record(this.allocate(MODULE, 0)));
    if (r === BAD) return this.bad(this.module.reason);
    return r === OK ? ELEMENTS : r;
  }

  private isNative(type: number): boolean {
    return type > TYPE.STREAM_LISTPACKS_5 && this.entries.engine.values.modules.has(nativeTypeNumber(type));
  }

  private startNative(type: number): number {
    const r = this.module.startType(type, this.entries.record(this.allocate(MODULE, 0)));
    return r === OK ? ELEMENTS : this.bad(this.module.reason);
  }

  private startCounted(input: RdbInput): number {
    const count = input.length();
    if (count < 0) return count;
    if (count === 0) return EMPTY;
    this.remaining = count;
    this.longest = 0;
    this.descent.begin();
    this.allocate(this.kindFor(count), 0);
    return ELEMENTS;
  }

  /**
   * Chooses the initial encoding. If `count` exceeds the limit for an intset or listpack, the collection is created as
   * a hash table right away.
   */
  private kindFor(count: number): Kind {
    const { type } = this;
    const { limits } = this.engine.values;
    if (type === TYPE.SET) return count > limits.setMaxIntsetEntries ? SET_TABLE : SET_INTSET;
    if (isFieldTtlTable(type)) return this.kindWithTtls(count);
    if (type === TYPE.HASH) return count > limits.hashMaxListpackEntries ? HASH_TABLE : HASH_LISTPACK;
    if (type === TYPE.ZSET || type === TYPE.ZSET_2) return ZSET_TREE;
    if (type === TYPE.LIST || type === TYPE.LIST_QUICKLIST || type === TYPE.LIST_QUICKLIST_2) return LIST;
    throw new Error(`no kind is defined for RDB type ${type}`);
  }

  /** Reads the available elements. Returns OK after the last one, or MORE, EMPTY or BAD. */
  step(input: RdbInput): number {
    this.reason = BAD_STRING;
    if (this.type === TYPE.STRING) return this.stepString(input);
    if (this.type === TYPE.MODULE_2 || this.isNative(this.type)) {
      const r = this.module.step(input);
      return r === BAD ? this.bad(this.module.reason) : r;
    }
    if (isStream(this.type)) {
      const r = this.stream.step(input);
      return r === BAD ? this.bad(this.stream.reason) : r;
    }
    for (; this.remaining > 0; this.remaining--) {
      const start = input.p;
      const taken = this.readElement(input);
      if (taken === MORE) return input.rewind(start);
      if (taken !== OK) return taken;
    }
    const { type, entry } = this;
    if (type === TYPE.ZSET || type === TYPE.ZSET_2) this.endSortedSet(entry);
    if (this.entries.kind(entry) === LIST) this.engine.values.lists.updateEncoding(entry, 'new');
    const mayBeEmpty = type === TYPE.LIST_QUICKLIST || type === TYPE.LIST_QUICKLIST_2 || isFieldTtlTable(type);
    return mayBeEmpty && this.engine.values.count(this.entries.kind(entry), this.entries.record(entry)) === 0
      ? EMPTY
      : OK;
  }

  /**
   * Finishes a sorted set. Members can arrive in any order, so every sorted set is first built as a tree. A small one
   * is converted to a listpack here.
   */
  private endSortedSet(e: number): void {
    const { entries, list } = this;
    const { limits, listpacks, sortedSets } = this.engine.values;
    const { cursor } = sortedSets;
    this.descent.end(entries.record(e));
    const isSmall = sortedSets.count(e) <= limits.zsetMaxListpackEntries && this.longest <= limits.zsetMaxListpackValue;
    if (!isSmall) return;
    list.clear();
    for (let more = sortedSets.seek(e, 0, cursor); more; more = sortedSets.step(cursor, RIGHT)) {
      list.add(cursor.member);
      list.add(sortedSets.scoreText(cursor.score));
    }
    this.listpack.set(entries.bytes(e), entries.view(e), entries.keyOffset(e), entries.keyLength(e));
    this.key = this.listpack;
    const small = this.allocate(ZSET_LISTPACK, 0);
    listpacks.adopt(entries.record(small), list.u8, list.view, 0, list.count);
    entries.release(e);
  }

  private readElement(input: RdbInput): number {
    const { type, value, entry } = this;
    const { lists } = this.engine.values;
    if (type === TYPE.LIST_QUICKLIST_2) return this.readNode(input);
    if (isFieldTtlTable(type)) return this.fieldTtls.readField(input, type, entry);
    const read = input.text(value);
    if (read !== OK) return read;
    if (type === TYPE.SET)
      return this.addSetMember(value, this.remaining) ? OK : this.bad('Duplicate set members detected');
    if (type === TYPE.HASH) return this.readField(input);
    if (type === TYPE.ZSET || type === TYPE.ZSET_2) return this.readMember(input);
    if (type === TYPE.LIST_QUICKLIST) return this.readZiplistNode();
    if (type !== TYPE.LIST) throw new Error(`no element reader is defined for RDB type ${type}`);
    lists.push(entry, RIGHT, value);
    return OK;
  }

  /** `remaining` includes this member. Returns false if the set already has it. */
  private addSetMember(member: Slice, remaining: number): boolean {
    const { entry } = this;
    const { sets } = this.engine.values;
    const leavesIntset = this.entries.kind(entry) === SET_INTSET && !sets.isInteger(member);
    // A set that will outgrow a listpack skips that encoding, in which each new member needs a linear search.
    if (leavesIntset && !sets.fitsListpack(sets.count(entry) + remaining, 0)) sets.convertToTable(entry);
    return sets.add(entry, member);
  }

  /** Reads the value of a hash field whose name has already been read. */
  private readField(input: RdbInput): number {
    const { field, value, entry } = this;
    const read = input.text(field); // the field name is already in `value`
    if (read !== OK) return read;
    return this.engine.values.hashes.set(entry, value, field) ? OK : this.bad('Duplicate hash fields detected');
  }

  private readMember(input: RdbInput): number {
    const { entry, value } = this;
    const isBinary = this.type === TYPE.ZSET_2;
    if (!input.has(1) || !input.has(isBinary ? 8 : oldScoreBytes(input))) return MORE;
    const score = isBinary ? input.double() : oldScore(input);
    if (Number.isNaN(score)) return this.bad('Zset with NAN score detected');
    this.longest = Math.max(this.longest, value.len);
    const isNew = this.engine.values.sortedSets.build(entry, value, score, this.descent);
    return isNew ? OK : this.bad('Duplicate zset fields detected');
  }

  /** Reads a quicklist node: a single plain element or a listpack. */
  private readNode(input: RdbInput): number {
    const { value, entry } = this;
    const { lists } = this.engine.values;
    const container = input.length();
    if (container < 0) return container;
    if (container !== CONTAINER.PLAIN && container !== CONTAINER.PACKED)
      return this.bad('Quicklist integrity check failed.');
    const read = input.text(value);
    if (read !== OK) return read;
    if (value.len === 0) return BAD;
    const r = this.entries.record(entry);
    if (container === CONTAINER.PLAIN) {
      this.list.clear();
      this.list.add(value);
      lists.lists.appendNode(r, this.list.u8, 0, this.list.end, 1);
      return OK;
    }
    const count = checkListpack(value.u8, value.view, value.off, value.len);
    if (count < 0) return this.bad('Listpack integrity check failed.');
    this.validator.validated++;
    if (count > 0) lists.lists.appendNode(r, value.u8, value.off + LISTPACK_HEADER, value.len - LISTPACK_FRAME, count);
    return OK;
  }

  private readZiplistNode(): number {
    const { value, entry, list } = this;
    const r = this.entries.record(entry);
    this.validator.validated++;
    list.clear();
    if (value.len === 0 || !list.addZiplist(value)) return this.bad('Ziplist integrity check failed.');
    if (list.count > 0) this.engine.values.lists.lists.appendNode(r, list.u8, 0, list.end, list.count);
    return OK;
  }
}
