/** Model test of active expiry: after each run, exactly the keys and fields that a Map keeps alive are stored. */
import { expect, test } from 'vitest';
import { PROFILES } from '../../src/base/profiles.js';
import { Arena } from '../../src/keyspace/arena.js';
import type { Database } from '../../src/keyspace/database.js';
import { NO_EXPIRY, NONE, SEG_MASK, SEG_SHIFT, TYPE_HASH } from '../../src/keyspace/entry.js';
import { ExpiryIndex } from '../../src/keyspace/expiry-index.js';
import { DueScan } from '../../src/keyspace/maintenance/due-scan.js';
import { Expiry } from '../../src/keyspace/maintenance/expiry.js';
import { eachStoredKey } from '../../src/keyspace/scan.js';
import { keySlot } from '../../src/slots/key-slot.js';
import { seeded } from '../golden/seeded.mjs';
import { CommandRunner } from '../support/command-runner.js';
import { seeds } from '../support/tries.js';
import { request } from './model.js';

/** The expiry time of a key and of each of its fields. A string has no fields. */
interface Times {
  at: number;
  readonly fields: Map<string, number>;
}
type Model = Map<string, Times>;

function expireIn(model: Model, now: number): void {
  for (const [key, { at, fields }] of model) {
    const isHash = fields.size > 0;
    for (const [field, fieldAt] of fields) if (fieldAt < now) fields.delete(field);
    if (at <= now || (isHash && fields.size === 0)) model.delete(key);
  }
}

function compare(db: Database, model: Model): void {
  const stored: string[] = [];
  const volatile: number[] = [];
  eachStoredKey(db, (e) => {
    const fields = db.type(e) === TYPE_HASH ? db.engine.values.hashes.count(e) : 0;
    stored.push(`${Buffer.from(db.keyBytes(e))} ${db.expireAt(e)} ${fields}`);
    if (db.expireAt(e) !== NO_EXPIRY) volatile.push(e);
  });
  expect(stored.sort()).toEqual([...model].map(([key, { at, fields }]) => `${key} ${at} ${fields.size}`).sort());
  const indexed = Array.from({ length: db.volatileCount }, (_, rank) => db.volatileKeys.select(rank));
  expect(indexed.sort()).toEqual(volatile.sort());
  const hashes = [...model.values()].filter(({ fields }) => Math.min(...fields.values()) !== NO_EXPIRY);
  expect(db.volatileHashCount).toBe(hashes.length);
}

test.each(seeds(2))('active expiry deletes exactly what has expired in a Map, seed %i', (seed) => {
  const random = seeded(seed);
  const below = (n: number): number => Math.floor(random() * n);
  const server = new CommandRunner(3, { profile: PROFILES[seed % 2 === 0 ? 'valkey-9' : 'redis-8'] });
  const { engine } = server;
  const expiry = new Expiry(engine);
  const models: Model[] = [new Map(), new Map()];
  const run = (...args: (string | number)[]): string => server.run(...args.map(String));
  const anyKey = (): string =>
    [`{a}${below(900)}`, `{a}${below(900)}`, `{b}${below(30)}`, 'k'.repeat(240 + below(30))][below(4)]!;
  const anyValue = (): string => 'v'.repeat([1, 1, 30, 300][below(4)]!);
  const anyTime = (): number => server.now + 1 + below(random() < 0.3 ? 30 : 1000);
  const setField = (model: Model, key: string): void => {
    const [field, at] = [`f${below(3)}`, random() < 0.2 ? NO_EXPIRY : anyTime()];
    if (run('HSET', key, field, anyValue()).startsWith('-')) return;
    if (at !== NO_EXPIRY) run('HPEXPIREAT', key, at, 'FIELDS', 1, field);
    if (!model.has(key)) model.set(key, { at: NO_EXPIRY, fields: new Map() });
    model.get(key)!.fields.set(field, at);
  };
  const operations: ((model: Model, key: string, old: Times | undefined) => unknown)[] = [
    setField,
    setField,
    (model, key) =>
      run('SET', key, anyValue(), 'PXAT', model.set(key, { at: anyTime(), fields: new Map() }).get(key)!.at),
    (_, key, old) => old && run('PEXPIREAT', key, (old.at = anyTime())),
    (_, key, old) => old && run('APPEND', key, anyValue()),
    (_, key, old) => old && server.db.relocate(server.db.peek(request('GET', key), 1)),
    (model, key, old) => {
      if (old === undefined) return;
      const [to, other] = [anyKey(), 1 - server.session.database];
      const choice = below(5);
      if (choice === 0 && run('PERSIST', key)) old.at = NO_EXPIRY;
      if (choice === 1 && run('UNLINK', key)) model.delete(key);
      if (choice === 2 && run('RENAME', key, to) && model.delete(key)) model.set(to, old);
      if (choice === 3 && run('MOVE', key, other) === ':1\r\n' && model.delete(key)) models[other]!.set(key, old);
      if (choice === 4 && run('COPY', key, to, 'REPLACE') === ':1\r\n') model.set(to, structuredClone(old));
    },
  ];
  // A key in a third database keeps FLUSHDB from resetting the arena, which would hide a leak.
  const keepArena = (): number => {
    run('SELECT', 2);
    run('SET', 'k', 'v');
    return engine.arena.used;
  };
  const emptyBytes = keepArena();

  for (let round = 0; round < 50; round++) {
    for (let step = 0; step < 500; step++) {
      const index = (server.session.database = below(2));
      const key = anyKey();
      operations[below(operations.length)]!(models[index]!, key, models[index]!.get(key));
    }
    if (round % 7 === 0) {
      engine.swap(0, 1);
      models.reverse();
    }
    if (round === 5) {
      engine.flushAll();
      keepArena();
      for (const model of models) model.clear();
    }
    if (round === 35) {
      engine.lazyFree.flushed.takeSlot(engine.database(0), keySlot(Buffer.from('a'), 0, 1));
      for (const key of models[0]!.keys()) if (key.startsWith('{a}')) models[0]!.delete(key);
    }
    engine.lazyFree.work(() => true);
    server.now += round === 42 ? 1e9 : below(30) - 5;
    while (!expiry.run(() => random() < 0.3));
    for (const [index, model] of models.entries()) {
      expireIn(model, server.now);
      compare(engine.database(index), model);
    }
  }
  for (const index of [0, 1]) engine.flushDatabase(index);
  engine.lazyFree.work(() => false);
  expect(engine.arena.used).toBe(emptyBytes);
});

test('a slot with more leaves than leaf numbers takes 5 bytes per entry, can be moved, and finds every entry', () => {
  const arena = new Arena();
  const index = new ExpiryIndex(arena, null);
  const entries = new Int32Array(1_100_000).map(() => arena.alloc(24));
  const setTime = (e: number, at: number): number => (arena.f64[e >>> SEG_SHIFT]![(e & SEG_MASK) + 2] = at);
  const before = arena.used;
  for (const e of entries) {
    setTime(e, 100);
    index.add(7, e);
  }
  expect((arena.used - before) / entries.length).toBeLessThan(5.1);

  let movedBytes = 0;
  const move = (block: number): number => {
    const bytes = arena.capacity(block);
    movedBytes += bytes;
    return arena.realloc(block, bytes, bytes);
  };
  let position = 0;
  do position = index.relocateNodes(7, position, { move });
  while (position !== 0);
  expect(movedBytes).toBe(arena.used - before);

  const early = [2 ** 20 + 40, 500_000, 5].map((p) => entries[p]!);
  for (const e of early) {
    setTime(e, 50);
    index.shortened(7, e);
  }
  const visited: number[] = [];
  const scan = new DueScan((e, slot) => {
    visited.push(e);
    index.remove(slot, e);
  });
  scan.run(index, 50, null, () => false);
  expect(visited).toEqual(early);
  scan.run(index, 100, null, () => false);
  expect([visited.length, index.pop(7), arena.used]).toEqual([entries.length, NONE, before]);
});
