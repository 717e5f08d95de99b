/**
 * A pipelined connection to one node. It forwards encoded requests, and hands each reply to its request undecoded.
 *
 *   connecting ──▶ handshake (AUTH, HELLO, …) ──▶ ready ──▶ closed
 *
 * Requests are held back until the handshake has succeeded. If AUTH failed, they would otherwise run as the default
 * user. This also means that they are known not to have run if the link closes before it is ready.
 *
 * HOT path (benchmark: proxy).
 */
import Denque from 'denque';
import { copyOf, viewOf } from '../../base/bytes.js';
import type { ByteLink, Host } from '../../base/host.js';
import { bulks, FrameScanner, INCOMPLETE, INVALID, isError, lineOf, PUSH_TYPE } from '../frames.js';
import { canAllocate } from '../memory.js';
import { Output } from '../output.js';
import type { Failure } from '../routing/retry.js';
import type { BackendNode } from './cluster-map.js';

export interface Login {
  /** Null for AUTH without a user name, which means the default user. The empty name is another user. */
  readonly user: string | null;
  /** Null if the connection does not authenticate. */
  readonly password: string | null;
}

export function authCommand({ user, password }: Login): string[][] {
  if (password === null) return [];
  return [user === null ? ['AUTH', password] : ['AUTH', user, password]];
}

/** Waits for one reply. Exactly one of the methods is called. */
export interface Receiver {
  /** The reply is `bytes[start, end)`, which is valid only during the call. */
  onReply(bytes: Uint8Array, view: DataView, start: number, end: number): void;
  onFailure(failure: Failure): void;
  /** Called instead of `onReply` if the node refused the link's login. */
  onLoginRefused?(reply: Buffer): void;
  /** Called instead of `onReply` if the reply exceeded the size limit. */
  onOversizedReply?(): void;
}

export function receiver(onReply: (reply: Buffer) => void): Receiver {
  return { onReply: (bytes, _view, start, end) => onReply(copyOf(bytes, start, end - start)), onFailure() {} };
}

export const IGNORE_REPLY: Receiver = { onReply() {}, onFailure() {} };

export interface LinkOwner {
  /** Receives a RESP3 push. Returns true if the push is the reply to the oldest request, as for SUBSCRIBE. */
  onPush?(link: Link, frame: Buffer): boolean;
  /** Called after the link has closed because the node refused its login. */
  onLoginRefused?(reply: Buffer): void;
  onClose?(link: Link): void;
}

export interface LinkContext {
  readonly host: Host;
  readonly isSecure: boolean;
  readonly maxReplyBytes: number;
  readonly open: Set<Link>;
  flushLater(link: Link): void;
}

export class Link {
  state: 'handshake' | 'ready' | 'closed' = 'handshake';
  /** The SHA-1 digests of the scripts that were loaded over this link. */
  readonly scripts = new Set<string>();
  /** True while a blocking command may keep the node from replying. */
  isBlocked = false;
  /** The node's CLIENT ID for this link, or '' if it was not asked for. */
  clientId = '';
  /** This link's address as the node sees it, or '' if it was not asked for. */
  clientAddress = '';
  /** Until this time, scripts are sent without MULTI and EXEC, because the node has refused a transaction. */
  bareScriptsUntil = 0;
  isFlushScheduled = false;
  /** For how long replies have been due without a byte arriving. `Links` advances it. */
  silentMs = 0;
  private readonly socket: ByteLink;
  private readonly output = new Output();
  private readonly receivers = new Denque<Receiver>();
  private readonly handshake = new Denque<Receiver>();
  /** The number of receivers whose requests are still in `output`. */
  private unsent = 0;
  private readonly scanner = new FrameScanner();
  /** The chunks of an incomplete reply. */
  private chunks: Buffer[] = [];
  private chunkBytes = 0;
  private holds = 0;
  private blockedMs = 0;

  constructor(
    private readonly context: LinkContext,
    readonly node: BackendNode,
    public owner: LinkOwner,
  ) {
    const { host, port } = node.description;
    context.open.add(this);
    this.socket = context.host.connect(
      { host, port, isSecure: context.isSecure },
      { onUp() {}, onBytes: (bytes) => this.onBytes(bytes), onDown: (reason) => this.onDown(reason) },
    );
  }

  get pendingCount(): number {
    return this.receivers.length + this.handshake.length;
  }

  /** Sends a handshake command. Unless `onReply` is given, an error reply closes the link. */
  prepare(args: readonly string[], onReply?: (reply: Buffer) => void): void {
    const release = this.hold();
    const check = (reply: Buffer): void => {
      if (onReply !== undefined) onReply(reply);
      else if (isError(reply)) this.reject(reply);
      release();
    };
    this.handshake.push(receiver(check));
    if (this.state !== 'closed') this.socket.write(Buffer.from(bulks(args), 'latin1'));
  }

  /** Repeats a handshake command on an idle link. Later requests are held back until it has been answered. */
  prepareAgain(args: readonly string[], onReply: (reply: Buffer) => void): void {
    this.state = 'handshake';
    this.prepare(args, onReply);
  }

  /** Extends the handshake until the returned function is called. */
  hold(): () => void {
    this.holds++;
    return () => {
      if (--this.holds > 0 || this.state === 'closed') return;
      this.state = 'ready';
      this.node.isReachable = true;
      this.context.flushLater(this);
    };
  }

  /** Queues encoded requests. Call `expect` once for each of them. */
  write(bytes: Uint8Array, view: DataView, length: number): void {
    this.output.append(bytes, view, 0, length);
    if (!this.isFlushScheduled) this.context.flushLater(this);
  }

  expect(waiting: Receiver): void {
    this.receivers.push(waiting);
    this.unsent++;
  }

  send(args: readonly string[], waiting: Receiver): void {
    this.output.appendFrame(bulks(args));
    this.expect(waiting);
    this.context.flushLater(this);
  }

  flush(): void {
    if (this.state !== 'ready' || this.output.length === 0) return;
    this.unsent = 0;
    this.socket.write(this.output.take());
  }

  /**
   * Sends an empty line, which a server ignores, whenever the link has been blocked for `intervalMs`. A machine that
   * has restarted after a power failure resets the connection only when it receives something.
   */
  probeIfBlocked(elapsedMs: number, intervalMs: number): void {
    this.blockedMs = this.isBlocked && this.state === 'ready' ? this.blockedMs + elapsedMs : 0;
    if (this.blockedMs < intervalMs) return;
    this.blockedMs = 0;
    this.socket.write(Buffer.from('\r\n'));
  }

  close(cause: string): void {
    if (this.state === 'closed') return;
    const reason = `${this.node.address}: ${cause}`;
    const sent = this.receivers.length - this.unsent;
    for (const [i, waiting] of this.end().entries()) waiting.onFailure({ kind: i < sent ? 'lost' : 'unsent', reason });
  }

  /** Closes the link, and answers the waiting requests with the error that the handshake received. */
  reject(reply: Buffer): void {
    if (lineOf(reply).startsWith('ERR max number of clients')) return this.close(lineOf(reply));
    for (const waiting of this.end()) waiting.onReply(reply, viewOf(reply), 0, reply.length);
  }

  /** Closes the link after the node has refused its credentials, or has asked for some. */
  refuseLogin(reply: Buffer): void {
    const { owner } = this;
    const receivers = this.end();
    owner.onLoginRefused?.(reply);
    for (const waiting of receivers) {
      if (waiting.onLoginRefused === undefined) waiting.onReply(reply, viewOf(reply), 0, reply.length);
      else waiting.onLoginRefused(reply);
    }
  }

  private end(): Receiver[] {
    if (this.state === 'closed') return [];
    const waiting = this.receivers.toArray();
    this.state = 'closed';
    this.receivers.clear();
    this.chunks = [];
    this.context.open.delete(this);
    this.socket.close();
    this.owner.onClose?.(this);
    return waiting;
  }

  private onDown(reason: string): void {
    if (this.state === 'handshake') this.node.isReachable = false;
    this.close(reason || 'the connection was closed');
  }

  private onBytes(bytes: Uint8Array): void {
    const view = viewOf(bytes);
    this.silentMs = 0;
    for (let start = 0; start < bytes.length && this.state !== 'closed'; ) {
      const end = this.scanner.scan(bytes, start);
      if (end === INVALID) return this.close('the node sent an invalid reply');
      if (end === INCOMPLETE) return this.keep(bytes, start, bytes.length);
      if (this.chunkBytes === 0) this.deliver(bytes, view, start, end);
      else {
        this.keep(bytes, start, end);
        this.deliverChunks();
      }
      start = end;
    }
  }

  /** Keeps part of a reply. Beyond the size limit, the reply is only scanned, so that the link stays usable. */
  private keep(bytes: Uint8Array, start: number, end: number): void {
    if (this.chunkBytes <= this.context.maxReplyBytes) this.chunks.push(copyOf(bytes, start, end - start));
    this.chunkBytes += end - start;
  }

  private deliverChunks(): void {
    const { chunks, chunkBytes } = this;
    this.chunks = [];
    this.chunkBytes = 0;
    // The reply is copied twice more: into one buffer, and into the client's output.
    if (chunkBytes <= this.context.maxReplyBytes && canAllocate(this.context.host, 2 * chunkBytes)) {
      const reply = Buffer.concat(chunks);
      this.deliver(reply, viewOf(reply), 0, reply.length);
    } else if (chunks[0][0] === PUSH_TYPE) this.close('a message exceeds client-output-buffer-limit');
    else this.receivers.shift()?.onOversizedReply?.();
  }

  private deliver(bytes: Uint8Array, view: DataView, start: number, end: number): void {
    if (bytes[start] === PUSH_TYPE && this.owner.onPush?.(this, copyOf(bytes, start, end - start)) !== true) return;
    if (this.state === 'closed') return;
    const isDue = this.state === 'ready' && this.receivers.length > this.unsent;
    const waiting = isDue ? this.receivers.shift() : this.handshake.shift();
    if (waiting === undefined) this.close('the node sent a reply without a request');
    else waiting.onReply(bytes, view, start, end);
  }
}
