/**
 * Holds the connected clients, and implements the admission checks, the output buffer limits and the idle timeout.
 *
 *   accept ──▶ maxclients, protected mode ──▶ client ──▶ output limits, idle timeout ──▶ removed
 *
 * Output limits are checked after each partial write. Soft limits are also checked once per second.
 */
import type { ClientClass } from '../config/fields.js';
import type { BaseClient, Connection } from './base-client.js';
import type { Config } from '../config/config.js';

const TOO_MANY = '-ERR max number of clients reached\r\n';
const TOO_MANY_IN_CLUSTER = '-ERR max number of clients + cluster connections reached\r\n';
const DENIED =
  '-DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the ' +
  'default user. In this mode connections are only accepted from the loopback interface. If you want to ' +
  'connect from external computers to Redis you may adopt one of the following solutions: 1) Just disable ' +
  "protected mode sending the command 'CONFIG SET protected-mode no' from the loopback interface by connecting " +
  'to Redis from the same host the server is running, however MAKE SURE Redis is not publicly accessible from ' +
  'internet if you do so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just ' +
  'disable the protected mode by editing the Redis configuration file, and setting the protected mode option ' +
  "to 'no', and then restarting the server. 3) If you started the server manually just for testing, restart it " +
  "with the '--protected-mode no' option. 4) Setup a an authentication password for the default user. NOTE: " +
  'You only need to do one of the above things in order for the server to start accepting connections from the ' +
  'outside.\r\n';

/** Output up to this size does not count towards the limits. It corresponds to Redis' static reply buffer. */
export const STATIC_REPLY_BYTES = 16 * 1024;
/**
 * Redis stores output beyond the static buffer in blocks. Each block holds BLOCK_BYTES of replies and counts as
 * BLOCK_COST bytes in `omem`.
 */
const BLOCK_BYTES = 20_456;
const BLOCK_COST = 20_504;

export type ClientsConfig = Pick<
  Config,
  'maxclients' | 'protectedMode' | 'timeout' | 'clientOutputBufferLimit' | 'replBacklogSize'
>;

export interface ClientsOwner<C> {
  readonly access: { readonly hasPassword: boolean };
  readonly isCluster: boolean;
  /** The number of cluster bus connections, which count towards `maxclients`. */
  readonly peerConnections: number;
  createClient(id: number, link: Connection, nowMs: number): C;
}

export class Clients<C extends BaseClient> {
  readonly all = new Map<number, C>();
  /** The number of accepted connections (`total_connections_received` in INFO). */
  received = 0;
  /** The number of rejected connections (`rejected_connections` in INFO). */
  rejected = 0;
  private nextId = 1;

  constructor(
    private readonly owner: ClientsOwner<C>,
    private readonly config: ClientsConfig,
  ) {}

  resetStatistics(): void {
    this.received = this.rejected = 0;
  }

  get size(): number {
    return this.all.size;
  }

  /** Accepts a new connection. Returns null if it was rejected. */
  accept(link: Connection, nowMs: number): C | null {
    if (this.isFull(0)) return this.reject(link, this.owner.isCluster ? TOO_MANY_IN_CLUSTER : TOO_MANY);
    if (this.isDeniedByProtectedMode(link)) return this.reject(link, DENIED);
    this.received++;
    const client = this.owner.createClient(this.nextId++, link, nowMs);
    client.resetUser();
    this.all.set(client.id, client);
    return client;
  }

  /**
   * Returns true if another TLS handshake can start without exceeding `maxclients`, counting the handshakes in
   * progress. Otherwise increments `rejected` and returns false.
   */
  allowsHandshake(pendingHandshakes: number): boolean {
    if (!this.isFull(pendingHandshakes)) return true;
    this.rejected++;
    return false;
  }

  private isFull(pendingHandshakes: number): boolean {
    return this.all.size + this.owner.peerConnections + pendingHandshakes >= this.config.maxclients;
  }

  /** Registers the outbound connection to the primary as a client. No admission checks apply. */
  adopt(link: Connection, nowMs: number): C {
    const client = this.owner.createClient(this.nextId++, link, nowMs);
    this.all.set(client.id, client);
    return client;
  }

  updateAccess(): void {
    for (const client of this.all.values()) client.updateAccess();
  }

  private reject(link: Connection, text: string): null {
    this.rejected++;
    link.write(Buffer.from(text, 'latin1'));
    link.end();
    return null;
  }

  /** True if protected mode rejects the connection: it is remote and the default user has no password. */
  private isDeniedByProtectedMode(link: Connection): boolean {
    if (!this.config.protectedMode || this.owner.access.hasPassword || link.kind === 'unix') return false;
    return link.requiresToken !== true && !isLoopback(link.remote);
  }

  /** Removes a client whose connection has ended. */
  forget(client: C): void {
    client.release();
    this.all.delete(client.id);
  }

  limitsOf(clientClass: ClientClass): { hard: number; soft: number; softSeconds: number } {
    return this.config.clientOutputBufferLimit[clientClass];
  }

  /**
   * Returns true if the client's pending output (`waiting` bytes) exceeds the hard limit, or has exceeded the soft
   * limit for too long. An unauthenticated client is limited to the static buffer size (CVE-2025-21605).
   */
  exceedsLimit(client: C, waiting: number, nowMs: number): boolean {
    const bytes = outputCost(waiting);
    if ((bytes > 0 && !client.authenticated) || this.exceedsHardLimit(client, waiting)) return true;
    const { soft, softSeconds } = this.limitsOf(client.class);
    if (soft === 0 || bytes < soft) {
      client.softLimitAt = 0;
      return false;
    }
    if (client.softLimitAt === 0) {
      client.softLimitAt = Math.max(1, nowMs);
      return false;
    }
    return nowMs - client.softLimitAt > softSeconds * 1000;
  }

  exceedsHardLimit(client: C, waiting: number): boolean {
    const { hard } = this.limitsOf(client.class);
    // After a partial resync, a replica can be `repl-backlog-size` bytes behind, so its hard limit is at least that
    // large.
    const minLimit = client.isReplica ? this.config.replBacklogSize : 0;
    return hard !== 0 && outputCost(waiting) >= Math.max(hard, minLimit);
  }

  /**
   * Yields the clients that have been idle for longer than `timeout`. A client that is still reading its replies is not
   * idle.
   */
  *idle(nowMs: number): Generator<C> {
    const { timeout } = this.config;
    if (timeout === 0) return;
    for (const client of this.all.values()) {
      const { unsentBytes } = client.link;
      if (unsentBytes !== client.unsentBefore) client.lastActiveAt = nowMs;
      client.unsentBefore = unsentBytes;
      if (client.mayBeIdle && nowMs - client.lastActiveAt > timeout * 1000) yield client;
    }
  }
}

/** Returns true if the client is connected over loopback or a Unix socket. */
export function isLocal(client: BaseClient): boolean {
  return client.link.kind === 'unix' || isLoopback(client.link.remote);
}

/** As in Redis, only 127.0.0.1 and ::1 count as loopback, not all of 127.0.0.0/8. */
function isLoopback(remote: string): boolean {
  return remote.startsWith('127.0.0.1:') || remote.startsWith('[::1]:');
}

/** The memory that Redis would use for this much pending output. */
function outputCost(waiting: number): number {
  return Math.ceil(Math.max(0, waiting - STATIC_REPLY_BYTES) / BLOCK_BYTES) * BLOCK_COST;
}
