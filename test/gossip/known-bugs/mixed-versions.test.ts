/**
 * Known bug 17: clusters that mix Redis 7.0 and 7.2 (redis #12604, #12832). Heartbeats from 7.2 have extensions that
 * 7.0 does not know:
 *
 *   0 hostname   1 human-readable name   2 forgotten node: 40-digit ID, 8-byte TTL   3 shard ID: 40 digits
 *
 * The shard ID is always present. These tests append such extensions to heartbeats captured from Redis 7.0.15. The
 * simulator scenario `redis-12604` runs a complete mixed cluster.
 */
import { expect, test } from 'vitest';
import { decodePacket, encodePacket, type Packet } from '../../../src/gossip/bus/packet-codec.js';
import { FLAG } from '../../../src/gossip/bus/packet-layout.js';
import { idOf } from '../stage/lone-node.js';
import { agree, follow, SIX, sixNodes, traceOf } from '../stage/fixtures.js';
import { deliver, heartbeatOf } from '../stage/packets.js';
import { decoded, goldenBytes } from '../bus/golden-packets.js';

const SHARD = 'f5de5cc8bc87f66210d34f1017149ebd89e03ad7';
const hexOf = (text: string): string => Buffer.from(text).toString('hex');
const SHARD_ID = `00000030 0003 0000 ${hexOf(SHARD)}`;
const HUMAN_NAME = `00000010 0001 0000 ${hexOf('node-3')}0000`;
const FORGOTTEN = `00000038 0002 0000 ${hexOf('a'.repeat(40))} 000000000000003c`;

const TOTAL_LENGTH_AT = 4;
const EXTENSION_COUNT_AT = 2214;
const MESSAGE_FLAGS_AT = 2253;
const EXTENSIONS = 4;

/** Appends Redis 7.2 extensions to a packet captured from 7.0.15. */
function asLater(golden: string, extensions: readonly string[]): Buffer {
  const tails = extensions.map((hex) => Buffer.from(hex.replaceAll(' ', ''), 'hex'));
  const bytes = Buffer.concat([goldenBytes(golden), ...tails]);
  bytes.writeUInt32BE(bytes.length, TOTAL_LENGTH_AT);
  bytes.writeUInt16BE(bytes.readUInt16BE(EXTENSION_COUNT_AT) + tails.length, EXTENSION_COUNT_AT);
  bytes[MESSAGE_FLAGS_AT] = (bytes[MESSAGE_FLAGS_AT] ?? 0) | EXTENSIONS;
  return bytes;
}

const typesOf = ({ body }: Packet) =>
  body.kind === 'gossip' ? body.extensions.map((one) => (one.kind === 'hostname' ? one.hostname : one.type)) : null;

const HOST_NAME = typesOf(decoded(goldenBytes('ping-with-hostname')))?.[0];

// biome-ignore format: a table
test.each<[string, string, string[], unknown[]]>([
  // sender                        golden packet         appended extensions                decoded extensions
  ['a new node',                   'ping',               [SHARD_ID],                        [3]],
  ['a replica',                    'ping-from-replica',  [SHARD_ID],                        [3]],
  ['a node with a hostname',       'ping-with-hostname', [SHARD_ID],                        [HOST_NAME, 3]],
  ['a node with a hostname and a node name', 'ping-with-hostname', [HUMAN_NAME, SHARD_ID], [HOST_NAME, 1, 3]],
  ['a node that ran FORGET',       'ping-with-suspect',  [FORGOTTEN, SHARD_ID],             [2, 3]],
  ['a node that sends MEET',       'meet',               [HUMAN_NAME, FORGOTTEN, SHARD_ID], [1, 2, 3]],
])('a Redis 7.2 heartbeat from %s round-trips byte for byte', (_, golden, extensions, understood) => {
  const bytes = asLater(golden, extensions);
  const packet = decoded(bytes);
  expect(typesOf(packet)).toEqual(understood);
  expect(Buffer.from(encodePacket(packet))).toEqual(bytes);
  const plain = decoded(goldenBytes(golden));
  expect({ ...packet, body: { ...packet.body, extensions: [] } }).toEqual({
    ...plain,
    sender: { ...plain.sender, messageFlags: packet.sender.messageFlags },
    body: { ...plain.body, extensions: [] },
  });
});

test.each([
  ['one digit short', `0000002f 0003 0000 ${hexOf(SHARD.slice(1))}`, 'extension-length'],
  ['longer than the packet', `00000038 0003 0000 ${hexOf(SHARD)}`, 'extension-outside'],
])('a shard ID extension that is %s is rejected', (_, extension, why) => {
  expect(decodePacket(asLater('ping', [extension]))).toMatchObject({ ok: false, malformed: { why } });
});

test('a shard ID extension in a PING changes no roles and is not copied into the PONG', () => {
  const sim = sixNodes(6);
  const before = JSON.stringify(SIX.map((port) => sim.view(port).nodes.map(({ id, primaryId }) => [id, primaryId])));
  const replica = { flags: FLAG.replica, primaryId: idOf(7001), currentEpoch: 6, configEpoch: 1 };
  const ping = heartbeatOf(7004, 'PING', { ...replica, slots: sim.cluster(7001).slots.bitmapOf(idOf(7001)) });
  if (ping.type !== 'PING') throw new Error('a PING was asked for');
  ping.body.extensions.push({ kind: 'unknown', type: 3, bytes: Buffer.from(SHARD) });
  sim.onStep = (port, effects) => {
    const pongs = effects.flatMap((effect) => (effect.kind === 'Send' ? effect.packet : []));
    for (const pong of pongs) expect([port, typesOf(pong) ?? []]).toEqual([port, []]);
  };
  for (const at of SIX.filter((port) => port !== 7004)) deliver(sim, at, decoded(encodePacket(ping)));
  expect(traceOf(sim)).toContain('7001  Received unknown extension type 3');
  sim.run(3000);
  expect(JSON.stringify(SIX.map((port) => sim.view(port).nodes.map(({ id, primaryId }) => [id, primaryId])))).toBe(
    before,
  );
  follow(sim, 7004, 7002);
  expect(sim.runUntil(() => agree(sim, SIX), 10_000)).toBe(true);
});
