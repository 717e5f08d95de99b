/**
 * Finds the nodes of a source that a cutover must pause, and pauses them. It keeps one connection to each: a node that
 * restarts forgets its pause, and the lost connection shows that.
 */
import { type Address, formatAddress, resolveLoopback } from '../parsers/address.js';
import { type Fields, field, replicasOf } from '../parsers/info.js';
import type { FenceNode } from './core/fence.js';
import { statusOf } from './core/lineage.js';
import { ReplyError } from '../resp/reply-parser.js';
import { sleep } from '../client/client-host.js';
import type { Connection } from '../client/connection.js';
import type { Deployment } from '../client/deployment.js';
import { errorOf, Interrupted } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import { UserError } from '../system/user-error.js';
import type { SessionName } from './session-name.js';

/** A node that does not answer CLIENT UNPAUSE in this time recovers at the end of its lease. */
const UNPAUSE_TIMEOUT_MS = 2000;

/** Returns whether sentinels are connected to a server, or null if it refuses PUBSUB. */
export async function isWatched(link: Connection): Promise<boolean | null> {
  const [, subscribers] = arrayOf(await link.ask('PUBSUB', 'NUMSUB', '__sentinel__:hello'));
  return typeof subscribers === 'number' ? subscribers > 0 : null;
}

export class SourceFence {
  private readonly connections = new Map<string, { connection: Connection; isRead: boolean }>();
  private isClosed = false;

  /** A fence without a name may only inspect. */
  constructor(
    private readonly source: Deployment,
    private readonly sessionName?: SessionName,
  ) {}

  /** Describes the primaries, their replicas, and the replicas of those. */
  async inspect(): Promise<FenceNode[]> {
    const { primaries, nodes } = this.source;
    const queue = [...primaries, ...nodes];
    const tried = new Set<string>();
    const reached = new Map<string, FenceNode>();
    const failed: FenceNode[] = [];
    let expected = primaries.length;
    for (const address of queue) {
      const name = formatAddress(address);
      if (tried.has(name)) continue;
      tried.add(name);
      const { node, info } = await this.inspectNode(address, primaries.includes(address));
      const id = (info && field(info, 'run_id')) || name;
      if (info === null) failed.push(node);
      else if (!reached.has(id)) {
        reached.set(id, node);
        const replicas = replicasOf(info);
        expected += replicas.length;
        queue.push(...replicas.map(({ host, port }) => resolveLoopback({ host, port }, address)));
      }
    }
    // A replica may be known under two addresses, of which only one is reachable from here.
    return [...reached.values(), ...failed.filter(({ isRead }) => isRead || reached.size < expected)];
  }

  private async inspectNode(address: Address, isRead: boolean): Promise<{ node: FenceNode; info: Fields | null }> {
    const name = formatAddress(address);
    const unknown = { address: name, isRead, isProxy: false, replicaOf: null, isPromotable: true, isChanging: false };
    const known = this.connections.get(name)?.connection;
    try {
      const connection = known ?? (await this.source.connect(address));
      this.connections.set(name, { connection, isRead });
      if (this.isClosed) connection.close();
      if (known === undefined) await this.sessionName?.takeOver(connection);
      const info = await connection.info('default');
      const { replid, replicaOf } = statusOf(name, info);
      const probe = await connection.ask('CLIENT', 'PAUSE', 'sextet-probe', 'WRITE');
      const isRefused = probe instanceof ReplyError && !probe.text.includes('not an integer');
      const node = {
        ...unknown,
        failure: isRefused ? errorOf(`${name} refused CLIENT PAUSE`, probe).message : null,
        isProxy: replid === '',
        replicaOf,
        isPromotable: field(info, 'slave_priority') !== '0',
        isWatched: !this.source.isCluster && (this.source.location.sentinel !== null || (await isWatched(connection))),
        isChanging: !['', 'no-failover'].includes(field(info, 'master_failover_state')),
      };
      return { node, info };
    } catch (error) {
      // A connection that is lost between two inspections interrupts the cutover.
      if (!(error instanceof UserError) || known !== undefined) throw error;
      this.connections.get(name)?.connection.close();
      this.connections.delete(name);
      return { node: { ...unknown, failure: error.message, isWatched: false }, info: null };
    }
  }

  async pause(ms: number, hasReplicas: boolean): Promise<void> {
    const nodes = [...this.connections.values()].filter(({ isRead }) => isRead || hasReplicas);
    await Promise.all(nodes.map(({ connection }) => connection.call('CLIENT', 'PAUSE', ms, 'WRITE')));
  }

  /** Throws if a node may have restarted since it was paused. */
  checkConnections(): void {
    for (const [name, { connection }] of this.connections)
      if (connection.isLost) throw new Interrupted(`The connection to ${name} was lost during the cutover.`);
  }

  /** Returns the nodes that may still be paused. */
  async unpause(): Promise<string[]> {
    const paused = new Set(this.connections.keys());
    const attempts = [...this.connections].map(async ([name, { connection }]) => {
      const open = connection.isLost ? await this.source.connect(connection.address) : connection;
      try {
        if (open !== connection) await this.sessionName?.giveTo(open);
        // After the timeout, the pause may be that of the next session.
        if (this.isClosed) return;
        await open.call('CLIENT', 'UNPAUSE');
        paused.delete(name);
      } finally {
        open.close();
      }
    });
    let isSettled = false;
    void Promise.allSettled(attempts).then(() => (isSettled = true));
    for (let ms = 0; !isSettled && ms < UNPAUSE_TIMEOUT_MS; ms += 10) await sleep(this.source.host, 10);
    return [...paused];
  }

  close(): void {
    this.isClosed = true;
    for (const { connection } of this.connections.values()) connection.close();
  }
}
