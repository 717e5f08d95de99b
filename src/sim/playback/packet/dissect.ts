/**
 * Takes a flight apart: what it says in a sentence, and each of its fields with the place in the bytes. Packets of the
 * bus, requests and answers each have their own way to be read.
 */
import { HEADER } from '../../../gossip/bus/packet-layout.js';
import { readRecord } from '../../../gossip/bus/record.js';
import { isPacket } from '../../simulation/trace.js';
import { CliReader } from '../hand/cli-reader.js';
import type { Flight, Look, PacketField, PacketPicture } from '../terms.js';
import { fieldsOfPacket, type Readable } from './bus-fields.js';
import { describeRequests, fieldsOfRequests, requestsIn, textOf } from './request-fields.js';

type Content = Pick<PacketPicture, 'words' | 'fields'>;

export function dissect(flight: Flight, bytes: Uint8Array, readable: Readable): PacketPicture {
  return { ...flight, ...contentOf(flight, bytes, readable), bytes };
}

function contentOf(flight: Flight, bytes: Uint8Array, readable: Readable): Content {
  if (isPacket(bytes)) {
    const fields = fieldsOfPacket(bytes, readable);
    return { words: sentenceOf(flight, bytes, fields), fields };
  }
  const requests = flight.look === 'reply' ? null : requestsIn(bytes);
  if (requests !== null) return { words: describeRequests(requests), fields: fieldsOfRequests(requests) };
  const text = readable(answerIn(flight, bytes));
  return { words: text, fields: [{ name: 'bytes', value: text, from: 0, length: bytes.length }] };
}

/** Answers to clients as redis-cli shows them. Between nodes there are also snapshots, which are long. */
function answerIn(flight: Flight, bytes: Uint8Array): string {
  if (flight.look === 'reply') return new CliReader().read(Buffer.from(bytes)).join('\n');
  const text = Buffer.from(bytes).toString('latin1');
  const isStatus = text.startsWith('+') && text.indexOf('\r\n') === text.length - 2;
  return isStatus ? text.slice(1, -2) : textOf(bytes);
}

function sentenceOf({ from, to, look }: Flight, bytes: Uint8Array, fields: readonly PacketField[]): string {
  const { currentEpoch, count } = readRecord(HEADER, bytes, 0);
  const about = fields.find(({ name }) => name === 'nodeId')?.value ?? '';
  const others = count === 1 ? 'one other node' : `${count} other nodes`;
  const sentences: Partial<Record<Look, string>> = {
    ping: `${from} asks whether ${to} is there, and tells of ${others}`,
    pong: `${from} answers ${to}, and tells of ${others}`,
    meet: `${from} asks ${to} to join its cluster`,
    fail: `${from} tells ${to} that ${about} has failed`,
    publish: `${from} passes a message on to ${to}`,
    update: `${from} tells ${to} what ${about} owns now`,
    'vote-request': `${from} asks ${to} for its vote in epoch ${currentEpoch}`,
    vote: `${from} votes for ${to} in epoch ${currentEpoch}`,
    'failover-start': `${from} asks ${to} to hand over: no writes until it has caught up`,
  };
  return sentences[look] ?? look;
}
