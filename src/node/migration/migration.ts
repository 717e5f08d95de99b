/**
 * MIGRATE at work: keys go to another server, and each leaves here on its own +OK.
 *
 *   here                                     there
 *    │── AUTH · SELECT ───────────────────────────▶ │       if asked to, and unless it is selected already
 *    │◀─ +OK  · +OK ─────────────────────────────── │
 *    │── RESTORE a · RESTORE b ───────────────────▶ │       RESTORE-ASKING in a cluster
 *    │◀─ +OK       · -BUSYKEY ───────────────────── │       a is deleted here, b stays: it is an error of b alone
 *    └─▶ replicas: DEL a                                    └─▶ the client: the first error, or OK
 *
 * Redis stands still until all answers are in. Here the bus and the clocks go on, and only clients wait: the one that
 * asked for its answer, all others in a pause of their own cause. So no client sees a key in two places, none changes
 * after it was sent, and none expires or is evicted in between. A key whose +OK does not come stays here: it may be in
 * both places then, as with Redis, and never in none. (Redis sends all at once; so keys are there although AUTH or
 * SELECT was refused, even if that is another database.)
 *
 * A connection that breaks before anything was answered is tried once more: it may have been a kept one, which the
 * other end had closed. If the node's role changes in the meantime, or is about to, the rest is given up.
 *
 * In EXEC the same is done, and the EXEC waits there until it is over: held-exec.ts.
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
import { HeldExec } from './held-exec.js';
import type { Target, TargetUser } from './target.js';
import { Targets } from './targets.js';

/** The system's error, to which Redis gives the words of a failed write: it takes the end of a connection attempt for
 *  its success. */
const REFUSED = 'Connection refused';
const CONNECTING_FAILED = 'IOERR error or timeout connecting to the client';
const WRITING_FAILED = 'IOERR error or timeout writing to target instance';
const READING_FAILED = 'IOERR error or timeout reading to target instance';

export class Migration implements MigrationApi {
  readonly targets: Targets;
  private transfer: Transfer | null = null;
  private held: HeldExec | null = null;
  private outcome: MigrateResult | null = null;
  /** True if there is no time: MIGRATE fails at once, and a long script is run to its end. */
  isHurried = false;

  constructor(private readonly node: Node) {
    this.targets = new Targets(node);
  }

  begin(order: MigrateOptions, request: Request, session: Session): void {
    const { node } = this;
    const client = session as Client;
    if (client.inExec) return this.beginInExec(order, request, client);
    const isHeard = client.replies === 'on';
    const asked = request.copy();
    const began = node.host.monotonicMs();
    client.waiting = true;
    node.pause('migrate', 'all', Number.POSITIVE_INFINITY);
    this.transfer = new Transfer(node, this.targets, order, asked, client, (answer) => {
      this.transfer = null;
      node.unpause('migrate');
      this.count(asked, client, (node.host.monotonicMs() - began) * 1000, answer !== null);
      // An answer written within the command itself would stand in front of the answers to earlier requests.
      node.host.endOfIteration(() => this.answer(client, answer, isHeard));
    });
    this.transfer.attempt();
  }

  private beginInExec(order: MigrateOptions, request: Request, client: Client): void {
    const { node } = this;
    if (this.isHurried) return void (this.outcome = { error: READING_FAILED, moved: [] });
    this.transfer = new Transfer(node, this.targets, order, request.copy(), client, (error, moved) => {
      this.transfer = null;
      this.outcome = { error, moved };
      const { held } = this;
      if (held !== null) node.host.endOfIteration(() => this.letGoOn(held));
    });
    this.transfer.attempt();
    if (this.outcome !== null) return;
    client.waiting = true;
    node.pause('migrate', 'all', Number.POSITIVE_INFINITY);
  }

  takeResult(): MigrateResult | null {
    const { outcome } = this;
    this.outcome = null;
    return outcome;
  }

  /** Puts an EXEC aside in which MIGRATE waits; its replies since `mark` are held back. */
  hold(request: Request, client: Client, mark: number): void {
    this.held = new HeldExec(this.node, request, client, mark);
  }

  /** True while an EXEC stands still. No client may see, and no file may keep, what it has done so far: that is half of
   *  a transaction. */
  get isAmidExec(): boolean {
    return this.held !== null;
  }

  /** Lets an EXEC that stands still, in a long script, go on after other connections have been looked at. */
  goOnSoon(): void {
    this.node.host.after(0, () => {
      if (this.held !== null) this.letGoOn(this.held);
    });
  }

  private letGoOn(held: HeldExec): void {
    this.node.turnOf(held.client); // that we stood still may be found out here, and have ended it
    if (this.held !== held) return;
    this.held = null;
    held.goOn();
  }

  private answer(client: Client, error: string | null, isHeard: boolean): void {
    const { node } = this;
    if (error !== null) node.dispatcher.stats.recordError(error);
    node.answerWaiting(client, (reply) => {
      if (!isHeard) return;
      if (error === null) reply.ok();
      else reply.error(error);
    });
  }

  /** Counts the whole time of a MIGRATE in the statistics, although other clients were served in between. */
  private count(request: Request, client: Client, micros: number, hasFailed: boolean): void {
    const { dispatcher, checks, diagnosis } = this.node;
    dispatcher.stats.recordUnblocked(request.command, micros, hasFailed, checks.latencyTracking);
    diagnosis.tookLong(request, client, micros);
  }

  tick(nowMs: number): void {
    this.targets.closeUnused(nowMs);
  }

  /** Runs an EXEC that stands still to its end, before keys go that it has written, or may still look for. */
  endExec(): void {
    if (this.held !== null) this.abandon();
  }

  /** Gives MIGRATE up: the keys are no longer ours to give away, or replicas may not be told of changes any more. An
   *  EXEC runs to its end at once. */
  abandon(): void {
    this.isHurried = true;
    this.transfer?.fail(READING_FAILED);
    if (this.held !== null) this.letGoOn(this.held);
    this.isHurried = false;
  }
}

/** A MIGRATE, from the moment its client waits to its answer. */
class Transfer implements TargetUser {
  private readonly database: Database;
  private target: Target | null = null;
  private mayRetry = true;
  /** Answers that come before those to RESTORE: to AUTH and SELECT. */
  private preludes = 0;
  /** The keys that were sent, in order: places of arguments. */
  private sent: number[] = [];
  private answered = 0;
  /** The first error of the other end. */
  private error: string | null = null;
  private readonly deleted: number[] = [];

  constructor(
    private readonly node: Node,
    private readonly targets: Targets,
    private readonly order: MigrateOptions,
    private readonly request: Request,
    private readonly client: Client,
    private readonly done: (error: string | null, left: readonly number[]) => void,
  ) {
    this.database = node.engine.database(client.database);
  }

  attempt(): void {
    const target = this.targets.to(this.order.host, this.order.port);
    if (target === null) return this.fail(CONNECTING_FAILED);
    this.preludes = 0;
    this.sent = [];
    this.target = target;
    target.user = this;
    target.usedAt = this.node.host.monotonicMs();
    target.connection.setTimeout(this.order.timeoutMs);
    if (target.connection.state === 'open') this.onConnect();
    else if (target.connection.state === 'closed') this.fail(CONNECTING_FAILED);
  }

  // ── the connection ────────────────────────────────────────────────────────

  onConnect(): void {
    const { order, target } = this;
    if (target === null) return;
    if (order.auth.length > 0) this.prelude(['AUTH', ...order.auth]);
    if (target.database !== order.database) this.prelude(['SELECT', order.database]);
    if (this.preludes === 0) this.sendKeys(target);
    else target.connection.flush();
  }

  private prelude(args: readonly (string | Uint8Array)[]): void {
    this.target?.connection.send(args, this.onReply);
    this.preludes++;
  }

  /** Sends the keys, only after the other end is known to take them: a key that it keeps after an error is in two
   *  places. */
  private sendKeys(target: Target): void {
    const { order, request, node, database } = this;
    node.turnOf(this.client); // what keys have left is counted from now
    target.database = order.database;
    const command = node.isCluster ? 'RESTORE-ASKING' : 'RESTORE';
    for (let i = order.firstKey; i < order.firstKey + order.keyCount; i++) {
      const e = database.peek(request, i);
      if (e === NONE) continue;
      const restore = [command, request.bytes(i), this.lifeOf(e), node.dumps.quickPayload(database, e)];
      target.connection.send(order.replaces ? [...restore, 'REPLACE'] : restore, this.onReply);
      this.sent.push(i);
    }
    target.connection.flush();
    if (this.sent.length === 0) this.finish();
  }

  /** Milliseconds that the key has left; 0 if it does not expire. */
  private lifeOf(e: number): string {
    const at = this.database.expireAt(e);
    return at === NO_EXPIRY ? '0' : String(Math.max(1, at - this.database.engine.now));
  }

  private readonly onReply = (reply: Reply | ConnectionError): void => {
    const { target } = this;
    if (target === null || reply instanceof ConnectionError) return; // onClose handles the error
    const refusal =
      reply instanceof ReplyError ? `ERR Target instance replied with error: ${byteString(reply.text)}` : null;
    this.error ??= refusal;
    if (this.preludes > 0) this.preludeDone(target);
    else this.restored(this.answered++, refusal);
  };

  private preludeDone(target: Target): void {
    if (--this.preludes > 0) return;
    if (this.error === null) this.sendKeys(target);
    else this.finish();
  }

  private restored(k: number, refusal: string | null): void {
    const i = this.sent[k];
    if (refusal === null && i !== undefined && !this.order.copies) this.remove(i);
    if (this.answered === this.sent.length) this.finish();
  }

  private remove(i: number): void {
    const { database, request } = this;
    const e = database.find(request, i);
    if (e === NONE) return;
    database.removeLazily(e);
    database.wrote(request, i, EVENT.del, 1);
    this.deleted.push(i);
  }

  /** Retries once if an established connection broke before the first RESTORE reply. A timeout is not retried. */
  onClose({ kind, phase, reason }: ConnectionError): void {
    this.leave();
    if (phase === 'connecting') return this.fail(reason === REFUSED ? WRITING_FAILED : CONNECTING_FAILED);
    if (kind !== 'timeout' && this.answered === 0 && this.mayRetry) {
      this.mayRetry = false;
      this.attempt();
    } else this.fail(phase === 'writing' ? WRITING_FAILED : READING_FAILED);
  }

  // ── the end ───────────────────────────────────────────────────────────────

  private finish(): void {
    if (this.target !== null && this.error !== null) this.target.database = null; // unknown after an error
    this.leave();
    this.end(this.error);
  }

  /** Ends the transfer with an error. An earlier refusal takes precedence: it says more than that the connection broke
   *  later. */
  fail(error: string): void {
    const { target } = this;
    this.leave();
    target?.connection.close();
    this.end(this.error ?? error);
  }

  private leave(): void {
    if (this.target !== null) this.target.user = null;
    this.target = null;
  }

  private end(error: string | null): void {
    if (!this.client.inExec) {
      this.tellReplicas();
      this.client.hasSeen = this.node.replication.history.offset;
    }
    this.done(error, this.deleted);
  }

  /** Tells replicas to delete the keys, in one DEL as redis does. */
  private tellReplicas(): void {
    const { deleted, request, database, node } = this;
    if (deleted.length === 0) return;
    const words = node.dispatcher.propagation.beginInternal(database.index, deleted.length + 1).text('DEL');
    for (const i of deleted) words.argument(request, i);
    node.dispatcher.propagation.endDeletions();
  }
}
