/**
 * Pub/Sub on one server: the subscriptions of its clients and the delivery of messages.
 *
 *   PUBLISH ──┬─▶ broadcast ─▶ subscribers of the channel, then of each matching pattern
 *             └─▶ propagate ─▶ other cluster nodes or replicas, which broadcast it themselves
 *
 * Messages keep their order relative to a client's other output. A client therefore gets no message for a topic after
 * the confirmation that it has unsubscribed.
 */
import { Glob } from '../../base/glob.js';
import type { ConnectionSession } from '../../commands/handler.js';
import type { PubSubApi, TopicKind } from '../../commands/pubsub/api.js';
import type { Request } from '../../resp/request.js';
import type { BaseClient } from '../connections/base-client.js';
import { SubscriptionIndex } from './subscription-index.js';
import { confirmation, Frame } from './frames.js';
import { ShardSlots, type ShardView } from './shard-slots.js';

export interface PubSubOwner {
  /** Queues a message after all output written for this client so far, including that of the running command. */
  deliver(client: BaseClient, message: Buffer, isConfirmation?: boolean): void;
  /** Forwards the message of a PUBLISH or SPUBLISH to other servers. */
  propagateMessage(request: Request, scope: MessageScope): void;
  /** Slot ownership information, or null if cluster mode is disabled. */
  readonly shard: ShardView | null;
}

/** Whether a message goes to all nodes or stays within a shard. */
export type MessageScope = 'all' | 'shard';

const SUBSCRIBED: Readonly<Record<TopicKind, string>> = {
  channel: 'subscribe',
  pattern: 'psubscribe',
  shard: 'ssubscribe',
};
const UNSUBSCRIBED: Readonly<Record<TopicKind, string>> = {
  channel: 'unsubscribe',
  pattern: 'punsubscribe',
  shard: 'sunsubscribe',
};
const KINDS: readonly TopicKind[] = ['channel', 'pattern', 'shard'];

export class PubSub implements PubSubApi {
  /** Called with the bytes that a shard message adds to the output of its subscribers. */
  onShardMessage: ((channel: string, bytes: number) => void) | null = null;
  /** True if a channel and the shard channel of the same name get each other's messages. */
  sharesChannels = false;
  private readonly indexes: Readonly<Record<TopicKind, SubscriptionIndex<BaseClient>>> = {
    channel: new SubscriptionIndex(),
    pattern: new SubscriptionIndex(),
    shard: new SubscriptionIndex(),
  };
  /** The compiled form of each subscribed pattern. */
  private readonly globs = new Map<string, Glob>();
  private readonly slots = new ShardSlots();

  constructor(private readonly owner: PubSubOwner) {}

  /** The number of channels, patterns and shard channels that have subscribers. */
  get totalTopicCount(): number {
    return KINDS.reduce((sum, kind) => sum + this.indexes[kind].topicCount, 0);
  }

  // ── subscriptions ─────────────────────────────────────────────────────────

  subscribe(kind: TopicKind, topic: string, session: ConnectionSession): void {
    const client = session as BaseClient;
    const isNew = this.indexes[kind].subscribers(topic).size === 0;
    this.indexes[kind].add(client, topic);
    client.isSubscribed = true;
    if (isNew) this.addTopic(kind, topic);
    this.confirm(SUBSCRIBED[kind], kind, topic, client);
  }

  unsubscribe(kind: TopicKind, topic: string, session: ConnectionSession): void {
    const client = session as BaseClient;
    this.remove(kind, topic, client);
    this.confirm(UNSUBSCRIBED[kind], kind, topic, client);
  }

  unsubscribeAll(kind: TopicKind, session: ConnectionSession): void {
    const topics = this.indexes[kind].topicsOf(session as BaseClient);
    for (const topic of topics) this.unsubscribe(kind, topic, session);
    if (topics.length === 0) this.confirm(UNSUBSCRIBED[kind], kind, null, session as BaseClient);
  }

  /** Removes all of a client's subscriptions without confirmations, after RESET or a disconnect. */
  forget(client: BaseClient): void {
    if (!client.isSubscribed) return;
    for (const kind of KINDS) for (const topic of this.indexes[kind].topicsOf(client)) this.remove(kind, topic, client);
  }

  private remove(kind: TopicKind, topic: string, client: BaseClient): void {
    const index = this.indexes[kind];
    if (!index.remove(client, topic)) return;
    client.isSubscribed = KINDS.some((each) => this.indexes[each].countOf(client) > 0);
    if (index.subscribers(topic).size === 0) this.removeTopic(kind, topic);
  }

  /** Called when a topic gets its first subscriber. */
  private addTopic(kind: TopicKind, topic: string): void {
    if (kind === 'pattern') this.globs.set(topic, new Glob(Buffer.from(topic, 'latin1')));
    else if (kind === 'shard' && this.owner.shard !== null) this.slots.add(topic, this.owner.shard);
  }

  private removeTopic(kind: TopicKind, topic: string): void {
    if (kind === 'pattern') this.globs.delete(topic);
    else if (kind === 'shard') this.slots.remove(topic);
  }

  /** Sends a subscribe or unsubscribe confirmation. Shard channels are counted separately from the other kinds. */
  private confirm(type: string, kind: TopicKind, topic: string | null, client: BaseClient): void {
    const { channel, pattern, shard } = this.indexes;
    const count = kind === 'shard' ? shard.countOf(client) : channel.countOf(client) + pattern.countOf(client);
    this.owner.deliver(client, confirmation(type, topic, count, client.resp), true);
  }

  /** Unsubscribes clients from the shard channels whose slots have changed owner. */
  unsubscribeLostSlots(): void {
    const { shard } = this.owner;
    if (shard === null || this.slots.isEmpty) return;
    for (const channel of this.slots.lost(shard))
      for (const client of this.indexes.shard.subscribers(channel)) this.unsubscribe('shard', channel, client);
  }

  // ── messages ──────────────────────────────────────────────────────────────

  publish(request: Request): number {
    const receivers = this.hasSubscribers ? this.broadcast(request.text(1), request.bytes(2)) : 0;
    this.owner.propagateMessage(request, 'all');
    return receivers;
  }

  publishToShard(request: Request): number {
    if (this.sharesChannels) return this.publish(request);
    const receivers = this.indexes.shard.topicCount > 0 ? this.broadcastToShard(request.text(1), request.bytes(2)) : 0;
    this.owner.propagateMessage(request, 'shard');
    return receivers;
  }

  /** Sends a message to the local subscribers and returns the number of recipients. */
  broadcast(channel: string, message: Uint8Array): number {
    let receivers = this.send(this.indexes.channel.subscribers(channel), ['message', channel, message]);
    if (this.sharesChannels) receivers += this.broadcastToShard(channel, message);
    if (this.globs.size === 0) return receivers;
    const bytes = Buffer.from(channel, 'latin1');
    for (const [pattern, glob] of this.globs)
      if (glob.matches(bytes))
        receivers += this.send(this.indexes.pattern.subscribers(pattern), ['pmessage', pattern, channel, message]);
    return receivers;
  }

  broadcastToShard(channel: string, message: Uint8Array): number {
    const subscribers = this.indexes.shard.subscribers(channel);
    const parts = ['smessage', channel, message];
    if (subscribers.size > 0)
      this.onShardMessage?.(channel, subscribers.size * new Frame(...parts).encodedFor(2).length);
    return this.send(subscribers, parts);
  }

  private send(clients: ReadonlySet<BaseClient>, parts: readonly (string | Uint8Array)[]): number {
    if (clients.size === 0) return 0;
    const frame = new Frame(...parts);
    let receivers = 0;
    for (const client of clients) {
      this.owner.deliver(client, frame.encodedFor(client.resp));
      receivers++;
    }
    return receivers;
  }

  // ── introspection ─────────────────────────────────────────────────────────

  /** True if any channel or pattern has a subscriber. */
  get hasSubscribers(): boolean {
    if (this.sharesChannels) return this.totalTopicCount > 0;
    return this.globs.size > 0 || this.indexes.channel.topicCount > 0;
  }

  topics(kind: TopicKind): Iterable<string> {
    return this.indexes[kind].topics;
  }

  topicCount(kind: TopicKind): number {
    return this.indexes[kind].topicCount;
  }

  subscriberCount(kind: TopicKind, topic: string): number {
    return this.indexes[kind].subscribers(topic).size;
  }

  subscriptionsOf(client: BaseClient): { readonly kind: TopicKind; readonly topic: string }[] {
    return KINDS.flatMap((kind) => this.indexes[kind].topicsOf(client).map((topic) => ({ kind, topic })));
  }

  /** Returns how many subscriptions of the given kind the client has. */
  countOf(kind: TopicKind, client: BaseClient): number {
    return client.isSubscribed ? this.indexes[kind].countOf(client) : 0;
  }

  /** Returns the approximate number of bytes used by a client's subscriptions. */
  bytesOf(client: BaseClient): number {
    if (!client.isSubscribed) return 0;
    const { channel, pattern, shard } = this.indexes;
    return channel.bytesOf(client) + pattern.bytesOf(client) + shard.bytesOf(client);
  }
}
