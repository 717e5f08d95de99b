/** Implements `ReplicationApi` for the command handlers. It maps sessions to clients and delegates to `Replication`. */
import type { AofWait, FailoverOptions, ReplicationApi } from '../../commands/replication/api.js';
import type { Session } from '../../commands/handler.js';
import type { ReplicaState } from '../../replication/primary.js';
import type { PsyncRequest } from '../../replication/psync.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import type { Replication } from './replication.js';

export class NodeReplication implements ReplicationApi {
  constructor(
    private readonly node: Node,
    private readonly replication: Replication,
  ) {}

  get primary(): { readonly host: string; readonly port: number } | null {
    return this.replication.primary;
  }
  get isConnected(): boolean {
    return this.replication.isConnected;
  }
  get isFailingOver(): boolean {
    return this.replication.failover.isInProgress;
  }
  get replicationId(): string {
    return this.replication.history.id;
  }

  changeReplicationId(): void {
    this.node.log('notice', 'DEBUG CHANGE-REPL-ID starts a new replication history');
    this.replication.history.renew();
  }

  replicaOf(host: string, port: number, by: Session): void {
    this.replication.follow(host, port, false);
    this.node.log('notice', `Now a replica of ${host}:${port}, as asked by '${this.describeClient(by)}'`);
  }

  becomePrimary(by: Session): boolean {
    const command = this.node.table.commands[by.lastCommand]?.name;
    const origin = command === 'psync' ? 'failover request' : 'user request';
    if (!this.replication.promote()) return false;
    this.replication.log('notice', `MASTER MODE enabled (${origin} from '${this.describeClient(by)}')`);
    return true;
  }

  feedOf(session: Session): ReplicaState {
    return this.replication.scheduler.stateOf(session as Client);
  }

  hasUnsentReplies(session: Session): boolean {
    return this.node.out.mark() > 0 || (session as Client).link.queuedBytes() + (session as Client).heldBytes > 0;
  }

  startSync(session: Session, request: PsyncRequest | null): string {
    return this.replication.scheduler.handleRequest(session as Client, request);
  }

  nameOf(session: Session): string {
    return this.replication.replicas.nameOf(session as Client);
  }

  acked(session: Session, offset: number): void {
    const feed = this.feedOf(session);
    feed.acked(offset, this.node.host.monotonicMs());
    if (feed.stage === 'sent') this.replication.scheduler.putOnline(session as Client);
    this.replication.acked();
  }

  echoed(session: Session, echo: string): void {
    this.node.durable?.onEcho(session as Client, echo);
  }

  sendAck(session: Session, round: string): void {
    this.replication.primaryLink.batching?.onWait();
    if (this.node.durable !== null && session.fromPrimary && round !== '*') this.node.durable.onRound(round);
    else this.replication.primaryLink.sendAck();
  }

  lastOffsetOf(session: Session): number {
    return this.node.requestHandler.hasRunCommands
      ? this.replication.history.offset
      : this.senderOf(session).waitOffset;
  }

  countAcks(offset: number): number {
    return this.replication.replicas.countAcks(offset);
  }

  wait(session: Session, offset: number, replicas: number): void {
    this.replication.wait(session as Client, offset, replicas);
  }

  get hasAof(): boolean {
    return this.node.config.appendonly;
  }

  lastAofPositionOf(session: Session): number {
    const { requestHandler, storage } = this.node;
    return requestHandler.hasRunCommands ? storage.aof.log.position : this.senderOf(session).aofPosition;
  }

  countFsyncs(wait: AofWait): [local: number, replicas: number] {
    return this.replication.aofWaits.count(wait);
  }

  waitForFsyncs(session: Session, wait: AofWait): void {
    this.replication.aofWaits.add(session as Client, wait);
    if (wait.replicas > 0) this.replication.requestAcks();
  }

  startFailover(order: FailoverOptions): string | null {
    return this.replication.failover.begin(order);
  }

  abortFailover(): boolean {
    return this.replication.failover.abort('Failover manually aborted');
  }

  /** WAIT and WAITAOF in a script refer to the earlier writes of the script's caller. */
  private senderOf(session: Session): Client {
    const client = session as Client;
    return client.isScript ? (this.node.scripting.caller ?? client) : client;
  }

  private describeClient(session: Session): string {
    return this.node.clientsApi.describeForLog(session as Client);
  }
}
