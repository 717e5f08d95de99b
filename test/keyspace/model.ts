/**
 * Applies each operation to both a Database and a Map, and compares the results.
 *
 * Keys and values are Latin-1 strings, with one character per byte.
 */
import { expect } from 'vitest';
import { GROUP_SHIFT, type Database } from '../../src/keyspace/database.js';
import { SLOT_COUNT } from '../../src/slots/slot-set.js';
import { setInteger } from '../../src/commands/strings/counters.js';
import { Engine } from '../../src/keyspace/engine.js';
import { NO_EXPIRY, NONE, STRING_RAW, TYPE_STRING } from '../../src/keyspace/entry.js';
import { eachKey } from '../../src/keyspace/scan.js';
import { Request } from '../../src/resp/request.js';
import { keySlot } from '../../src/slots/key-slot.js';
import { seeded } from '../golden/seeded.mjs';

export const START = 1_700_000_000_000;

export function newEngine(seed = 1): Engine {
  const engine = new Engine({ databaseCount: 3, hashKey: [seed, ~seed], random: seeded(seed) });
  engine.setClock(START);
  return engine;
}

export interface Value {
  text: string;
  at: number;
}

/** The reference model: a Map of strings with expire times. */
export class Model {
  readonly keys = new Map<string, Value>();

  live(key: string, now: number): Value | undefined {
    const value = this.keys.get(key);
    if (value === undefined || value.at >= now) return value;
    this.keys.delete(key);
    return undefined;
  }
}

/** A database and its model, which are updated together. */
export class ModelledDatabase {
  readonly model = new Model();

  constructor(
    readonly engine: Engine,
    readonly db: Database,
  ) {}

  get(key: string): void {
    const e = this.db.find(request('GET', key), 1);
    const value = this.model.live(key, this.engine.now);
    expect(e === NONE ? null : textOf(this.db, e)).toBe(value?.text ?? null);
    if (value !== undefined) expect(this.db.expireAt(e)).toBe(value.at);
  }

  set(key: string, text: string, at: number): void {
    const set = request('SET', key, text);
    this.db.setString(this.db.find(set, 1), set, 1, 2, at);
    this.model.keys.set(key, { text, at });
  }

  incr(key: string, n: number): void {
    const set = request('INCR', key);
    setInteger(this.db, this.db.find(set, 1), set, n);
    this.model.keys.set(key, { text: String(n), at: this.model.live(key, this.engine.now)?.at ?? NO_EXPIRY });
  }

  append(key: string, text: string): void {
    const append = request('APPEND', key, text);
    const e = this.db.find(append, 1);
    const value = this.model.live(key, this.engine.now);
    if (e === NONE) return this.set(key, text, NO_EXPIRY);
    const before = this.db.valueLength(e);
    const to = this.db.resize(e, before + append.len[2]!);
    this.db.setKind(to, STRING_RAW);
    this.db.putBytes(to, before, append.buf, append.view, append.off[2]!, append.len[2]!);
    if (value !== undefined) value.text += text;
  }

  cut(key: string, length: number): void {
    const e = this.db.find(request('CUT', key), 1);
    const value = this.model.live(key, this.engine.now);
    if (e === NONE || value === undefined || value.text.length < length) return;
    this.db.resize(e, length);
    value.text = value.text.slice(0, length);
  }

  remove(key: string): void {
    const e = this.db.find(request('DEL', key), 1);
    expect(e !== NONE).toBe(this.model.live(key, this.engine.now) !== undefined);
    if (e !== NONE) this.db.remove(e);
    this.model.keys.delete(key);
  }

  expire(key: string, at: number): void {
    const e = this.db.find(request('EXPIRE', key), 1);
    const value = this.model.live(key, this.engine.now);
    if (e === NONE || value === undefined) return;
    const to = this.db.setExpire(e, at);
    expect(this.db.find(request('EXPIRE', key), 1)).toBe(at < this.engine.now ? NONE : to);
    value.at = at;
  }

  relocate(key: string): void {
    const e = this.db.peek(request('RELOCATE', key), 1);
    if (e === NONE) return;
    const before = [this.db.meta(e), this.engine.arena.used];
    const to = this.db.relocate(e);
    expect(to).not.toBe(e);
    expect([this.db.meta(to), this.engine.arena.used]).toEqual(before);
  }

  rename(from: string, to: string, target: ModelledDatabase): void {
    const rename = request('RENAME', from, to);
    const e = this.db.find(rename, 1);
    const value = this.model.live(from, this.engine.now);
    if (e === NONE || value === undefined || (from === to && target === this)) return;
    const old = target.db.find(rename, 2);
    if (old !== NONE) target.db.remove(old);
    const at = this.db.expireAt(e);
    this.db.unlink(e, this.db.tableOf(e));
    target.db.adopt(e, rename, 2, at);
    this.model.keys.delete(from);
    target.model.keys.set(to, value);
  }

  copy(from: string, to: string, target: ModelledDatabase): void {
    const copy = request('COPY', from, to);
    const e = this.db.find(copy, 1);
    const value = this.model.live(from, this.engine.now);
    if (e === NONE || value === undefined || (from === to && target === this)) return;
    const old = target.db.find(copy, 2);
    if (old !== NONE) target.db.remove(old);
    target.db.copyFrom(e, NONE, copy, 2, this.db.expireAt(e));
    target.model.keys.set(to, { ...value });
  }

  /** Checks that the keys, values and expire times match the model. */
  compare(): void {
    const { db, model } = this;
    const { now } = this.engine;
    const found = new Map<string, Value>();
    eachKey(db, (e) => found.set(keyOf(db, e), { text: textOf(db, e), at: db.expireAt(e) }));
    for (const key of [...model.keys.keys()]) model.live(key, now);
    expect(found).toEqual(model.keys);
  }

  /** Checks that the size, group and volatile counters match the tables, including expired keys. */
  compareCounts(): void {
    const { db } = this;
    const groups = new Int32Array(db.groups.length);
    const volatile = new Int32Array(SLOT_COUNT);
    let size = 0;
    for (let slot = 0; slot < SLOT_COUNT; slot++) {
      if (db.keysInSlot(slot) === 0) continue;
      size += db.keysInSlot(slot);
      groups[slot >> GROUP_SHIFT]! += db.keysInSlot(slot);
      this.engine.tables.each(db.slotTable(slot), (e) => {
        if (keySlot(db.bytes(e), db.keyOffset(e), db.keyLength(e)) !== slot)
          expect.fail(`a key is not in slot ${slot}`);
        if (db.expireAt(e) !== NO_EXPIRY) volatile[slot]!++;
      });
    }
    expect(db.size).toBe(size);
    expect(Buffer.compare(bytesOf(db.groups), bytesOf(groups))).toBe(0);
    expect(db.volatileCount).toBe(volatile.reduce((sum, n) => sum + n, 0));
    expect(volatile.findIndex((count, slot) => count !== db.volatileKeys.countIn(slot))).toBe(-1);
  }
}

export function request(name: string, ...args: string[]): Request {
  return Request.of(name, ...args.map((text) => Buffer.from(text, 'latin1')));
}

function bytesOf(counts: Int32Array): Buffer {
  return Buffer.from(counts.buffer, counts.byteOffset, counts.byteLength);
}

export function textOf(db: Database, e: number): string {
  if (db.type(e) !== TYPE_STRING) expect.fail('the value is not a string');
  const from = db.valueOffset(e);
  return Buffer.from(db.bytes(e).subarray(from, from + db.valueLength(e))).toString('latin1');
}

function keyOf(db: Database, e: number): string {
  const from = db.keyOffset(e);
  return Buffer.from(db.bytes(e).subarray(from, from + db.keyLength(e))).toString('latin1');
}
