/**
 * The connection of a client whose answers may be late: the command has run, and the client does not know it yet.
 *
 *   answer ▸ answer ▸ ┃ late answer ▸ answer ▸ …     what stands behind a bar goes out when its time is over
 */
import type { Host } from '../../base/host.js';
import type { Connection } from '../../node/connections/client.js';

export class LateLink implements Connection {
  /** Steps that wait, in their order. A bar stays where it is, and says so, until its time is over. */
  private readonly steps: (() => boolean)[] = [];

  constructor(
    private readonly link: Connection,
    private readonly host: Host,
  ) {}

  /** Makes all that is written from now on late by this time. */
  delay(ms: number): void {
    let isOver = false;
    this.steps.push(() => isOver);
    this.host.after(ms, () => {
      isOver = true;
      this.goOn();
    });
  }

  private goOn(): void {
    while (this.steps[0]?.() === true) this.steps.shift();
  }

  private inTurn(run: () => void): void {
    if (this.steps.length === 0) return run();
    this.steps.push(() => {
      run();
      return true;
    });
  }

  write(bytes: Buffer): void {
    const kept = this.steps.length === 0 ? bytes : Buffer.from(bytes); // the node uses its buffer again
    this.inTurn(() => this.link.write(kept));
  }

  end(): void {
    this.inTurn(() => this.link.end());
  }

  close(): void {
    this.link.close();
  }

  queuedBytes(): number {
    return this.link.queuedBytes();
  }

  gatherParts(): void {
    this.link.gatherParts?.();
  }

  get kind(): Connection['kind'] {
    return this.link.kind;
  }

  get isSecure(): boolean {
    return this.link.isSecure === true;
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
