/** Describes the MODULE packets of `durability quorum`. */
import { HEADER_SIZE, MODULE_HEAD_SIZE } from '../../../gossip/bus/packet-layout.js';
import { type Message, parseMessage } from '../../../gossip/durable/codec.js';
import { typeNumberOf } from '../../../gossip/bus/packet-codec.js';
import { MESSAGES } from '../../../gossip/bus/packet-layout.js';
import type { Flight, FlightKind } from '../types.js';

export const SHARD_LOOKS: Readonly<Record<Message['kind'], FlightKind>> = {
  status: 'shard-status',
  record: 'shard-record',
  ask: 'vote-request',
  vote: 'vote',
};

/** Returns null for another kind of packet. */
export function shardMessageIn(packet: Uint8Array): Message | null {
  if (MESSAGES[typeNumberOf(packet)]?.[0] !== 'MODULE') return null;
  return parseMessage(Buffer.from(packet.subarray(HEADER_SIZE + MODULE_HEAD_SIZE)).toString('latin1'));
}

export function describeShardMessage({ from, to }: Flight, message: Message): string {
  switch (message.kind) {
    case 'status':
      return `${from} tells ${to} which shard records it has stored`;
    case 'record': {
      const { term, primary, inSync } = message.record;
      const contents = `term ${term}, primary ${primary}, in sync ${inSync.map(({ node }) => node).join(' and ')}`;
      return `${from} sends ${to} a ${message.isCommitted ? 'committed' : 'new'} shard record: ${contents}`;
    }
    case 'ask':
      return `${from} requests the ${message.isPreVote ? 'pre-vote' : 'vote'} of ${to} in term ${message.term}`;
    case 'vote':
      return `${from} ${message.isPreVote ? 'would vote' : 'votes'} for ${to} in term ${message.term}`;
  }
}
