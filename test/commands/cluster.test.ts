/**
 * Tests the cluster commands against replies recorded from Redis 7.0.15, and in cases that need messages from peers.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { encodePacket, decodePacket, type Packet } from '../../src/gossip/bus/packet-codec.js';
import { FLAG } from '../../src/gossip/bus/packet-layout.js';
import { bitmapOf } from '../../src/slots/slot-set.js';
import { OfflineClusterNode } from './offline-cluster-node.js';

const golden = (file: string): string => {
  return readFileSync(new URL(`../golden/cluster/${file}`, import.meta.url), 'latin1');
};

// biome-ignore format: a table
test.each<[string, string, number]>([
  ['single',  '',             2],
  ['single',  '',             3],
  ['keys',    '',             2],
  ['six',     'six.conf',     2],
  ['six',     'six.conf',     3],
  ['replica', 'replica.conf', 2],
])('cluster commands return the replies recorded from Redis (scenario %s, config "%s", RESP%i)', (name, conf, resp) => {
  const node = new OfflineClusterNode(conf === '' ? '' : golden(conf));
  node.session.resp = resp;
  const rows = golden(`${name}.resp${resp}.txt`).trimEnd().split('\n').map((line) => line.split(' -> ')[0]!);
  const actual = rows.map((request) => `${request} -> ${node.run(request)}`);
  expect(`${actual.join('\n')}\n`).toBe(golden(`${name}.resp${resp}.txt`));
});

const A = 'a'.repeat(40);
const B = 'b'.repeat(40);
const D = 'd'.repeat(40);

/** Returns a PING from node D, which is a replica of node A at replication offset 1234. */
function pingOfReplica(): Packet {
  return {
    type: 'PING',
    sender: {
      port: 23503,
      busPort: 33503,
      plainPort: 0,
      currentEpoch: 6,
      configEpoch: 3,
      replOffset: 1234,
      senderId: D,
      primaryId: A,
      slots: bitmapOf([]),
      ip: '127.0.0.1',
      flags: FLAG.replica,
      clusterState: 0,
      messageFlags: 0,
    },
    body: { kind: 'gossip', entries: [], extensions: [{ kind: 'hostname', hostname: 'delta' }] },
  };
}

describe('after a PING from a replica', () => {
  const node = new OfflineClusterNode(golden('six.conf'));
  const decoded = decodePacket(encodePacket(pingOfReplica()));
  if (!decoded.ok) throw new Error(decoded.malformed.why);
  node.step({ kind: 'LinkAccepted', link: -1, remoteIp: '127.0.0.1', localIp: '127.0.0.1' });
  node.step({ kind: 'Received', link: -1, packet: decoded.packet, byteCount: 2272 });

  test('CLUSTER SLOTS and SHARDS list the replica once it has data', () => {
    const first = '*3 :0 :5460 *4 $9 127.0.0.1 :7000 $40 <me> *0';
    const replica = `*4 $9 127.0.0.1 :23503 $40 ${D} *2 $8 hostname $5 delta`;
    expect(node.run('CLUSTER SLOTS')).toContain(`${first.replace('*3', '*4')} ${replica}`);
    expect(node.run('CLUSTER SHARDS')).toContain('$4 role $7 replica $18 replication-offset :1234 $6 health $6 online');
  });

  test('CLUSTER LINKS returns one map per link', () => {
    const link = `$9 direction $4 from $4 node $40 ${D} $11 create-time :1700000000000 $6 events $2 rw`;
    const buffers = '$21 send-buffer-allocated :42 $16 send-buffer-used :42';
    node.session.resp = 2;
    expect(node.run('CLUSTER LINKS')).toBe(`*1 *12 ${link} ${buffers}`);
    node.session.resp = 3;
    expect(node.run('CLUSTER LINKS')).toBe(`*1 %6 ${link} ${buffers}`);
    node.session.resp = 2;
  });

  test('CLUSTER INFO counts the received message', () => {
    expect(node.run('CLUSTER INFO')).toContain('cluster_stats_messages_ping_received:1\\r\\n');
  });
});

test('CLUSTER GETKEYSINSLOT still lists a local key after CLUSTER SETSLOT NODE names another node as the owner', () => {
  const node = new OfflineClusterNode(golden('six.conf'));
  node.run('SET {5460}x y');
  const slot = Number(node.run('CLUSTER KEYSLOT {5460}x').slice(1));
  node.run(`CLUSTER SETSLOT ${slot} NODE ${B}`);
  expect(node.run(`CLUSTER GETKEYSINSLOT ${slot} 5`)).toBe('*1 $7 {5460}x');
});

test('CLUSTER GETKEYSINSLOT returns up to the requested number of distinct keys', () => {
  const node = new OfflineClusterNode('');
  const keys = Array.from({ length: 100 }, (_, i) => `{tag}${i}`);
  for (const key of keys) node.run(`SET ${key} v`);
  const slot = Number(node.run('CLUSTER KEYSLOT tag').slice(1));
  const listed = (count: number) =>
    node
      .run(`CLUSTER GETKEYSINSLOT ${slot} ${count}`)
      .split(' ')
      .filter((word) => word.startsWith('{'));
  expect(listed(1000).sort()).toEqual([...keys].sort());
  expect(new Set(listed(37)).size).toBe(37);
  expect(node.run(`CLUSTER COUNTKEYSINSLOT ${slot}`)).toBe(':100');
});

test('READONLY, READWRITE and ASKING set the session flags', () => {
  const node = new OfflineClusterNode('');
  const { session } = node;
  const flags = () => [session.readOnly, session.asking];
  node.run('READONLY');
  node.run('ASKING');
  expect(flags()).toEqual([true, true]);
  node.run('READWRITE');
  expect(flags()).toEqual([false, true]);
});

// biome-ignore format: a table
test.each([
  ['',        'CLUSTER FAILOVER',          '-ERR You should send CLUSTER FAILOVER to a replica'],
  ['',        'CLUSTER FAILOVER TAKEOVER', '-ERR You should send CLUSTER FAILOVER to a replica'],
  ['',        'CLUSTER FAILOVER NOW',      '-ERR syntax error'],
  ['',        'CLUSTER FAILOVER FORCE NOW', "-ERR unknown subcommand or wrong number of arguments for 'FAILOVER'. Try CLUSTER HELP."],
  ['replica', 'CLUSTER FAILOVER',          '-ERR Master is down or failed, please use CLUSTER FAILOVER FORCE'],
  ['replica', 'cluster failover force',    '+OK'],
  ['replica', 'CLUSTER FAILOVER TAKEOVER', '+OK'],
])('CLUSTER FAILOVER validates the node role and its options (config "%s", command "%s")', (conf, line, reply) => {
  expect(new OfflineClusterNode(conf === '' ? '' : golden(`${conf}.conf`)).run(line)).toBe(reply);
});

test('CLUSTER HELP lists the subcommands', () => {
  const help = new OfflineClusterNode('').run('CLUSTER HELP');
  for (const name of [
    'ADDSLOTSRANGE',
    'COUNT-FAILURE-REPORTS',
    'SET-CONFIG-EPOCH',
    'SHARDS',
    'LINKS',
    'FAILOVER',
    'HELP',
  ]) {
    expect(help).toContain(`+${name}`);
  }
});
