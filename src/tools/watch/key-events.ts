/**
 * Receives a node's keyspace events on a separate connection, if `notify-keyspace-events` includes `E`. A busy node is
 * only sampled: once the limit per poll is reached, the connection closes until the next poll, so that the node does
 * not publish every write.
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

  /** `enter` resolves to an authenticated connection. Any other value means failure. */
  constructor(private readonly enter: () => Promise<unknown>) {}

  /** Returns the events since the last call, such as `set user:1`, and subscribes if necessary. */
  take(): string[] {
    this.isWanted = true;
    if (!this.isEntering && (this.connection?.isLost ?? true)) void this.subscribe();
    return this.heard.splice(0);
  }

  /** Unsubscribes until the next `take`. */
  rest(): void {
    this.isWanted = false;
    this.connection?.close();
  }

  /** Failures are ignored because polling reports them. If PSUBSCRIBE is denied, the connection stays idle. */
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
