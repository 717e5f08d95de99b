/**
 * Decodes a flight, which is one network transmission (a cluster bus packet, a request or a reply), into a one-line
 * summary and its fields.
 */
import { describeShardMessage, shardMessageIn } from './shard-messages.js';
import { HEADER } from '../../../gossip/bus/packet-layout.js';
import { readRecord } from '../../../gossip/bus/record.js';
import { isPacket } from '../../../sim/simulation/trace.js';
import { CliReader } from '../actions/cli-reader.js';
import type { Flight, FlightKind, PacketField, PacketDetails } from '../types.js';
import { fieldsOfPacket, type Readable } from './bus-fields.js';
import { describeRequests, fieldsOfRequests, requestsIn, textOf } from './request-fields.js';

type Content = Pick<PacketDetails, 'words' | 'fields'>;

export function dissect(flight: Flight, bytes: Uint8Array, readable: Readable): PacketDetails {
  return { ...flight, ...contentOf(flight, bytes, readable), bytes };
}

function contentOf(flight: Flight, bytes: Uint8Array, readable: Readable): Content {
  if (isPacket(bytes)) {
    const fields = fieldsOfPacket(bytes, readable);
    const message = shardMessageIn(bytes);
    return {
      words: message ? readable(describeShardMessage(flight, message)) : summaryOf(flight, bytes, fields),
      fields,
    };
  }
  const requests = flight.look === 'reply' ? null : requestsIn(bytes);
  if (requests !== null) return { words: describeRequests(requests), fields: fieldsOfRequests(requests) };
  const text = readable(replyText(flight, bytes));
  return { words: text, fields: [{ name: 'bytes', value: text, from: 0, length: bytes.length }] };
}

/**
 * Formats client replies as redis-cli does. Data sent between nodes can be a whole RDB file, so such data is truncated.
 */
function replyText(flight: Flight, bytes: Uint8Array): string {
  if (flight.look === 'reply') return new CliReader().read(Buffer.from(bytes)).join('\n');
  const text = Buffer.from(bytes).toString('latin1');
  const isStatus = text.startsWith('+') && text.indexOf('\r\n') === text.length - 2;
  return isStatus ? text.slice(1, -2) : textOf(bytes);
}

function summaryOf({ from, to, look }: Flight, bytes: Uint8Array, fields: readonly PacketField[]): string {
  if (look === 'publish') return `${from} forwards a Pub/Sub message to ${to}`; // it may have a light header
  const { currentEpoch, count } = readRecord(HEADER, bytes, 0);
  const about = fields.find(({ name }) => name === 'nodeId')?.value ?? '';
  const others = count === 1 ? 'one other node' : `${count} other nodes`;
  const summaries: Partial<Record<FlightKind, string>> = {
    ping: `${from} pings ${to}, with gossip about ${others}`,
    pong: `${from} sends a PONG to ${to}, with gossip about ${others}`,
    meet: `${from} asks ${to} to join its cluster`,
    fail: `${from} tells ${to} that ${about} has failed`,
    update: `${from} tells ${to} which slots ${about} owns now`,
    'vote-request': `${from} requests the vote of ${to} in epoch ${currentEpoch}`,
    vote: `${from} votes for ${to} in epoch ${currentEpoch}`,
    'failover-start': `${from} asks ${to} to pause writes for a manual failover`,
  };
  return summaries[look] ?? look;
}
