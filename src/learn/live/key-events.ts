/**
 * Receives a node's keyspace events on a separate connection, if `notify-keyspace-events` includes `E`.
 *
 * The events of a busy node are only sampled. After MAX_EVENTS_PER_POLL events, the connection is closed until the next
 * poll, so that the node does not have to publish every write.
 */
import { type Reply, textOf } from '../../resp/reply-reader.js';
import { Connection } from '../../client/connection.js';

const CHANNEL = '__keyevent@0__:';
const MAX_EVENTS_PER_POLL = 10;
const MAX_TEXT_LENGTH = 120;

export class KeyEvents {
  private readonly events: string[] = [];
  private connection: Connection | null = null;
  private isConnecting = false;
  private isWanted = false;

  /** `connect` should resolve to an authenticated `Connection`. Any other result is treated as a connection failure. */
  constructor(private readonly connect: () => Promise<unknown>) {}

  /**
   * Returns the events received since the last call, such as `set user:1`. Also subscribes if there is no active
   * subscription.
   */
  take(): string[] {
    this.isWanted = true;
    if (!this.isConnecting && (this.connection?.isLost ?? true)) void this.subscribe();
    return this.events.splice(0);
  }

  /** Unsubscribes until the next `take`. */
  unsubscribe(): void {
    this.isWanted = false;
    this.connection?.close();
  }

  /**
   * Subscribes to keyspace events. Connection failures are ignored here because the survey reports them. If
   * PSUBSCRIBE is denied, the connection stays idle.
   */
  private async subscribe(): Promise<void> {
    this.isConnecting = true;
    const connected = await this.connect().catch(() => null);
    this.isConnecting = false;
    if (!(connected instanceof Connection)) return;
    if (!this.isWanted) return connected.close();
    this.connection = connected;
    connected.onMessage = (message) => this.onMessage(message);
    await connected.ask('PSUBSCRIBE', `${CHANNEL}*`).catch(() => null);
  }

  private onMessage(message: Reply): void {
    if (!this.isWanted || !Array.isArray(message)) return;
    if (this.events.length >= MAX_EVENTS_PER_POLL) {
      this.events.push('has more events than are shown');
      return this.unsubscribe();
    }
    const [, , channel, key] = message.map((part) => textOf(part));
    this.events.push(`${channel?.slice(CHANNEL.length)} ${key}`.slice(0, MAX_TEXT_LENGTH));
  }
}
