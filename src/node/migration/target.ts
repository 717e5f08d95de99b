/**
 * A connection to another server on which keys are brought to it. It is kept for a while after a MIGRATE: those of a
 * reshard follow one another, and most go to the same place.
 *
 *   connecting ──▶ up ──▶ down          requests are sent in the order written, replies come back in that order
 */
import type { ByteLink, Host, StreamAddress } from '../../base/host.js';
import { Pipeline } from '../../resp/pipeline.js';
import { type Reply, ReplyReader } from '../../resp/reply-reader.js';

/** The user of the connection at this moment. */
export interface TargetUser {
  up(): void;
  reply(reply: Reply): void;
  /** Called behind the last reply of a read. */
  wait(): void;
  /** The connection ended; `reason` is what the system said, '' for nothing. */
  down(reason: string): void;
}

export class Target {
  state: 'connecting' | 'up' | 'down' = 'connecting';
  user: TargetUser | null = null;
  /** The database that the other end has selected; null if none, or if that is unknown. */
  database: string | null = null;
  /** Monotonic ms. */
  usedAt = 0;
  readonly requests = new Pipeline((bytes) => this.link.write(bytes));
  private readonly link: ByteLink;
  private replies = 0;
  private readonly reader: ReplyReader;

  constructor(
    host: Host,
    address: StreamAddress,
    private readonly left: (target: Target) => void,
  ) {
    this.reader = new ReplyReader({
      onReply: (reply) => this.heard(reply),
      onGarbage: () => this.close(),
    });
    this.link = host.connect(address, {
      onUp: () => this.up(),
      onBytes: (bytes) => this.read(bytes),
      onDown: (reason) => this.down(reason),
    });
  }

  get unsentBytes(): number {
    return this.link.queuedBytes();
  }

  close(): void {
    this.link.close();
    this.down('');
  }

  private up(): void {
    if (this.state !== 'connecting') return;
    this.state = 'up';
    this.user?.up();
  }

  private read(bytes: Uint8Array): void {
    if (this.state !== 'up') return;
    const { replies } = this;
    this.reader.feed(Buffer.from(bytes)); // it keeps views of what it is given, and the bytes are ours only for now
    if (this.replies > replies) this.user?.wait();
  }

  private heard(reply: Reply): void {
    if (this.state !== 'up') return;
    this.replies++;
    if (this.user === null)
      this.close(); // nothing was asked
    else this.user.reply(reply);
  }

  private down(reason: string): void {
    if (this.state === 'down') return;
    this.state = 'down';
    this.left(this);
    this.user?.down(reason);
  }
}
