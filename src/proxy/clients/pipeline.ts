/**
 * A client's unanswered requests. Nodes reply in any order, and the pipeline restores the order of the requests.
 *
 * HOT path (benchmark: proxy). A reply to the oldest request is copied straight into the client's output.
 */
import Denque from 'denque';
import { copyOf } from '../../base/bytes.js';
import type { Frame } from '../frames.js';
import { Call, REUSED_BYTES } from './call.js';
import type { ProxyClient } from './client.js';

/**
 * The window limits the requests that one client has on shared links, and so how long others wait for them. It grows
 * with each reply, up to the number of replies of that size that fit in WINDOW_BYTES.
 */
const INITIAL_WINDOW = 16;
const MAX_WINDOW = 512;
const WINDOW_BYTES = 1024 * 1024;
const MAX_FREE_CALLS = 8192;

export class Pipeline {
  /** The number of calls that are sent, or about to be sent again. */
  inFlight = 0;
  parked = 0;
  isRecovering = false;
  /** The size of the replies that wait for an earlier one. */
  heldBytes = 0;
  requestBytes = 0;
  private window = INITIAL_WINDOW;
  private readonly queue = new Denque<Call>();

  constructor(
    private readonly client: ProxyClient,
    /** Finished calls, shared by all clients. */
    private readonly free: Call[],
  ) {}

  get isEmpty(): boolean {
    return this.queue.isEmpty();
  }

  get length(): number {
    return this.queue.length;
  }

  /** For how long the oldest request has been waiting. */
  get waitedMs(): number {
    const { nowMs } = this.client.proxy;
    return nowMs - (this.queue.peekFront()?.startedAt ?? nowMs);
  }

  get acceptsRequests(): boolean {
    const isFull = this.queue.length >= this.window || this.requestBytes > WINDOW_BYTES;
    return !isFull && this.parked === 0 && !this.isRecovering;
  }

  calls(): Call[] {
    return this.queue.toArray();
  }

  /** Once nothing is in flight, the oldest call is parked if any is, because finished calls leave the queue. */
  firstParked(): Call | null {
    return this.parked > 0 ? (this.queue.peekFront() ?? null) : null;
  }

  /** Suppresses the replies from `first` on. */
  muteFrom(first: Call): void {
    const calls = this.calls();
    for (const call of calls.slice(calls.indexOf(first))) call.isMuted = true;
  }

  /** Reserves the position of the next reply. */
  add(isMuted: boolean): Call {
    const call = this.free.pop() ?? new Call(this.client);
    call.client = this.client;
    call.state = 'sent';
    call.isMuted = isMuted;
    call.length = call.failures = 0;
    call.startedAt = this.client.proxy.nowMs;
    this.queue.push(call);
    return call;
  }

  onReply(call: Call, bytes: Uint8Array, view: DataView, start: number, end: number): void {
    const length = end - start;
    if (length * this.window > WINDOW_BYTES) this.window = Math.ceil(WINDOW_BYTES / length);
    else if (this.window < MAX_WINDOW) this.window++;
    if (this.client.isClosed) return;
    if (call !== this.queue.peekFront()) return this.complete(call, copyOf(bytes, start, length));
    if (!call.isMuted) this.client.output.append(bytes, view, start, length);
    call.state = 'done';
    this.advance();
  }

  complete(call: Call, reply: Frame): void {
    call.state = 'done';
    call.reply = reply;
    this.heldBytes += reply.length;
    this.advance();
  }

  private advance(): void {
    const { queue, client } = this;
    for (let call = queue.peekFront(); call?.state === 'done'; call = queue.peekFront()) {
      queue.shift();
      if (call.reply !== null) {
        this.heldBytes -= call.reply.length;
        if (!call.isMuted) client.output.appendFrame(call.reply);
      }
      this.requestBytes -= call.length;
      call.reply = call.spec = call.link = call.askNode = null;
      if (call.bytes.length <= REUSED_BYTES && this.free.length < MAX_FREE_CALLS) this.free.push(call);
    }
    client.wake();
  }
}
