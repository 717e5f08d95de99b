/**
 * Collects the messages that clients publish in one event-loop iteration. The cluster core then routes them in one
 * step, and each bus link gets one write.
 *
 * The owner calls `flush` before any other step and before it reports counters, so the messages keep their order
 * relative to other packets.
 *
 * HOT path (benchmark: `publish`).
 */
import type { Host } from '../../base/host.js';
import type { MessageType } from '../../gossip/bus/light-packet.js';
import { BatchBuilder, type MessageBatch, type PublishArguments } from '../../gossip/bus/message-batch.js';

/** About 500 short messages, which take a megabyte with full headers. */
const BATCH_BYTES = 32 * 1024;

export class MessageOutbox {
  /** Allocated for the first message. */
  private builder: BatchBuilder | null = null;
  private isScheduled = false;

  constructor(
    private readonly host: Pick<Host, 'endOfIteration'>,
    /** `isLast` is false if more messages may follow in this iteration. */
    private readonly send: (batch: MessageBatch, isLast: boolean) => void,
  ) {}

  get queuedBytes(): number {
    return this.builder?.length ?? 0;
  }

  add(type: MessageType, args: PublishArguments): void {
    if (!this.isScheduled) {
      this.isScheduled = true;
      this.host.endOfIteration(this.onIterationEnd);
    }
    const builder = (this.builder ??= new BatchBuilder(BATCH_BYTES));
    if (builder.add(type, args)) return;
    this.flush();
    if (!builder.add(type, args)) this.send(BatchBuilder.single(type, args), false);
  }

  flush(isLast = false): void {
    if (this.builder !== null && this.builder.count > 0) this.send(this.builder.take(), isLast);
  }

  private readonly onIterationEnd = (): void => {
    this.isScheduled = false;
    this.flush(true);
  };
}
