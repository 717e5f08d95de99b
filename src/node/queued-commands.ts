/**
 * The commands queued by MULTI. They are copied, because the read buffer is reused.
 *
 * HOT path (benchmark: official). Creating a request's typed arrays costs more than running a simple command, so a
 * small transaction that has run leaves its requests and its buffer to the next one, of any client.
 */
import { viewOf } from '../base/bytes.js';
import type { Transaction } from '../commands/handler.js';
import { Request } from '../resp/request.js';

/**
 * Padding after the last argument. Keys are read one 32-bit word at a time, so a read can extend past the key's end.
 */
const PADDING = 8;
const MIN_BUFFER_BYTES = 256;
const MAX_BUFFER_BYTES = 64 * 1024;
/** The memory of a transaction with more arguments is not reused. */
const MAX_REUSED_ARGUMENTS = 512;

interface Memory {
  readonly requests: readonly Request[];
  readonly buffer: Buffer;
  readonly view: DataView;
}

const EMPTY = Buffer.alloc(0);
const NO_MEMORY: Memory = { requests: [], buffer: EMPTY, view: viewOf(EMPTY) };
let released = NO_MEMORY;

export class QueuedCommands implements Transaction {
  readonly queued: Request[] = [];
  flags = 0;
  hasErrors = false;
  /** The total size of the arguments, reported as `multi-mem` by CLIENT LIST. */
  bytes = 0;
  private argumentCount = 0;
  private readonly spareRequests = released.requests;
  /**
   * The buffer that the next queued commands are copied into. Commands share buffers, because freeing many small
   * buffers is slow.
   */
  private buffer = released.buffer;
  private view = released.view;
  private used = 0;

  constructor(
    private readonly flagsOf: Int32Array,
    private readonly client: { readonly isWatchDirty: boolean },
  ) {
    released = NO_MEMORY;
  }

  /**
   * Queues a copy of the request. The request is dropped if EXEC will fail anyway, so that a client that ignores errors
   * does not waste memory.
   */
  queue(request: Request): void {
    if (this.hasErrors || this.client.isWatchDirty) return;
    const bytes = request.totalBytes();
    if (this.used + bytes + PADDING > this.buffer.length) this.allocate(bytes + PADDING);
    this.queued.push(request.copyInto(this.nextRequest(request.argc), this.used));
    this.used += bytes;
    this.bytes += Math.max(PADDING, bytes);
    this.argumentCount += request.argc;
    this.flags |= this.flagsOf[request.command] ?? 0;
  }

  private nextRequest(argumentCount: number): Request {
    const { queued, spareRequests, buffer, view } = this;
    if (queued.length >= spareRequests.length) return new Request(buffer, view, argumentCount);
    const spare = spareRequests[queued.length]!;
    spare.buf = buffer;
    spare.view = view;
    return spare;
  }

  private allocate(bytes: number): void {
    this.buffer = Buffer.allocUnsafe(
      Math.max(bytes, MIN_BUFFER_BYTES, Math.min(this.buffer.length * 2, MAX_BUFFER_BYTES)),
    );
    this.view = viewOf(this.buffer);
    this.used = 0;
  }

  release(): void {
    if (this.argumentCount > MAX_REUSED_ARGUMENTS || this.bytes > MAX_BUFFER_BYTES) return;
    released = { requests: this.queued, buffer: this.buffer, view: this.view };
  }
}
