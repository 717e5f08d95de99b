/**
 * Defines the ways in which a packet can be malformed, and the log message for each.
 *
 * In addition to lengths, we validate two things that Redis does not. Numbers above 2^53 are rejected, because
 * JavaScript cannot represent them exactly and an inexact epoch would spread through the cluster. IDs, hostnames and
 * addresses may contain only safe characters, because they are written to line-based formats such as nodes.conf.
 */

import { MESSAGES, type MessageName } from './packet-layout.js';

export type Malformed =
  | { why: 'too-short'; received: number }
  | { why: 'wrong-signature' }
  | { why: 'wrong-version'; version: number }
  | { why: 'unknown-type'; type: number }
  | { why: 'wrong-length'; type: MessageName; stated: number; expected: number }
  | { why: 'entries-outside'; type: MessageName; stated: number; count: number }
  | { why: 'extension-outside'; type: MessageName; stated: number }
  | { why: 'extension-length'; type: MessageName; length: number }
  | { why: 'extension-unterminated'; type: MessageName; extension: number }
  | { why: 'number-too-large'; type: MessageName; field: string }
  | { why: 'bad-text'; type: MessageName; field: string };

/** Returns the log message. */
export function describeMalformed(malformed: Malformed): string {
  if (!('type' in malformed) || malformed.why === 'unknown-type') return describeForeignPacket(malformed);
  const name = MESSAGES.find(([type]) => type === malformed.type)![2];
  switch (malformed.why) {
    case 'wrong-length':
      return `Malformed ${name} packet: it has ${malformed.stated} bytes, and its content needs ${malformed.expected}`;
    case 'entries-outside':
      return `Malformed ${name} packet: ${malformed.count} gossip entries do not fit in its ${malformed.stated} bytes`;
    case 'extension-outside':
      return `Malformed ${name} packet: the extensions do not fit in its ${malformed.stated} bytes`;
    case 'extension-length':
      return `Malformed ${name} packet: an extension has ${malformed.length} bytes, not a multiple of 8`;
    case 'extension-unterminated':
      return `Malformed ${name} packet: the text in extension ${malformed.extension} does not end with NUL`;
    case 'number-too-large':
      return `Malformed ${name} packet: ${malformed.field} above 2^53`;
    case 'bad-text':
      return `Malformed ${name} packet: unusable ${malformed.field}`;
  }
}

type ForeignPacket = Extract<Malformed, { why: 'too-short' | 'wrong-signature' | 'wrong-version' | 'unknown-type' }>;

function describeForeignPacket(malformed: ForeignPacket): string {
  switch (malformed.why) {
    case 'too-short':
    case 'wrong-signature':
      return 'A peer sent bytes that do not start a cluster bus packet.';
    case 'wrong-version':
      return `Received packet of protocol version ${malformed.version}`;
    case 'unknown-type':
      return `Received unknown packet type: ${malformed.type}`;
  }
}

// ── field validation ────────────────────────────────────────────────────────
type Rule = 'safe' | 'id' | 'id-or-none' | 'address';
export type Rules = readonly (readonly [field: string, rule: Rule])[];

// biome-ignore format: a table
export const SENDER_RULES: Rules = [
  ['currentEpoch', 'safe'], ['configEpoch', 'safe'], ['replOffset', 'safe'],
  ['senderId', 'id'], ['primaryId', 'id-or-none'], ['ip', 'address'],
];
export const ENTRY_RULES: Rules = [
  ['nodeId', 'id'],
  ['ip', 'address'],
];
export const FAIL_RULES: Rules = [['nodeId', 'id']];
export const UPDATE_RULES: Rules = [
  ['configEpoch', 'safe'],
  ['nodeId', 'id'],
];

export function faultIn(type: MessageName, record: object, rules: Rules): Malformed | null {
  for (const [field, rule] of rules) {
    const value = (record as Record<string, unknown>)[field];
    // A replication offset of 2^53 would mean nine petabytes of writes, so a larger number is corruption or an attack.
    // It must be rejected, because a node can never lower an epoch that it has adopted.
    if (rule === 'safe' && !Number.isSafeInteger(value)) return { why: 'number-too-large', type, field };
    if (rule !== 'safe' && !isFit(value as string, rule)) return { why: 'bad-text', type, field };
  }
  return null;
}

function isFit(text: string, rule: Exclude<Rule, 'safe'>): boolean {
  switch (rule) {
    case 'id':
      return isNodeId(text);
    case 'id-or-none':
      return text === '' || isNodeId(text);
    case 'address':
      return isAnnouncedIp(text);
  }
}

/**
 * Returns true for 40 lowercase letters or digits. Redis only generates hexadecimal IDs, but it accepts any lowercase
 * letter, so we do too.
 */
export function isNodeId(text: string): boolean {
  if (text.length !== 40) return false;
  for (let i = 0; i < 40; i++) {
    const c = text.charCodeAt(i);
    if (!((c >= 97 && c <= 122) || (c >= 48 && c <= 57))) return false;
  }
  return true;
}

/** Valkey also lets a node announce an address with slashes and bytes above 127. */
export function isAnnouncedIp(text: string): boolean {
  return isAddressText(text) || isAddressText(text.replace(/[/\x80-\xff]/g, ''));
}

/**
 * Returns true if `text` contains only characters that are valid in a hostname or an IP address (including an IPv6
 * zone).
 */
export function isAddressText(text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    const c = text.charCodeAt(i);
    const alphanumeric = (c >= 97 && c <= 122) || (c >= 65 && c <= 90) || (c >= 48 && c <= 57);
    if (!alphanumeric && !'.:-_%'.includes(text[i]!)) return false;
  }
  return true;
}
