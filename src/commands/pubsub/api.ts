/**
 * The node interface for the Pub/Sub commands.
 *
 *   channel   SUBSCRIBE     an exact name; messages reach the whole cluster
 *   pattern   PSUBSCRIBE    a glob pattern over channel names
 *   shard     SSUBSCRIBE    an exact name; messages stay in the shard that owns its slot
 *
 * A topic is a channel, pattern or shard channel, stored as a latin1 byte string.
 */
import type { Request } from '../../resp/request.js';
import type { ConnectionSession } from '../handler.js';

export type TopicKind = 'channel' | 'pattern' | 'shard';

export interface PubSubApi {
  /** Subscribes the client and sends a confirmation, even under CLIENT REPLY OFF. */
  subscribe(kind: TopicKind, topic: string, session: ConnectionSession): void;
  /** Unsubscribes the client and sends a confirmation, even if it was not subscribed. */
  unsubscribe(kind: TopicKind, topic: string, session: ConnectionSession): void;
  /** Removes all subscriptions of a kind. Sends one confirmation for each, or a single one if there were none. */
  unsubscribeAll(kind: TopicKind, session: ConnectionSession): void;
  /** Publishes argument 2 to the channel in argument 1 on all nodes. Returns the number of local receivers. */
  publish(request: Request): number;
  /** Like `publish`, for a shard channel. The message stays within the shard. */
  publishToShard(request: Request): number;
  /** All topics that have a subscriber. */
  topics(kind: TopicKind): Iterable<string>;
  topicCount(kind: TopicKind): number;
  subscriberCount(kind: TopicKind, topic: string): number;
}
