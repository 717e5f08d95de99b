/**
 * Encodes and decodes cluster bus packets, using the tables in packet-layout.ts.
 *
 *   link ──chunks──▶ PacketSplitter ──whole packets──▶ decodePacket ──▶ Packet
 *   link ◀──────────────── bytes ◀──────────────────── encodePacket ◀── Packet
 *
 * A peer can send anything, so an invalid packet is a value (`Malformed`), not an exception. Every length field is
 * checked against the bytes received, with arithmetic that does not wrap at 2^32.
 *
 * A decoded packet shares no memory with the input.
 */

import type { BodyKindOf, Layout, MessageName, RecordOf } from './packet-layout.js';
import {
  EXTENSION,
  EXTENSION_HEAD,
  EXTENSION_HEAD_SIZE,
  FAIL_BODY,
  FAIL_BODY_SIZE,
  GOSSIP_ENTRY,
  GOSSIP_ENTRY_SIZE,
  HEADER,
  HEADER_SIZE,
  MESSAGE_FLAG,
  MESSAGES,
  MODULE_HEAD,
  MODULE_HEAD_SIZE,
  PREFIX_SIZE,
  PROTOCOL_VERSION,
  PUBLISH_HEAD,
  PUBLISH_HEAD_SIZE,
  SIGNATURE,
  TYPE_AT,
  UPDATE_BODY,
  UPDATE_BODY_SIZE,
} from './packet-layout.js';
import {
  ENTRY_RULES,
  FAIL_RULES,
  faultIn,
  isAddressText,
  type Malformed,
  type Rules,
  SENDER_RULES,
  UPDATE_RULES,
} from './malformed.js';
import { copyOf, only, readRecord, readText, writeRecord, writeText } from './record.js';

export { describeMalformed, isNodeId, type Malformed } from './malformed.js';

/**
 * The header fields that the encoder computes from the message type and body. This includes the `extensions` bit of
 * `messageFlags`.
 */
const ENVELOPE = only(
  HEADER,
  ...(['signature', 'totalLength', 'version', 'type', 'count', 'extensionCount', 'messageFlags'] as const),
);
type Envelope = RecordOf<typeof ENVELOPE>;

/** The header fields that describe the sender. */
const SENDER = only(
  HEADER,
  ...(['port', 'currentEpoch', 'configEpoch', 'replOffset', 'senderId', 'slots', 'primaryId', 'ip'] as const),
  ...(['plainPort', 'busPort', 'flags', 'clusterState', 'messageFlags'] as const),
);
export type Sender = RecordOf<typeof SENDER>;

const ENTRY = only(
  GOSSIP_ENTRY,
  ...(['nodeId', 'pingSentSec', 'pongReceivedSec', 'ip', 'port', 'busPort', 'flags', 'plainPort'] as const),
);
export type GossipEntry = RecordOf<typeof ENTRY>;

/** A heartbeat extension. Unknown types are decoded but not interpreted; they occur in mixed-version clusters. */
export type PingExtension =
  | { kind: 'hostname'; hostname: string }
  | { kind: 'unknown'; type: number; bytes: Uint8Array };

export type Body =
  | { kind: 'gossip'; entries: GossipEntry[]; extensions: PingExtension[] }
  | { kind: 'fail'; nodeId: string }
  | { kind: 'publish'; channel: Uint8Array; message: Uint8Array }
  | { kind: 'empty' }
  | { kind: 'update'; configEpoch: number; nodeId: string; slots: Uint8Array }
  | { kind: 'module'; moduleId: Uint8Array; messageType: number; payload: Uint8Array };

export type BodyOf<T extends MessageName> = Extract<Body, { kind: BodyKindOf<T> }>;

/** One union member per message type, so that `packet.type === 'FAIL'` narrows the type of `packet.body`. */
export type PacketOf<T extends MessageName> = { type: T; sender: Sender; body: BodyOf<T> };
export type Packet = { [T in MessageName]: PacketOf<T> }[MessageName];

export type Decoded = { ok: true; packet: Packet } | { ok: false; malformed: Malformed };

/** Reads the type number of a complete packet without decoding it. */
export function typeNumberOf(packet: Uint8Array): number {
  return ((packet[TYPE_AT] ?? 0) << 8) | (packet[TYPE_AT + 1] ?? 0);
}

/** A decoded body, or the reason why it is invalid. */
type Read = { ok: true; body: Body } | { ok: false; malformed: Malformed };

export function encodePacket({ type, sender, body }: Packet): Uint8Array {
  const packet = new Uint8Array(packetSize(body));
  const extended = body.kind === 'gossip' && body.extensions.length > 0;
  writeRecord(SENDER, packet, 0, sender);
  writeRecord(ENVELOPE, packet, 0, {
    signature: SIGNATURE,
    totalLength: packet.length,
    version: PROTOCOL_VERSION,
    type: MESSAGES.findIndex(([name]) => name === type),
    count: body.kind === 'gossip' ? body.entries.length : 0,
    extensionCount: extended ? body.extensions.length : 0,
    messageFlags: sender.messageFlags | (extended ? MESSAGE_FLAG.extensions : 0),
  });
  writeBody(body, packet);
  return packet;
}

/**
 * Caches the decoded header of the last pub/sub packet. Consecutive headers in a burst differ only in their length
 * field, so the header is decoded just once.
 */
export class LastHeader {
  private readonly bytes = Buffer.alloc(HEADER_SIZE);
  private sender: Sender | null = null;

  senderOf(packet: Uint8Array): Sender | null {
    return this.bytes.compare(packet, PREFIX_SIZE, HEADER_SIZE, PREFIX_SIZE) === 0 ? this.sender : null;
  }

  note(packet: Uint8Array, sender: Sender): void {
    this.bytes.set(packet.subarray(0, HEADER_SIZE));
    this.sender = sender;
  }
}

export function decodePacket(bytes: Uint8Array, last?: LastHeader): Decoded {
  if (bytes.length < HEADER_SIZE) return refuse({ why: 'too-short', received: bytes.length });
  const envelope = readRecord(ENVELOPE, bytes, 0);
  if (envelope.signature !== SIGNATURE) return refuse({ why: 'wrong-signature' });
  if (envelope.version !== PROTOCOL_VERSION) return refuse({ why: 'wrong-version', version: envelope.version });
  const message = MESSAGES[envelope.type];
  if (!message) return refuse({ why: 'unknown-type', type: envelope.type });

  const [type, kind] = message;
  if (envelope.totalLength !== bytes.length) {
    return refuse({ why: 'wrong-length', type, stated: envelope.totalLength, expected: bytes.length });
  }
  const cache = kind === 'publish' ? last : undefined;
  let sender = cache?.senderOf(bytes) ?? null;
  if (sender === null) {
    sender = readRecord(SENDER, bytes, 0);
    const fault = faultIn(type, sender, SENDER_RULES);
    if (fault) return refuse(fault);
    cache?.note(bytes, sender);
  }
  const read = READERS[kind](type, envelope, bytes);
  if (!read.ok) return read;
  return { ok: true, packet: { type, sender, body: read.body } as Packet };
}

// ── bodies: size, encoding, decoding ────────────────────────────────────────
export function packetSize(body: Body): number {
  return HEADER_SIZE + bodySize(body);
}

function bodySize(body: Body): number {
  switch (body.kind) {
    case 'gossip':
      return body.extensions.reduce(
        (size, extension) => size + extensionSize(extension),
        entriesSize(body.entries.length),
      );
    case 'fail':
      return FAIL_BODY_SIZE;
    case 'publish':
      return PUBLISH_HEAD_SIZE + body.channel.length + body.message.length;
    case 'empty':
      return 0;
    case 'update':
      return UPDATE_BODY_SIZE;
    case 'module':
      return MODULE_HEAD_SIZE + body.payload.length;
  }
}

function entriesSize(count: number): number {
  return count * GOSSIP_ENTRY_SIZE;
}

/**
 * Returns an extension's size in bytes, padded to a multiple of eight. The size of a hostname includes the NUL
 * terminator.
 */
function extensionSize(extension: PingExtension): number {
  const length = extension.kind === 'hostname' ? extension.hostname.length + 1 : extension.bytes.length;
  return EXTENSION_HEAD_SIZE + Math.ceil(length / 8) * 8;
}

function writeBody(body: Body, packet: Uint8Array): void {
  const at = HEADER_SIZE;
  switch (body.kind) {
    case 'gossip': {
      for (const [i, entry] of body.entries.entries()) writeRecord(ENTRY, packet, at + entriesSize(i), entry);
      writeExtensions(body.extensions, packet, at + entriesSize(body.entries.length));
      break;
    }
    case 'fail':
      writeRecord(FAIL_BODY, packet, at, body);
      break;
    case 'publish': {
      const { channel, message } = body;
      writeRecord(PUBLISH_HEAD, packet, at, { channelLength: channel.length, messageLength: message.length });
      packet.set(channel, at + PUBLISH_HEAD_SIZE);
      packet.set(message, at + PUBLISH_HEAD_SIZE + channel.length);
      break;
    }
    case 'empty':
      break;
    case 'update':
      writeRecord(UPDATE_BODY, packet, at, body);
      break;
    case 'module': {
      writeRecord(MODULE_HEAD, packet, at, { ...body, payloadLength: body.payload.length });
      packet.set(body.payload, at + MODULE_HEAD_SIZE);
      break;
    }
    default:
      body satisfies never;
  }
}

function writeExtensions(extensions: PingExtension[], packet: Uint8Array, at: number): void {
  for (const extension of extensions) {
    const length = extensionSize(extension);
    const type = extension.kind === 'hostname' ? EXTENSION.hostname : extension.type;
    writeRecord(EXTENSION_HEAD, packet, at, { length, type });
    const content = at + EXTENSION_HEAD_SIZE;
    if (extension.kind === 'hostname') writeText(extension.hostname, packet, content, length - EXTENSION_HEAD_SIZE);
    else packet.set(extension.bytes, content);
    at += length;
  }
}

type Reader = (type: MessageName, envelope: Envelope, bytes: Uint8Array) => Read;

const READERS: Record<Body['kind'], Reader> = {
  gossip: readGossip,
  fail: (type, _, bytes) => {
    if (bytes.length !== HEADER_SIZE + FAIL_BODY_SIZE) return wrongLength(type, bytes, FAIL_BODY_SIZE);
    return checked(type, FAIL_BODY, FAIL_RULES, bytes, (body) => ({ kind: 'fail', ...body }));
  },
  publish: readPublish,
  empty: (type, _, bytes) =>
    bytes.length === HEADER_SIZE ? { ok: true, body: { kind: 'empty' } } : wrongLength(type, bytes, 0),
  update: (type, _, bytes) => {
    if (bytes.length !== HEADER_SIZE + UPDATE_BODY_SIZE) return wrongLength(type, bytes, UPDATE_BODY_SIZE);
    return checked(type, UPDATE_BODY, UPDATE_RULES, bytes, (body) => ({ kind: 'update', ...body }));
  },
  module: readModule,
};

function readGossip(type: MessageName, envelope: Envelope, bytes: Uint8Array): Read {
  const { count } = envelope;
  if (HEADER_SIZE + entriesSize(count) > bytes.length) {
    return refuse({ why: 'entries-outside', type, stated: bytes.length, count });
  }
  const entries: GossipEntry[] = [];
  for (let i = 0; i < count; i++) {
    const entry = readRecord(ENTRY, bytes, HEADER_SIZE + entriesSize(i));
    const fault = faultIn(type, entry, ENTRY_RULES);
    if (fault) return refuse(fault);
    entries.push(entry);
  }
  return readExtensions(type, envelope, bytes, entries);
}

/**
 * Reads the heartbeat extensions. As in Redis, the extension count is used only if the `extensions` flag is set,
 * because older Redis versions do not have the count field.
 */
function readExtensions(type: MessageName, envelope: Envelope, bytes: Uint8Array, entries: GossipEntry[]): Read {
  const extensions: PingExtension[] = [];
  const count = envelope.messageFlags & MESSAGE_FLAG.extensions ? envelope.extensionCount : 0;
  let at = HEADER_SIZE + entriesSize(entries.length);
  for (let i = 0; i < count; i++) {
    const remaining = bytes.length - at;
    if (remaining < EXTENSION_HEAD_SIZE) return refuse({ why: 'extension-outside', type, stated: bytes.length });
    const { length, type: extension } = readRecord(EXTENSION_HEAD, bytes, at);
    if (length < EXTENSION_HEAD_SIZE || length % 8 !== 0) return refuse({ why: 'extension-length', type, length });
    if (remaining < length) return refuse({ why: 'extension-outside', type, stated: bytes.length });
    const content = copyOf(bytes, at + EXTENSION_HEAD_SIZE, at + length);
    if (extension !== EXTENSION.hostname) extensions.push({ kind: 'unknown', type: extension, bytes: content });
    else if (content.at(-1) !== 0) return refuse({ why: 'extension-unterminated', type, extension });
    else extensions.push({ kind: 'hostname', hostname: readText(content, 0, content.length) });
    at += length;
  }
  if (at !== bytes.length) return wrongLength(type, bytes, at - HEADER_SIZE);
  const unfit = extensions.some((extension) => extension.kind === 'hostname' && !isAddressText(extension.hostname));
  if (unfit) return refuse({ why: 'bad-text', type, field: 'hostname' });
  return { ok: true, body: { kind: 'gossip', entries, extensions } };
}

function readPublish(type: MessageName, _: Envelope, bytes: Uint8Array): Read {
  if (bytes.length < HEADER_SIZE + PUBLISH_HEAD_SIZE) return wrongLength(type, bytes, PUBLISH_HEAD_SIZE);
  const { channelLength, messageLength } = readRecord(PUBLISH_HEAD, bytes, HEADER_SIZE);
  const expected = PUBLISH_HEAD_SIZE + channelLength + messageLength;
  if (bytes.length !== HEADER_SIZE + expected) return wrongLength(type, bytes, expected);
  const at = HEADER_SIZE + PUBLISH_HEAD_SIZE;
  const channel = copyOf(bytes, at, at + channelLength);
  return { ok: true, body: { kind: 'publish', channel, message: copyOf(bytes, at + channelLength, bytes.length) } };
}

function readModule(type: MessageName, _: Envelope, bytes: Uint8Array): Read {
  if (bytes.length < HEADER_SIZE + MODULE_HEAD_SIZE) return wrongLength(type, bytes, MODULE_HEAD_SIZE);
  const { moduleId, messageType, payloadLength } = readRecord(MODULE_HEAD, bytes, HEADER_SIZE);
  if (bytes.length !== HEADER_SIZE + MODULE_HEAD_SIZE + payloadLength) {
    return wrongLength(type, bytes, MODULE_HEAD_SIZE + payloadLength);
  }
  const payload = copyOf(bytes, HEADER_SIZE + MODULE_HEAD_SIZE, bytes.length);
  return { ok: true, body: { kind: 'module', moduleId, messageType, payload } };
}

function checked<L extends Layout>(
  type: MessageName,
  layout: L,
  rules: Rules,
  bytes: Uint8Array,
  bodyFrom: (record: RecordOf<L>) => Body,
): Read {
  const record = readRecord(layout, bytes, HEADER_SIZE);
  const fault = faultIn(type, record, rules);
  return fault ? refuse(fault) : { ok: true, body: bodyFrom(record) };
}

function wrongLength(type: MessageName, bytes: Uint8Array, expectedBody: number): { ok: false; malformed: Malformed } {
  return refuse({ why: 'wrong-length', type, stated: bytes.length, expected: HEADER_SIZE + expectedBody });
}

function refuse(malformed: Malformed): { ok: false; malformed: Malformed } {
  return { ok: false, malformed };
}
