/** The cost and the fairness of expiry, eviction and RANDOMKEY do not depend on the slots of the keys. */
import { expect, test, vi } from 'vitest';
import { PROFILES } from '../../src/base/profiles.js';
import { ImportingSlots } from '../../src/keyspace/importing-slots.js';
import { Eviction, type Policy } from '../../src/keyspace/maintenance/eviction.js';
import { Expiry } from '../../src/keyspace/maintenance/expiry.js';
import { ReplicaExpiry } from '../../src/node/key-events/replica-expiry.js';
import { EVENT } from '../../src/keyspace/events.js';
import { keySlot } from '../../src/slots/key-slot.js';
import { CommandRunner } from '../support/command-runner.js';

const TAG_SLOT = keySlot(Buffer.from('tag'), 0, 3);

function setKeys(server: CommandRunner, prefix: string, count: number, ...options: string[]): void {
  for (let i = 0; i < count; i++) server.run('SET', `${prefix}${i}`, 'v', ...options);
}

/** Counts how often `action` resolves an arena address. */
function stepsOf({ engine: { arena } }: CommandRunner, action: () => void): number {
  let steps = 0;
  const get = (segments: object, index: string): unknown => {
    steps++;
    return Reflect.get(segments, index);
  };
  const { i32, f64 } = arena;
  Object.assign(arena, { i32: new Proxy(i32, { get }), f64: new Proxy(f64, { get }) });
  action();
  Object.assign(arena, { i32, f64 });
  return steps;
}

function evict(server: CommandRunner, policy: Policy, count: number): void {
  const eviction = new Eviction(server.engine);
  eviction.policy = policy;
  for (let i = 0; i < count; i++) eviction.evictOne(false);
}

test.for([
  ['SET', 'session:'],
  ['SET', '{tag}'],
  ['HSETEX', 'session:'],
  ['HSETEX', '{tag}'],
] as const)('one run expires the few due keys of %s among many named %s, in few steps', ([command, prefix]) => {
  const server = new CommandRunner(1, { profile: PROFILES['valkey-9'] });
  for (let i = 0; i < 10_000; i++) {
    const [key, ms] = i % 1000 === 0 ? [`{tag}due${i}`, '500'] : [`${prefix}${i}`, '3600000'];
    server.run(command, key, ...(command === 'SET' ? ['v', 'PX', ms] : ['PX', ms, 'FIELDS', '1', 'f', 'v']));
  }
  const expiry = new Expiry(server.engine);
  server.now += 501;
  expect(stepsOf(server, () => expiry.run(() => false))).toBeLessThan(command === 'SET' ? 1500 : 5000);
  expect(server.db.size).toBe(9990);
  expect(stepsOf(server, () => expiry.run(() => false))).toBeLessThan(150);
});

test('a slot full of expired keys does not delay the other slots', () => {
  const server = new CommandRunner(1);
  setKeys(server, '{tag}', 5000, 'PX', '1');
  setKeys(server, 'other', 50, 'PX', '1');
  server.now += 2;
  const expiry = new Expiry(server.engine);
  for (let slice = 0; slice < 10; slice++) expiry.run(() => true);
  expect(server.db.size).toBeGreaterThan(4600);
  expect(server.db.keysInSlot(TAG_SLOT)).toBe(server.db.size);
});

test('INFO estimates the average TTL and the share of expired keys from all slots', () => {
  const server = new CommandRunner(1);
  setKeys(server, '{tag}', 1000, 'PX', '1001');
  setKeys(server, '{b}', 1000, 'PX', '3001');
  setKeys(server, '{c}', 2000, 'PX', '1');
  server.now++;
  const expiry = new Expiry(server.engine);
  expiry.run(() => false);
  expect([server.db.averageTtlMs, expiry.stalePercent]).toEqual([2000, 2.5]);
});

test("a writable replica expires its own due keys in one tick, and keeps the primary's", () => {
  const server = new CommandRunner(1);
  const expiry = new ReplicaExpiry(server.engine, () => {});
  server.engine.mayExpire = false;
  setKeys(server, 'primary', 100, 'PX', '5');
  for (let i = 0; i < 1000; i++) {
    const key = Buffer.from(`own${i}`);
    server.run('SET', key, 'v', 'PX', i < 50 ? '5' : '5000');
    expiry.onKeyEvent(0, key, 0, key.length, EVENT.expire);
  }
  server.now += 6;
  expiry.expire();
  expect([server.db.size, expiry.size]).toEqual([1050, 950]);
});

test('the volatile policies read no permanent keys', () => {
  const server = new CommandRunner(1);
  setKeys(server, '{tag}', 20_000);
  setKeys(server, '{tag}volatile', 50, 'EX', '100');
  for (const policy of ['volatile-lru', 'volatile-lrm', 'volatile-lfu', 'volatile-ttl', 'volatile-random'] as const)
    expect(stepsOf(server, () => evict(server, policy, 10))).toBeLessThan(1000);
  expect([server.db.size, server.db.volatileCount]).toEqual([20_000, 0]);
});

test.for(['allkeys-lru', 'volatile-lru'] as const)('%s finds the old keys of a small cache in few draws', (policy) => {
  const server = new CommandRunner(1);
  setKeys(server, '{tag}old', 2000, 'EX', '1000');
  server.now += 100_000;
  setKeys(server, 'new', 2000, 'EX', '1000');
  setKeys(server, 'permanent', 1);
  const draws = [vi.spyOn(server.db.volatileKeys, 'locate'), vi.spyOn(server.engine, 'random')];
  evict(server, policy, 1000);
  for (const { mock } of draws) expect(mock.calls.length).toBeLessThan(1000);
  expect(server.db.keysInSlot(TAG_SLOT)).toBeLessThan(1020);
});

test.for([
  ['allkeys-lru', 3000],
  ['allkeys-lru', 12_000],
  ['allkeys-random', 3000],
  ['volatile-lru', 3000],
  ['volatile-random', 12_000],
] as const)('%s evicts equally from %i keys with one tag and as many without', ([policy, count]) => {
  const server = new CommandRunner(1);
  for (let i = 0; i < count; i++) {
    server.now += 1000;
    for (const prefix of ['{tag}', 'plain']) server.run('SET', `${prefix}${i}`, 'v', 'EX', '100000');
  }
  evict(server, policy, count / 4);
  const share = (count - server.db.keysInSlot(TAG_SLOT)) / (count / 4);
  expect(Math.abs(share - 0.5)).toBeLessThan(0.06);
});

test('the keys of an importing slot do not bias RANDOMKEY, are not evicted, and expire after the import', () => {
  const server = new CommandRunner(1);
  const expiry = new Expiry(server.engine);
  setKeys(server, '{tag}', 2000, 'PX', '5');
  setKeys(server, 'visible', 8, 'EX', '100');
  server.engine.importing = new ImportingSlots([TAG_SLOT]);
  const picks = Array.from({ length: 200 }, () => server.run('RANDOMKEY'));
  expect(new Set(picks).size).toBe(8);
  server.now += 6;
  expect(expiry.run(() => false)).toBe(true);
  evict(server, 'allkeys-lru', 4);
  evict(server, 'volatile-ttl', 10);
  expect([server.db.size, server.db.keysInSlot(TAG_SLOT)]).toEqual([2000, 2000]);
  server.engine.importing = null;
  expiry.run(() => false);
  expect(server.db.size).toBe(0);
});
