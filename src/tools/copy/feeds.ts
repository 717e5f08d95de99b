/** The two ways to learn which keys change at a primary: its replication stream, or keyspace notifications. */
import type { Address } from '../../client/address.js';
import { AofReader } from '../../persistence/aof/aof-reader.js';
import { ReplyError } from '../../resp/reply-reader.js';
import type { Connection } from '../net/connection.js';
import { arrayOf } from '../net/reply-decoder.js';
import { UserError } from '../user-error.js';
import { pause } from '../wait.js';
import type { ChangeCollector } from './changes.js';
import type { Deployment } from '../net/deployment.js';
import type { StreamPosition } from './key-reader.js';
import type { Progress, ShardProgress } from './progress.js';
import type { ReplicaLink } from './replica-link.js';

/** A feed stops reading while this many bytes of changes wait for the target. */
const MAX_CHANGE_BYTES = 64 << 20;
const BACKPRESSURE_POLL_MS = 10;

/** A place to resume a stream. `database` is the one that the stream has selected there. */
export interface Checkpoint extends StreamPosition {
  readonly database: number;
}

export interface Feed {
  /** The position up to which changes have been collected, or null if the feed cannot be resumed. */
  readonly checkpoint: Checkpoint | null;
  /** Collects changes until the link fails or is closed. Always rejects. */
  run(): Promise<never>;
  /** Tells the source that the target has everything up to a checkpoint. */
  confirm(checkpoint: Checkpoint | null): void;
  close(): void;
}

export class StreamFeed implements Feed {
  checkpoint: Checkpoint;
  private isClosed = false;

  constructor(
    private readonly link: ReplicaLink,
    database: number,
    private readonly collector: ChangeCollector,
  ) {
    this.checkpoint = { ...link.position, database };
  }

  async run(): Promise<never> {
    const { link, collector } = this;
    if (link.hasSnapshot) this.checkpoint = { ...link.position, database: link.database };
    const { replid } = this.checkpoint;
    let { database, offset } = this.checkpoint;
    let selected = database;
    const reader = new AofReader(offset);
    for (;;) {
      while (collector.bytes > MAX_CHANGE_BYTES && !this.isClosed) await pause(BACKPRESSURE_POLL_MS);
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

  confirm(checkpoint: Checkpoint | null): void {
    if (checkpoint !== null) this.link.confirm(checkpoint.offset);
  }

  close(): void {
    this.isClosed = true;
    this.link.close();
  }
}

export class NotificationFeed implements Feed {
  readonly checkpoint = null;
  private readonly ended: Promise<never>;

  private constructor(
    private readonly link: Connection,
    collector: ChangeCollector,
    progress: ShardProgress,
    onSubscribed: () => void,
  ) {
    this.ended = new Promise((_, reject) => {
      const resume = (): void => {
        const isFull = !link.isLost && collector.bytes > MAX_CHANGE_BYTES;
        link.setPaused(isFull);
        if (isFull) link.host.after(BACKPRESSURE_POLL_MS, resume);
      };
      link.onBytes = resume;
      link.onLost = reject;
      link.onMessage = (reply) => {
        if (reply instanceof ReplyError) return reject(new UserError(`${link.name} refused PSUBSCRIBE: ${reply.text}`));
        const [kind, , channel, key] = arrayOf(reply);
        if (String(kind) === 'psubscribe') onSubscribed();
        else if (collector.addKey(Number(/@(\d+)/.exec(String(channel))?.[1]), key as Buffer)) progress.pendingKeys++;
      };
    });
    this.ended.catch(() => {}); // `run` reports it
    link.send(['PSUBSCRIBE', '__keyevent@*__:*']);
  }

  /** Subscribes at the primary with this index. Resolves once the subscription is active. */
  static async open(
    source: Deployment,
    primary: number,
    collector: ChangeCollector,
    progress: Progress,
  ): Promise<NotificationFeed> {
    const address = source.primaries[primary] as Address;
    // Managed services often refuse CONFIG. The setting then cannot be checked.
    const [, flags = 'EA'] = arrayOf(await (await source.link(address)).ask('CONFIG', 'GET', 'notify-keyspace-events'));
    if (!String(flags).includes('E') || !String(flags).includes('A'))
      throw new UserError(
        'Following without PSYNC needs keyspace notifications. Set notify-keyspace-events to EA at the source.',
      );
    const link = await source.connect(address);
    return new Promise((resolve, reject) => {
      const feed: NotificationFeed = new NotificationFeed(link, collector, progress.shard(primary), () =>
        resolve(feed),
      );
      feed.ended.catch((error) => {
        link.close();
        reject(error);
      });
    });
  }

  run(): Promise<never> {
    return this.ended;
  }

  confirm(): void {}

  close(): void {
    this.link.close();
  }
}
