/**
 * The AOF of a replica. It is restarted after a full sync, and then receives the commands from the replication stream.
 */
import { describe, expect, test } from 'vitest';
import { FileError } from '../../../../src/base/host.js';
import { field, follow, standaloneNodes } from '../../../support/replication.js';
import type { PeerNode, TestNetwork } from '../../../support/test-network.js';
import { ServerWithFiles } from '../server-with-files.js';
import { MANIFEST, written } from './aof-server.js';

const text = (node: PeerNode, path: string): string =>
  Buffer.from(node.host.pages.get(path) ?? new Uint8Array(0)).toString('latin1');

/** The contents of the current incremental file. */
function logOf(node: PeerNode): string {
  const names = [...text(node, MANIFEST).matchAll(/file (\S+) seq \d+ type i/g)].map(([, name]) => name);
  return text(node, `appendonlydir/${names.at(-1)}`);
}

const digest = (node: PeerNode): string => node.run('DEBUG', 'DIGEST');
const afterStart = (node: PeerNode): string =>
  new ServerWithFiles(node.host.pages, { conf: ['appendonly yes'] }).cmd('DEBUG DIGEST');

function untilLoading(all: TestNetwork, { node }: PeerNode): void {
  for (let ms = 0; ms < 3000 && node.replication.loading === null; ms++) all.advance(1);
  expect(node.replication.loading).not.toBeNull();
}

function synced(appendfsync: 'no' | 'always' = 'no') {
  const all = standaloneNodes(2, 'appendonly yes', `appendfsync ${appendfsync}`, 'save ""', 'rdb-del-sync-files no');
  const [primary, replica] = all.nodes as [PeerNode, PeerNode];
  primary.run('SET', 'before', '1');
  replica.run('SET', 'stale', '1');
  follow(replica, primary);
  all.advance(1500);
  return { all, primary, replica };
}

describe.each(['SET', 'MULTI'])('the AOF of a replica whose primary writes with %s', (how) => {
  test("restores the primary's data after a restart, and contains no PING, REPLCONF or PUBLISH", () => {
    const { all, primary, replica } = synced();
    expect(afterStart(replica)).toBe(digest(primary));
    if (how === 'MULTI') primary.run('MULTI');
    primary.run('SET', 'during', '1');
    primary.run('INCR', 'n');
    if (how === 'MULTI') primary.run('EXEC');
    primary.run('PUBLISH', 'channel', 'message');
    all.advance(3000);
    expect(digest(replica)).toBe(digest(primary));
    expect(afterStart(replica)).toBe(digest(primary));
    expect(logOf(replica)).toContain('during');
    expect(logOf(replica).includes('MULTI')).toBe(how === 'MULTI');
    for (const word of ['PING', 'REPLCONF', 'PUBLISH']) expect(logOf(replica)).not.toContain(word);
  });
});

test('an expired key is written as DEL to the AOF of both primary and replica', () => {
  const { all, primary, replica } = synced();
  primary.run('SET', 'dies', '1', 'PX', '100');
  all.advance(1000);
  for (const node of [primary, replica]) expect(logOf(node)).toContain('$3\r\nDEL\r\n$4\r\ndies\r\n');
});

test('a scheduled rewrite waits until a full sync has finished loading', () => {
  const all = standaloneNodes(2, 'save ""', 'appendfsync no', 'rdb-key-save-delay 100000', 'key-load-delay 5000');
  const [primary, replica] = all.nodes as [PeerNode, PeerNode];
  for (let i = 0; i < 100; i++) primary.run('SET', `k${i}`, '1');
  primary.run('CONFIG', 'SET', 'rdb-key-save-delay', '0');
  for (let i = 0; i < 100; i++) replica.run('SET', `old${i}`, '1');
  replica.run('BGSAVE');
  expect(replica.run('BGREWRITEAOF')).toMatch('scheduled');
  follow(replica, primary);
  untilLoading(all, replica);
  replica.run('CONFIG', 'SET', 'rdb-key-save-delay', '0');
  all.advance(300);
  expect(replica.node.replication.loading).not.toBeNull();
  expect(field(replica, 'aof_rewrites')).toBe('0');
  all.advance(1500);
  expect(field(replica, 'aof_rewrites')).toBe('1');
  expect(afterStart(replica)).toBe(digest(primary));
});

describe('if the AOF cannot be restarted after a full sync', () => {
  const TRIED = 'warning: The AOF did not restart after the full sync. The next attempt is in 1 s.';

  /** A replica that has just synced and cannot open AOF files. */
  function stuck() {
    const all = standaloneNodes(2, 'appendonly yes', 'appendfsync no', 'save ""');
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    const { files } = replica.host;
    const openForAppend = files.openForAppend.bind(files);
    files.openForAppend = (path, how) => {
      if (path.startsWith('appendonlydir/')) throw new FileError('EACCES', 'Permission denied');
      return openForAppend(path, how);
    };
    const exits: number[] = [];
    replica.node.machine = { ...replica.node.machine, exit: (code) => void exits.push(code) };
    primary.run('SET', 'k', 'v');
    follow(replica, primary);
    all.advance(500);
    const tries = (): number => replica.log.filter((line) => line === TRIED).length;
    return { all, primary, replica, exits, tries, mend: () => void (files.openForAppend = openForAppend) };
  }

  test('the replica tries ten times and then exits', () => {
    const { all, replica, exits, tries } = stuck();
    expect(tries()).toBe(1);
    all.advance(8000);
    expect([tries(), exits]).toEqual([9, []]);
    all.advance(1000);
    expect([tries(), exits]).toEqual([10, [1]]);
    expect(replica.log.at(-1)).toBe(
      'warning: FATAL: every attempt to restart the AOF after the full sync has failed. Exiting now.',
    );
  });

  test('a retry succeeds once the error is gone', () => {
    const { all, primary, replica, exits, tries, mend: repair } = stuck();
    all.advance(3000);
    repair();
    all.advance(10_000);
    expect([tries(), exits]).toEqual([4, []]);
    expect(afterStart(replica)).toBe(digest(primary));
  });

  test('the retries are suspended while a new full sync is loading', () => {
    const { all, primary, replica, exits, mend: repair } = stuck();
    for (let i = 0; i < 300; i++) primary.run('SET', `k${i}`, '1');
    replica.run('CONFIG', 'SET', 'key-load-delay', '10000');
    all.breakLinks();
    primary.run('CONFIG', 'SET', 'repl-backlog-size', '16384');
    primary.run('SET', 'long', 'x'.repeat(100_000)); // overruns the backlog
    untilLoading(all, replica);
    repair();
    all.advance(2000);
    expect(replica.node.replication.loading).not.toBeNull();
    all.advance(4000);
    expect(exits).toEqual([]);
    expect(afterStart(replica)).toBe(digest(primary));
  });
});

test('with appendfsync always, a replica fsyncs before it sends an ACK', () => {
  const { all, primary, replica } = synced('always');
  const steps: string[] = [];
  const { files } = replica.host;
  files.sync = (path) => void steps.push(`sync ${path}`);
  const { connect } = replica.host;
  replica.host.connect = (address, events) => {
    const link = connect.call(replica.host, address, events);
    const write = link.write.bind(link);
    link.write = (bytes) => {
      if (Buffer.from(bytes).includes('ACK')) steps.push('acknowledge');
      write(bytes);
    };
    return link;
  };
  all.breakLinks(); // reconnects through the instrumented link
  all.advance(2900);
  const clients = [primary.connect(), primary.connect()] as const;
  clients[0].run('SET', 'before', '2');
  all.advance(10);
  steps.length = 0;
  for (const [i, line] of ['WAIT 1 0', 'SET k v'].entries()) {
    const client = clients[i]?.client ?? null; // one iteration: SET and GETACK arrive together
    if (client !== null)
      primary.node.received(client, Buffer.from(written(line)).copy(primary.node.requestHandler.readBuffer));
  }
  primary.host.finishIteration();
  all.advance(10);
  expect(clients.map((client) => client.take())).toEqual([':1\r\n', '+OK\r\n']);
  expect(logOf(replica)).toContain(written('SET k v'));
  expect(steps).toEqual([expect.stringMatching(/^sync .*incr\.aof$/), 'acknowledge']);
});

test('a promoted replica keeps appending to its AOF', () => {
  const { all, replica } = synced();
  replica.run('REPLICAOF', 'NO', 'ONE');
  replica.run('SET', 'own', '1');
  all.advance(100);
  expect(logOf(replica)).toContain('own');
  expect(afterStart(replica)).toBe(digest(replica));
});
