/**
 * The cluster proxy: to its clients, one standalone server. Like a node, it does all I/O through a Host.
 *
 *   client ─▶ input ─▶ dispatch ─▶ route ─┬─▶ forwarder ───────────▶ link ─▶ node      one slot
 *                                         └─▶ task (commands/) ─▶ … links ─▶ nodes     everything else
 *   client ◀─ output ◀─ pipeline (restores the order) ◀───────────── link ◀─ node
 *
 * All sockets are written once, at the end of an event-loop iteration. The requests of many clients therefore reach a
 * node in one write.
 */
import type { Host, Timer } from '../base/host.js';
import { DEFAULT_PROFILE, type Profile } from '../base/profiles.js';
import type { Address } from '../parsers/address.js';
import { RequestParser } from '../resp/reader.js';
import { ClusterMap } from './backend/cluster-map.js';
import { Discovery } from './backend/discovery.js';
import type { Login } from './backend/link.js';
import { Links } from './backend/links.js';
import { PasswordCheck } from './backend/password-check.js';
import type { Call } from './clients/call.js';
import { type ClientSocket, ProxyClient } from './clients/client.js';
import { Forwarder, PROMPT_MS } from './clients/forwarder.js';
import { ClientLimits } from './clients/limits.js';
import { listClients, selectClients } from './commands/client-list.js';
import { statisticsOf } from './commands/info.js';
import { ScriptCache } from './commands/scripts.js';
import { findHandler, OWN_COMMANDS } from './commands/table.js';
import { deliverInvalidation } from './commands/tracking.js';
import { bytesOf, decode, error } from './frames.js';
import { Catalog } from './routing/catalog.js';
import { profileOf } from './routing/profile.js';
import { applySetting, type Settings } from './settings.js';
import { SINGLE_WORKER, type WorkerMessage, type Workers } from './workers.js';

const TICK_MS = 100;
const READ_BUFFER_BYTES = 64 * 1024;

export interface ProxyOptions {
  readonly settings: Settings;
  readonly entryPoints: readonly Address[];
  readonly workers?: Workers;
  /** Ends the proxy's process, for PROXY SHUTDOWN. Default: only stop the proxy. */
  shutDown?(): void;
  /** Called when a node has confirmed that it does not know a client's command. `name` is a byte string. */
  onUnknownCommand?(name: string): void;
  /** Called after PROXY CONFIG SET. */
  onSettingsChange?(): void;
}

export class ClusterProxy {
  readonly settings: Settings;
  readonly workers: Workers;
  /** The buffer into which sockets read. See `received`. */
  readonly shared = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES);
  /** The profile whose syntax and error texts are closest to those of the nodes. */
  profile: Profile = DEFAULT_PROFILE;
  parser = this.createParser();
  readonly catalog = new Catalog((name) => findHandler(name) !== null);
  readonly map = new ClusterMap();
  readonly discovery: Discovery;
  readonly links: Links;
  readonly passwordCheck: PasswordCheck;
  readonly limits = new ClientLimits(this);
  readonly forwarder = new Forwarder(this);
  readonly scripts = new ScriptCache(this);
  readonly clients = new Map<number, ProxyClient>();
  /** The clients with subscriptions or tracking, whose links must follow the cluster. */
  readonly listeners = new Set<ProxyClient>();
  readonly freeCalls: Call[] = [];
  /** The login of a client that has not sent AUTH. */
  readonly defaultLogin: Login;
  /** The login of `--auth` and `--auth-user`. */
  readonly ownLogin: Login;
  readonly readsFromReplicas: boolean;
  readonly startedAt: number;
  /** The monotonic time of the latest tick. */
  nowMs: number;
  commandCount = 0;
  connectionCount = 0;
  rejectedCount = 0;
  private nextSerial = 0;
  private awake: ProxyClient[] = [];
  private isFlushScheduled = false;
  private timer: Timer | null = null;

  constructor(
    readonly host: Host,
    readonly options: ProxyOptions,
  ) {
    const { settings, entryPoints, workers = SINGLE_WORKER } = options;
    const user = settings['auth-user'] || null;
    const login = { user, password: settings.auth || (user === null ? null : '') };
    this.settings = settings;
    this.workers = workers;
    this.readsFromReplicas = settings['read-from-replicas'];
    this.startedAt = this.nowMs = host.monotonicMs();
    this.ownLogin = login;
    this.defaultLogin = settings['require-client-auth'] ? { user: null, password: null } : login;
    this.links = new Links(host, settings, this.defaultLogin, () => this.scheduleFlush());
    const onUpdate = (): void => this.links.closeFailed();
    const isSecure = settings['tls-cluster'];
    this.discovery = new Discovery(host, this.map, this.catalog, { entryPoints, login, isSecure, onUpdate });
    this.passwordCheck = new PasswordCheck(host, this.map, this.discovery);
    this.catalog.learn(decode(bytesOf(OWN_COMMANDS)));
  }

  /** Reads the cluster's slots and commands. `done` receives null, or the reason why each entry point failed. */
  start(done: (problems: string[] | null) => void): void {
    this.discovery.start((problems) => {
      if (problems !== null) return done(problems);
      this.profile = profileOf(this.discovery.hello, this.catalog);
      this.parser = this.createParser();
      this.timer = this.host.every(TICK_MS, () => this.tick());
      done(null);
    });
  }

  private createParser(): RequestParser {
    const maxBulkLength = (): number => this.settings['proto-max-bulk-len'];
    return new RequestParser(this.shared, {
      profile: this.profile,
      get protoMaxBulkLen() {
        return maxBulkLength();
      },
    });
  }

  stop(): void {
    this.timer?.cancel();
    for (const client of [...this.clients.values()]) client.disconnect();
    this.discovery.stop();
    this.links.stop();
  }

  get requiresAuth(): boolean {
    return this.settings['require-client-auth'] || this.passwordCheck.isRequired;
  }

  /** True if clients without AUTH are the default user, so that the nodes decide whether they need a password. */
  private get followsDefaultUser(): boolean {
    return !this.settings['require-client-auth'] && this.defaultLogin.password === null;
  }

  /** Decides whether a new connection is authenticated without AUTH. */
  admit(done: (isAuthenticated: boolean) => void): void {
    if (!this.followsDefaultUser || this.requiresAuth) done(!this.requiresAuth);
    else this.passwordCheck.confirm(() => done(!this.requiresAuth));
  }

  /** Called after a command that may have changed a user or a password. */
  onRightsChange(done: () => void): void {
    const { passwordCheck } = this;
    const tell = (): void => this.askAll({ kind: 'rights-changed', protectedIds: passwordCheck.protectedIds }, done);
    if (this.followsDefaultUser) passwordCheck.checkAll(tell);
    else tell();
  }

  /** The share of `maxclients` that this worker accepts. */
  get maxClients(): number {
    return Math.ceil(this.settings.maxclients / this.workers.count);
  }

  accept(socket: ClientSocket): ProxyClient | null {
    if (this.clients.size >= this.maxClients) {
      this.rejectedCount++;
      socket.write(bytesOf(error('ERR max number of clients reached')));
      socket.end();
      return null;
    }
    const client = new ProxyClient(this, socket, this.nextSerial++ * this.workers.count + this.workers.index + 1);
    this.connectionCount++;
    this.clients.set(client.id, client);
    client.isBusy = true;
    this.admit((isAuthenticated) => {
      client.isAbandoned = client.hasLeft && this.nowMs - client.connectedAt > PROMPT_MS;
      client.isAuthenticated = isAuthenticated;
      client.isBusy = false;
      if (client.input.isStalled) client.wake();
    });
    return client;
  }

  /** Handles input that a socket has put into the first `length` bytes of `shared`. */
  received(client: ProxyClient, length: number): void {
    if (client.isClosing) return;
    client.activeAt = this.nowMs;
    try {
      client.input.received(length);
    } catch (thrown) {
      this.parser.reset();
      this.onException(client, thrown);
    }
    if (client.input.backlogBytes > 0) client.updateReading();
    if (client.input.bytes > 0) client.wake();
    this.limits.onInput(length);
  }

  ended(client: ProxyClient): void {
    client.onPeerEnded();
  }

  gone(client: ProxyClient): void {
    client.onSocketGone();
  }

  /** A request can exceed the limits of JavaScript's strings and collections. That must only affect its client. */
  onException(client: ProxyClient, thrown: unknown): void {
    if (!(thrown instanceof RangeError) && (thrown as { code?: string }).code !== 'ERR_STRING_TOO_LONG') throw thrown;
    client.disconnect(`a request or reply is too large to process (${(thrown as Error).message})`);
  }

  /** Applies a message in all workers, including this one. */
  askAll(message: WorkerMessage, done: (answers: string[]) => void = () => {}): void {
    const own = this.answer(message);
    this.workers.askOthers(message, (answers) => done([own, ...answers]));
  }

  answer(message: WorkerMessage): string {
    switch (message.kind) {
      case 'add-script':
        this.scripts.add(message.sha, message.body, message.isFromEval);
        return '';
      case 'flush-scripts':
        this.scripts.clear();
        return '';
      case 'set':
        applySetting(this.settings, message.name, message.value);
        this.options.onSettingsChange?.();
        return '';
      case 'rights-changed':
        this.passwordCheck.protectedIds = message.protectedIds;
        for (const client of this.clients.values()) client.mayUseMulti = false;
        return '';
      case 'statistics':
        return JSON.stringify(statisticsOf(this));
      case 'reset-statistics':
        this.commandCount = this.connectionCount = this.rejectedCount = this.limits.evicted = 0;
        this.forwarder.redirects = this.forwarder.retries = this.forwarder.unknownOutcomes = 0;
        return '';
      case 'list-clients':
        return listClients(this, message.filter);
      case 'kill-clients':
        return String(selectClients(this, message.filter).map((client) => client.disconnect()).length);
      case 'unblock': {
        const unblock = this.clients.get(message.id)?.unblock ?? null;
        unblock?.(message.withError);
        return unblock === null ? '0' : '1';
      }
      case 'invalidate':
        deliverInvalidation(this.clients.get(message.id), message.keys);
        return '';
    }
  }

  serviceLater(client: ProxyClient): void {
    client.isAwake = true;
    this.awake.push(client);
    this.scheduleFlush();
  }

  private scheduleFlush(): void {
    if (this.isFlushScheduled) return;
    this.isFlushScheduled = true;
    this.host.endOfIteration(this.flush);
  }

  private readonly flush = (): void => {
    const clients = this.awake;
    this.awake = [];
    this.links.flush(); // first, so that the nodes work while the clients are written
    for (const client of clients) {
      client.isAwake = false;
      try {
        client.service();
      } catch (thrown) {
        this.onException(client, thrown);
      }
    }
    this.links.flush();
    this.isFlushScheduled = false;
    if (this.awake.length > 0) this.scheduleFlush();
  };

  private tick(): void {
    const previousSecond = Math.floor(this.nowMs / 1000);
    this.nowMs = this.host.monotonicMs();
    this.links.tick(TICK_MS);
    for (const client of this.listeners) {
      client.subscriptions?.renew();
      client.tracking?.renew();
    }
    this.limits.checkMemory();
    if (Math.floor(this.nowMs / 1000) === previousSecond) return;
    this.limits.checkTimeouts();
    if (this.followsDefaultUser) this.passwordCheck.checkAll();
    // Requests avoid an unreachable node if they can, so only this handshake shows that the node is back.
    for (const node of this.map.nodes) if (node.isUsable && !node.isReachable) this.links.forAuth.to(node);
  }
}
