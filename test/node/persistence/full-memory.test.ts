/**
 * Loading a dataset that does not fit in memory, from disk or from the primary. The error is logged, and no partial
 * data is served.
 */
import { expect, test } from 'vitest';
import { expectSame, FULL_SYNCS, follow, standaloneNodes } from '../../support/replication.js';
import { TestNode, nodeOn, TestHost } from '../../support/test-node.js';
import type { PeerNode } from '../../support/test-network.js';

const CAUSE = /out of memory after \d+ MiB of keys: the operating system refused to allocate more memory/;
const VALUE = 'v'.repeat(100_000);
/** Enough keys to exceed the first arena segment. */
const KEYS = 9;

test.each([['save 3600 1'], ['appendonly yes']])('startup with %s logs the out-of-memory error and exits', (conf) => {
  const before = new TestNode(conf);
  const client = before.connect();
  for (let i = 0; i < KEYS; i++) client.run('SET', `k${i}`, VALUE);
  if (conf.startsWith('save')) expect(client.cmd('SAVE')).toBe('+OK\r\n');
  before.advance(100);
  const host = new TestHost();
  for (const [path, bytes] of before.host.pages) host.pages.set(path, bytes);
  const node = nodeOn(host, [conf]);
  const exits: number[] = [];
  node.machine = { block: () => {}, crash: () => {}, cleanUp: () => {}, exit: (code) => void exits.push(code) };
  node.engine.arena.pool.canAllocate = () => false;
  node.start();
  host.advance(1000);
  expect(exits).toEqual([1]);
  expect(host.lines.filter((line) => CAUSE.test(line))).toHaveLength(1);
});

test.each([FULL_SYNCS[1], FULL_SYNCS[3]])('a full sync (%s) logs the out-of-memory error and is retried', (_, conf) => {
  const all = standaloneNodes(2, ...conf);
  const [primary, replica] = all.nodes as [PeerNode, PeerNode];
  for (let i = 0; i < KEYS; i++) primary.run('SET', `k${i}`, VALUE);
  const { pool } = replica.node.engine.arena;
  const { canAllocate } = pool;
  pool.canAllocate = () => false;
  follow(replica, primary);
  all.advance(300);
  expect(replica.log.some((line) => CAUSE.test(line))).toBe(true);
  expect(replica.run('DBSIZE')).toBe(':0\r\n');
  pool.canAllocate = canAllocate;
  all.advance(3500);
  expectSame(primary, replica);
});
