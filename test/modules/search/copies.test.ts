/** A node's copy of a definition must not act on what only another node, or another cluster, could know. */
import { describe, expect, test, vi } from 'vitest';
import { pair } from '../../support/replication.js';
import { decode } from '../../support/resp.mjs';
import { nodeOn, TestHost, TestNode } from '../../support/test-node.js';
import { type PeerNode, TestNetwork } from '../../support/test-network.js';

const SEARCH = 'loadmodule redisearch.so';
const CREATE_TEMPORARY = 'FT.CREATE i TEMPORARY 1 SCHEMA t TEXT';

/** Runs a command, and waits for the shards if it asks them. */
function call(all: TestNetwork, node: PeerNode, line: string) {
  let reply = node.run(...line.split(' '));
  for (let ms = 0; reply === '' && ms < 20_000; ms++) {
    all.advance(1);
    reply = node.take();
  }
  return decode(Buffer.from(reply, 'latin1'));
}

function meet(all: TestNetwork, node: PeerNode, other: PeerNode): void {
  call(all, node, `CLUSTER MEET 127.0.0.1 ${other.port}`);
  all.advance(3000);
}

function clusterNodes(count: number, ...conf: string[]): TestNetwork {
  return new TestNetwork(count, 1, SEARCH, 'cluster-node-timeout 500', 'repl-diskless-sync-delay 0', ...conf);
}

describe('a TEMPORARY index', () => {
  function queryFor(all: TestNetwork, node: PeerNode, ms: number): void {
    for (let i = 0; i < ms; i += 500) {
      call(all, node, 'FT.SEARCH i *');
      all.advance(500);
    }
  }

  function expectNewIdlePeriod(all: TestNetwork, node: PeerNode): void {
    all.advance(700);
    expect(call(all, node, 'EXISTS b')).toBe(1);
    all.advance(2500);
    expect([call(all, node, 'EXISTS b'), call(all, node, 'FT._LIST')]).toEqual([0, []]);
  }

  test('starts a new idle period on a promoted replica', () => {
    const { all, primary, replica } = pair(SEARCH);
    for (const line of [CREATE_TEMPORARY, 'HSET b t x']) call(all, primary, line);
    queryFor(all, primary, 2000);
    call(all, replica, 'REPLICAOF NO ONE');
    expectNewIdlePeriod(all, replica);
  });

  test('starts a new idle period after a failover in a cluster', () => {
    const all = clusterNodes(2);
    const [primary, replica] = all.nodes;
    call(all, primary, 'CLUSTER ADDSLOTSRANGE 0 16383');
    meet(all, replica, primary);
    call(all, replica, `CLUSTER REPLICATE ${primary.text('CLUSTER', 'MYID')}`);
    for (const line of [CREATE_TEMPORARY, 'HSET b t x']) call(all, primary, line);
    queryFor(all, primary, 3000);
    call(all, replica, 'CLUSTER FAILOVER TAKEOVER');
    expectNewIdlePeriod(all, replica);
  });

  test.each(['yes', 'no'])('is not idle while a shard is down (full coverage: %s)', (coverage) => {
    const all = clusterNodes(3, `cluster-require-full-coverage ${coverage}`);
    const [first, second, third] = all.nodes;
    for (const [i, range] of ['0 9999', '10000 11999', '12000 16383'].entries())
      call(all, all.node(i), `CLUSTER ADDSLOTSRANGE ${range}`);
    call(all, third, `CLUSTER MEET 127.0.0.1 ${first.port}`);
    meet(all, second, first);
    for (const line of ['FT.CREATE i TEMPORARY 3 SCHEMA t TEXT', 'HSET b t x']) call(all, first, line);
    third.isUp = false;
    all.breakLinks();
    all.advance(1500);
    queryFor(all, first, 4000);
    third.host.advance(5500);
    third.isUp = true;
    all.advance(2000);
    expect(call(all, first, 'DBSIZE')).toBe(1);
  });

  test('is not idle during CLIENT PAUSE', () => {
    const node = new TestNode(SEARCH);
    const client = node.connect();
    for (const line of [CREATE_TEMPORARY, 'HSET b t x', 'CLIENT PAUSE 2000']) client.cmd(line);
    node.advance(2500);
    expect(client.cmd('DBSIZE')).toBe(':1\r\n');
  });

  test('does not expire on a node whose module is off', () => {
    const node = new TestNode();
    const client = node.connect();
    const source = new TestNode(SEARCH);
    source.connect().cmd(CREATE_TEMPORARY);
    for (const record of source.node.runningModules.auxRecords()) node.node.runningModules.loadAux(record);
    client.cmd('HSET b t x');
    node.advance(2000);
    expect(client.cmd('DBSIZE')).toBe(':1\r\n');
  });
});

describe('a node from another cluster', () => {
  const define = (field: string): string[] => [
    `FT.CREATE i SCHEMA ${field} TEXT`,
    'FT.ALIASADD a i',
    `FT.SYNUPDATE i g ${field} ${field}2`,
    `FT.DICTADD d ${field}`,
  ];

  /** The stranger's definitions are the newer ones. */
  function twoClusters(...conf: string[]) {
    const all = clusterNodes(3, ...conf);
    const [member, stranger, partner] = all.nodes;
    for (const node of [member, stranger]) call(all, node, 'CLUSTER ADDSLOTSRANGE 0 16383');
    meet(all, partner, stranger);
    for (const line of [...define('ours'), 'HSET b ours x']) call(all, member, line);
    all.advance(10);
    for (const line of [...define('theirs'), 'FT.CREATE all TEMPORARY 9 SCHEMA t TEXT']) call(all, stranger, line);
    const stateOf = (node: PeerNode) =>
      ['FT._LIST', 'FT.SYNDUMP a', 'FT.DICTDUMP d', 'FT.SEARCH a @ours:x'].map((line) => call(all, node, line));
    return { all, member, stranger, partner, stateOf };
  }

  test.each(
    [
      ['FLUSHALL', 'CLUSTER RESET HARD'],
      ['FLUSHALL', 'CLUSTER RESET SOFT'],
      ['CLUSTER RESET HARD'],
      ['CLUSTER RESET SOFT', 'CLUSTER ADDSLOTS 16383'],
      ['FLUSHALL', 'CLUSTER FLUSHSLOTS', 'CLUSTER FORGET partner'],
      ['CLUSTER FLUSHSLOTS', 'CLUSTER FORGET partner'],
      ['FLUSHALL', 'CLUSTER DELSLOTSRANGE 0 16382', 'CLUSTER FORGET partner'],
    ].map((lines) => [lines]),
  )('changes no definition when it joins after %j', (lines) => {
    const { all, member, stranger, partner, stateOf } = twoClusters();
    const before = stateOf(member);
    partner.isUp = false;
    all.breakLinks();
    for (const line of lines) {
      expect(String(call(all, stranger, line.replace('partner', partner.node.membership!.cluster.myId)))).toBe('OK');
      all.advance(100);
    }
    meet(all, stranger, member);
    expect([stateOf(member), stateOf(stranger)]).toEqual([before, before]);
  });

  test.each([
    ['primary', 'appendonly yes'],
    ['primary', 'save 3600 1'],
    ['replica', 'appendonly yes'],
    ['replica', 'save 3600 1'],
  ])('keeps no definition in its files after CLUSTER RESET: a %s with %s', (role, directive) => {
    const { all, stranger, partner } = twoClusters(directive);
    call(all, partner, `CLUSTER REPLICATE ${stranger.text('CLUSTER', 'MYID')}`);
    all.advance(1500);
    const node = role === 'primary' ? stranger : partner;
    const recordsAfterCrash = (): number => {
      const restarted = nodeOn(Object.assign(new TestHost(), { files: node.host.files }), [SEARCH, directive]);
      restarted.start();
      (restarted.host as TestHost).advance(10);
      return restarted.runningModules.auxRecords().length;
    };
    call(all, node, 'SAVE');
    expect(recordsAfterCrash()).toBe(2);
    call(all, node, 'CLUSTER RESET');
    all.advance(500);
    expect(recordsAfterCrash()).toBe(0);
  });
});

describe('a node whose only neighbor does not know it', () => {
  function halfJoined() {
    const all = clusterNodes(2);
    const [member, newcomer] = all.nodes;
    call(all, member, 'CLUSTER ADDSLOTSRANGE 0 16383');
    meet(all, member, newcomer);
    call(all, member, `CLUSTER FORGET ${newcomer.text('CLUSTER', 'MYID')}`);
    call(all, member, 'FT.CREATE i SCHEMA t TEXT');
    all.breakLinks();
    all.advance(2500);
    return { all, member, newcomer };
  }

  test('gets the definitions within seconds of becoming known', () => {
    const { all, member, newcomer } = halfJoined();
    expect(newcomer.run('FT._LIST')).toBe('*0\r\n');
    meet(all, member, newcomer);
    expect(call(all, newcomer, 'FT._LIST').map(String)).toEqual(['i']);
  });

  test('asks less and less often, but at least once a minute', () => {
    const { all } = halfJoined();
    all.advance(70_000);
    const open = vi.spyOn(all, 'open');
    all.advance(120_000);
    expect(open).toHaveBeenCalledTimes(2);
  });
});

test.each(['FT.INFO i', 'FT.DROPINDEX i', 'FT.ALTER i SCHEMA ADD n NUMERIC', 'FT.PROFILE i SEARCH QUERY *'])(
  '%s checks the prefixes on the shards, if the copy of its own node lacks the index',
  (line) => {
    const all = clusterNodes(2, 'user u on nopass ~app:* +@all');
    const [owner, other] = all.nodes;
    call(all, owner, 'CLUSTER ADDSLOTSRANGE 0 16383');
    meet(all, other, owner);
    call(all, other, 'AUTH u x');
    call(all, owner, 'FT.CREATE i PREFIX 1 secret: SCHEMA t TEXT');
    expect(call(all, other, 'FT._LIST')).toEqual([]);
    expect(String(call(all, other, line))).toContain('NOPERM');
  },
);

test.each([
  ['key', 'PEXPIRE b 500'],
  ['field', 'HPEXPIRE b 500 FIELDS 1 t'],
])('a replica finds an expired %s again when its clock is set back', (_, expire) => {
  const { all, primary, replica } = pair(SEARCH, 'compat redis-8');
  for (const line of ['FT.CREATE i SCHEMA t TEXT', 'HSET b t red other x', expire]) call(all, primary, line);
  all.advance(10);
  const foundAt = (offsetMs: number) => {
    replica.host.wallOffsetMs = offsetMs;
    all.advance(110);
    return [call(all, replica, 'HEXISTS b t'), call(all, replica, 'FT.SEARCH i red NOCONTENT')[0]];
  };
  expect(foundAt(60_000)).toEqual([0, 0]);
  expect(foundAt(0)).toEqual([1, 1]);
});
