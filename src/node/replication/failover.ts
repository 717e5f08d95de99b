/**
 * The FAILOVER command: a primary waits for a replica to catch up, then swaps roles with it.
 *
 *   no-failover ──FAILOVER──▶ waiting-for-sync ──caught up──▶ failover-in-progress ──PSYNC … FAILOVER──▶ no-failover
 *                             writes are paused               replica of the target       accepted
 *                                └──── ABORT, TIMEOUT ──────────────┴──── rejected ──▶ primary again
 */
import { ERRORS } from '../../base/errors.js';
import { formatAddress } from '../../parsers/address.js';
import type { FailoverOptions } from '../../commands/replication/api.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

export type FailoverState = 'no-failover' | 'waiting-for-sync' | 'failover-in-progress';

export class Failover {
  state: FailoverState = 'no-failover';
  private options: FailoverOptions | null = null;
  private target: FailoverOptions['target'] = null;
  private deadline: number | null = null;

  constructor(private readonly node: Node) {}

  get isInProgress(): boolean {
    return this.state !== 'no-failover';
  }

  /** Starts a failover. Returns an error reply, or null on success. */
  begin(options: FailoverOptions): string | null {
    const { node } = this;
    const { replication } = node;
    if (this.isInProgress) return ERRORS.FAILOVER_IN_PROGRESS;
    if (replication.isReplica) return ERRORS.FAILOVER_BY_REPLICA;
    if (![...replication.replicas.clients].some(isServer)) return ERRORS.FAILOVER_NO_REPLICAS;
    if (options.force && (options.timeoutMs === 0 || options.target === null)) return ERRORS.FAILOVER_FORCE_ARGS;
    if (options.target !== null) {
      const client = this.find(options.target);
      if (client === null) return ERRORS.FAILOVER_TARGET;
      if (client.replicaState?.stage !== 'online') return ERRORS.FAILOVER_NOT_ONLINE;
    }
    node.log(
      'notice',
      `FAILOVER requested to ${options.target === null ? 'any replica' : formatAddress(options.target)}.`,
    );
    this.options = options;
    this.target = options.target;
    this.deadline = options.timeoutMs === 0 ? null : node.host.monotonicMs() + options.timeoutMs;
    this.state = 'waiting-for-sync';
    node.pause('failover', 'writes', Number.POSITIVE_INFINITY);
    return null;
  }

  tick(): void {
    if (this.state !== 'waiting-for-sync' || this.options === null) return;
    const { node } = this;
    if (this.deadline !== null && this.deadline <= node.host.monotonicMs()) {
      if (!this.options.force || this.target === null) return void this.abort('Replica never caught up before timeout');
      node.log('notice', `FAILOVER to ${formatAddress(this.target)} time out exceeded, failing over.`);
      return this.demote(this.target);
    }
    const target = this.findSynced();
    if (target === null) return;
    node.log('notice', `${formatAddress(target)} has every write, and is asked to become the primary.`);
    this.demote(target);
  }

  private findSynced(): FailoverOptions['target'] {
    const { replicas, history } = this.node.replication;
    for (const client of replicas.clients) {
      const address = { host: replicas.hostOf(client), port: portOf(client) };
      if (this.target !== null && !isSame(address, this.target)) continue;
      if (!isServer(client)) continue;
      if (client.replicaState?.ackedOffset === history.offset) return address;
    }
    return null;
  }

  private demote(target: { readonly host: string; readonly port: number }): void {
    this.target = target;
    this.state = 'failover-in-progress';
    this.node.replication.follow(target.host, target.port, true);
  }

  /** Handles the target's reply to PSYNC … FAILOVER. */
  onPsyncReply(accepted: boolean): void {
    if (this.state !== 'failover-in-progress') return;
    if (!accepted) return void this.abort('Failover target rejected psync request');
    if (this.node.profile.failoverKeepsBlocked) this.node.blocking.endAll();
    this.reset();
  }

  /** Aborts the failover. Returns false if none is in progress. */
  abort(reason: string): boolean {
    if (!this.isInProgress) return false;
    const { node, target } = this;
    node.log('notice', `FAILOVER to ${target === null ? 'any replica' : formatAddress(target)} aborted: ${reason}`);
    if (this.state === 'failover-in-progress') node.replication.promote();
    this.reset();
    return true;
  }

  private reset(): void {
    this.state = 'no-failover';
    this.options = this.target = null;
    this.deadline = null;
    this.node.unpause('failover');
  }

  private find(address: { readonly host: string; readonly port: number }): Client | null {
    const { replicas } = this.node.replication;
    for (const client of replicas.clients)
      if (isServer(client) && isSame({ host: replicas.hostOf(client), port: portOf(client) }, address)) return client;
    return null;
  }
}

function portOf(replica: Client): number {
  return replica.replicaState?.listeningPort ?? 0;
}

/** A tool that reads the stream announces no port. Redis hands over to it all the same, and then has no primary. */
function isServer(replica: Client): boolean {
  return portOf(replica) !== 0;
}

function isSame(a: { host: string; port: number }, b: { readonly host: string; readonly port: number }): boolean {
  return a.host.toLowerCase() === b.host.toLowerCase() && a.port === b.port;
}
