/**
 * Builds the value of a key out of RDB bytes: for a file that is loaded, and for RESTORE.
 *
 *   start ─▶ OK: complete ─▶ `entry` hangs in no table yet: the caller puts it into one, or frees it
 *     │
 *     └────▶ ELEMENTS ─▶ step, step … as bytes arrive ─▶ OK
 *
 * Strings and small collections come as one string and are taken at once. Long strings come in pieces, big collections
 * element by element, so that only one element has to be there as a whole. Nothing is trusted: no length, no count, not
 * that elements differ. `reason` says what is wrong, in Redis' words where it has some.
 *
 * HOT. `e` is the entry in the making, an address: it stays while the value is built.
 */
import { Slice } from '../base/slice.js';
import type { Engine } from '../keyspace/engine.js';
import {
  HASH_LISTPACK,
  HASH_TABLE,
  NO_EXPIRY,
  type Kind,
  LIST,
  NONE,
  SET_INTSET,
  SET_TABLE,
  STREAM,
  STRING,
  ZSET_LISTPACK,
  ZSET_TREE,
} from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import { RIGHT } from '../keyspace/types/common.js';
import { INTSET_HEADER } from '../keyspace/types/structures/intset.js';
import { checkListpack, LISTPACK_FRAME, LISTPACK_HEADER, readEntry } from '../keyspace/types/structures/listpack.js';
import { ScoreTreeLoader } from '../keyspace/types/structures/score-tree-loader.js';
import { isMortal, mayBeMortal, MortalFields } from './versions/mortal-fields.js';
import { EntryList, oldScore, oldScoreBytes } from './versions/old-forms.js';
import { isIntset, PackCheck } from './pack-check.js';
import { BAD, MORE, OK, type RdbInput, RdbText } from './rdb-input.js';
import { CONTAINER, COUNTED, TYPE, UNREADABLE, WHOLE } from './rdb-layout.js';
import { isStream, StreamBuilder } from './streams/stream-builder.js';
import { typeInFile } from './versions/rdb-versions.js';

/** The value consists of elements: `step` takes them. */
export const ELEMENTS = 1;
/** A value without elements: no key can have it. */
export const EMPTY = -4;

/** Strings from this length on are taken as they arrive. */
const LONG_STRING = 1 << 20;
/** A long string gets its memory once a sixteenth of it has arrived. */
const ROOM_FOR_PART = 16;

const BAD_STRING = 'Invalid length or string.';

const OLD_NAMES: ReadonlyMap<number, string> = new Map([
  [TYPE.LIST_ZIPLIST, 'List'],
  [TYPE.ZSET_ZIPLIST, 'Zset'],
  [TYPE.HASH_ZIPLIST, 'Hash'],
]);

export class ValueBuilder {
  /** The entry that was built, or is being built; NONE if there is none. */
  entry = NONE;
  reason = '';
  /** Fields of the last value that expire: the hash is complete, but their times of expiry are lost. */
  readonly mortals: MortalFields;
  /** Any database: entries are made of the arena, whichever table they will be in. */
  private readonly entries: Database;
  private readonly value = new RdbText();
  private readonly field = new RdbText();
  readonly check: PackCheck;
  private readonly stream: StreamBuilder;
  /** The order of a sorted set. Others may build one before its last part arrives, so each builder has its own. */
  private readonly descent: ScoreTreeLoader;
  private readonly list = new EntryList();
  private readonly pack = new Slice();
  private key = new Slice();
  private at = NO_EXPIRY;
  private type = 0;
  private left = 0;
  /** The length of the longest member of a sorted set. */
  private longest = 0;

  constructor(private readonly engine: Engine) {
    this.entries = engine.database(0);
    this.check = new PackCheck(engine.hasher);
    this.mortals = new MortalFields(engine);
    this.stream = new StreamBuilder(engine.values.streams, this.check);
    this.descent = new ScoreTreeLoader(engine.values.tree);
  }

  /** Frees a built value that nothing has taken over. */
  abandon(): void {
    if (this.entry !== NONE) this.entries.release(this.entry);
    this.entry = NONE;
  }

  private bad(reason: string): number {
    this.reason = reason;
    return BAD;
  }

  /**
   * Begins a value of a type, for a key that dies at `at`: OK, ELEMENTS, EMPTY, MORE or BAD. After MORE it is called
   * again, with the input where it was.
   */
  start(input: RdbInput, type: number, key: Slice, at: number): number {
    this.type = type;
    this.key = key;
    this.at = at;
    this.reason = BAD_STRING;
    if (mayBeMortal(type) && !this.mortals.begin(input, type)) return MORE;
    if (isStream(type)) return this.startStream(input);
    if (COUNTED.has(type)) return this.startCounted(input);
    const unreadable = UNREADABLE.get(type);
    if (unreadable !== undefined)
      return this.bad(`Values of type ${typeInFile(type)} (${unreadable}) cannot be loaded.`);
    if (!WHOLE.has(type)) return this.bad(`Unknown RDB encoding type ${type}`);
    if (type === TYPE.STRING) return this.startString(input);
    const read = input.text(this.value);
    return read === OK ? this.takeWhole() : read;
  }

  private startString(input: RdbInput): number {
    const { value } = this;
    const n = input.longString(LONG_STRING);
    if (n > 0) {
      // Room for all of it is taken when a part has come: a length alone must cost nothing.
      if (!input.has(Math.ceil(n / ROOM_FOR_PART))) return MORE;
      this.make(STRING, n);
      this.left = n;
      return ELEMENTS;
    }
    const read = input.text(value);
    if (read !== OK) return read;
    this.entries.putBytes(this.make(STRING, value.len), 0, value.u8, value.view, value.off, value.len);
    return OK;
  }

  /** Takes the bytes of a long string that have arrived. */
  private stepString(input: RdbInput): number {
    const { entries, entry } = this;
    const n = Math.min(this.left, input.end - input.p);
    entries.putBytes(entry, entries.valueLength(entry) - this.left, input.u8, input.view, input.p, n);
    input.p += n;
    this.left -= n;
    if (this.left === 0) return OK;
    input.has(1);
    return input.retreat(input.p);
  }

  private make(kind: Kind, room: number): number {
    const { key } = this;
    return (this.entry = this.entries.newEntry(key.u8, key.view, key.off, key.len, kind, this.at, room));
  }

  // ── collections that come as one string ───────────────────────────────────

  private takeWhole(): number {
    const { type, value, list, pack } = this;
    this.check.looked++;
    if (type === TYPE.SET_INTSET) return this.takeIntset();
    if (type === TYPE.SET_LISTPACK) return this.takeSetPack();
    if (type === TYPE.HASH_LISTPACK || type === TYPE.ZSET_LISTPACK) {
      const count = checkListpack(value.u8, value.view, value.off, value.len);
      pack.set(value.u8, value.view, value.off + LISTPACK_HEADER, value.len - LISTPACK_FRAME);
      return this.takePack(count);
    }
    list.clear();
    if (type === TYPE.HASH_PACK_TTL || type === TYPE.HASH_PACK_TTL_RC) {
      if (!this.mortals.unpack(value, list)) return this.bad('Hash listpack integrity check failed.');
    } else if (type === TYPE.HASH_ZIPMAP) {
      if (!list.addZipmap(value)) return this.bad('Zipmap integrity check failed.');
    } else if (!list.addZiplist(value)) return this.bad(`${OLD_NAMES.get(type)} ziplist integrity check failed.`);
    if (type === TYPE.LIST_ZIPLIST) return this.takeZiplist();
    pack.set(list.u8, list.view, 0, list.end);
    return this.takePack(list.count);
  }

  private takeIntset(): number {
    const { value } = this;
    const { intsets, sets } = this.engine.values;
    if (!isIntset(value.view, value.off, value.len)) return this.bad('Intset integrity check failed.');
    const width = value.view.getUint32(value.off, true);
    const count = (value.len - INTSET_HEADER) / width;
    const e = this.make(SET_INTSET, 0);
    intsets.adopt(this.entries.record(e), value.u8, value.off + INTSET_HEADER, count, width);
    sets.convertIfTooLarge(e);
    return OK;
  }

  /** Takes a small set of Redis 7.2, which keeps sets of texts as a listpack, too: its members are added one by one. */
  private takeSetPack(): number {
    const { value, field } = this;
    const { sets } = this.engine.values;
    const count = checkListpack(value.u8, value.view, value.off, value.len);
    if (count < 0) return this.bad('Set listpack integrity check failed.');
    if (count === 0) return EMPTY;
    const e = this.make(SET_INTSET, 0);
    let p = value.off + LISTPACK_HEADER;
    for (let n = count; n > 0; n--) {
      p = readEntry(value.u8, value.view, p, field);
      if (!sets.add(e, field)) return this.bad('Set listpack integrity check failed.');
    }
    return OK;
  }

  /**
   * Takes a small hash or sorted set: `pack` holds its entries, `count` is their number, −1 if they are not well
   * formed.
   */
  private takePack(count: number): number {
    const { check, type, pack } = this;
    const { listpacks, hashes, sortedSets } = this.engine.values;
    const isHash = type !== TYPE.ZSET_LISTPACK && type !== TYPE.ZSET_ZIPLIST;
    const isSound =
      count >= 0 && count % 2 === 0 && check.fieldsDiffer(pack, count) && (isHash || check.scoresAscend(pack, count));
    if (!isSound) return this.bad(`${isHash ? 'Hash' : 'Zset'} listpack integrity check failed.`);
    if (count === 0) return EMPTY;
    const e = this.make(isHash ? HASH_LISTPACK : ZSET_LISTPACK, 0);
    listpacks.adopt(this.entries.record(e), pack.u8, pack.off, pack.len, count);
    if (isHash) hashes.convertIfTooLarge(e);
    else sortedSets.convertIfTooLarge(e);
    if (type === TYPE.HASH_ZIPMAP) hashes.convertIfTooLong(e, this.list.longest);
    return OK;
  }

  /** Takes a whole list of the oldest form: its elements are pushed one by one. */
  private takeZiplist(): number {
    const { list, engine } = this;
    if (list.count === 0) return EMPTY;
    const e = this.make(LIST, 0);
    list.each((element) => engine.values.lists.push(e, RIGHT, element));
    return OK;
  }

  // ── collections that come element by element ──────────────────────────────

  /** Begins a stream: without an entry it is a key all the same. */
  private startStream(input: RdbInput): number {
    const nodes = input.length();
    if (nodes < 0) return nodes;
    this.stream.start(this.make(STREAM, 0), this.type, nodes);
    return ELEMENTS;
  }

  private startCounted(input: RdbInput): number {
    const count = input.length();
    if (count < 0) return count;
    if (count === 0) return EMPTY;
    this.left = count;
    this.longest = 0;
    this.descent.begin();
    this.make(this.kindFor(count), 0);
    return ELEMENTS;
  }

  /** The kind in which a collection begins: a big one at once if so many elements do not fit into a small one. */
  private kindFor(count: number): Kind {
    const { type } = this;
    const { limits } = this.engine.values;
    if (type === TYPE.SET) return count > limits.setMaxIntsetEntries ? SET_TABLE : SET_INTSET;
    if (type === TYPE.HASH || isMortal(type)) return count > limits.hashMaxListpackEntries ? HASH_TABLE : HASH_LISTPACK;
    return type === TYPE.ZSET || type === TYPE.ZSET_2 ? ZSET_TREE : LIST;
  }

  /** Takes the elements that are there: OK after the last one, MORE, EMPTY or BAD. */
  step(input: RdbInput): number {
    this.reason = BAD_STRING;
    if (this.type === TYPE.STRING) return this.stepString(input);
    if (isStream(this.type)) {
      const r = this.stream.step(input);
      return r === BAD ? this.bad(this.stream.reason) : r;
    }
    for (; this.left > 0; this.left--) {
      const start = input.p;
      const taken = this.takeElement(input);
      if (taken === MORE) return input.retreat(start);
      if (taken !== OK) return taken;
    }
    const { type, entry } = this;
    if (type === TYPE.ZSET || type === TYPE.ZSET_2) this.endSortedSet(entry);
    const mayBeEmpty = type === TYPE.LIST_QUICKLIST || type === TYPE.LIST_QUICKLIST_2 || isMortal(type);
    return mayBeEmpty && this.engine.values.count(this.entries.kind(entry), this.entries.record(entry)) === 0
      ? EMPTY
      : OK;
  }

  /** Completes a sorted set, and turns it into a small one if it is. Members come in any order, so it is built big. */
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
    this.pack.set(entries.bytes(e), entries.view(e), entries.keyOffset(e), entries.keyLength(e));
    this.key = this.pack;
    const small = this.make(ZSET_LISTPACK, 0);
    listpacks.adopt(entries.record(small), list.u8, 0, list.end, list.count);
    entries.release(e);
  }

  private takeElement(input: RdbInput): number {
    const { type, value, entry } = this;
    const { lists, sets } = this.engine.values;
    if (type === TYPE.LIST_QUICKLIST_2) return this.takeNode(input);
    if (isMortal(type)) return this.mortals.take(input, entry);
    const read = input.text(value);
    if (read !== OK) return read;
    if (type === TYPE.SET) return sets.add(entry, value) ? OK : this.bad('Duplicate set members detected');
    if (type === TYPE.HASH) return this.takeField(input);
    if (type === TYPE.ZSET || type === TYPE.ZSET_2) return this.takeMember(input);
    if (type === TYPE.LIST_QUICKLIST) return this.takeOldNode();
    lists.push(entry, RIGHT, value);
    return OK;
  }

  /** Takes a field that was read already, and reads its value. */
  private takeField(input: RdbInput): number {
    const { field, value, entry } = this;
    const read = input.text(field); // which holds the value: the other one holds the field
    if (read !== OK) return read;
    return this.engine.values.hashes.set(entry, value, field) ? OK : this.bad('Duplicate hash fields detected');
  }

  private takeMember(input: RdbInput): number {
    const { entry, value } = this;
    const isBinary = this.type === TYPE.ZSET_2;
    if (!input.has(1) || !input.has(isBinary ? 8 : oldScoreBytes(input))) return MORE;
    const score = isBinary ? input.double() : oldScore(input);
    if (Number.isNaN(score)) return this.bad('Zset with NAN score detected');
    this.longest = Math.max(this.longest, value.len);
    const isNew = this.engine.values.sortedSets.build(entry, value, score, this.descent);
    return isNew ? OK : this.bad('Duplicate zset fields detected');
  }

  /** Takes a node of a list: one element alone, or a listpack. */
  private takeNode(input: RdbInput): number {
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
    this.check.looked++;
    if (count > 0) lists.lists.appendNode(r, value.u8, value.off + LISTPACK_HEADER, value.len - LISTPACK_FRAME, count);
    return OK;
  }

  private takeOldNode(): number {
    const { value, entry, list } = this;
    const r = this.entries.record(entry);
    this.check.looked++;
    list.clear();
    if (value.len === 0 || !list.addZiplist(value)) return this.bad('Ziplist integrity check failed.');
    if (list.count > 0) this.engine.values.lists.lists.appendNode(r, list.u8, 0, list.end, list.count);
    return OK;
  }
}
