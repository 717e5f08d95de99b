/** Splits a cluster bus packet into named fields with their byte ranges, using the codec's layout tables. */
import {
  FAIL_BODY,
  FLAG,
  GOSSIP_ENTRY,
  GOSSIP_ENTRY_SIZE,
  HEADER,
  HEADER_SIZE,
  type Layout,
  MESSAGE_FLAG,
  MESSAGES,
  PUBLISH_HEAD,
  PUBLISH_HEAD_SIZE,
  UPDATE_BODY,
} from '../../../gossip/bus/packet-layout.js';
import { only, readRecord } from '../../../gossip/bus/record.js';
import { formatRanges, rangesIn } from '../../../slots/slot-set.js';
import { LIGHT_BIT } from '../../../gossip/bus/light-packet.js';
import { headerSizeOf } from '../../../sim/simulation/trace.js';
import type { PacketField } from '../types.js';

/** Replaces node IDs with names. */
export type Readable = (text: string) => string;

/** Reserved fields, which are not shown. */
const UNUSED = new Set(['reserved', 'reservedFlags']);
const LIGHT_HEADER = only(HEADER, 'signature', 'totalLength', 'version', 'type');

export function fieldsOfPacket(bytes: Uint8Array, readable: Readable): PacketField[] {
  if (headerSizeOf(bytes) !== HEADER_SIZE)
    return [...fieldsIn(LIGHT_HEADER, bytes, 0, readable), ...messageFields(bytes, readable)];
  const { type, count } = readRecord(HEADER, bytes, 0);
  const kind = MESSAGES[type]?.[1] ?? 'empty';
  const fields = fieldsIn(HEADER, bytes, 0, readable);
  switch (kind) {
    case 'gossip':
      for (let i = 0; i < count; i++) fields.push(...entryFields(bytes, i, readable));
      return fields;
    case 'fail':
      return [...fields, ...fieldsIn(FAIL_BODY, bytes, HEADER_SIZE, readable)];
    case 'update':
      return [...fields, ...fieldsIn(UPDATE_BODY, bytes, HEADER_SIZE, readable)];
    case 'publish':
      return [...fields, ...messageFields(bytes, readable)];
    default:
      return fields;
  }
}

/**
 * Returns the fields of a gossip entry. Each field name is prefixed with the name of the node that the entry describes.
 */
function entryFields(bytes: Uint8Array, index: number, readable: Readable): PacketField[] {
  const fields = fieldsIn(GOSSIP_ENTRY, bytes, HEADER_SIZE + index * GOSSIP_ENTRY_SIZE, readable);
  return fields.map((field) => ({ ...field, name: `${fields[0]?.value ?? index} ${field.name}` }));
}

function messageFields(bytes: Uint8Array, readable: Readable): PacketField[] {
  const bodyAt = headerSizeOf(bytes);
  const { channelLength, messageLength } = readRecord(PUBLISH_HEAD, bytes, bodyAt);
  const from = bodyAt + PUBLISH_HEAD_SIZE;
  const text = (at: number, length: number) => Buffer.from(bytes.subarray(at, at + length)).toString();
  return [
    ...fieldsIn(PUBLISH_HEAD, bytes, bodyAt, readable),
    { name: 'channel', value: text(from, channelLength), from, length: channelLength },
    {
      name: 'message',
      value: text(from + channelLength, messageLength),
      from: from + channelLength,
      length: messageLength,
    },
  ];
}

function fieldsIn(layout: Layout, bytes: Uint8Array, base: number, readable: Readable): PacketField[] {
  const record = readRecord(layout, bytes, base) as Record<string, number | string | Uint8Array>;
  return layout
    .filter(([, , , name]) => !UNUSED.has(name))
    .map(([offset, , length, name]) => {
      const value = record[name] ?? '';
      return { name, value: readable(formatValue(name, value)), from: base + offset, length };
    });
}

function formatValue(name: string, value: number | string | Uint8Array): string {
  if (typeof value === 'string') return value;
  if (typeof value !== 'number') return formatRanges(rangesIn(value)) || 'none';
  switch (name) {
    case 'type':
      return MESSAGES[value & ~LIGHT_BIT]?.[0] ?? String(value);
    case 'flags':
      return namesIn(FLAG, value);
    case 'messageFlags':
      return namesIn(MESSAGE_FLAG, value);
    case 'clusterState':
      return value === 0 ? 'ok' : 'fail';
    default:
      return String(value);
  }
}

function namesIn(bits: Readonly<Record<string, number>>, value: number): string {
  const names = Object.keys(bits).filter((name) => value & (bits[name] ?? 0));
  return names.join(', ') || 'none';
}
