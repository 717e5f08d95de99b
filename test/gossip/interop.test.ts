/** Feeds packets captured from a real five-node cluster to the core, which takes the place of one of those nodes. */

import { expect, test } from 'vitest';
import { Cluster } from '../../src/gossip/cluster.js';
import type { ClusterOptions } from '../../src/gossip/cluster-state.js';
import type { NodeId, SavedCluster, SavedNode } from '../../src/gossip/node-table.js';
import type { Packet } from '../../src/gossip/bus/packet-codec.js';
import type { Clocks, Effect } from '../../src/gossip/step.js';
import { goldenPacket } from './bus/golden-packets.js';

const ID = {
  23400: goldenPacket('meet').sender.senderId,
  23401: goldenPacket('ping').sender.senderId,
  23402: goldenPacket('ping-with-hostname').sender.senderId,
  23403: goldenPacket('pong').sender.senderId,
  23404: goldenPacket('auth-request').sender.senderId,
};
type Port = keyof typeof ID;
const PORTS = [23400, 23401, 23402, 23403, 23404] as const;
const SLOTS = { 23400: [0, 5460], 23401: [5461, 10922], 23402: [10923, 16383] } as const;
const EPOCHS = { 23400: 5, 23401: 4, 23402: 2, 23403: 0, 23404: 0 };
const PRIMARY_OF: Partial<Record<Port, Port>> = { 23403: 23400, 23404: 23401 };

function optionsOf(port: Port): ClusterOptions {
  return {
    port,
    plainPort: 0,
    busPort: port + 20,
    announceIp: '',
    hostname: '',
    nodeTimeoutMs: 2000,
    requireFullCoverage: true,
    allowReplicaMigration: true,
    noFailover: false,
    replicaValidityFactor: 10,
    replicaPingPeriodMs: 10_000,
    migrationBarrier: 1,
  };
}

function savedAt(me: Port, failed: Port[]): SavedCluster {
  const nodes = PORTS.map((port): SavedNode => {
    const primary = PRIMARY_OF[port];
    const range = port === 23403 || port === 23404 ? null : SLOTS[port];
    return {
      id: ID[port],
      myself: port === me,
      address: { ip: '127.0.0.1', port, busPort: port + 20, plainPort: 0 },
      hostname: '',
      role: primary ? 'replica' : 'primary',
      primaryId: primary ? ID[primary] : null,
      health: failed.includes(port) ? 'failed' : 'ok',
      noAddress: false,
      noFailover: false,
      pingSentMs: 0,
      pongReceivedMs: 0,
      configEpoch: EPOCHS[port],
      connected: true,
      slots: range ? [{ from: range[0], to: range[1] }] : [],
    };
  });
  return { nodes, currentEpoch: 6, lastVoteEpoch: 0, migrating: [], importing: [] };
}

/** A node that receives golden packets, each on a new inbound link. */
class StandIn {
  readonly cluster: Cluster;
  private links = 0;
  private rngState = 0;
  private readonly clocks: Clocks = { nowMs: 100_000, wallMs: 1_700_000_000_000 };

  constructor(saved: SavedCluster | null, me: Port) {
    this.cluster = new Cluster(
      optionsOf(me),
      saved,
      () => (this.rngState = (this.rngState + 0.381966) % 1),
      this.clocks,
    );
  }

  receive(...names: string[]): Effect[] {
    return names.flatMap((name) => {
      const link = --this.links;
      this.cluster.step({ kind: 'LinkAccepted', link, remoteIp: '127.0.0.1', localIp: '127.0.0.1' }, this.clocks);
      const packet = goldenPacket(name);
      return this.cluster.step({ kind: 'Received', link, packet, byteCount: 0 }, this.clocks);
    });
  }

  /** Brings up the outbound links to all other nodes. */
  connect(): this {
    const effects = this.cluster.step({ kind: 'Tick' }, this.clocks);
    for (const { link } of effects.filter((effect) => effect.kind === 'Connect')) {
      this.cluster.step({ kind: 'LinkUp', link }, this.clocks);
    }
    return this;
  }

  node(id: NodeId) {
    return this.cluster.describeCluster(this.clocks).nodes.find((node) => node.id === id) ?? null;
  }

  reportsAbout(id: NodeId): number | null {
    return this.cluster.failureReportCount(id, this.clocks);
  }
}

function standIn(me: Port, failed: Port[] = []): StandIn {
  return new StandIn(savedAt(me, failed), me).connect();
}

function sent(effects: Effect[]): Packet[] {
  return effects.flatMap((effect) => (effect.kind === 'Send' ? effect.packet : []));
}

function logged(effects: Effect[]): string[] {
  return effects.flatMap((effect) => (effect.kind === 'Log' ? effect.text : []));
}

test('a MEET starts a handshake with a temporary ID and gets a PONG', () => {
  const node = new StandIn(null, 23402);
  expect(sent(node.receive('meet')).map(({ type }) => type)).toEqual(['PONG']);
  const [me, guest] = node.cluster.describeCluster({ nowMs: 0, wallMs: 0 }).nodes;
  expect(me?.address.ip).toBe('127.0.0.1');
  expect(guest).toMatchObject({ inHandshake: true, address: { ip: '127.0.0.1', port: 23400, busPort: 23420 } });
  expect(guest?.id).not.toBe(ID[23400]);
});

test('a hostname extension sets the hostname of the sender', () => {
  const node = standIn(23400);
  node.receive('ping-with-hostname');
  expect(node.node(ID[23402])?.hostname).not.toBe('');
});

test('a PING from a replica tells the receiver which primary the sender replicates', () => {
  const node = standIn(23402);
  node.receive('ping-from-replica');
  expect(node.node(ID[23404])).toMatchObject({ role: 'replica', primaryId: ID[23401], configEpoch: 4 });
});

test('a PFAIL gossip entry adds a failure report, and a FAIL message marks the node as failed', () => {
  const node = standIn(23402);
  node.receive('ping-with-suspect');
  expect(node.reportsAbout(ID[23401])).toBe(1);
  expect(logged(node.receive('fail'))).toContain(`Node ${ID[23400]} announces that ${ID[23401]} has failed`);
  expect(node.node(ID[23401])?.health).toBe('failed');
});

test('a replica of a failed primary gets one vote per epoch', () => {
  const node = standIn(23402, [23401]);
  const effects = node.receive('auth-request');
  expect(effects[0]).toMatchObject({ kind: 'Save', durability: 'durable', state: { lastVoteEpoch: 8 } });
  expect(sent(effects)).toMatchObject([
    { type: 'FAILOVER_AUTH_ACK', sender: { senderId: ID[23402], currentEpoch: 8 } },
  ]);
  expect(sent(node.receive('auth-request'))).toEqual([]);
});

test('a replica of a healthy primary gets a vote only in a manual failover', () => {
  expect(sent(standIn(23402).receive('auth-request'))).toEqual([]);
  expect(sent(standIn(23402).receive('auth-request-forced')).map(({ type }) => type)).toEqual(['FAILOVER_AUTH_ACK']);
});

test('UPDATE moves the slots of the failed primary to the promoted replica', () => {
  const node = standIn(23402, [23401]);
  node.receive('update');
  expect(node.node(ID[23404])).toMatchObject({ role: 'primary', configEpoch: 8, slots: [{ from: 5461, to: 10922 }] });
  expect(node.node(ID[23401])?.slots).toEqual([]);
});

test('after MFSTART, the primary pauses writes and sends no packet until its replication offset is final', () => {
  const node = standIn(23400);
  const effects = node.receive('mfstart');
  expect(effects.map(({ kind }) => kind)).toContain('WritesPaused');
  expect(sent(effects)).toEqual([]);
});

test('the replica of a paused primary requests votes once it has caught up', () => {
  const node = standIn(23403);
  const clocks = { nowMs: 100_000, wallMs: 1_700_000_000_000 };
  node.cluster.step({ kind: 'AdminCommand', command: { name: 'FAILOVER', how: 'agreed' } }, clocks);
  const heard = logged(node.receive('ping-while-paused'));
  expect(heard).toContain('Manual failover: the primary has paused at offset 14');
  const caughtUp = node.cluster.step({ kind: 'Replicated', offset: 14, ageMs: 0, synced: true, keysHeld: 1 }, clocks);
  expect(sent(caughtUp).map(({ type }) => type)).toContain('FAILOVER_AUTH_REQUEST');
});

test('PUBLISH and PUBLISHSHARD messages are delivered, and MODULE messages are ignored', () => {
  const node = standIn(23402);
  const published = node.receive('publish', 'publishshard', 'module').filter((effect) => effect.kind === 'Published');
  expect(published.map(({ channel, sharded }) => [Buffer.from(channel).toString(), sharded])).toEqual([
    ['news', false],
    ['shard-a', true],
  ]);
});

test('a repeated FAILOVER_AUTH_ACK counts as one vote', () => {
  const node = standIn(23403);
  const clocks = { nowMs: 100_000, wallMs: 1_700_000_000_000 };
  // requests votes in epoch 7
  node.cluster.step({ kind: 'AdminCommand', command: { name: 'FAILOVER', how: 'forced' } }, clocks);
  expect(node.receive('auth-ack', 'auth-ack').map(({ kind }) => kind)).not.toContain('RoleChanged');
  expect(node.cluster.explain(clocks)).toContain('Not promoted: this replica has 1 of the 2 votes that it needs.');
});
