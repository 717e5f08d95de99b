/**
 * The base class of full syncs on the primary. A sync runs incrementally: each short time slice schedules the next one.
 *
 *   socket-sync.ts   diskless: streams the RDB to all replicas at the speed of the slowest
 *   file-sync.ts     disk-based: saves the RDB, then sends it to each replica at its own speed
 */
import type { Timer } from '../../base/host.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

/** A socket counts as full when more than this many bytes are queued. Sending is retried after RETRY_MS. */
export const MAX_QUEUED_BYTES = 512 * 1024;
export const RETRY_MS = 1;

export abstract class FullSync {
  /** True until the snapshot has been completely generated. */
  isGenerating = true;
  protected isFinished = false;
  protected timer: Timer | null = null;

  constructor(
    protected readonly node: Node,
    protected readonly clients: Set<Client>,
    private readonly done: () => void,
  ) {}

  /** True while the snapshot is being saved to a file. Replicas receive no RDB data during that time. */
  abstract readonly isSavingToFile: boolean;
  /** Adds a replica to the running snapshot. Returns false if the replica must wait for the next one. */
  abstract join(client: Client): boolean;
  protected abstract slice(): void;
  /** Called when the last replica has disconnected. */
  protected abstract onLastReplicaGone(): void;
  /** Cancels the snapshot and deletes its file, if any. */
  protected abstract cleanUp(): void;

  /** Called when a replica disconnects. */
  remove(client: Client): void {
    if (this.clients.delete(client) && this.clients.size === 0 && !this.isFinished) this.onLastReplicaGone();
  }

  /** Aborts the sync without calling `done`. Its replicas are disconnected and have to request a new sync. */
  abort(): void {
    this.stop();
    this.cleanUp();
    this.disconnectReplicas();
  }

  protected disconnectReplicas(): void {
    for (const client of [...this.clients]) this.node.drop(client);
  }

  protected readonly run = (): void => {
    this.timer = null;
    if (!this.isFinished) this.slice();
  };

  protected scheduleSlice(ms: number): void {
    this.timer = this.node.host.after(ms, this.run);
  }

  protected endGeneration(): void {
    if (this.isGenerating) this.node.storage.saving.snapshotEnded();
    this.isGenerating = false;
  }

  private stop(): void {
    this.endGeneration();
    this.isFinished = true;
    this.timer?.cancel();
  }

  protected finish(): void {
    this.stop();
    this.done();
  }
}
