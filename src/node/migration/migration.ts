/**
 * Implements MIGRATE. Each key is deleted locally when the target has acknowledged its RESTORE.
 *
 *   source                                       target
 *    │── AUTH · SELECT ───────────────────────────▶ │       only if needed
 *    │◀─ +OK  · +OK ─────────────────────────────── │
 *    │── RESTORE a · RESTORE b ───────────────────▶ │       RESTORE-ASKING in cluster mode
 *    │◀─ +OK       · -BUSYKEY ───────────────────── │       a is deleted, b stays
 *    └─▶ replicas: DEL a; client: the first error, or OK
 *
 * Redis blocks the whole process until all replies have arrived. sextet pauses only the clients, so the cluster bus and
 * timers keep running. No client sees a key on both servers, and no key changes, expires or is evicted after it was
 * sent. A key that the target has not acknowledged stays on the source. As with Redis, it may then exist on both
 * servers, but it is never lost.
 *
 * sextet waits for the replies to AUTH and SELECT before it sends any key. Redis sends all commands at once, so it
 * restores keys even if AUTH or SELECT failed, possibly into the wrong database.
 *
 * If the connection breaks before the first RESTORE reply, the transfer is retried once, because the target may have
 * closed a cached connection. A role change aborts the transfer.
 *
 * Inside a transaction, the EXEC is suspended until the transfer ends: see suspended-exec.ts.
 */
import { byteString } from '../../base/text.js';
import type { MigrateOptions, MigrationApi, MigrateResult } from '../../commands/migration/api.js';
import type { Session } from '../../commands/handler.js';
import { NONE, NO_EXPIRY } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import { ConnectionError } from '../../resp/connection.js';
import { type Reply, ReplyError } from '../../resp/reply-parser.js';
import type { Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { SuspendedExec } from './suspended-exec.js';
import type { Target, TargetUser } from './target.js';
import { Targets } from './targets.js';

/**
 * Redis reports a refused plaintext connection as a write error, because it treats any finished connection attempt as a
 * success. With TLS, the handshake fails instead, which Redis reports as a connect error. sextet does the same.
 */
const REFUSED = 'Connection refused';
const CONNECTING_FAILED = 'IOERR error or timeout connecting to the client';
const WRITING_FAILED = 'IOERR error or timeout writing to target instance';
const READING_FAILED = 'IOERR error or timeout reading to target instance';

export class Migration implements MigrationApi {
  readonly targets: Targets;
  private transfer: Transfer | null = null;
  private suspended: SuspendedExec | null = null;
  private result: MigrateResult | null = null;
  /** True while an EXEC must finish without suspending: MIGRATE fails immediately and a long script runs to its end. */
  mustFinishExec = false;
  /** Lets the simulator see each key that is deleted because the target has acknowledged it. */
  onKeyMoved: ((key: Uint8Array) => void) | null = null;

  constructor(private readonly node: Node) {
    this.targets = new Targets(node);
  }

  begin(options: MigrateOptions, request: Request, session: Session): void {
    const { node } = this;
    const client = session as Client;
    if (client.inExec) return this.beginInExec(options, request, client);
    const wantsReply = client.replies === 'on';
    const requestCopy = request.copy();
    const began = node.host.monotonicMs();
    client.waiting = true;
    node.pause('migrate', 'all', Number.POSITIVE_INFINITY);
    this.transfer = new Transfer(node, this.targets, options, requestCopy, client, (error) => {
      this.transfer = null;
      node.unpause('migrate');
      this.recordStats(requestCopy, client, (node.host.monotonicMs() - began) * 1000, error !== null);
      // Reply at the end of the iteration. If the transfer ends synchronously, an immediate reply would be sent before
      // the replies to the client's earlier requests.
      node.host.endOfIteration(() => this.reply(client, error, wantsReply));
    });
    this.attemptWhenDurable(this.transfer);
  }

  /** Under `durability quorum`, the target must not get a value that a failover can still undo. */
  private attemptWhenDurable(transfer: Transfer): void {
    const { durable, host } = this.node;
    if (durable === null) return transfer.attempt();
    const later = (run: () => void) => () => host.endOfIteration(() => this.transfer === transfer && run());
    durable.output.whenConfirmed(
      later(() => transfer.attempt()),
      later(() => transfer.fail(WRITING_FAILED)),
    );
  }

  private beginInExec(options: MigrateOptions, request: Request, client: Client): void {
    const { node } = this;
    if (this.mustFinishExec) return void (this.result = { error: READING_FAILED, moved: [] });
    this.transfer = new Transfer(node, this.targets, options, request.copy(), client, (error, moved) => {
      this.transfer = null;
      this.result = { error, moved };
      const { suspended } = this;
      if (suspended !== null) node.host.endOfIteration(() => this.resumeExec(suspended));
    });
    this.transfer.attempt();
    if (this.result !== null) return;
    client.waiting = true;
    node.pause('migrate', 'all', Number.POSITIVE_INFINITY);
  }

  takeResult(): MigrateResult | null {
    const { result } = this;
    this.result = null;
    return result;
  }

  /** Suspends an EXEC and withholds the replies written since `mark`. */
  suspendExec(request: Request, client: Client, mark: number): void {
    this.suspended = new SuspendedExec(this.node, request, client, mark);
  }

  /** True while an EXEC is suspended. Its partial changes must not be visible to clients or written to disk. */
  get isExecSuspended(): boolean {
    return this.suspended !== null;
  }

  /** Resumes an EXEC that a long script has suspended, after the event loop has polled the other connections. */
  resumeExecSoon(): void {
    this.node.host.after(0, () => {
      if (this.suspended !== null) this.resumeExec(this.suspended);
    });
  }

  private resumeExec(suspended: SuspendedExec): void {
    this.node.selectClient(suspended.client); // This call may detect an event-loop stall and finish the EXEC.
    if (this.suspended !== suspended) return;
    this.suspended = null;
    suspended.resume();
  }

  private reply(client: Client, error: string | null, wantsReply: boolean): void {
    const { node } = this;
    if (error !== null) node.dispatcher.stats.recordError(error);
    node.replyToBlocked(client, (reply) => {
      if (!wantsReply) return;
      if (error === null) reply.ok();
      else reply.error(error);
    });
  }

  /** Records the whole duration of a MIGRATE in the command statistics, including the time spent waiting. */
  private recordStats(request: Request, client: Client, micros: number, hasFailed: boolean): void {
    const { dispatcher, checks, diagnosis } = this.node;
    dispatcher.stats.recordUnblocked(request.command, micros, hasFailed, checks.latencyTracking);
    diagnosis.onSuspendedCommand(request, client, micros);
  }

  tick(nowMs: number): void {
    this.targets.closeUnused(nowMs);
  }

  /**
   * Finishes a suspended EXEC immediately. Call this before deleting keys that the transaction has written or may still
   * read.
   */
  finishExec(): void {
    if (this.suspended !== null) this.abort();
  }

  /**
   * Aborts a running MIGRATE. Called when this node is no longer allowed to move keys or propagate changes. A suspended
   * EXEC finishes immediately.
   */
  abort(): void {
    this.mustFinishExec = true;
    this.transfer?.fail(READING_FAILED);
    if (this.suspended !== null) this.resumeExec(this.suspended);
    this.mustFinishExec = false;
  }
}

/** The state of one MIGRATE command, from blocking the client until its reply. */
class Transfer implements TargetUser {
  private readonly database: Database;
  private target: Target | null = null;
  private mayRetry = true;
  /** The number of outstanding replies to AUTH and SELECT. */
  private pendingSetup = 0;
  /** The argument indexes of the keys that were sent, in order. */
  private sent: number[] = [];
  private answered = 0;
  /** The first error reply from the target. */
  private error: string | null = null;
  private readonly deleted: number[] = [];

  constructor(
    private readonly node: Node,
    private readonly targets: Targets,
    private readonly options: MigrateOptions,
    private readonly request: Request,
    private readonly client: Client,
    private readonly done: (error: string | null, moved: readonly number[]) => void,
  ) {
    this.database = node.engine.database(client.database);
  }

  attempt(): void {
    const target = this.targets.to(this.options.host, this.options.port);
    if (target === null) return this.fail(CONNECTING_FAILED);
    this.pendingSetup = 0;
    this.sent = [];
    this.target = target;
    target.user = this;
    target.usedAt = this.node.host.monotonicMs();
    target.connection.setTimeout(this.options.timeoutMs);
    if (target.connection.state === 'open') this.onConnect();
    else if (target.connection.state === 'closed') this.fail(CONNECTING_FAILED);
  }

  // ── transfer ──────────────────────────────────────────────────────────────

  onConnect(): void {
    const { options, target } = this;
    if (target === null) return;
    if (options.auth.length > 0) this.sendSetup(['AUTH', ...options.auth]);
    if (target.database !== options.database) this.sendSetup(['SELECT', options.database]);
    if (this.pendingSetup === 0) this.sendKeys(target);
    else target.connection.flush();
  }

  private sendSetup(args: readonly (string | Uint8Array)[]): void {
    this.target?.connection.send(args, this.onReply);
    this.pendingSetup++;
  }

  /**
   * Sends a RESTORE for each key. This must wait until AUTH and SELECT have succeeded, or a key could end up on both
   * servers although MIGRATE reports an error.
   */
  private sendKeys(target: Target): void {
    const { options, request, node, database } = this;
    node.selectClient(this.client); // Refreshes the cached time, so that the TTLs are current.
    target.database = options.database;
    const command = node.isCluster ? 'RESTORE-ASKING' : 'RESTORE';
    for (let i = options.firstKey; i < options.firstKey + options.keyCount; i++) {
      const e = database.peek(request, i);
      if (e === NONE) continue;
      const restore = [command, request.bytes(i), this.ttlOf(e), node.dumps.quickPayload(database, e)];
      target.connection.send(options.replaces ? [...restore, 'REPLACE'] : restore, this.onReply);
      this.sent.push(i);
    }
    target.connection.flush();
    if (this.sent.length === 0) this.finish();
  }

  /** Returns the key's remaining TTL in ms, or 0 if it has none. */
  private ttlOf(e: number): string {
    const at = this.database.expireAt(e);
    return at === NO_EXPIRY ? '0' : String(Math.max(1, at - this.database.engine.now));
  }

  private readonly onReply = (reply: Reply | ConnectionError): void => {
    const { target } = this;
    if (target === null || reply instanceof ConnectionError) return; // onClose handles the error
    const replyError =
      reply instanceof ReplyError ? `ERR Target instance replied with error: ${byteString(reply.text)}` : null;
    this.error ??= replyError;
    if (this.pendingSetup > 0) this.onSetupReply(target);
    else this.onRestoreReply(this.answered++, replyError);
  };

  private onSetupReply(target: Target): void {
    if (--this.pendingSetup > 0) return;
    if (this.error === null) this.sendKeys(target);
    else this.finish();
  }

  private onRestoreReply(k: number, replyError: string | null): void {
    const i = this.sent[k];
    if (replyError === null && i !== undefined && !this.options.copies) this.remove(i);
    if (this.answered === this.sent.length) this.finish();
  }

  private remove(i: number): void {
    const { database, request } = this;
    const e = database.find(request, i);
    if (e === NONE) return;
    database.removeLazily(e);
    database.wrote(request, i, EVENT.del, 1);
    this.deleted.push(i);
    this.node.migration.onKeyMoved?.(request.bytes(i));
  }

  /** Retries once if an established connection broke before the first RESTORE reply. A timeout is not retried. */
  onClose({ kind, phase, reason }: ConnectionError): void {
    this.releaseTarget();
    if (phase === 'connecting')
      return this.fail(reason === REFUSED && !this.node.config.tlsCluster ? WRITING_FAILED : CONNECTING_FAILED);
    if (kind !== 'timeout' && this.answered === 0 && this.mayRetry) {
      this.mayRetry = false;
      this.attempt();
    } else this.fail(phase === 'writing' ? WRITING_FAILED : READING_FAILED);
  }

  // ── completion ────────────────────────────────────────────────────────────

  private finish(): void {
    // The selected database is unknown after an error.
    if (this.target !== null && this.error !== null) this.target.database = null;
    this.releaseTarget();
    this.end(this.error);
  }

  /** Ends the transfer with an error. An earlier error reply takes precedence, because it is more informative. */
  fail(error: string): void {
    const { target } = this;
    this.releaseTarget();
    target?.connection.close();
    this.end(this.error ?? error);
  }

  private releaseTarget(): void {
    if (this.target !== null) this.target.user = null;
    this.target = null;
  }

  private end(error: string | null): void {
    if (!this.client.inExec) {
      this.propagateDeletions();
      this.client.waitOffset = this.node.replication.history.offset;
    }
    this.done(error, this.deleted);
  }

  /** Propagates the deletions as a single DEL, as Redis does. */
  private propagateDeletions(): void {
    const { deleted, request, database, node } = this;
    if (deleted.length === 0) return;
    const command = node.dispatcher.propagation.beginInternal(database.index, deleted.length + 1).text('DEL');
    for (const i of deleted) command.argument(request, i);
    node.dispatcher.propagation.endDeletions();
  }
}
