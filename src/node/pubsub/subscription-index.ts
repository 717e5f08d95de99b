/**
 * A two-way index of the subscriptions of one kind: channels, patterns or shard channels.
 *
 *   byTopic   news ──▶ { A, B }          byClient   A ──▶ { news, sports }
 *
 * Topics are latin1 strings. Both maps keep subscription order. A topic is removed with its last subscriber, so
 * short-lived channels leave nothing behind.
 */

/** The approximate overhead of one subscription in both maps, excluding the topic name. */
const ENTRY_BYTES = 100;

interface ClientTopics {
  readonly topics: Set<string>;
  bytes: number;
}

const NO_CLIENTS: ReadonlySet<never> = new Set<never>();
const NO_TOPICS: readonly string[] = [];

export class SubscriptionIndex<C extends object> {
  private readonly byTopic = new Map<string, Set<C>>();
  private readonly byClient = new Map<C, ClientTopics>();

  /** The number of topics that have subscribers. */
  get topicCount(): number {
    return this.byTopic.size;
  }

  get topics(): Iterable<string> {
    return this.byTopic.keys();
  }

  /** Returns the live set of a topic's subscribers, which may change during iteration. */
  subscribers(topic: string): ReadonlySet<C> {
    return this.byTopic.get(topic) ?? NO_CLIENTS;
  }

  /** Returns a copy of the client's topics, so that the caller can unsubscribe while iterating. */
  topicsOf(client: C): readonly string[] {
    const entry = this.byClient.get(client);
    return entry === undefined ? NO_TOPICS : [...entry.topics];
  }

  countOf(client: C): number {
    return this.byClient.get(client)?.topics.size ?? 0;
  }

  /** Returns the approximate number of bytes used by a client's subscriptions. */
  bytesOf(client: C): number {
    return this.byClient.get(client)?.bytes ?? 0;
  }

  /** Adds a subscription. Returns false if it already existed. */
  add(client: C, topic: string): boolean {
    let entry = this.byClient.get(client);
    if (entry === undefined) this.byClient.set(client, (entry = { topics: new Set(), bytes: 0 }));
    if (entry.topics.has(topic)) return false;
    entry.topics.add(topic);
    entry.bytes += ENTRY_BYTES + topic.length;
    const subscribers = this.byTopic.get(topic);
    if (subscribers === undefined) this.byTopic.set(topic, new Set([client]));
    else subscribers.add(client);
    return true;
  }

  /** Removes a subscription. Returns false if it did not exist. */
  remove(client: C, topic: string): boolean {
    const entry = this.byClient.get(client);
    if (entry === undefined || !entry.topics.delete(topic)) return false;
    entry.bytes -= ENTRY_BYTES + topic.length;
    if (entry.topics.size === 0) this.byClient.delete(client);
    const subscribers = this.byTopic.get(topic);
    subscribers?.delete(client);
    if (subscribers?.size === 0) this.byTopic.delete(topic);
    return true;
  }
}
