/** Messages cross the cluster bus in batches, with the bytes, order and counters of single packets. */
import { describe, expect, test } from 'vitest';
import { BatchBuilder, encodeBatch } from '../../../src/gossip/bus/message-batch.js';
import { MessageRun } from '../../../src/gossip/bus/message-run.js';
import { decodePacket, encodePacket } from '../../../src/gossip/bus/packet-codec.js';
import { HEADER_SIZE, PREFIX_SIZE } from '../../../src/gossip/bus/packet-layout.js';
import { encodeRequest } from '../../../src/resp/reply-reader.js';
import { Request } from '../../../src/resp/request.js';
import { goldenBytes } from '../../gossip/bus/golden-packets.js';
import { type PeerNode, TestNetwork } from '../../support/test-network.js';

const golden = decodePacket(goldenBytes('publish'));
if (!golden.ok) throw new Error('The golden packet is invalid');
const { sender } = golden.packet;

test('a batch with full headers equals its packets encoded one by one', () => {
  const builder = new BatchBuilder(4096);
  const packets = [0, 1, 7, 300].map((length) => {
    const [channel, message] = [Buffer.alloc(length % 5, 'c'), Buffer.alloc(length, 'm')];
    builder.add('PUBLISHSHARD', Request.of('SPUBLISH', channel, message));
    return encodePacket({ type: 'PUBLISHSHARD', sender, body: { kind: 'publish', channel, message } });
  });
  expect(Buffer.concat(packets).equals(encodeBatch(builder.take(), sender))).toBe(true);
});

test.each([
  ['light', null, 16],
  ['full', sender, HEADER_SIZE],
])('a run of %s packets ends at any change in the header or the lengths', (_, from, headerSize) => {
  const packetOf = (text: string) =>
    encodeBatch(BatchBuilder.single('PUBLISH', Request.of('PUBLISH', 'c', text)), from);
  const run = new MessageRun(packetOf('first'), headerSize);
  const next = packetOf('the second');
  expect([run.includes(next), run.includes(next.subarray(0, headerSize))]).toEqual([true, false]);
  const accepted: number[] = [];
  for (let at = PREFIX_SIZE; at < headerSize + 8; at++) {
    next[at]! ^= 0x80;
    if (run.includes(next)) accepted.push(at);
    next[at]! ^= 0x80;
  }
  expect(accepted).toEqual([]);
});

describe.each(['redis-7.0', 'valkey-9', 'redis-8'])('%s', (profile) => {
  /** Node `b` has no slots, so it also receives the shard messages of `a`. */
  function twoNodes() {
    const network = new TestNetwork(2, 1, `compat ${profile}`);
    const [a, b] = [network.node(0), network.node(1)];
    a.run('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
    a.run('CLUSTER', 'MEET', '127.0.0.1', `${b.port}`);
    network.advance(2500);
    return { network, a, b };
  }

  test.each([2, 2 << 20])('a message of %i bytes arrives as soon as two nodes know each other', (length) => {
    const network = new TestNetwork(2, 1, `compat ${profile}`);
    const [a, b] = [network.node(0), network.node(1)];
    const subscriber = b.connect();
    subscriber.cmd('SUBSCRIBE ch');
    a.run('CLUSTER', 'MEET', '127.0.0.1', `${b.port}`);
    const knows = (node: PeerNode, other: PeerNode) =>
      node.node.membership!.cluster.node(other.node.membership!.cluster.myId) !== null;
    for (let ms = 0; ms < 2500 && !(knows(a, b) && knows(b, a)); ms++) network.advance(1);
    a.run('PUBLISH', 'ch', 'x'.repeat(length));
    network.advance(50);
    expect(subscriber.take().slice(0, 40)).toContain(`ch\r\n$${length}\r\nxx`);
  });

  function pipeline(node: PeerNode, commands: readonly string[][]): string {
    const client = node.connect();
    client.send(Buffer.concat(commands.map((command) => encodeRequest(command))));
    return client.take();
  }

  test('pipelined messages of both types and all sizes arrive in order and are counted', () => {
    const { network, a, b } = twoNodes();
    b.run('CLUSTER', 'REPLICATE', a.text('CLUSTER', 'MYID'));
    network.advance(200);
    const subscriber = b.connect();
    subscriber.run('SUBSCRIBE', 'a channel with a long name');
    subscriber.run('SSUBSCRIBE', 'shard');
    const sizes = [0, 1, 10, 20_000, 20_000, 3, 40_000, 5, 5, 300];
    const commands = Array.from({ length: 30 }, (_, i) => [
      ...(i % 6 < 4 ? ['PUBLISH', 'a channel with a long name'] : ['SPUBLISH', 'shard']),
      String(i % 10).repeat(sizes[i % sizes.length]!),
    ]);
    pipeline(a, commands);
    network.advance(5);
    const frames = commands.map(([name, ...rest]) =>
      encodeRequest([name === 'PUBLISH' ? 'message' : 'smessage', ...rest]),
    );
    expect(subscriber.take()).toBe(Buffer.concat(frames).toString('latin1'));
    expect(a.text('CLUSTER', 'INFO')).toMatch(/_publish_sent:20\r.*_publishshard_sent:10\r/s);
    expect(b.text('CLUSTER', 'INFO')).toMatch(/_publish_received:20\r.*_publishshard_received:10\r/s);
    const [sent, received] = [a.node.membership!.cluster.view.sentBytes, b.node.membership!.cluster.view.receivedBytes];
    expect([received[4], received[10]]).toEqual([sent[4], sent[10]]);
  });

  test('sextet nodes use the light header among themselves', () => {
    const { network, a, b } = twoNodes();
    a.run('PUBLISH', 'ch', 'hi');
    network.advance(5);
    expect(b.node.membership!.cluster.view.receivedBytes[4]).toBe(28);
  });

  test('CLUSTER INFO counts the messages before it in the same pipeline', () => {
    const publish = ['PUBLISH', 'c', 'm'];
    expect(pipeline(twoNodes().a, [publish, publish, ['CLUSTER', 'INFO']])).toContain('_publish_sent:2\r');
  });

  test('a message is sent before a later command closes its link', () => {
    const { network, a, b } = twoNodes();
    pipeline(a, [
      ['PUBLISH', 'c', 'm'],
      ['CLUSTER', 'FORGET', b.text('CLUSTER', 'MYID')],
    ]);
    network.advance(5);
    expect(a.text('CLUSTER', 'INFO')).toContain('_publish_sent:1\r');
  });
});
