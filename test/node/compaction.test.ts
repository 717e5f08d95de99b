/** When a node compacts its arena, and what that costs. */
import { expect, test, vi } from 'vitest';
import { SEG_BYTES } from '../../src/keyspace/memory/segment-pool.js';
import { TestNode } from '../support/test-node.js';

const VALUE = Buffer.alloc(100_000, 'v');
const KEYS = 800;

/** Fills five segments, and deletes all but one key in 20. `between` may add a key after each of those. */
function sparse(conf: string[] = [], between = (_i: number): string => 'PING') {
  const server = new TestNode('save ""', ...conf);
  const client = server.connect();
  for (let i = 0; i < KEYS; i++) {
    client.run('SET', `k${i}`, VALUE, 'EX', '100000');
    if (i % 20 === 0) expect(client.cmd(between(i))).toMatch(/^[+:]/);
  }
  for (let i = 0; i < KEYS; i++) if (i % 20 !== 0) client.cmd(`DEL k${i}`);
  const { arena, compactor } = server.node.engine;
  const segments = (): number => arena.sharedSegments().length;
  const info = (field: string): number => Number(new RegExp(`\n${field}:(\\d+)`).exec(client.cmd('INFO'))![1]);
  expect(segments()).toBeGreaterThanOrEqual(5);
  return { server, client, arena, compactor, segments, info };
}

const filter = (i: number): string => `BF.RESERVE filter${i} 0.01 80000`;

test('sparse segments are released by default, and INFO counts the work until CONFIG RESETSTAT', () => {
  const { server, client, arena, segments, info } = sparse();
  server.advance(200);
  expect(segments()).toBe(1);
  expect(arena.pool.heldBytes).toBe(SEG_BYTES); // the reserve
  for (let i = 0; i < KEYS; i += 20) expect(client.cmd(`GET k${i}`)).toContain(VALUE.toString());
  const counters = ['hits', 'misses', 'key_hits', 'key_misses'].map((name) => `active_defrag_${name}`);
  expect(counters.map(info)).not.toContain(0);
  expect(info('active_defrag_running')).toBe(0);
  client.cmd('CONFIG RESETSTAT');
  expect(counters.map(info)).toEqual([0, 0, 0, 0]);
});

test.each(['activedefrag no', 'active-defrag-ignore-bytes 100mb'])(
  'with %s, only MEMORY PURGE compacts, and it needs no cron tick',
  (line) => {
    const { server, client, segments } = sparse([line]);
    server.advance(5000);
    expect(segments()).toBe(5);
    client.cmd('MEMORY PURGE');
    server.advance(10);
    expect(segments()).toBe(1);
  },
);

test('a pass is sliced although the clock stands still, and `activedefrag no` ends it', () => {
  const { server, client, arena, info } = sparse(['active-defrag-max-scan-fields 1']);
  server.advance(100);
  expect(info('active_defrag_running')).toBe(25);
  server.host.clockReadMicros = 10_000;
  client.cmd('CONFIG SET activedefrag no');
  server.advance(200);
  expect([info('active_defrag_running'), arena.closed.length]).toEqual([0, 0]);
  expect(arena.sharedSegments().length).toBeGreaterThan(1);
});

test.each([2, 10])('active-defrag-cycle-max %i allows that many steps of 1 ms per tick', (percent) => {
  const { server, compactor } = sparse([`active-defrag-cycle-max ${percent}`, 'active-defrag-max-scan-fields 1']);
  const step = vi.spyOn(compactor, 'step').mockImplementation(() => void server.host.nowMs++);
  server.advance(399);
  expect(step).toHaveBeenCalledTimes(3 * percent);
});

test('segments that module values pin cause three passes, not a loop', () => {
  const { server, compactor } = sparse(['loadmodule redisbloom.so'], filter);
  const begin = vi.spyOn(compactor, 'begin');
  server.advance(600_000);
  expect(begin).toHaveBeenCalledTimes(3);
});

test('a pass that misses a renamed list is repeated', () => {
  const push = (): string => `RPUSH {a}list ${VALUE}`;
  const { server, client, compactor, segments } = sparse(['active-defrag-max-scan-fields 1'], push);
  const begin = vi.spyOn(compactor, 'begin');
  const { walk } = compactor;
  const step = walk.step.bind(walk);
  let keysBefore = 0;
  // Halfway through each walk of the first pass, the list goes from a late slot to an early one.
  vi.spyOn(walk, 'step').mockImplementation((budget) => {
    const isDone = step(budget);
    const keys = walk.keyHits + walk.keyMisses;
    if (isDone) {
      keysBefore = keys;
      client.cmd('RENAME {b}list {a}list');
    } else if (begin.mock.calls.length === 1 && keys - keysBefore === 20) client.cmd('RENAME {a}list {b}list');
    return isDone;
  });
  server.advance(5000);
  expect([client.cmd('LLEN {a}list'), segments()]).toEqual([':40\r\n', 1]);
});

test('pinned segments take the data of a fuller one', () => {
  const fuller = (i: number): string => `SET more${i} ${'v'.repeat(200_000)}`;
  const { server, segments } = sparse(['loadmodule redisbloom.so'], (i) => (i < 600 ? filter(i) : fuller(i)));
  server.advance(5000);
  expect(segments()).toBe(4);
});

test('nothing moves during a snapshot', () => {
  const { server, client, compactor, segments } = sparse();
  const { engine } = server.node;
  const scan = engine.beginSnapshot({} as never);
  client.cmd('MEMORY PURGE');
  server.advance(1000);
  expect(compactor.mover.hits).toBe(0);
  engine.endSnapshot(scan, false);
  server.advance(1000);
  expect(segments()).toBe(1);
});

test.each([
  ['start', 0],
  ['continue', 1],
])('if a pass could not %s during a snapshot, the next MEMORY PURGE needs no cron tick', (_, headStartMs) => {
  const { server, client, segments } = sparse(['active-defrag-max-scan-fields 1']);
  const { engine } = server.node;
  client.cmd('MEMORY PURGE');
  server.advance(headStartMs);
  const scan = engine.beginSnapshot({} as never);
  server.advance(5);
  engine.endSnapshot(scan, true);
  client.cmd('MEMORY PURGE');
  server.advance(50);
  expect(segments()).toBe(1);
});

test.each(['PING', 'FLUSHALL'])('after %s in the middle of a pass, writes reuse the closed segments', (command) => {
  const { server, client, arena, segments } = sparse(['active-defrag-max-scan-fields 1']);
  server.advance(100);
  expect(arena.closed.length).toBeGreaterThan(2);
  client.cmd(command);
  for (let i = 0; i < KEYS; i++) client.run('SET', `k${i}`, VALUE);
  expect(segments()).toBeLessThanOrEqual(6);
  server.advance(1000);
  for (let i = 0; i < KEYS; i++) expect(client.cmd(`GETRANGE k${i} 99998 -1`)).toBe('$2\r\nvv\r\n');
});

test('compaction releases memory while the system refuses more', () => {
  const { server, arena, segments } = sparse();
  arena.pool.canAllocate = () => false;
  server.advance(1000);
  expect(segments()).toBe(1);
});

test('the test mode moves a key after each command, and overwrites its old place', () => {
  const server = new TestNode();
  const client = server.connect();
  const db = server.node.engine.database(0);
  server.node.forceCompaction();
  client.cmd('SET k value EX 100');
  const e = db.volatileKeys.select(0);
  const place = Buffer.from(db.bytes(e).buffer, db.valueOffset(e), 5);
  expect(place.toString()).toBe('value');
  client.cmd('PING');
  expect(place.toString()).not.toBe('value');
  expect(client.cmd('GET k')).toBe('$5\r\nvalue\r\n');
});
