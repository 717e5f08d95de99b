/** Pub/Sub across six cluster nodes, in virtual time. redirect.test.ts has the golden replies of single nodes. */
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { PeerNode, TestNetwork } from '../../support/test-network.js';
import type { TestConnection } from '../../support/test-node.js';
import { sixNodes } from '../../support/six-nodes.js';

/** A channel whose slot belongs to node 2. Node 5 is the replica of node 2. */
const CHANNEL = 'foo';
const SLOT = '12182';

/** Shared by the tests that change only subscriptions. */
let sim: TestNetwork;

beforeAll(() => {
  sim = sixNodes(1);
});

function clientAfter(node: PeerNode, ...subscribe: readonly string[]): TestConnection {
  const client = node.connect();
  client.run(...subscribe);
  return client;
}

/** Returns the received messages, each with its parts joined by spaces. */
function messagesOf(client: TestConnection): string[] {
  const messages = client.take().split(/\*(?=\d\r\n\$)/);
  return messages.slice(1).map((text) => {
    const lines = text.split('\r\n').slice(1, -1);
    return lines.filter((line) => !line.startsWith('$')).join(' ');
  });
}

describe('PUBLISH', () => {
  test('reaches channel and pattern subscribers on every node', () => {
    const byChannel = sim.nodes.map((node) => clientAfter(node, 'SUBSCRIBE', 'news'));
    const byPattern = sim.nodes.map((node) => clientAfter(node, 'PSUBSCRIBE', 'n*'));
    expect(sim.node(4).run('PUBLISH', 'news', 'hello')).toBe(':2\r\n');
    sim.advance(10);
    for (const client of byChannel) expect(messagesOf(client)).toEqual(['message news hello']);
    for (const client of byPattern) expect(messagesOf(client)).toEqual(['pmessage n* news hello']);
  });

  test('delivers the messages from one node in order', () => {
    const client = clientAfter(sim.node(0), 'SUBSCRIBE', 'order');
    const texts = Array.from({ length: 50 }, (_, i) => `${i} ${'x'.repeat(i * 100)}`);
    for (const text of texts) sim.node(3).run('PUBLISH', 'order', text);
    sim.advance(20);
    expect(messagesOf(client)).toEqual(texts.map((text) => `message order ${text}`));
  });

  test('is binary-safe', () => {
    const client = clientAfter(sim.node(0), 'SUBSCRIBE', 'a\0\r\n');
    const message = Buffer.from([0, 13, 10, 255, 128]);
    const publisher = sim.node(1).connect();
    publisher.run('PUBLISH', 'a\0\r\n', message);
    sim.advance(10);
    expect(client.take()).toBe(`*3\r\n$7\r\nmessage\r\n$4\r\na\0\r\n\r\n$5\r\n${message.toString('latin1')}\r\n`);
  });

  test('does not reach subscribers of a shard channel with the same name', () => {
    const client = clientAfter(sim.node(2), 'SSUBSCRIBE', 'x');
    sim.node(0).run('PUBLISH', 'x', 'y');
    sim.advance(10);
    expect(messagesOf(client)).toEqual([]);
  });
});

describe('SPUBLISH', () => {
  test('reaches only the shard that owns the channel', () => {
    const [primary, replica] = [sim.node(2), sim.node(5)];
    const [atPrimary, atReplica] = [primary, replica].map((node) => clientAfter(node, 'SSUBSCRIBE', CHANNEL));
    const elsewhere = sim.nodes.map((node) => clientAfter(node, 'PSUBSCRIBE', '*'));
    expect(sim.node(0).run('SSUBSCRIBE', CHANNEL)).toBe(`-MOVED ${SLOT} 127.0.0.1:7002\r\n`);
    expect(sim.node(0).run('SPUBLISH', CHANNEL, 'x')).toBe(`-MOVED ${SLOT} 127.0.0.1:7002\r\n`);
    expect(primary.run('SPUBLISH', CHANNEL, 'one')).toBe(':1\r\n');
    expect(replica.run('SPUBLISH', CHANNEL, 'two')).toBe(':1\r\n');
    sim.advance(10);
    for (const client of [atPrimary, atReplica])
      expect(messagesOf(client as TestConnection).sort()).toEqual(['smessage foo one', 'smessage foo two']);
    for (const client of elsewhere) expect(messagesOf(client)).toEqual([]);
  });
});

describe('when the slot of a shard channel moves to another node', () => {
  beforeEach(() => {
    sim = sixNodes(1);
  });

  const GONE = [`sunsubscribe ${CHANNEL} :0`];

  const subscribers = (): TestConnection[] => [2, 5].map((i) => clientAfter(sim.node(i), 'SSUBSCRIBE', CHANNEL));

  test('moving the slot unsubscribes clients on the primary and on its replica', () => {
    const clients = subscribers();
    const target = sim.node(0).text('CLUSTER', 'MYID');
    sim.node(0).run('CLUSTER', 'SETSLOT', SLOT, 'NODE', target); // replies after its fsync
    expect(sim.node(2).run('CLUSTER', 'SETSLOT', SLOT, 'NODE', target)).toBe('+OK\r\n');
    sim.node(0).run('CLUSTER', 'BUMPEPOCH');
    sim.advance(3000);
    for (const client of clients) {
      expect(messagesOf(client)).toEqual(GONE);
      expect(client.run('PUBSUB', 'SHARDCHANNELS')).toBe('*0\r\n');
    }
  });

  test('DELSLOTS unsubscribes the clients of that node', () => {
    const clients = subscribers();
    sim.node(2).run('CLUSTER', 'DELSLOTS', SLOT);
    expect(clients.map(messagesOf)).toEqual([GONE, []]);
  });

  test('a replica that switches to another primary unsubscribes its clients', () => {
    const [, atReplica] = subscribers();
    sim.node(5).run('CLUSTER', 'REPLICATE', sim.node(0).text('CLUSTER', 'MYID'));
    expect(messagesOf(atReplica as TestConnection)).toEqual(GONE);
  });

  test('a subscription made while the slot is importing is kept when the import ends', () => {
    const [source, target] = [sim.node(2), sim.node(0)];
    target.run('CLUSTER', 'SETSLOT', SLOT, 'IMPORTING', source.text('CLUSTER', 'MYID'));
    const client = target.connect();
    client.run('ASKING');
    client.run('SSUBSCRIBE', CHANNEL);
    target.run('CLUSTER', 'SETSLOT', SLOT, 'NODE', target.text('CLUSTER', 'MYID'));
    sim.advance(1); // the reply waits until the new epoch is persisted
    target.take();
    expect(target.run('SPUBLISH', CHANNEL, 'x')).toBe(':1\r\n');
    expect(messagesOf(client)).toEqual(['smessage foo x']);
  });

  test('channels in other slots stay subscribed', () => {
    const client = clientAfter(sim.node(2), 'SSUBSCRIBE', CHANNEL, `{${CHANNEL}}b`);
    client.run('SSUBSCRIBE', 'x');
    client.run('SUBSCRIBE', 'plain');
    sim.node(2).run('CLUSTER', 'DELSLOTS', SLOT);
    expect(messagesOf(client).slice(-2)).toEqual(['sunsubscribe foo :2', 'sunsubscribe {foo}b :1']);
    expect(client.run('SUNSUBSCRIBE')).toBe('*3\r\n$12\r\nsunsubscribe\r\n$1\r\nx\r\n:0\r\n');
  });

  test("the slot's keys are deleted without notifications, as in Redis 7.0.15, but WATCH detects the deletion", () => {
    const [source, target] = [sim.node(2), sim.node(0)];
    source.run('CONFIG', 'SET', 'notify-keyspace-events', 'KEA');
    source.run('SET', CHANNEL, 'v');
    const subscriber = clientAfter(source, 'PSUBSCRIBE', '*');
    const watcher = clientAfter(source, 'WATCH', CHANNEL);
    target.run('CLUSTER', 'SETSLOT', SLOT, 'NODE', target.text('CLUSTER', 'MYID'));
    target.run('CLUSTER', 'BUMPEPOCH');
    sim.advance(3000);
    expect(source.run('DBSIZE')).toBe(':0\r\n');
    expect(messagesOf(subscriber)).toEqual([]);
    watcher.run('MULTI');
    expect(watcher.run('EXEC')).toBe('*-1\r\n');
  });
});

// Redis 7.0.15, Valkey 9.1 and Redis 8.8 gave these answers. Node 4 becomes a second replica of node 2.
describe.each(['redis-7.0', 'valkey-9', 'redis-8'])('shard subscriptions after a role change in %s', (profile) => {
  const GONE = `sunsubscribe ${CHANNEL} :0`;
  const promoted = profile === 'redis-7.0' ? '' : GONE;

  /** The subscribers of the primary, of its replica and of the other replica. */
  function subscribers(): TestConnection[] {
    sim = sixNodes(1, `compat ${profile}`);
    sim.node(4).run('CLUSTER', 'REPLICATE', sim.node(2).text('CLUSTER', 'MYID'));
    sim.advance(6000);
    return [2, 5, 4].map((i) => clientAfter(sim.node(i), 'SSUBSCRIBE', CHANNEL));
  }

  function messagesAfter(clients: readonly TestConnection[], node: number, command: string): string[] {
    sim.node(node).run(...command.split(' '));
    sim.advance(3000);
    return clients.map((client) => messagesOf(client).join());
  }

  test.each(['', ' FORCE', ' TAKEOVER'])('CLUSTER FAILOVER%s', (option) => {
    const clients = subscribers();
    expect(messagesAfter(clients, 5, `CLUSTER FAILOVER${option}`)).toEqual([GONE, promoted, GONE]);
    const message = promoted === '' ? `smessage ${CHANNEL} x` : '';
    expect(messagesAfter(clients, 5, `SPUBLISH ${CHANNEL} x`)).toEqual(['', message, '']);
    expect(messagesAfter(clients, 2, 'CLUSTER FAILOVER TAKEOVER')).toEqual(['', promoted === '' ? GONE : '', '']);
  });

  test('CLUSTER RESET on a replica', () => {
    expect(messagesAfter(subscribers(), 5, 'CLUSTER RESET')).toEqual(['', promoted, '']);
  });

  test('CLUSTER RESET on the primary', () => {
    expect(messagesAfter(subscribers(), 2, 'CLUSTER RESET')[0]).toBe(GONE);
  });

  test.runIf(profile === 'valkey-9')('CLUSTER REPLICATE NO ONE', () => {
    expect(messagesAfter(subscribers(), 5, 'CLUSTER REPLICATE NO ONE')).toEqual(['', '', '']);
    expect(sim.node(5).text('INFO', 'replication')).toContain('role:master');
  });
});
