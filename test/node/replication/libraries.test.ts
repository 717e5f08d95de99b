/** Replication of function libraries, by full sync and in the replication stream. */
import { describe, expect, test } from 'vitest';
import { Libraries } from '../../../src/persistence/functions/libraries.js';
import { FULL_SYNCS, follow, standaloneNodes } from '../../support/replication.js';
import type { PeerNode, TestNetwork } from '../../support/test-network.js';
import { libraryOf } from '../../persistence/functions/samples.js';
import { ServerWithFiles } from '../persistence/server-with-files.js';

const librariesOf = ({ node }: PeerNode): Libraries => node.storage.libraries;
const kept = (one: PeerNode): string[] => [...librariesOf(one).all].map(({ code }) => Buffer.from(code).toString());
const codes = (...names: readonly string[]): string[] => names.map((name) => libraryOf(name).toString());

function keep(one: PeerNode, ...names: readonly string[]): void {
  for (const name of names) librariesOf(one).load(libraryOf(name), 'append');
}

function synced(...conf: readonly string[]): { all: TestNetwork; primary: PeerNode; replica: PeerNode } {
  const all = standaloneNodes(2, ...conf);
  const [primary, replica] = all.nodes as [PeerNode, PeerNode];
  primary.run('SET', 'k', 'v');
  keep(primary, 'a', 'b');
  keep(replica, 'stale');
  follow(replica, primary);
  all.advance(50);
  return { all, primary, replica };
}

/** Propagates a command to the replicas without running it on the primary. */
function say(primary: PeerNode, ...args: readonly string[]): void {
  expect(primary.run('DEBUG', 'REPLICATE', ...args)).toBe('+OK\r\n');
}

describe.each(FULL_SYNCS)('a full sync, %s', (_, conf) => {
  test("replaces the replica's libraries with the primary's", () => {
    const { replica } = synced(...conf);
    expect(kept(replica)).toEqual(codes('a', 'b'));
    expect(replica.run('GET', 'k')).toBe('$1\r\nv\r\n');
  });

  test('a FUNCTION DELETE during the sync reaches the replica through the replication stream', () => {
    const { all, primary, replica } = synced(...conf);
    replica.run('REPLICAOF', 'NO', 'ONE');
    primary.run('SET', 'more', 'v');
    replica.run('SET', 'mine', 'v');
    follow(replica, primary);
    for (let ms = 0; ms < 20 && !primary.node.replication.scheduler.isBusy; ms++) all.advance(1);
    primary.run('FUNCTION', 'DELETE', 'a');
    all.advance(50);
    expect(kept(replica)).toEqual(codes('b'));
  });
});

test('after an aborted full sync, the replica has its old function libraries only if it also has its old keys', () => {
  for (const [load, left] of [
    ['swapdb', 1],
    ['on-empty-db', 0],
  ] as const) {
    const all = standaloneNodes(2, `repl-diskless-load ${load}`, 'key-load-delay 50000');
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    for (let i = 0; i < 100; i++) primary.run('SET', `k${i}`, 'v');
    keep(primary, 'a', 'b');
    keep(replica, 'mine');
    follow(replica, primary);
    for (let ms = 0; ms < 100 && replica.node.replication.loading === null; ms++) all.advance(1);
    expect(replica.node.replication.loading).not.toBe(null);
    replica.run('REPLICAOF', 'NO', 'ONE');
    expect(librariesOf(replica).size).toBe(left);
  }
});

describe('the replication stream', () => {
  test('loads, replaces and deletes libraries', () => {
    const { all, primary, replica } = synced();
    say(primary, 'FUNCTION', 'LOAD', libraryOf('c').toString());
    say(primary, 'function', 'load', 'REPLACE', libraryOf('a', 'new').toString());
    say(primary, 'FUNCTION', 'DELETE', 'b');
    all.advance(10);
    expect(kept(replica)).toEqual([...codes('c'), libraryOf('a', 'new').toString()]);
    say(primary, 'FUNCTION', 'FLUSH', 'ASYNC');
    all.advance(10);
    expect(kept(replica)).toEqual([]);
    expect(replica.log.join('\n')).not.toContain('CRITICAL');
  });

  test('applies FUNCTION LOAD in a transaction only at EXEC', () => {
    const { all, primary, replica } = synced();
    say(primary, 'MULTI');
    say(primary, 'FUNCTION', 'LOAD', libraryOf('c').toString());
    say(primary, 'SET', 'k', 'changed');
    all.advance(10);
    expect(kept(replica)).toEqual(codes('a', 'b'));
    say(primary, 'EXEC');
    all.advance(10);
    expect(kept(replica)).toEqual(codes('a', 'b', 'c'));
    expect(replica.run('GET', 'k')).toBe('$7\r\nchanged\r\n');
  });

  test('propagates FUNCTION RESTORE', () => {
    const { all, primary, replica } = synced();
    const others = new Libraries();
    others.load(libraryOf('a', 'other'), 'append');
    const payload = primary.node.dumps.payloadOfLibraries(others);
    expect(primary.connect().run('FUNCTION', 'RESTORE', payload, 'REPLACE')).toBe('+OK\r\n');
    all.advance(10);
    expect(kept(primary)).toEqual([...codes('b'), libraryOf('a', 'other').toString()]);
    expect(kept(replica)).toEqual(kept(primary));
  });

  test("library changes are written to the replica's AOF", () => {
    const { all, primary, replica } = synced('appendonly yes', 'repl-diskless-sync no');
    all.advance(1500);
    say(primary, 'FUNCTION', 'LOAD', libraryOf('c').toString());
    primary.run('FUNCTION', 'DELETE', 'a');
    all.advance(3000);
    const later = new ServerWithFiles(replica.host.pages, { conf: ['appendonly yes'] });
    later.pass(10);
    expect([...later.node.storage.libraries.all].map(({ name }) => name)).toEqual(['b', 'c']);
  });
});

test('a former primary gets the current libraries back from the promoted replica', () => {
  const { all, primary, replica } = synced();
  say(primary, 'FUNCTION', 'LOAD', libraryOf('c').toString());
  all.advance(10);
  librariesOf(primary).clear(); // simulates a replaced machine
  replica.run('REPLICAOF', 'NO', 'ONE');
  replica.run('SET', 'later', 'v');
  primary.run('SET', 'lost', 'v');
  follow(primary, replica);
  all.advance(50);
  expect(kept(primary)).toEqual(codes('a', 'b', 'c'));
});
