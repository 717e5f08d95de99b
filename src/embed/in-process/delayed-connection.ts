/**
 * A client connection that can delay or lose replies to commands that have already been executed.
 *
 *   reply ▸ reply ▸ ┃ delayed reply ▸ reply ▸ …     everything after a barrier is sent when its delay ends
 */
import type { Host } from '../../base/host.js';
import type { Connection } from '../../node/connections/base-client.js';

export class DelayedConnection implements Connection {
  /**
   * The queued writes and barriers, in order. Each function returns true when it is done; a barrier returns false until
   * its delay has elapsed.
   */
  private readonly steps: (() => boolean)[] = [];
  /** The reply that `intercept` waits for. */
  private awaited: { earlierBytes: number; readonly onOutput: () => 'send' | 'discard' } | null = null;
  private holds = 0;
  /** Sees each write before it is sent, and may still `hold` it. */
  onWrite: ((bytes: Buffer) => void) | null = null;

  constructor(
    readonly link: Connection,
    private readonly host: Host,
  ) {}

  /** Delays all subsequent writes until `ms` milliseconds from now. */
  delay(ms: number): void {
    this.host.after(ms, this.addBarrier());
  }

  /** Hides all subsequent writes and the end of the connection from the client, until the result is called. */
  hold(): () => void {
    const lift = this.addBarrier();
    this.holds++;
    return () => {
      this.holds--;
      lift();
    };
  }

  /** Lets `onOutput` decide about each write that follows the next `earlierBytes` bytes. */
  intercept(earlierBytes: number, onOutput: () => 'send' | 'discard'): void {
    this.awaited = { earlierBytes, onOutput };
  }

  stopIntercepting(): void {
    this.awaited = null;
  }

  /** Makes the end of the connection look like a network failure. A REST client would otherwise get a response. */
  endSilently(): void {
    if ('reportsClose' in this.link) this.link.reportsClose = false;
  }

  private addBarrier(): () => void {
    let isDone = false;
    this.steps.push(() => isDone);
    return () => {
      isDone = true;
      this.flush();
    };
  }

  private flush(): void {
    while (this.steps[0]?.() === true) this.steps.shift();
  }

  private enqueue(run: () => void): void {
    if (this.steps.length === 0) return run();
    this.steps.push(() => {
      run();
      return true;
    });
  }

  write(bytes: Buffer): void {
    const { awaited } = this;
    if (awaited !== null) {
      awaited.earlierBytes -= bytes.length;
      if (awaited.earlierBytes < 0 && awaited.onOutput() === 'discard') return;
    }
    this.onWrite?.(bytes);
    const chunk = this.steps.length === 0 ? bytes : Buffer.from(bytes); // copy, because the node reuses its buffer
    this.enqueue(() => this.link.write(chunk));
  }

  end(): void {
    this.enqueue(() => this.link.end());
  }

  close(): void {
    if (this.holds > 0) this.enqueue(() => this.link.close());
    else this.link.close();
  }

  queuedBytes(): number {
    return this.link.queuedBytes();
  }

  enableNagle(): void {
    this.link.enableNagle?.();
  }

  get kind(): Connection['kind'] {
    return this.link.kind;
  }

  get isSecure(): boolean {
    return this.link.isSecure === true;
  }

  get uploadBytes(): number {
    return this.link.uploadBytes ?? 0;
  }

  get requiresToken(): boolean {
    return this.link.requiresToken === true;
  }

  get hasReadOnlyToken(): boolean {
    return this.link.hasReadOnlyToken === true;
  }

  get remote(): string {
    return this.link.remote;
  }

  get local(): string {
    return this.link.local;
  }

  get descriptor(): number {
    return this.link.descriptor;
  }

  get unsentBytes(): number {
    return this.link.unsentBytes;
  }
}
