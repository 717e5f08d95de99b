/** Encodes and decodes the packets of the cluster bus. PROJECT-FORMATS.md has the offsets. */
import { ProtocolError } from './resp.mjs';

/**
 * @typedef {'primary' | 'replica' | 'pfail' | 'fail' | 'myself' | 'handshake' | 'noaddr'} Flag
 * @typedef {{ id: string, ip: string, port: number, busPort: number, flags: Set<Flag> }} GossipEntry
 * @typedef {{ id: string, configEpoch: number, slots: Set<number> }} Claim
 * @typedef {GossipEntry & Claim & { primaryId: string | null }} Member
 *
 * @typedef {object} Packet
 * @property {string} type one of TYPES, or 'OTHER'
 * @property {Member} sender Its `ip` is usually '' in a received packet. Use the link's `remoteIp` then.
 * @property {number} currentEpoch
 * @property {number} [replOffset]
 * @property {GossipEntry[]} [gossip] in PING, PONG and MEET
 * @property {string} [failedId] in FAIL
 * @property {Claim} [update] in UPDATE
 */

export const SLOT_COUNT = 16384;
const TYPES = ['PING', 'PONG', 'MEET', 'FAIL', 'PUBLISH', 'FAILOVER_AUTH_REQUEST', 'FAILOVER_AUTH_ACK', 'UPDATE'];
const HEARTBEATS = TYPES.slice(0, 3);
/** In the order of their bits. */
const FLAGS = ['primary', 'replica', 'pfail', 'fail', 'myself', 'handshake', 'noaddr'];
const HEADER_SIZE = 2256;
const ENTRY_SIZE = 104;

/** @type {(packet: Packet) => Buffer} */
export function encodePacket({ type, sender, currentEpoch, replOffset = 0, gossip = [], failedId, update }) {
  if (!TYPES.includes(type)) throw new TypeError(`${type} is not one of ${TYPES.join(', ')}`);
  const entries = HEARTBEATS.includes(type) ? gossip : [];
  const bytes = Buffer.alloc(HEADER_SIZE + bodySize(type, entries.length));
  bytes.write('RCmb');
  bytes.writeUInt32BE(bytes.length, 4);
  bytes.writeUInt16BE(1, 8);
  bytes.writeUInt16BE(sender.port, 10);
  bytes.writeUInt16BE(TYPES.indexOf(type), 12);
  bytes.writeUInt16BE(entries.length, 14);
  bytes.writeBigUInt64BE(BigInt(currentEpoch), 16);
  bytes.writeBigUInt64BE(BigInt(sender.configEpoch), 24);
  bytes.writeBigUInt64BE(BigInt(replOffset), 32);
  bytes.write(sender.id, 40, 40);
  writeSlots(bytes, 80, sender.slots);
  bytes.write(sender.primaryId ?? '', 2128, 40);
  bytes.writeUInt16BE(sender.busPort, 2248);
  writeFlags(bytes, 2250, sender.flags);

  const body = bytes.subarray(HEADER_SIZE);
  for (const [i, entry] of entries.entries()) {
    const at = i * ENTRY_SIZE;
    body.write(entry.id, at, 40);
    body.write(entry.ip, at + 48, 45);
    body.writeUInt16BE(entry.port, at + 94);
    body.writeUInt16BE(entry.busPort, at + 96);
    writeFlags(body, at + 98, entry.flags);
  }
  if (type === 'FAIL') body.write(failedId);
  if (type === 'UPDATE') {
    body.writeBigUInt64BE(BigInt(update.configEpoch));
    body.write(update.id, 8, 40);
    writeSlots(body, 48, update.slots);
  }
  return bytes;
}

/**
 * Returns the first packet and its size, or null if it is incomplete.
 * @type {(bytes: Buffer) => [Packet, number] | null}
 */
export function decodePacket(bytes) {
  if (bytes.length < 16) return null;
  const size = bytes.readUInt32BE(4);
  const type = TYPES[bytes.readUInt16BE(12)] ?? 'OTHER';
  const count = HEARTBEATS.includes(type) ? bytes.readUInt16BE(14) : 0;
  if (readText(bytes, 0, 4) !== 'RCmb' || size < HEADER_SIZE + bodySize(type, count))
    throw new ProtocolError('not a cluster bus packet');
  if (bytes.length < size) return null;

  const body = bytes.subarray(HEADER_SIZE);
  const sender = {
    id: readText(bytes, 40, 40),
    ip: readText(bytes, 2168, 46),
    port: bytes.readUInt16BE(10),
    busPort: bytes.readUInt16BE(2248),
    flags: readFlags(bytes, 2250),
    primaryId: readText(bytes, 2128, 40) || null,
    configEpoch: readU64(bytes, 24),
    slots: readSlots(bytes, 80),
  };
  sender.flags.delete('myself'); // Every sender sets it, but it is not true for the receiver.
  const gossip = Array.from({ length: count }, (_, i) => readEntry(body.subarray(i * ENTRY_SIZE)));
  const packet = { type, sender, currentEpoch: readU64(bytes, 16), replOffset: readU64(bytes, 32), gossip };
  if (type === 'FAIL') packet.failedId = readText(body, 0, 40);
  if (type === 'UPDATE')
    packet.update = { configEpoch: readU64(body, 0), id: readText(body, 8, 40), slots: readSlots(body, 48) };
  return [packet, size];
}

/** @type {(type: string, count: number) => number} */
const bodySize = (type, count) => ({ FAIL: 40, UPDATE: 2096 })[type] ?? count * ENTRY_SIZE;

/** @type {(bytes: Buffer, at: number, size: number) => string} */
const readText = (bytes, at, size) => bytes.toString('latin1', at, at + size).split('\0')[0];

/** @type {(bytes: Buffer, at: number) => number} */
const readU64 = (bytes, at) => Number(bytes.readBigUInt64BE(at));

/** @type {(bytes: Buffer, at: number) => Set<Flag>} */
const readFlags = (bytes, at) => new Set(FLAGS.filter((_, bit) => bytes.readUInt16BE(at) & (1 << bit)));

/** @type {(bytes: Buffer) => GossipEntry} */
const readEntry = (bytes) => ({
  id: readText(bytes, 0, 40),
  ip: readText(bytes, 48, 46),
  port: bytes.readUInt16BE(94),
  busPort: bytes.readUInt16BE(96),
  flags: readFlags(bytes, 98),
});

/** @type {(bytes: Buffer, at: number) => Set<number>} */
function readSlots(bytes, at) {
  const slots = new Set();
  for (let slot = 0; slot < SLOT_COUNT; slot++) if (bytes[at + (slot >> 3)] & (1 << (slot & 7))) slots.add(slot);
  return slots;
}

/** @type {(bytes: Buffer, at: number, slots: Set<number>) => void} */
function writeSlots(bytes, at, slots) {
  for (const slot of slots) bytes[at + (slot >> 3)] |= 1 << (slot & 7);
}

/** @type {(bytes: Buffer, at: number, flags: Set<Flag>) => void} */
function writeFlags(bytes, at, flags) {
  const bits = FLAGS.reduce((sum, flag, bit) => (flags.has(flag) ? sum | (1 << bit) : sum), 0);
  bytes.writeUInt16BE(bits, at);
}
