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
import { Book } from './book.js';
import { confirmation, Frame } from './frames.js';
import { ShardSlots, type ShardView } from './shard-slots.js';

export interface Surroundings {
  /** Queues a message after all output written for this client so far, including that of the running command. */
  deliver(client: BaseClient, message: Buffer): void;
  /** Forwards a published message to other servers. */
  spread(channel: Buffer, message: Buffer, reach: Reach): void;
  /** The slot owners, or null unless cluster mode is enabled. */
  readonly shard: ShardView | null;
}

/** Whether a message goes to all nodes or stays within a shard. */
export type Reach = 'all' | 'shard';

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
  private readonly books: Readonly<Record<TopicKind, Book<BaseClient>>> = {
    channel: new Book(),
    pattern: new Book(),
    shard: new Book(),
  };
  /** The compiled form of each subscribed pattern. */
  private readonly globs = new Map<string, Glob>();
  private readonly slots = new ShardSlots();

  constructor(private readonly around: Surroundings) {}

  // ── subscriptions ─────────────────────────────────────────────────────────

  subscribe(kind: TopicKind, topic: string, session: ConnectionSession): void {
    const client = session as BaseClient;
    const isNew = this.books[kind].subscribers(topic).size === 0;
    this.books[kind].add(client, topic);
    client.isSubscribed = true;
    if (isNew) this.begin(kind, topic);
    this.confirm(SUBSCRIBED[kind], kind, topic, client);
  }

  unsubscribe(kind: TopicKind, topic: string, session: ConnectionSession): void {
    const client = session as BaseClient;
    this.remove(kind, topic, client);
    this.confirm(UNSUBSCRIBED[kind], kind, topic, client);
  }

  unsubscribeAll(kind: TopicKind, session: ConnectionSession): void {
    const topics = this.books[kind].topicsOf(session as BaseClient);
    for (const topic of topics) this.unsubscribe(kind, topic, session);
    if (topics.length === 0) this.confirm(UNSUBSCRIBED[kind], kind, null, session as BaseClient);
  }

  /** Removes all of a client's subscriptions without confirmations, after RESET or a disconnect. */
  forget(client: BaseClient): void {
    if (!client.isSubscribed) return;
    for (const kind of KINDS) for (const topic of this.books[kind].topicsOf(client)) this.remove(kind, topic, client);
  }

  private remove(kind: TopicKind, topic: string, client: BaseClient): void {
    const book = this.books[kind];
    if (!book.remove(client, topic)) return;
    client.isSubscribed = KINDS.some((each) => this.books[each].countOf(client) > 0);
    if (book.subscribers(topic).size === 0) this.end(kind, topic);
  }

  /** Called when a topic gets its first subscriber. */
  private begin(kind: TopicKind, topic: string): void {
    if (kind === 'pattern') this.globs.set(topic, new Glob(Buffer.from(topic, 'latin1')));
    else if (kind === 'shard' && this.around.shard !== null) this.slots.add(topic, this.around.shard);
  }

  private end(kind: TopicKind, topic: string): void {
    if (kind === 'pattern') this.globs.delete(topic);
    else if (kind === 'shard') this.slots.remove(topic);
  }

  /** Sends a subscribe or unsubscribe confirmation. Shard channels are counted separately from the other kinds. */
  private confirm(word: string, kind: TopicKind, topic: string | null, client: BaseClient): void {
    const { channel, pattern, shard } = this.books;
    const count = kind === 'shard' ? shard.countOf(client) : channel.countOf(client) + pattern.countOf(client);
    this.around.deliver(client, confirmation(word, topic, count, client.resp));
  }

  /** Unsubscribes clients from the shard channels whose slots have changed owner. */
  reviewShard(): void {
    const { shard } = this.around;
    if (shard === null || this.slots.isEmpty) return;
    for (const channel of this.slots.lost(shard))
      for (const client of this.books.shard.subscribers(channel)) this.unsubscribe('shard', channel, client);
  }

  // ── messages ──────────────────────────────────────────────────────────────

  publish(request: Request): number {
    const message = request.bytes(2);
    const heard = this.broadcast(request.text(1), message);
    this.around.spread(request.bytes(1), message, 'all');
    return heard;
  }

  publishToShard(request: Request): number {
    const message = request.bytes(2);
    const heard = this.broadcastToShard(request.text(1), message);
    this.around.spread(request.bytes(1), message, 'shard');
    return heard;
  }

  /** Sends a message to the local subscribers and returns their number. */
  broadcast(channel: string, message: Uint8Array): number {
    let heard = this.tell(this.books.channel.subscribers(channel), ['message', channel, message]);
    if (this.globs.size === 0) return heard;
    const bytes = Buffer.from(channel, 'latin1');
    for (const [pattern, glob] of this.globs)
      if (glob.matches(bytes))
        heard += this.tell(this.books.pattern.subscribers(pattern), ['pmessage', pattern, channel, message]);
    return heard;
  }

  broadcastToShard(channel: string, message: Uint8Array): number {
    return this.tell(this.books.shard.subscribers(channel), ['smessage', channel, message]);
  }

  private tell(clients: ReadonlySet<BaseClient>, parts: readonly (string | Uint8Array)[]): number {
    if (clients.size === 0) return 0;
    const frame = new Frame(...parts);
    let heard = 0;
    for (const client of clients) {
      this.around.deliver(client, frame.in(client.resp));
      heard++;
    }
    return heard;
  }

  // ── introspection ─────────────────────────────────────────────────────────

  /** True if any channel or pattern has a subscriber. */
  get isHeard(): boolean {
    return this.globs.size > 0 || this.books.channel.topicCount > 0;
  }

  topics(kind: TopicKind): Iterable<string> {
    return this.books[kind].topics;
  }

  topicCount(kind: TopicKind): number {
    return this.books[kind].topicCount;
  }

  subscriberCount(kind: TopicKind, topic: string): number {
    return this.books[kind].subscribers(topic).size;
  }

  heardBy(client: BaseClient): { readonly kind: TopicKind; readonly topic: string }[] {
    return KINDS.flatMap((kind) => this.books[kind].topicsOf(client).map((topic) => ({ kind, topic })));
  }

  /** Returns the number of a client's subscriptions of one kind. */
  countOf(kind: TopicKind, client: BaseClient): number {
    return client.isSubscribed ? this.books[kind].countOf(client) : 0;
  }

  /** Returns the approximate memory of a client's subscriptions. */
  bytesOf(client: BaseClient): number {
    if (!client.isSubscribed) return 0;
    const { channel, pattern, shard } = this.books;
    return channel.bytesOf(client) + pattern.bytesOf(client) + shard.bytesOf(client);
  }
}
