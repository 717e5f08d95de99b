/** A link of the cluster bus, of replication or of MIGRATE, with a lane for each direction. */
import type { ByteLink, LinkEvents } from '../base/host.js';
import { Lane, type LaneHost } from './lane.js';
import type { Latency } from './network.js';

interface LinkOwner {
  /** May still delay or sever the link. */
  beforeInput(): void;
  onClosed(): void;
}

export class DelayedLink implements ByteLink {
  /** The events for the underlying link. */
  readonly events: LinkEvents;
  /** The creator sets these two. Each needs the other end of this object first. */
  link!: ByteLink;
  receiver!: LinkEvents;
  private readonly input: Lane;
  private readonly output: Lane;
  private isPaused = false;
  private isWindowFull = false;
  private isDown = false;
  private isSevered = false;

  constructor(
    private readonly host: LaneHost,
    { beforeInput, onClosed }: LinkOwner,
  ) {
    this.input = new Lane(host);
    this.output = new Lane(host);
    this.events = {
      onUp: () => this.input.add(() => this.isDown || this.receiver.onUp()),
      onBytes: (bytes) => {
        beforeInput();
        if (!this.isSevered) this.receive(bytes);
      },
      onDown: (reason) => {
        this.output.discard();
        this.input.add(() => {
          onClosed();
          if (!this.isDown) this.down(reason);
        });
      },
    };
  }

  setLatency(latency: Latency | null): void {
    this.input.setLatency(latency);
    this.output.setLatency(latency);
  }

  /** Closes the link from outside, as a cut does. */
  sever(): void {
    this.isSevered = true;
    this.link.close();
  }

  private receive(borrowed: Uint8Array): void {
    if (this.isDown) return;
    if (this.input.isDirect) return this.receiver.onBytes(borrowed);
    const bytes = Buffer.from(borrowed);
    this.input.add(() => {
      if (!this.isDown) this.receiver.onBytes(bytes);
      this.checkWindow();
    }, bytes.length);
    this.checkWindow();
  }

  private checkWindow(): void {
    if (this.isWindowFull === this.input.isFull) return;
    this.isWindowFull = this.input.isFull;
    if (this.isWindowFull) this.link.pauseReading();
    else if (!this.isPaused) this.link.resumeReading();
  }

  private down(reason: string): void {
    this.isDown = true;
    this.receiver.onDown(reason);
  }

  write(bytes: Uint8Array): void {
    if (this.output.isDirect) return this.link.write(bytes);
    const copy = Buffer.from(bytes);
    this.output.add(() => this.link.write(copy), copy.length);
  }

  cork(): void {
    this.link.cork?.();
  }

  queuedBytes(): number {
    return this.link.queuedBytes() + this.output.queuedBytes;
  }

  /** The owner learns of its own close at once, and the peer only when the lane lets it. */
  close(): void {
    if (this.output.isDirect && this.input.isDirect) return this.link.close();
    this.output.add(() => this.link.close());
    if (this.isDown) return;
    this.isDown = true;
    this.host.endOfIteration(() => this.down(''));
  }

  pauseReading(): void {
    this.isPaused = true;
    this.link.pauseReading();
  }

  resumeReading(): void {
    this.isPaused = false;
    if (!this.isWindowFull) this.link.resumeReading();
  }

  get readNow(): (() => number) | undefined {
    return this.link.readNow && this.readUnlessFull;
  }

  private readUnlessFull(): number {
    return this.isWindowFull ? 0 : (this.link.readNow?.() ?? 0);
  }

  get remoteHost(): string {
    return this.link.remoteHost;
  }

  get remotePort(): number {
    return this.link.remotePort;
  }

  get localHost(): string {
    return this.link.localHost;
  }

  get localPort(): number {
    return this.link.localPort;
  }
}
