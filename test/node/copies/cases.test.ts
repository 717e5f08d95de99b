/** The smallest form of each difference between a primary and a copy that copies.test.ts has found. */
import { expect, test } from 'vitest';
import { pair } from '../../support/replication.js';
import { TestNetwork } from '../../support/test-network.js';
import { TestNode } from '../../support/test-node.js';
import { ServerWithFiles } from '../persistence/server-with-files.js';
import { read } from './readable.js';

const INFO = ['XINFO', 'STREAM', 's', 'FULL'];
const DELIVERED = ['XADD s 1 a 1', 'XADD s 2 a 1', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g c STREAMS s >'];
const WRONG_COUNTER = ['XGROUP SETID s g 1 ENTRIESREAD 2', 'XREADGROUP GROUP g c NOACK STREAMS s >'];

test.each([
  ['redis-7.0', ['XREADGROUP GROUP g c STREAMS s 0', 'XREADGROUP GROUP g c STREAMS s 0']],
  ['redis-8', ['XREADGROUP GROUP g c STREAMS s 0']],
  ['redis-7.0', ['XREADGROUP GROUP g new STREAMS s 0']],
  ['redis-8', WRONG_COUNTER],
  ['redis-8', ['XDEL s 1', 'XACK s g 1', 'XCLAIM s g c 0 1 FORCE JUSTID', 'XNACK s g FAIL IDS 2 1 2 FORCE']],
])('a replica in %s has the same groups after %j', (profile, lines) => {
  const { all, primary, replica } = pair(`compat ${profile}`);
  for (const line of [...DELIVERED, ...lines]) expect(primary.connect().cmd(line)).not.toMatch(/^-/);
  all.advance(10);
  expect(read(replica.connect(), INFO)).toBe(read(primary.connect(), INFO));
});

test.each([
  ['redis-7.0', ['XDEL s 1']],
  ['valkey-9', ['XTRIM s MAXLEN 0']],
  ['redis-7.0', ['XDEL s 2', 'XSETID s 1']],
  ['redis-8', ['XNACK s g FAIL IDS 1 1', 'XDEL s 1']],
  ['redis-8', WRONG_COUNTER],
])('an AOF without a preamble in %s restores a stream after %j', (profile, lines) => {
  const conf = [`compat ${profile}`, 'appendonly yes', 'aof-use-rdb-preamble no'];
  const server = new ServerWithFiles(new Map(), { conf });
  for (const line of [...DELIVERED, ...lines, 'BGREWRITEAOF']) expect(server.cmd(line)).not.toMatch(/^-/);
  server.pass(100);
  expect(server.field('aof_rewrite_in_progress')).toBe('0');
  const restarted = new ServerWithFiles(server.pages, { conf, startMs: 100 });
  restarted.pass(1);
  expect(read(restarted.connect(), INFO)).toBe(read(server.connect(), INFO));
});

test.each(['ON', 'ON BCAST'])('SWAPDB invalidates all keys of a client with CLIENT TRACKING %s', (mode) => {
  const server = new TestNode();
  const reader = server.connect();
  for (const line of ['HELLO 3', `CLIENT TRACKING ${mode}`, 'GET k']) reader.cmd(line);
  server.connect().cmd('SWAPDB 0 1');
  expect(reader.take()).toBe('>2\r\n$10\r\ninvalidate\r\n_\r\n');
});

test('a cluster replica that restarts from its RDB file resumes in the database of the stream', () => {
  const conf = ['compat valkey-9', 'cluster-databases 16', 'repl-diskless-sync-delay 0'];
  const network = new TestNetwork(2, 1, ...conf);
  const primary = network.node(0);
  primary.run('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  primary.run('CLUSTER', 'MEET', '127.0.0.1', String(network.node(1).port));
  network.advance(2100);
  network.node(1).run('CLUSTER', 'REPLICATE', primary.text('CLUSTER', 'MYID'));
  network.advance(100);
  const client = primary.connect();
  for (const line of ['SET k 0', 'SELECT 5', 'SET k 5']) client.cmd(line);
  network.advance(10);
  network.node(1).run('SAVE');
  const replica = network.restart(1, ...conf);
  client.cmd('DEL k');
  network.advance(1500);
  expect(primary.node.replication.scheduler.counts).toMatchObject({ full: 1, partial: 1 });
  expect(replica.text('INFO', 'keyspace').match(/^db\d+/gm)).toEqual(['db0']);
});
