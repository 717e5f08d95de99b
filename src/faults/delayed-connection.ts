/**
 * A client connection whose requests a fault can delay, and whose replies it can delay, cut short or lose.
 *
 * HOT path: `write` and `queuedBytes`. A connection that no fault has hit has no lanes.
 */
import type { Connection } from '../node/connections/base-client.js';
import { Lane, type LaneHost } from './lane.js';
import type { Latency } from './network.js';
import type { Opener } from './openers.js';

/** What becomes of a write. `half` sends its first half. */
export type Delivery = 'send' | 'half' | 'discard';

export class DelayedConnection implements Connection {
  /** Null until the first bytes have arrived. */
  opener: Opener | null;
  /** True for the connection that has made its host unreachable, so that it can also end that. */
  isSpared = false;
  /** True if the connection ends with a reset. */
  resets = false;
  /** Sees each write before it is sent, and may still `hold` it. */
  onWrite: ((bytes: Buffer) => void) | null = null;
  input: Lane | null = null;
  private output: Lane | null = null;
  /** The reply that `intercept` waits for. */
  private awaited: { earlierBytes: number; readonly onOutput: () => Delivery } | null = null;
  private holds = 0;
  private isWindowFull = false;

  /** A connection without a socket names its opener itself. */
  constructor(
    readonly link: Connection & { readonly opener?: Opener },
    private readonly host: LaneHost,
  ) {
    this.opener = link.opener ?? null;
  }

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

  private addBarrier(): () => void {
    return (this.output ??= new Lane(this.host)).addBarrier();
  }

  setLatency(latency: Latency | null): void {
    if (latency === null && this.input === null) return;
    (this.input ??= new Lane(this.host)).setLatency(latency);
    (this.output ??= new Lane(this.host)).setLatency(latency);
  }

  /** Call it whenever `input` has grown or shrunk. */
  checkWindow(): void {
    if (this.input === null || this.isWindowFull === this.input.isFull) return;
    this.isWindowFull = this.input.isFull;
    this.link.setReading?.(!this.isWindowFull);
  }

  /** Lets `onOutput` decide about each write that follows the next `earlierBytes` bytes. */
  intercept(earlierBytes: number, onOutput: () => Delivery): void {
    this.awaited = { earlierBytes, onOutput };
  }

  stopIntercepting(): void {
    this.awaited = null;
  }

  /** Makes the end of the connection look like a network failure. A REST client would otherwise get a response. */
  endSilently(): void {
    if ('reportsClose' in this.link) this.link.reportsClose = false;
  }

  private enqueue(run: () => void): void {
    if (this.output === null) run();
    else this.output.add(run);
  }

  write(bytes: Buffer): void {
    if (this.awaited === null && this.onWrite === null && this.output === null) this.link.write(bytes);
    else this.writeWithFaults(bytes);
  }

  private writeWithFaults(all: Buffer): void {
    const { awaited } = this;
    const delivery = awaited !== null && (awaited.earlierBytes -= all.length) < 0 ? awaited.onOutput() : 'send';
    if (delivery === 'discard') return;
    const bytes = delivery === 'half' ? all.subarray(0, all.length >> 1) : all;
    this.onWrite?.(bytes);
    if (this.output === null || this.output.isDirect) return this.link.write(bytes);
    const copy = Buffer.from(bytes); // the node reuses its buffer
    this.output.add(() => this.link.write(copy), copy.length);
  }

  end(): void {
    this.enqueue(() => (this.resets && this.link.reset ? this.link.reset() : this.link.end()));
  }

  close(): void {
    if (this.holds > 0 || this.output?.latency) this.enqueue(() => this.link.close());
    else this.link.close();
  }

  /**
   * What the network delays counts towards the output limits. A delayed reply stands for a slow command, and does not.
   */
  queuedBytes(): number {
    const { output } = this;
    return this.link.queuedBytes() + (output === null || output.latency === null ? 0 : output.queuedBytes);
  }

  certificateNames(field: 'CN' | 'URI'): readonly string[] {
    return this.link.certificateNames?.(field) ?? [];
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
