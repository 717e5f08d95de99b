/**
 * Keyspace events of a node whose operator has turned them on (`notify-keyspace-events` with `E`), over a connection of
 * their own. Of a busy node they are a sample: when a look has its share, the connection ends until the next look, so
 * that the node does not publish all its writes to a page that nobody could read.
 */
import { type Reply, textOf } from '../../resp/reply-reader.js';
import { Connection } from '../connection.js';

const CHANNEL = '__keyevent@0__:';
const MOST_IN_A_LOOK = 10;
const LONGEST_TEXT = 120;

export class KeyEvents {
  private readonly heard: string[] = [];
  private connection: Connection | null = null;
  private isEntering = false;
  private isWanted = false;

  /** `enter` gives a connection that is logged in, or anything else. */
  constructor(private readonly enter: () => Promise<unknown>) {}

  /** Events since the last call, as `set user:1`. Listens from now on. */
  take(): string[] {
    this.isWanted = true;
    if (!this.isEntering && (this.connection?.isLost ?? true)) void this.subscribe();
    return this.heard.splice(0);
  }

  /** Does not listen until the next `take`. */
  rest(): void {
    this.isWanted = false;
    this.connection?.close();
  }

  /** Failures are not told: the looks say what is wrong with a node. A connection that may not subscribe stays idle. */
  private async subscribe(): Promise<void> {
    this.isEntering = true;
    const entered = await this.enter().catch(() => null);
    this.isEntering = false;
    if (!(entered instanceof Connection)) return;
    if (!this.isWanted) return entered.close();
    this.connection = entered;
    entered.onMessage = (message) => this.hear(message);
    await entered.ask('PSUBSCRIBE', `${CHANNEL}*`).catch(() => null);
  }

  private hear(message: Reply): void {
    if (!this.isWanted || !Array.isArray(message)) return;
    if (this.heard.length >= MOST_IN_A_LOOK) {
      this.heard.push('has more events than are shown');
      return this.rest();
    }
    const [, , channel, key] = message.map((part) => textOf(part));
    this.heard.push(`${channel?.slice(CHANNEL.length)} ${key}`.slice(0, LONGEST_TEXT));
  }
}
