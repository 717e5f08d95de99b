/**
 * A client of the proxy: its connection state, its links to the nodes, and its flow control.
 *
 * Requests stop running while the client has unread output. Reading stops while requests wait for the cluster, but not
 * while they wait for the client, because some clients write a whole pipeline before they read. The two buffer limits
 * bound what remains.
 *
 * A client that closes its side or its socket has left. The requests that it has sent in full still run, as on a
 * server, but none of them waits for the cluster any more (routing/retry.ts).
 */
import type { Timer } from '../../base/host.js';
import type { BackendNode } from '../backend/cluster-map.js';
import type { Link, Login } from '../backend/link.js';
import { LinkSet } from '../backend/links.js';
import type { Subscriptions } from '../commands/subscriptions.js';
import type { Tracking } from '../commands/tracking.js';
import type { Transaction, Watch } from '../commands/transactions.js';
import { type Frame, lineOf } from '../frames.js';
import { Output } from '../output.js';
import type { ClusterProxy } from '../proxy.js';
import { Input } from './input.js';
import { Pipeline } from './pipeline.js';

export interface ClientSocket {
  readonly remote: string;
  readonly local: string;
  /** Default: 'tcp' */
  readonly kind?: 'tcp' | 'unix';
  readonly descriptor?: number;
  /** What is left of the write in progress. `queuedBytes` may count that write in full until it ends. */
  readonly unsentBytes?: number;
  /** The socket may keep the bytes. */
  write(bytes: Buffer): void;
  queuedBytes(): number;
  /** Closes the socket after the queued bytes are sent. */
  end(): void;
  close(): void;
  setReading?(isReading: boolean): void;
}

const HIGH_WATER_BYTES = 1024 * 1024;
/**
 * While the cluster keeps a request waiting for longer than STALL_MS, up to this much input is read. The proxy can only
 * notice that a client has left after it has read everything that the client sent.
 */
const STALLED_INPUT_BYTES = 64 * 1024 * 1024;
const STALL_MS = 200;
/** As on a server, a client that has not authenticated may leave only this much output unread (CVE-2025-21605). */
const UNAUTHENTICATED_OUTPUT_BYTES = 16 * 1024;
/** Each write that waits in a socket takes heap. Beyond this many, output is collected into writes of CHUNK_BYTES. */
const MAX_QUEUED_WRITES = 64;
const CHUNK_BYTES = 16 * 1024;
const CALL_HEAP_BYTES = 640;
/** Redis' default hard limit for the output of a Pub/Sub client. */
const MAX_PUSH_BACKLOG_BYTES = 32 * 1024 * 1024;
/** A socket does not report when its queue has drained, so it is polled, less often while nothing changes. */
const MAX_POLL_MS = 100;
const UNBLOCK_TIMEOUT_MS = 1000;

export class ProxyClient {
  name = '';
  libraryName = '';
  libraryVersion = '';
  /** The letters for the capabilities that CLIENT CAPA has announced. */
  capabilities = '';
  resp = 2;
  login: Login;
  /** True after AUTH, or if no password was required when the client connected. */
  isAuthenticated = false;
  replyMode: 'on' | 'off' | 'skip' = 'on';
  lastCommand = 'NULL';
  readonly connectedAt: number;
  activeAt: number;
  /** For the idle timeout: when the client was last seen waiting or reading, and its output at the latest check. */
  busyAt = 0;
  earlierOutputBytes = 0;
  earlierUnsentBytes = 0;

  readonly input = new Input(this);
  readonly output = new Output();
  readonly pipeline: Pipeline;
  /** The links for ordinary commands: the shared ones, or `privateLinks` if multiplexing is off. */
  links: LinkSet;
  sharedLinks: LinkSet;
  readonly privateLinks = new LinkSet((node) => this.openPrivateLink(node));
  /** The version of the cluster map that routed the requests in flight. */
  mapVersion = 0;
  /** True if the requests in flight went to replicas. */
  isOnReplicas = false;
  /** For each node, the link that carried the client's latest write. */
  readonly writes = new Map<BackendNode, Link>();

  /** True while a task runs. Later requests wait for it. */
  isBusy = false;
  /** Ends the blocking command that the client waits for, or is null. */
  unblock: ((withError: boolean) => void) | null = null;
  transaction: Transaction | null = null;
  /** True once a node has allowed the user to run MULTI. */
  mayUseMulti = false;
  watch: Watch | null = null;
  subscriptions: Subscriptions | null = null;
  tracking: Tracking | null = null;
  /** The name of an unknown command that the cluster was just asked about. */
  lookedUp: string | null = null;

  /** True once the client has closed its side or its socket. */
  hasLeft = false;
  /** True if the client left during a long wait for the password check. Its writes are then too old to be sent. */
  isAbandoned = false;
  /** True once no more requests will run. */
  isClosing = false;
  /** True once the links are released. The socket may still be sending its queue. */
  isClosed = false;
  isAwake = false;
  private lastWrite: Link | null = null;
  private isSocketGone = false;
  /** The callbacks of `delay` that are waiting. */
  private delayed: Map<() => void, Timer> | null = null;
  private queuedWrites = 0;
  private isReading = true;
  private isOutputFull = false;
  private pollTimer: Timer | null = null;
  private pollMs = 1;
  /** The `unblock` that was called because the client is leaving. */
  private usedUnblock: unknown = null;

  constructor(
    readonly proxy: ClusterProxy,
    readonly socket: ClientSocket,
    readonly id: number,
  ) {
    this.connectedAt = this.activeAt = proxy.nowMs;
    this.pipeline = new Pipeline(this, proxy.freeCalls);
    this.login = proxy.defaultLogin;
    this.sharedLinks = proxy.links.share(this.login, this.resp);
    this.links = proxy.settings['disable-multiplexing'] === 'always' ? this.privateLinks : this.sharedLinks;
  }

  get acceptsRequests(): boolean {
    return !this.isBusy && !this.isOutputFull && this.output.length < HIGH_WATER_BYTES && this.pipeline.acceptsRequests;
  }

  /** As on a server, removing the password also admits the clients that are already connected. */
  get needsAuth(): boolean {
    return !this.isAuthenticated && this.proxy.requiresAuth;
  }

  /** As in Redis, only 127.0.0.1, ::1 and Unix sockets are local. */
  get isLocal(): boolean {
    return this.socket.kind === 'unix' || /^(127\.0\.0\.1|\[::1\]):/.test(this.socket.remote);
  }

  get isMultiplexed(): boolean {
    return this.links !== this.privateLinks;
  }

  get outputBytes(): number {
    return this.output.length + this.pipeline.heldBytes + this.socket.queuedBytes();
  }

  /** An estimate of what the client keeps on the JavaScript heap. */
  get heapBytes(): number {
    const names = this.name.length + this.libraryName.length + this.libraryVersion.length;
    const calls = this.pipeline.length * CALL_HEAP_BYTES + (this.transaction?.bytes ?? 0);
    return names + calls + (this.subscriptions?.heapBytes ?? 0) + (this.tracking?.heapBytes ?? 0);
  }

  get memoryBytes(): number {
    return this.input.bytes + this.pipeline.requestBytes + this.outputBytes + this.heapBytes;
  }

  /** Changes the user or protocol. Nothing may be in flight. */
  setSession(login: Login, resp: number): void {
    const isSameLogin = login.user === this.login.user && login.password === this.login.password;
    if (resp === this.resp && isSameLogin) return;
    const { isMultiplexed } = this;
    this.login = login;
    this.resp = resp;
    this.mayUseMulti = false;
    this.sharedLinks.users--;
    this.sharedLinks = this.proxy.links.share(login, resp);
    if (isMultiplexed) this.links = this.sharedLinks;
    this.privateLinks.close();
    this.tracking?.restart();
    if (!isSameLogin) this.subscriptions?.logInAgain();
  }

  private openPrivateLink(node: BackendNode): Link {
    return this.tracking?.connect(node) ?? this.proxy.links.connectPrivate(node, this.login, this.resp, {});
  }

  noteWrite(link: Link): void {
    if (link === this.lastWrite) return;
    this.lastWrite = link;
    this.writes.set(link.node, link);
  }

  forgetWrites(node: BackendNode): void {
    this.writes.delete(node);
    this.lastWrite = null;
  }

  /** Returns true if CLIENT REPLY suppresses the reply to the current request. */
  takeMute(): boolean {
    if (this.replyMode === 'on') return false;
    if (this.replyMode === 'skip') this.replyMode = 'on';
    return true;
  }

  reply(frame: Frame): void {
    this.pipeline.complete(this.pipeline.add(this.takeMute()), frame);
  }

  /**
   * Sends a message or an invalidation. It follows the replies that are due, because an invalidation must not overtake
   * the value that it invalidates. It does not wait for a blocking command.
   */
  push(frame: Frame): void {
    if (this.isClosing) return;
    if (this.unblock === null) this.pipeline.complete(this.pipeline.add(false), frame);
    else this.output.appendFrame(frame);
    this.wake();
    if (this.outputBytes - frame.length > MAX_PUSH_BACKLOG_BYTES) this.disconnect('it does not read its messages');
  }

  /** Calls `run` after `ms`, or as soon as the client has left. */
  delay(ms: number, run: () => void): void {
    const { host } = this.proxy;
    if (ms === 0 || this.hasLeft) return host.endOfIteration(run);
    const delayed = (this.delayed ??= new Map());
    const onTime = (): void => {
      delayed.delete(run);
      run();
    };
    delayed.set(run, host.after(ms, onTime));
  }

  private cancelDelays(): (() => void)[] {
    const delayed = [...(this.delayed ?? [])];
    this.delayed = null;
    for (const [, timer] of delayed) timer.cancel();
    return delayed.map(([run]) => run);
  }

  /** Schedules `service` for the end of this event-loop iteration. */
  wake(): void {
    if (!this.isAwake) this.proxy.serviceLater(this);
  }

  /** Writes the output, runs waiting requests and applies the limits. */
  service(): void {
    if (this.isClosed) return;
    const { input } = this;
    const { settings } = this.proxy;
    const queued = this.writeOutput();
    if (queued + this.pipeline.heldBytes > settings['client-output-buffer-limit'])
      return this.disconnect('its output exceeds client-output-buffer-limit');
    if (queued > UNAUTHENTICATED_OUTPUT_BYTES && this.needsAuth)
      return this.disconnect('it has not authenticated and does not read its replies');
    this.isOutputFull = queued > HIGH_WATER_BYTES;
    const isBackedUp = this.isOutputFull || this.output.length > 0;
    if (input.isStalled && this.acceptsRequests) input.resume();
    if (input.bytes > settings['client-query-buffer-limit'])
      return this.disconnect('its input exceeds client-query-buffer-limit');
    this.updateReading();
    if (isBackedUp || !this.isReading) this.poll();
    else this.pollMs = 1;
    if (this.isClosing || this.hasLeft) this.closeIfDone();
  }

  /** Returns the number of bytes that the socket has not sent yet. */
  private writeOutput(): number {
    const { socket, output } = this;
    if (this.isSocketGone) {
      output.take();
      return 0;
    }
    if (this.queuedWrites > 0 && socket.queuedBytes() === 0) this.queuedWrites = 0;
    const isWorthWriting = output.length >= (this.queuedWrites < MAX_QUEUED_WRITES ? 1 : CHUNK_BYTES);
    if (isWorthWriting) socket.write(output.take());
    const queued = socket.queuedBytes();
    if (isWorthWriting && queued > 0) this.queuedWrites++;
    return queued;
  }

  /** Also called after each read that has to wait, because one event-loop iteration can read 2 MiB from a socket. */
  updateReading(): void {
    const isReading = this.input.backlogBytes < HIGH_WATER_BYTES || this.mustKeepReading();
    if (isReading !== this.isReading && !this.hasLeft) this.socket.setReading?.((this.isReading = isReading));
  }

  private mustKeepReading(): boolean {
    if (this.needsAuth) return false;
    // A blocked client is always read, so that the proxy notices when it disconnects.
    if (this.isOutputFull || this.unblock !== null) return true;
    const limit = Math.min(STALLED_INPUT_BYTES, this.proxy.settings['client-query-buffer-limit'] / 2);
    return this.pipeline.waitedMs > STALL_MS && this.input.backlogBytes < limit;
  }

  private poll(): void {
    this.pollTimer ??= this.proxy.host.after(this.pollMs, () => {
      this.pollTimer = null;
      this.pollMs = Math.min(this.pollMs + 1, MAX_POLL_MS);
      this.wake();
    });
  }

  private closeIfDone(): void {
    const { unblock } = this;
    if (this.hasLeft && unblock !== null && unblock !== this.usedUnblock) {
      // Redis drops a blocked client that closes its side. The command may not be blocked, so its reply is awaited.
      this.usedUnblock = unblock;
      unblock(true);
      this.proxy.host.after(UNBLOCK_TIMEOUT_MS, () => this.unblock === unblock && this.disconnect());
    }
    if (!this.pipeline.isEmpty || this.output.length > 0 || this.input.isStalled) return;
    this.end();
  }

  /** Until the socket has sent its queue, the client stays in `proxy.clients`, where the limits apply to it. */
  private end(): void {
    this.release();
    this.socket.end();
    if (this.isSocketGone || this.socket.queuedBytes() === 0) this.proxy.clients.delete(this.id);
  }

  /** Called when the client has closed its side. It may still read. */
  onPeerEnded(): void {
    this.hasLeft = true;
    for (const run of this.cancelDelays()) this.proxy.host.endOfIteration(run);
    this.wake();
  }

  /** Called when the socket has closed. Replies are discarded from now on. */
  onSocketGone(): void {
    this.isSocketGone = true;
    if (this.isClosed) this.proxy.clients.delete(this.id);
    else this.onPeerEnded();
  }

  /** Closes the connection because a node has refused a new link. The replies that are complete are sent first. */
  onLoginRefused(reply: Buffer): void {
    if (this.isClosed) return;
    this.logClosing(`a node refuses its login: ${lineOf(reply)}`);
    if (this.output.length > 0 && !this.isSocketGone) this.socket.write(this.output.take());
    this.end();
  }

  logClosing(reason: string): void {
    this.proxy.host.log.log('warning', `Closing client ${this.socket.remote}: ${reason}`);
  }

  closeAfterReplies(): void {
    this.isClosing = true;
    this.input.discard();
    this.wake();
  }

  /** Closes the connection at once. A reason is logged. */
  disconnect(reason = ''): void {
    if (!this.proxy.clients.delete(this.id)) return;
    if (reason !== '') this.logClosing(reason);
    this.release();
    this.socket.close();
  }

  private release(): void {
    if (this.isClosed) return;
    this.isClosed = this.isClosing = true;
    this.input.discard();
    this.output.take();
    this.pollTimer?.cancel();
    this.cancelDelays();
    this.transaction = null;
    this.sharedLinks.users--;
    this.privateLinks.close();
    this.subscriptions?.close();
    this.tracking?.close();
    this.proxy.listeners.delete(this);
  }
}
