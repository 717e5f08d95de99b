/** The two ways to learn which keys change at a primary: its replication stream, or keyspace notifications. */
import type { Address } from '../parsers/address.js';
import { parseInfo } from '../parsers/info.js';
import { type Activity, activityOf } from './core/audit.js';
import { EVENT_PATTERN } from './core/commands.js';
import type { Checkpoint } from './core/follow-state.js';
import { NEEDS_EVENTS } from './core/plan.js';
import { AofReader } from '../persistence/aof/aof-reader.js';
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import { sleep } from '../client/client-host.js';
import type { Connection } from '../client/connection.js';
import type { Deployment } from '../client/deployment.js';
import { errorOf, Interrupted } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import { UserError } from '../system/user-error.js';
import type { ChangeCollector } from './changes.js';
import type { Progress, ShardProgress } from './progress.js';
import type { ReplicaLink } from './replica-link.js';

/** A feed stops reading while this many bytes of changes wait for the target. */
const MAX_CHANGE_BYTES = 64 << 20;
const BACKPRESSURE_POLL_MS = 10;
const SUBSCRIBER_TIMEOUT_MS = 30_000;

export class StreamFeed {
  /** The position up to which changes have been collected. */
  checkpoint: Checkpoint;
  private isClosed = false;

  constructor(
    readonly link: ReplicaLink,
    database: number,
    private readonly collector: ChangeCollector,
  ) {
    this.checkpoint = { ...link.position, database };
  }

  /** Collects changes until the link fails or is closed. Always rejects. */
  async run(): Promise<never> {
    const { link, collector } = this;
    if (link.hasSnapshot) this.checkpoint = { ...link.position, database: link.database };
    const { replid } = this.checkpoint;
    let { database, offset } = this.checkpoint;
    let selected = database;
    const reader = new AofReader(offset);
    for (;;) {
      while (collector.bytes > MAX_CHANGE_BYTES && !this.isClosed) await sleep(link.host, BACKPRESSURE_POLL_MS);
      reader.feed(await link.readStream());
      for (let request = reader.next(); request !== null; request = reader.next()) {
        if (request.is(0, 'select')) selected = Number(request.text(1));
        else collector.addCommand(request, selected, replid, reader.validUpTo);
        if (reader.isInMulti) continue;
        database = selected;
        offset = reader.validUpTo;
      }
      if (reader.error !== null)
        throw new UserError(`The replication stream is invalid at offset ${reader.validUpTo}.`);
      this.checkpoint = { replid, offset, database };
    }
  }

  close(): void {
    this.isClosed = true;
    this.link.close();
  }
}

/** Returns whether a node publishes events of all classes, or null if it refuses CONFIG, as managed services do. */
export async function hasEventSetting(link: Connection): Promise<boolean | null> {
  const [, flags] = arrayOf(await link.ask('CONFIG', 'GET', 'notify-keyspace-events'));
  return flags === undefined ? null : String(flags).includes('E') && String(flags).includes('A');
}

export class NotificationFeed {
  private readonly ended: Promise<never>;
  private fail: (error: Error) => void = () => {};
  private onConfirmed: () => void = () => {};
  private events = 0;
  /** False once the node has refused CONFIG, so that it is not asked every second. */
  private hasConfig = true;
  private isWaiting = false;

  /** `subscriber` belongs to the feed, and `link` is the shared connection to the same node. */
  private constructor(
    private readonly subscriber: Connection,
    private readonly link: Connection,
    private readonly collector: ChangeCollector,
    private readonly progress: ShardProgress,
  ) {
    this.ended = new Promise((_, reject) => (this.fail = reject));
    this.ended.catch(() => {}); // `run` reports it
    subscriber.onLost = this.fail;
    subscriber.onBytes = () => this.throttle();
    subscriber.onMessage = (message) => this.onMessage(message);
  }

  /** Subscribes at the primary with this index. Resolves once the subscription is active. */
  static async open(
    source: Deployment,
    primary: number,
    collector: ChangeCollector,
    progress: Progress,
  ): Promise<NotificationFeed> {
    const address = source.primaries[primary] as Address;
    const link = await source.link(address);
    const feed = new NotificationFeed(await source.connect(address), link, collector, progress.shard(primary));
    await feed.subscribe().catch((error) => {
      feed.close();
      throw error;
    });
    return feed;
  }

  /** Rejects when the subscription fails or is closed. */
  run(): Promise<never> {
    return this.ended;
  }

  /** The counters are read first, so every event of a change that they include has arrived by the end. */
  async readActivity(): Promise<Activity> {
    const { link } = this;
    const setting = this.hasConfig ? await hasEventSetting(link) : null;
    if (setting === false) throw new UserError(NEEDS_EVENTS);
    this.hasConfig = setting !== null;
    const texts = await Promise.all(['default', 'commandstats'].map((section) => link.ask('INFO', section)));
    // Repeating the subscription changes nothing, and needs no permission that the feed does not have already.
    await this.subscribe();
    const info = parseInfo(texts.filter(Buffer.isBuffer).join('\n'));
    return activityOf(link.name, info, setting === true, this.events);
  }

  private async subscribe(): Promise<void> {
    const { subscriber } = this;
    const confirmed = new Promise<void>((resolve) => (this.onConfirmed = resolve));
    const silence = new Interrupted(`${subscriber.name}: the subscription does not answer`);
    const timer = subscriber.host.after(SUBSCRIBER_TIMEOUT_MS, () => this.fail(silence));
    this.isWaiting = true;
    this.throttle();
    subscriber.send(['PSUBSCRIBE', EVENT_PATTERN]);
    await Promise.race([confirmed, this.ended]).finally(() => timer.cancel());
    this.isWaiting = false;
  }

  private onMessage(message: Reply): void {
    if (message instanceof ReplyError) return this.fail(errorOf(`${this.subscriber.name} refused PSUBSCRIBE`, message));
    const [kind, , channel, key] = arrayOf(message);
    if (String(kind) === 'psubscribe') return this.onConfirmed();
    const [, database, event] = /^__keyevent@(\d+)__:(.*)$/s.exec(String(channel)) ?? [];
    if (event === undefined || event === 'keymiss') return;
    this.events++;
    if (this.collector.addKey(Number(database), key as Buffer, true)) this.progress.pendingKeys++;
  }

  /** A confirmation waits behind the events, so they must be read even if that exceeds the limit. */
  private throttle(): void {
    const { subscriber } = this;
    const isFull = !subscriber.isLost && !this.isWaiting && this.collector.bytes > MAX_CHANGE_BYTES;
    subscriber.setPaused(isFull);
    if (isFull) subscriber.host.after(BACKPRESSURE_POLL_MS, () => this.throttle());
  }

  close(): void {
    this.subscriber.close();
    this.fail(new Interrupted(`${this.subscriber.name}: the subscription was closed`));
  }
}
