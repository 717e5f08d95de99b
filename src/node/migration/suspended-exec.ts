/**
 * An EXEC that is suspended while a MIGRATE in it waits for the target server. Redis blocks the whole process instead.
 *
 *   EXEC ─▶ SET a ─▶ MIGRATE a ─┬─ suspend: hold back the replies, the propagation unit and the ready keys
 *                               │     … RESTORE a ─▶ +OK …
 *                               └─ resume: MIGRATE replies ─▶ GET b ─▶ send *3 and propagate MULTI … EXEC
 *
 * Migrating the keys before the EXEC would be simpler but wrong: the transaction may modify them first.
 *
 * A long script, function or debugging session is suspended in the same way, alone or inside an EXEC. Whatever can
 * happen during a suspension either waits or is invisible (test/scripting/between-slices.test.ts):
 *
 *   commands, also of monitors and replicas    wait, or get BUSY; so ACL rules, the configuration and pauses stay
 *   the primary's stream, a new snapshot       wait
 *   expiry, eviction, blocked clients          wait; the clock of TTLs stands still
 *   a shutdown signal, other periodic tasks    wait, except for the cluster's
 *   modules: timers, indexing, other shards    wait
 *   atomic slot migration, trimming            wait
 *   the rounds of `durability quorum`          wait (durable/held-output.ts)
 *   cluster state, slot owners, open slots     invisible (scripting/conditions.ts)
 *   the link to the primary, good replicas     invisible, likewise
 *   disk errors                                invisible, likewise
 *   `maxmemory`                                invisible: it is checked once, before the first command
 *   a role change, lost slots, a full sync,    cannot wait: the EXEC first runs to its end, under the conditions in
 *   the pause of a manual failover             which it began
 *   a client disconnects                       the commands that it has sent still run
 *
 * Pub/Sub messages of the transaction are delivered meanwhile. Reports such as INFO and CLUSTER NODES show the present
 * state, and a command still fails if the process itself has no memory left.
 */
import type { OpenUnit } from '../../commands/propagation.js';
import { ALERT } from '../../commands/command-checks.js';
import type { Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

export class SuspendedExec {
  private readonly request: Request;
  private readonly unit: OpenUnit;
  /** True if the transaction created a key that a client is blocked on. That client is served after the EXEC. */
  private readonly isReady: boolean;

  /** Holds back the replies written since `mark` until the EXEC has finished. */
  constructor(
    private readonly node: Node,
    request: Request,
    readonly client: Client,
    mark: number,
  ) {
    const { checks, dispatcher, out } = node;
    this.request = request.copy();
    this.unit = dispatcher.propagation.suspend();
    this.isReady = (checks.alert & ALERT.ready) !== 0;
    checks.set('ready', false);
    checks.isExecSuspended = true;
    node.scripting.freezeConditions();
    if (client.suspension === null) throw new Error('Cannot suspend an EXEC that has no suspended command');
    client.suspension.replies = out.takeFrom(mark);
  }

  /** Resumes the EXEC until it finishes or is suspended again. The caller must have called `selectClient`. */
  resume(): void {
    const { node, client } = this;
    const { checks, requestHandler, replyQueue, dispatcher } = node;
    checks.isExecSuspended = false;
    const waiting = checks.endPause('migrate');
    node.updateExpiry();
    replyQueue.sendAll();
    if (client.pushed !== null) replyQueue.inlinePushes(client);
    if (this.isReady) checks.set('ready', true);
    dispatcher.propagation.resume(this.unit);
    client.waiting = false;
    requestHandler.currentClient = client;
    const { processed } = dispatcher;
    if ((checks.alert & ALERT.slotStats) === 0) dispatcher.call(this.request, client);
    else checks.callWithSlotStats(this.request, client);
    client.commandCount += Math.max(0, dispatcher.processed - processed);
    if (client.suspension === null) {
      node.scripting.thawConditions();
      node.updateTime(dispatcher.startedMs); // The expiry clock was frozen during the EXEC.
      checks.afterRequest(this.request.command, client);
    }
    requestHandler.currentClient = null;
    if (client.gone) requestHandler.dropReplies();
    else replyQueue.flush(client);
    if (client.suspension === null) this.finish(waiting);
    // The clients are postponed again in the same order.
    else node.host.endOfIteration(() => node.blocking.resumeClients(waiting));
  }

  /**
   * Serves the requests that arrived during the suspension, starting with those of this client. They are deferred to
   * the end of the event-loop iteration, so that they do not run inside the code that resumed the EXEC.
   */
  private finish(waiting: readonly Client[]): void {
    const { node, client } = this;
    node.durable?.output.schedule();
    if (client.gone) node.gone(client); // The EXEC may have added subscriptions after the disconnect.
    client.waiting = true;
    node.host.endOfIteration(() => node.blocking.resumeClients([client, ...waiting]));
    node.replication.primaryLink.stream?.resume();
  }
}
