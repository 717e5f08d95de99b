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
  /**
   * Removes all of the client's subscriptions of the given kind. Sends one confirmation per subscription, or a single
   * confirmation if there were none.
   */
  unsubscribeAll(kind: TopicKind, session: ConnectionSession): void;
  /** Publishes argument 2 to the channel in argument 1 on all nodes. Returns the number of local receivers. */
  publish(request: Request): number;
  /** Like `publish`, for a shard channel. The message stays within the shard. */
  publishToShard(request: Request): number;
  /** Returns all topics of the given kind that have at least one subscriber. */
  topics(kind: TopicKind): Iterable<string>;
  topicCount(kind: TopicKind): number;
  subscriberCount(kind: TopicKind, topic: string): number;
}
