/**
 * The node, as far as pub/sub needs it: the way to a client, the way to the other nodes, and the owners of slots.
 *
 * The client that is being served gets messages between its own replies, where they belong, also within the reply to an
 * EXEC, as from redis 7.0. All others get them at the end of the turn, behind their replies. A client that does not
 * read is closed as soon as too much waits for it (client-output-buffer-limit), not only when the turn has ended.
 *
 * While a client's script runs, the output buffer holds the replies that Lua is about to read. Messages for that client
 * wait in the outbox, and `writeQueuedPushes` puts them before the script's reply.
 */
import type { Client } from '../connections/client.js';
import { UNLIMITED_BYTES } from '../connections/clients.js';
import type { Node } from '../node.js';
import type { Reach, Surroundings } from './pubsub.js';
import type { ShardView } from './shard-slots.js';

/** Moves the messages that wait for the client being served into its replies. */
export function writeQueuedPushes({ replyQueue }: Node, client: Client): void {
  if (client.pushed !== null && getsReplies(client)) replyQueue.pushFirst(client);
}

/** False if CLIENT REPLY discards the output of the current command. Push messages must not be discarded with it. */
function getsReplies({ replies }: Client): boolean {
  return replies === 'on' || replies === 'skip-next';
}

export class NodeSurroundings implements Surroundings {
  constructor(private readonly node: Node) {}

  get shard(): ShardView | null {
    const cluster = this.node.membership?.cluster;
    if (cluster === undefined) return null;
    return { ownerOf: (slot) => cluster.slots.ownerOf(slot), shardPrimaryId: cluster.shardPrimaryId };
  }

  deliver(client: Client, message: Buffer): void {
    const { clientEviction, clientLimits, requestHandler, out, replyQueue, scripting } = this.node;
    if (client.closing || client.gone) return;
    const isInline = requestHandler.served === client && scripting.caller !== client && client.pushed === null;
    if (isInline && getsReplies(client)) return out.rawBytes(message);
    replyQueue.push(client, message);
    if (client.pushedBytes > UNLIMITED_BYTES && !clientLimits.mayHold(client, client.waitingBytes)) return;
    clientEviction.update(client);
  }

  spread(channel: Buffer, message: Buffer, reach: Reach): void {
    this.node.membership?.publish(channel, message, reach === 'shard');
  }
}
