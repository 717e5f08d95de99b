/**
 * The node interface for the replication commands.
 *
 *   REPLICAOF, FAILOVER    an operator changes roles
 *   REPLCONF, PSYNC, SYNC  a replica performs the handshake and requests data
 *   REPLCONF ACK, GETACK   a replica reports its offset, which WAIT uses
 */
import type { ReplicaState } from '../../replication/primary.js';
import type { PsyncRequest } from '../../replication/psync.js';
import type { Session } from '../handler.js';

/** The options of FAILOVER. */
export interface FailoverOptions {
  /** The replica to promote, or null to promote the first replica that catches up. */
  readonly target: { readonly host: string; readonly port: number } | null;
  /** How long to wait for a replica to catch up, or 0 to wait indefinitely. */
  readonly timeoutMs: number;
  /** If true, the target is promoted after the timeout even if it has not caught up. */
  readonly force: boolean;
}

/** The condition of a WAITAOF. `position` and `offset` locate the client's last write in the AOF and in the stream. */
export interface AofWait {
  readonly position: number;
  readonly offset: number;
  readonly local: number;
  readonly replicas: number;
}

export interface ReplicationApi {
  readonly hasAof: boolean;
  /** Like `lastOffsetOf`, for the position in the AOF. */
  lastAofPositionOf(session: Session): number;
  countFsyncs(wait: AofWait): [local: number, replicas: number];
  waitForFsyncs(session: Session, wait: AofWait): void;
  /** This node's primary, or null if this node is a primary. */
  readonly primary: { readonly host: string; readonly port: number } | null;
  /** True while the replication link to the primary is up. */
  readonly isConnected: boolean;
  readonly isFailingOver: boolean;
  readonly replicationId: string;
  /** Generates a new replication ID and clears the secondary one, so that the next sync is a full sync. */
  changeReplicationId(): void;
  /** Makes this node a replica of the given server. `by` is the requesting client. */
  replicaOf(host: string, port: number, by: Session): void;
  /** Promotes this node. Returns false if it was already a primary. */
  becomePrimary(by: Session): boolean;

  /** Returns the replication state that this node keeps for a replica's connection, even during the handshake. */
  feedOf(session: Session): ReplicaState;
  /** Whether the connection has pending output. */
  hasUnsentReplies(session: Session): boolean;
  /** Starts a sync with a replica. Returns the immediate reply, or '' if there is none. `request` is null for SYNC. */
  startSync(session: Session, request: PsyncRequest | null): string;
  /** Returns the replica's name for log messages. */
  nameOf(session: Session): string;
  acked(session: Session, offset: number): void;
  /** Takes the ECHO argument of REPLCONF ACK, which replicas send under `durability quorum`. */
  echoed(session: Session, echo: string): void;
  /** Sends REPLCONF ACK with the current offset to the primary. `round` is the argument of GETACK. */
  sendAck(session: Session, round: string): void;

  /**
   * Returns the replication offset at the end of the client's previous command. The offset includes that command even
   * if it arrived in the same chunk of socket data as the current one.
   */
  lastOffsetOf(session: Session): number;
  /** Counts the replicas that have acknowledged this offset. */
  countAcks(offset: number): number;
  /** Replies to the session once enough replicas have acknowledged the offset. The caller blocks the session. */
  wait(session: Session, offset: number, replicas: number): void;

  /** Starts a FAILOVER. Returns an error message or null. */
  startFailover(options: FailoverOptions): string | null;
  /** Aborts a FAILOVER. Returns false if none is in progress. */
  abortFailover(): boolean;
}
