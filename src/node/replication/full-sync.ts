/**
 * A snapshot on its way to replicas, whatever way that is, in slices: each says when the next one comes.
 *
 *   socket-sync.ts   made and sent at once, to all at the speed of the slowest
 *   file-sync.ts     made into a file, which goes to each at its own speed
 */
import type { Timer } from '../../base/host.js';
import type { Client } from '../connections/client.js';
import type { Node } from '../node.js';

/** Bytes that may wait in a link before it counts as full. A full link is looked at again after RETRY_MS. */
export const LINK_BYTES = 512 * 1024;
export const RETRY_MS = 1;

export abstract class FullSync {
  /** True until the snapshot is taken and its file complete. */
  isMaking = true;
  protected isOver = false;
  protected timer: Timer | null = null;

  constructor(
    protected readonly node: Node,
    protected readonly clients: Set<Client>,
    private readonly done: () => void,
  ) {}

  /** True while the snapshot goes into a file: replicas get no bytes of it yet. */
  abstract readonly isSpooling: boolean;
  /** Adds one more replica to the snapshot; false if it comes too late. */
  abstract join(client: Client): boolean;
  protected abstract slice(): void;
  /** Called when the last replica is gone: no one is left who needs the snapshot. */
  protected abstract deserted(): void;
  /** Removes all that the sync has made. */
  protected abstract wipe(): void;

  /** Called when a replica is gone. */
  forget(client: Client): void {
    if (this.clients.delete(client) && this.clients.size === 0 && !this.isOver) this.deserted();
  }

  /** Ends the sync from this side: `done` is not called, and all replicas that wait for it have to ask again. */
  abandon(): void {
    this.stop();
    this.wipe();
    this.sendAway();
  }

  protected sendAway(): void {
    for (const client of [...this.clients]) this.node.drop(client);
  }

  protected readonly run = (): void => {
    this.timer = null;
    if (!this.isOver) this.slice();
  };

  protected later(ms: number): void {
    this.timer = this.node.host.after(ms, this.run);
  }

  protected made(): void {
    if (this.isMaking) this.node.storage.saving.over();
    this.isMaking = false;
  }

  private stop(): void {
    this.made();
    this.isOver = true;
    this.timer?.cancel();
  }

  protected over(): void {
    this.stop();
    this.done();
  }
}
