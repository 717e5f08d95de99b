/**
 * The client connection layer: a RESP server without a keyspace. It is the base class of `Node` and of any other server
 * type.
 *
 *   accept ─▶ Clients             received ─▶ RequestHandler ─▶ Dispatcher ─▶ handler ─▶ ReplyQueue
 *             ClientLimits                                      Access (ACL)  PubSub
 *             ClientEviction                                                  ClientList
 *
 * A subclass provides the command groups, the dispatcher and the client class, and may override the hooks at the end of
 * this class. Each component accesses the server through a small interface that the component declares.
 *
 * HOT path: `received` and `execute` (benchmarks: all).
 */
import type { Host, LogLevel } from '../../base/host.js';
import { type LoadedModule, loadedModules, modulesOfProfile } from '../../base/modules.js';
import { errorTextsOf } from '../../base/profile-errors.js';
import type { Profile } from '../../base/profiles.js';
import type { Dispatcher } from '../../commands/dispatch.js';
import type { ConnectionHandler, Identity } from '../../commands/handler.js';
import { type CommandGroup, CommandTable } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import { ReplyWriter } from '../../resp/writer.js';
import { Access } from '../acl/access.js';
import { UserList } from '../acl/user-list.js';
import type { Config } from '../config/config.js';
import { PubSub, type MessageScope } from '../pubsub/pubsub.js';
import type { ShardView } from '../pubsub/shard-slots.js';
import type { BaseClient, BaseClientOwner, Connection } from './base-client.js';
import { ClientEviction, type HeapLog } from './client-eviction.js';
import { ClientLimits } from './client-limits.js';
import { ClientList } from './client-list.js';
import { Clients, STATIC_REPLY_BYTES } from './clients.js';
import { ReplyQueue } from './reply-queue.js';
import { RequestHandler } from './request-handler.js';

/** The interval of `tick`, which corresponds to Redis' serverCron. */
export const CRON_MS = 100;
const TICKS_PER_SECOND = 1000 / CRON_MS;

export abstract class RespServer<C extends BaseClient, H = ConnectionHandler<C>> implements BaseClientOwner {
  abstract readonly dispatcher: Dispatcher<C>;
  abstract readonly mode: string;
  readonly profile: Profile;
  readonly modules: LoadedModule[];
  readonly table: CommandTable<H>;
  readonly out: ReplyWriter;
  readonly replyQueue: ReplyQueue;
  readonly requestHandler: RequestHandler<C>;
  readonly clients: Clients<C>;
  readonly clientLimits: ClientLimits<C> = new ClientLimits<C>(this);
  readonly clientEviction: ClientEviction<C>;
  readonly clientsApi: ClientList = new ClientList(this);
  readonly access: Access;
  readonly acl: UserList = new UserList(this);
  readonly pubsub: PubSub = new PubSub(this);
  private ticks = 0;

  constructor(
    readonly host: Host,
    readonly config: Config,
    groups: readonly CommandGroup<H>[],
  ) {
    this.profile = config.profile;
    this.modules = [...modulesOfProfile(this.profile.name), ...loadedModules(config.modules)];
    this.out = new ReplyWriter(this.profile);
    this.table = new CommandTable(
      groups,
      this.profile,
      this.modules.map(({ module }) => module),
    );
    this.access = new Access(this);
    this.clients = new Clients(this, config);
    this.replyQueue = new ReplyQueue(this.out, host);
    this.requestHandler = new RequestHandler(this.out, this.replyQueue, config, this.clientLimits, this);
    this.clientEviction = new ClientEviction(this.clients, config, {
      describe: (client) => this.clientsApi.describeForLog(client),
      drop: (client) => this.drop(client),
      heap: host.process.heap,
      logs: () => this.heapLogs(),
      onHeapShort: () => this.onHeapShort(),
      endOfIteration: (run) => host.endOfIteration(run),
      log: (level, text) => this.log(level, text),
    });
    this.clientEviction.applyConfig();
    this.out.errorTexts = errorTextsOf(this.profile, this.identity.server);
    config.onChange(() => {
      this.out.errorTexts = errorTextsOf(this.profile, this.identity.server);
      this.clientEviction.applyConfig();
      this.clients.updateAccess();
    });
  }

  abstract createClient(id: number, link: Connection, nowMs: number): C;

  get identity(): Identity {
    const { profile, config } = this;
    const zone = profile.server === 'valkey' ? config.availabilityZone : '';
    if (config.extendedRedisCompatibility) return { server: 'redis', version: profile.redisVersion, zone };
    return { server: profile.server, version: profile.version, zone };
  }

  log(level: LogLevel, text: string): void {
    this.host.log.log(level, text);
  }

  /** Starts the periodic tasks. */
  start(): void {
    this.tick();
    this.host.every(CRON_MS, () => this.tick());
  }

  protected tick(): void {
    this.checkClientTimeouts(this.host.monotonicMs());
    this.clientEviction.tick();
  }

  /** Enforces the idle timeout and the soft output buffer limits. Call it on every tick; it acts once per second. */
  protected checkClientTimeouts(nowMs: number): void {
    if (++this.ticks % TICKS_PER_SECOND === 0) this.clientLimits.checkTimeouts(nowMs);
  }

  // ── connections ───────────────────────────────────────────────────────────

  /** Accepts a connection. Returns null if it was rejected. */
  accept(link: Connection): C | null {
    const client = this.clients.accept(link, this.host.monotonicMs());
    if (client === null) return null;
    this.clientLimits.logAccepted(client);
    const field = this.config.tlsAuthClientsUser;
    if (field !== 'off') this.access.authenticateByCertificate(client, link.certificateNames?.(field) ?? []);
    return client;
  }

  /** Processes `length` bytes received from the client. The bytes are at the start of `requestHandler.readBuffer`. */
  received(client: C, length: number): void {
    this.selectClient(client);
    this.serveRead(client, length);
  }

  /** Prepares to run a client's commands: reads the clock and sets the reply writer to the client's protocol. */
  selectClient(client: C): void {
    const now = this.host.monotonicMs();
    this.beforeCommands(client, now);
    this.dispatcher.begin(now);
    client.lastActiveAt = now;
    this.out.resp = client.resp;
  }

  /**
   * Processes the data from one socket read. An unexpected exception outside a command closes only this connection. An
   * exception inside a command is rethrown, because the command may be partially applied.
   */
  protected serveRead(client: C, length: number): void {
    try {
      this.clientEviction.evictIfScheduled();
      this.requestHandler.received(client, length);
      this.clientEviction.afterRead(client, length);
    } catch (error) {
      if (this.dispatcher.inCommand) throw error;
      this.log('warning', `Closing client id=${client.id} after an unexpected error: ${String(error)}`);
      client.closing = true;
      client.link.close();
    }
  }

  /** Called when the client half-closes the connection. Pending replies are still sent. */
  ended(client: C): void {
    client.deferredEnd = client.isDelayed ? 'ended' : null;
    if (client.deferredEnd !== null) return;
    this.clientLimits.logClosed(client);
    this.close(client);
  }

  /** Called when the connection has closed in both directions, for example by a reset. */
  disconnected(client: C): void {
    if (client.isDelayed) client.deferredEnd = 'disconnected';
    else this.gone(client);
  }

  /** Sends the pending replies, then closes the connection. The client is removed as soon as no output is queued. */
  close(client: C): void {
    client.closing = true;
    this.replyQueue.sendAll();
    client.isCloseDeferred = client.heldBytes > 0;
    if (client.isCloseDeferred) return;
    client.link.end();
    if (client.link.queuedBytes() === 0 || client.deferredEnd === 'disconnected') this.gone(client);
  }

  /** Closes a connection immediately and discards its pending output. */
  drop(client: C): void {
    this.gone(client);
    client.link.close();
  }

  /** Removes a client whose connection has closed. May be called more than once. */
  gone(client: C): void {
    this.clientEviction.forget(client);
    this.clients.forget(client);
  }

  // ── output ────────────────────────────────────────────────────────────────

  /** Sends the reply that a client was waiting for, then runs the requests that it sent in the meantime. */
  replyToBlocked(client: C, write: (reply: ReplyWriter) => void): void {
    if (client.gone) return;
    this.replyQueue.sendAll();
    this.selectClient(client);
    if (client.pushed !== null) this.replyQueue.inlinePushes(client);
    write(this.out);
    this.requestHandler.resume(client);
  }

  /**
   * Sends a push message. If the recipient is the current client, the message is written inline with its replies, even
   * inside an EXEC reply, as in Redis 7.0. Other clients receive the message at the end of the event-loop iteration,
   * after their replies. The output buffer limit is checked immediately.
   */
  deliver(client: C, message: Buffer, isConfirmation = false): void {
    if (client.closing || client.gone) return;
    const isDeferred = this.defersMessageTo(client);
    const isInline = isDeferred ? isConfirmation : client.pushed === null;
    if (isInline && this.ownsOutput(client) && getsReplies(client)) return this.out.rawBytes(message);
    this.replyQueue.push(client, message);
    if (client.pushedBytes > STATIC_REPLY_BYTES && !this.clientLimits.checkOutput(client, client.outputBytes)) return;
    this.clientEviction.update(client);
  }

  /** Moves the current client's queued push messages into the output buffer, ahead of its next reply. */
  writeQueuedPushes(client: C): void {
    if (client.pushed !== null && getsReplies(client)) this.replyQueue.inlinePushes(client);
  }

  onOutputQueued(client: C, bytes: number): void {
    if (this.clientLimits.checkOutput(client, bytes)) this.clientEviction.afterQueuedWrite(client);
  }

  // ── hooks ─────────────────────────────────────────────────────────────────

  get databaseCount(): number {
    return 1;
  }

  get isCluster(): boolean {
    return false;
  }

  get isReplica(): boolean {
    return false;
  }

  get peerConnections(): number {
    return 0;
  }

  get shard(): ShardView | null {
    return null;
  }

  execute(request: Request, client: C): void {
    this.dispatcher.execute(request, client);
  }

  setLargeRequest(_isLarge: boolean): void {}

  afterCommands(_client: C): void {}

  propagateMessage(_request: Request, _scope: MessageScope): void {}

  /** Called with the monotonic time before a client's commands run. */
  protected beforeCommands(_client: C, _nowMs: number): void {}

  /** Returns true if data written to the shared reply writer currently goes to this client. */
  protected ownsOutput(client: C): boolean {
    return this.requestHandler.currentClient === client;
  }

  /** Returns true if a message must wait for the reply to the client's current command. */
  protected defersMessageTo(_client: C): boolean {
    return false;
  }

  /** The logs that may be cleared when the JavaScript heap is nearly full. */
  protected heapLogs(): readonly HeapLog[] {
    return [this.access.aclLog];
  }

  protected onHeapShort(): void {}
}

/**
 * Returns false if CLIENT REPLY discards the output of the current command. Push messages must then be queued
 * separately, or they would be discarded too.
 */
function getsReplies({ replies }: BaseClient): boolean {
  return replies === 'on' || replies === 'skip-next';
}
