/**
 * A client of the proxy: its connection state, its links to the nodes, and its flow control.
 *
 * Requests stop running while the client has unread output. Reading stops while requests wait for the cluster, but not
 * while they wait for the client, because some clients write a whole pipeline before they read. The two buffer limits
 * bound what remains.
 */
import type { Timer } from '../../base/host.js';
import type { BackendNode } from '../backend/cluster-map.js';
import type { Link, Login } from '../backend/link.js';
import { LinkSet } from '../backend/links.js';
import type { Subscriptions } from '../commands/subscriptions.js';
import type { Tracking } from '../commands/tracking.js';
import type { Transaction, Watch } from '../commands/transactions.js';
import type { Frame } from '../frames.js';
import { Output } from '../output.js';
import type { ClusterProxy } from '../proxy.js';
import { Input } from './input.js';
import { Pipeline } from './pipeline.js';

export interface ClientSocket {
  readonly remote: string;
  readonly local: string;
  readonly descriptor?: number;
  /** The socket may keep the bytes. */
  write(bytes: Buffer): void;
  queuedBytes(): number;
  /** Closes the socket after the queued bytes are sent. */
  end(): void;
  close(): void;
  setReading?(isReading: boolean): void;
}

const HIGH_WATER_BYTES = 1024 * 1024;
/** Redis' default hard limit for the output of a Pub/Sub client. */
const MAX_PUSH_BACKLOG_BYTES = 32 * 1024 * 1024;
/** A socket does not report when its queue has drained, so it is polled, less often while nothing changes. */
const MAX_DRAIN_POLL_MS = 100;
const UNBLOCK_TIMEOUT_MS = 1000;

export class ProxyClient {
  name = '';
  libraryName = '';
  libraryVersion = '';
  resp = 2;
  login: Login;
  isAuthenticated: boolean;
  replyMode: 'on' | 'off' | 'skip' = 'on';
  lastCommand = 'NULL';
  readonly connectedAt: number;
  activeAt: number;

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

  /** True once no more requests will run. */
  isClosing = false;
  isClosed = false;
  isAwake = false;
  private lastWrite: Link | null = null;
  private hasPeerEnded = false;
  private isReading = true;
  private isOutputFull = false;
  private drainTimer: Timer | null = null;
  private drainPollMs = 1;

  constructor(
    readonly proxy: ClusterProxy,
    readonly socket: ClientSocket,
    readonly id: number,
  ) {
    this.connectedAt = this.activeAt = proxy.nowMs;
    this.pipeline = new Pipeline(this, proxy.freeCalls);
    this.login = proxy.defaultLogin;
    this.isAuthenticated = !proxy.requiresAuth;
    this.sharedLinks = proxy.links.share(this.login, this.resp);
    this.links = proxy.settings['disable-multiplexing'] === 'always' ? this.privateLinks : this.sharedLinks;
  }

  get acceptsRequests(): boolean {
    return !this.isBusy && !this.isOutputFull && this.output.length < HIGH_WATER_BYTES && this.pipeline.acceptsRequests;
  }

  get isMultiplexed(): boolean {
    return this.links !== this.privateLinks;
  }

  get outputBytes(): number {
    return this.output.length + this.pipeline.heldBytes + this.socket.queuedBytes();
  }

  /** Changes the user or protocol. Nothing may be in flight. */
  setSession(login: Login, resp: number): void {
    if (resp === this.resp && login.user === this.login.user && login.password === this.login.password) return;
    const { isMultiplexed } = this;
    this.login = login;
    this.resp = resp;
    this.mayUseMulti = false;
    this.sharedLinks.users--;
    this.sharedLinks = this.proxy.links.share(login, resp);
    if (isMultiplexed) this.links = this.sharedLinks;
    this.privateLinks.close();
    this.tracking?.restart();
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

  /** Schedules `service` for the end of this event-loop iteration. */
  wake(): void {
    if (!this.isAwake) this.proxy.serviceLater(this);
  }

  /** Writes the output, runs waiting requests and applies the limits. */
  service(): void {
    if (this.isClosed) return;
    const { socket, input, output } = this;
    const { settings } = this.proxy;
    if (output.length > 0) socket.write(output.take());
    const queued = socket.queuedBytes();
    if (queued + this.pipeline.heldBytes > settings['client-output-buffer-limit'])
      return this.disconnect('its output exceeds client-output-buffer-limit');
    this.isOutputFull = queued > HIGH_WATER_BYTES;
    if (this.isOutputFull) this.pollDrain();
    else this.drainPollMs = 1;
    if (input.isStalled && this.acceptsRequests) input.resume();
    if (input.bytes > settings['client-query-buffer-limit'])
      return this.disconnect('its input exceeds client-query-buffer-limit');
    // A blocked client is always read, so that the proxy notices when it disconnects.
    const isReading = input.backlogBytes < HIGH_WATER_BYTES || this.isOutputFull || this.unblock !== null;
    if (isReading !== this.isReading) socket.setReading?.((this.isReading = isReading));
    if (this.isClosing || this.hasPeerEnded) this.closeIfDone();
  }

  private pollDrain(): void {
    this.drainTimer ??= this.proxy.host.after(this.drainPollMs, () => {
      this.drainTimer = null;
      this.drainPollMs = Math.min(this.drainPollMs + 1, MAX_DRAIN_POLL_MS);
      this.wake();
    });
  }

  private closeIfDone(): void {
    if (this.unblock !== null && !this.isClosing) {
      // Redis drops a blocked client that closes its side. The command may not be blocked, so its reply is awaited.
      this.unblock(false);
      this.closeAfterReplies();
      this.proxy.host.after(UNBLOCK_TIMEOUT_MS, () => this.disconnect());
    }
    if (!this.pipeline.isEmpty || this.output.length > 0 || this.input.isStalled) return;
    this.release();
    this.socket.end();
  }

  /** Called when the client has closed its side. The requests that it has sent still run. */
  onPeerEnded(): void {
    this.hasPeerEnded = true;
    this.wake();
  }

  closeAfterReplies(): void {
    this.isClosing = true;
    this.input.discard();
    this.wake();
  }

  /** Closes the connection at once. A reason is logged. */
  disconnect(reason = ''): void {
    if (this.isClosed) return;
    if (reason !== '') this.proxy.host.log.log('warning', `Closing client ${this.socket.remote}: ${reason}`);
    this.release();
    this.socket.close();
  }

  release(): void {
    if (this.isClosed) return;
    this.isClosed = this.isClosing = true;
    this.input.discard();
    this.output.take();
    this.drainTimer?.cancel();
    this.sharedLinks.users--;
    this.privateLinks.close();
    this.subscriptions?.close();
    this.tracking?.close();
    this.proxy.remove(this);
  }
}
