/**
 * Opens, shares and closes the links to the nodes.
 *
 * Clients with the same credentials and protocol version share one link per node. A client gets private links for
 * commands that block or that change the state of a connection.
 */
import { ERRORS } from '../../base/errors.js';
import type { Host, Timer } from '../../base/host.js';
import { isError, lineOf } from '../frames.js';
import type { Settings } from '../settings.js';
import type { BackendNode } from './cluster-map.js';
import { authCommand, Link, type LinkContext, type LinkOwner, type Login } from './link.js';

const CONNECT_TIMEOUT_MS = 5000;
/** Shared links outlive their last client by this long, for applications that connect once per request. */
const LINGER_MS = 5000;
/** A user without a password accepts any, so one client can log in under any number of logins. */
const MAX_LINGERING_SETS = 32;

/** At most one link to each node, opened on first use. */
export class LinkSet {
  /** Null unless a node has denied this login MULTI or EXEC around a script. It is then the time to ask again. */
  retryMultiAt: number | null = null;
  /** The number of clients that share the set. */
  users = 0;
  unusedMs = 0;
  private readonly links = new Map<BackendNode, Link>();

  constructor(private readonly openLink: (node: BackendNode) => Link) {}

  to(node: BackendNode): Link {
    const known = this.links.get(node);
    if (known !== undefined && known.state !== 'closed') return known;
    for (const [other, { state }] of this.links) if (state === 'closed') this.links.delete(other);
    const link = this.openLink(node);
    this.links.set(node, link);
    return link;
  }

  get all(): Link[] {
    return [...this.links.values()].filter(({ state }) => state !== 'closed');
  }

  /** Closes the links without notifying their owner. */
  close(): void {
    for (const link of this.all) {
      link.owner = {};
      link.close('the proxy closed the connection');
    }
  }
}

export class Links implements LinkContext {
  readonly open = new Set<Link>();
  readonly isSecure: boolean;
  /** Links that carry only AUTH commands, to check the credentials of clients. */
  readonly forAuth = new LinkSet((node) => this.connectWithoutLogin(node));
  /** Links for the commands that the proxy runs as its own user. */
  readonly own = new LinkSet((node) => this.connect(node, this.defaultLogin, 2, {}));
  private readonly shared = new Map<string, LinkSet>();
  /** Connected RESP2 links of the default login, for the nodes to which a client has needed a private link. */
  private readonly spares = new Map<BackendNode, Link[]>();
  private refillTimer: Timer | null = null;
  private unflushed: Link[] = [];

  constructor(
    readonly host: Host,
    private readonly settings: Settings,
    private readonly defaultLogin: Login,
    private readonly scheduleFlush: () => void,
  ) {
    this.isSecure = settings['tls-cluster'];
  }

  get maxReplyBytes(): number {
    return this.settings['client-output-buffer-limit'];
  }

  /** Returns the shared links of a login. The caller must decrement `users` when it no longer uses them. */
  share(login: Login, resp: number): LinkSet {
    const key = JSON.stringify([login.user, login.password, resp]);
    if (!this.shared.has(key)) this.closeOldestUnused();
    const set = this.shared.get(key) ?? new LinkSet((node) => this.connect(node, login, resp, {}));
    this.shared.set(key, set);
    set.users++;
    set.unusedMs = 0;
    return set;
  }

  private closeOldestUnused(): void {
    const unused = [...this.shared].filter(([, { users }]) => users === 0);
    for (const [key, set] of unused.slice(0, -MAX_LINGERING_SETS)) {
      set.close();
      this.shared.delete(key);
    }
  }

  connect(node: BackendNode, login: Login, resp: number, owner: LinkOwner): Link {
    const link = new Link(this, node, owner);
    const required = [...authCommand(login), ...(resp === 3 ? [['HELLO', '3']] : [])];
    for (const args of required)
      link.prepare(args, (reply) => {
        if (isLoginRefusal(reply)) link.refuseLogin(reply);
        // If the password has been removed, the link belongs to the default user without AUTH.
        else if (isError(reply) && lineOf(reply) !== ERRORS.AUTH_WITHOUT_PASSWORD) link.reject(reply);
      });
    if (this.settings['read-from-replicas']) link.prepare(['READONLY'], () => {});
    if (required.length === 0) greet(link, (reply) => isLoginRefusal(reply) && link.refuseLogin(reply));
    return link;
  }

  private connectWithoutLogin(node: BackendNode): Link {
    const link = new Link(this, node, {});
    greet(link, () => {});
    return link;
  }

  /** Like `connect`, but takes a spare link if there is one. */
  connectPrivate(node: BackendNode, login: Login, resp: number, owner: LinkOwner): Link {
    if (login !== this.defaultLogin || resp !== 2) return this.connect(node, login, resp, owner);
    const spares = this.spares.get(node)?.filter(({ state }) => state !== 'closed') ?? [];
    const link = spares.shift() ?? this.connect(node, login, resp, owner);
    link.owner = owner;
    this.spares.set(node, spares);
    if (spares.length < this.settings['connections-pool-min-size']) this.refillLater();
    return link;
  }

  private refillLater(): void {
    this.refillTimer ??= this.host.after(this.settings['connections-pool-spawn-every'], () => {
      this.refillTimer = null;
      for (const [node, spares] of this.spares) {
        if (!node.isUsable || !node.isReachable) this.dropSpares(node);
        else this.refill(node, spares);
      }
    });
  }

  private refill(node: BackendNode, spares: Link[]): void {
    const { 'connections-pool-size': size, 'connections-pool-spawn-rate': rate } = this.settings;
    for (let i = 0; i < rate && spares.length < size; i++) spares.push(this.connect(node, this.defaultLogin, 2, {}));
    if (spares.length < size) this.refillLater();
  }

  private dropSpares(node: BackendNode): void {
    for (const link of this.spares.get(node) ?? []) link.close('the node is unreachable');
    this.spares.delete(node);
  }

  flushLater(link: Link): void {
    if (link.isFlushScheduled) return;
    link.isFlushScheduled = true;
    this.unflushed.push(link);
    this.scheduleFlush();
  }

  flush(): void {
    for (let link = this.unflushed.pop(); link !== undefined; link = this.unflushed.pop()) {
      link.isFlushScheduled = false;
      link.flush();
    }
  }

  /** Closes the links to failed nodes. A node that has lost power or its network does not close them itself. */
  closeFailed(): void {
    for (const link of [...this.open]) if (!link.node.isUsable) link.close('the node has failed or left the cluster');
  }

  /** Counts time in ticks, so that a pause of the proxy's own process does not look like a silent node. */
  tick(elapsedMs: number): void {
    for (const link of [...this.open]) {
      link.probeIfBlocked(elapsedMs, this.settings['reply-timeout']);
      const isConnecting = link.state === 'handshake';
      const isDue = isConnecting || (link.pendingCount > 0 && !link.isBlocked);
      link.silentMs = isDue ? link.silentMs + elapsedMs : 0;
      if (isDue && this.settings['dump-queues'])
        this.host.log.log('debug', `Link to ${link.node.address}: ${link.pendingCount} replies are due`);
      if (link.silentMs <= (isConnecting ? CONNECT_TIMEOUT_MS : this.settings['reply-timeout'])) continue;
      link.node.isReachable = false;
      link.close(`no reply for ${link.silentMs} ms`);
    }
    for (const [key, set] of this.shared) {
      if (set.users > 0 || (set.unusedMs += elapsedMs) < LINGER_MS) continue;
      set.close();
      this.shared.delete(key);
    }
  }

  stop(): void {
    this.refillTimer?.cancel();
    for (const link of [...this.open]) link.close('the proxy is stopping');
  }
}

/** A reply shows that the node has accepted the connection. The user need not be allowed to run PING. */
function greet(link: Link, onReply: (reply: Buffer) => void): void {
  link.prepare(['PING'], (reply) => {
    if (isError(reply) && /^(DENIED|ERR max number)/.test(lineOf(reply))) link.close(lineOf(reply));
    else onReply(reply);
  });
}

function isLoginRefusal(reply: Buffer): boolean {
  return isError(reply) && /^(WRONGPASS|NOAUTH) /.test(lineOf(reply));
}
