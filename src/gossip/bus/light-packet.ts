/**
 * Valkey's light header for pub/sub and module messages. It has 16 bytes instead of 2,256 and does not name the sender,
 * so it is valid only on a link that an ordinary packet has already identified.
 *
 *    │ RCmb │ length u32 │ version u16 │ 0 │ 0x8000 + type u16 │ 0 │ the body of the ordinary packet │
 *
 * Redis has no light header, but sextet nodes use it among themselves in every profile. A node offers it with the flag
 * `readsLight` in its reply to a known node's ping. The offer holds for that link only, because a Redis server may
 * later take the node's place and ID.
 */

import { viewOf } from '../../base/bytes.js';
import type { Malformed } from './malformed.js';
import {
  MESSAGES,
  PROTOCOL_VERSION,
  PUBLISH_HEAD,
  PUBLISH_HEAD_SIZE,
  SIGNATURE_WORD,
  LENGTH_AT,
  TYPE_AT,
  VERSION_AT,
} from './packet-layout.js';
import { copyOf, readRecord } from './record.js';

export const LIGHT_HEADER_SIZE = 16;
/** The bit of the type field that marks a light header. */
export const LIGHT_BIT = 0x8000;

export type MessageType = 'PUBLISH' | 'PUBLISHSHARD';

const PUBLISH = MESSAGES.findIndex(([name]) => name === 'PUBLISH');
const PUBLISHSHARD = MESSAGES.findIndex(([name]) => name === 'PUBLISHSHARD');

interface LightPublish {
  type: MessageType;
  channel: Uint8Array;
  message: Uint8Array;
}

export type LightPacket = LightPublish | { type: 'MODULE' };

/** Writes the header of a packet of `size` bytes. Each 16-bit field is written with the zeros that follow it. */
export function writeLightHeader(view: DataView, at: number, type: MessageType, size: number): void {
  view.setInt32(at, SIGNATURE_WORD);
  view.setUint32(at + LENGTH_AT, size);
  view.setInt32(at + VERSION_AT, PROTOCOL_VERSION << 16);
  view.setInt32(at + TYPE_AT, (LIGHT_BIT | (type === 'PUBLISH' ? PUBLISH : PUBLISHSHARD)) << 16);
}

/** Decodes a complete packet of at least LIGHT_HEADER_SIZE bytes whose type has LIGHT_BIT set. */
export function decodeLightPacket(bytes: Uint8Array): LightPacket | Malformed {
  const view = viewOf(bytes);
  const version = view.getUint16(VERSION_AT);
  if (version !== PROTOCOL_VERSION) return { why: 'wrong-version', version };
  const type = MESSAGES[view.getUint16(TYPE_AT) & ~LIGHT_BIT]?.[0];
  if (type === 'MODULE') return { type };
  if (type !== 'PUBLISH' && type !== 'PUBLISHSHARD') return { why: 'unknown-type', type: view.getUint16(TYPE_AT) };
  const at = LIGHT_HEADER_SIZE + PUBLISH_HEAD_SIZE;
  if (bytes.length < at) return { why: 'wrong-length', type, stated: bytes.length, expected: at };
  const { channelLength, messageLength } = readRecord(PUBLISH_HEAD, bytes, LIGHT_HEADER_SIZE);
  const expected = at + channelLength + messageLength;
  if (bytes.length !== expected) return { why: 'wrong-length', type, stated: bytes.length, expected };
  const channel = copyOf(bytes, at, at + channelLength);
  return { type, channel, message: copyOf(bytes, at + channelLength, expected) };
}
