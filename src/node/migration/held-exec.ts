/**
 * An EXEC in which MIGRATE waits for another server: redis stands still with it, here it is put by and called again.
 *
 *   EXEC ─▶ SET a ─▶ MIGRATE a ─┬─ put by: answers, the unit for replicas and file, clients to be served  │ the world
 *                               │     … RESTORE a ─▶ +OK …                                                │ waits
 *                               └─ called again: MIGRATE tells its outcome ─▶ GET b ─▶ *3, MULTI … EXEC out
 *
 * Moving the keys before the EXEC would be simpler, and wrong: the EXEC may write them, and old values would be sent.
 *
 * No client sees a half of it, but for what it published. All clients wait, monitors and replicas with them, and so do
 * the stream of a primary, snapshots that would begin, the expiry of keys, and whatever else runs regularly but for the
 * cluster's own. Events that cannot wait (a change of role, slots that leave, a failover by hand) let the EXEC run to
 * its end at once: that is the order in which redis would see them. Its client may leave; the rest is still run.
 */
import type { OpenUnit } from '../../commands/propagation.js';
import { ALERT } from '../../commands/command-checks.js';
import type { Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

export class HeldExec {
  private readonly request: Request;
  private readonly unit: OpenUnit;
  /** True if keys were made that a client waits for: it is served after the EXEC. */
  private readonly isReady: boolean;

  /** Holds back the replies written since `mark`, until the EXEC has all of them. */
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
    checks.isAmidExec = true;
    if (client.stopped === null) throw new Error('an EXEC waits that did not stop');
    client.stopped.answered = out.takeFrom(mark);
  }

  /** Continues the EXEC where it stopped, to its end or to the next MIGRATE. It is its client's turn. */
  goOn(): void {
    const { node, client } = this;
    const { checks, requestHandler, replyQueue, dispatcher } = node;
    checks.isAmidExec = false;
    const waiting = checks.endPause('migrate');
    node.followExpiry();
    replyQueue.sendAll();
    if (client.pushed !== null) replyQueue.pushFirst(client);
    if (this.isReady) checks.set('ready', true);
    dispatcher.propagation.resume(this.unit);
    client.waiting = false;
    requestHandler.served = client;
    dispatcher.call(this.request, client);
    if (client.stopped === null) {
      node.noteTime(dispatcher.startedMs); // the time that keys expire by has stood still until now
      checks.afterRequest(this.request.command, client);
    }
    requestHandler.served = null;
    if (client.gone) requestHandler.dropReplies();
    else replyQueue.flush(client);
    if (client.stopped === null) this.over(waiting);
    else node.host.endOfIteration(() => node.blocking.letGoOn(waiting)); // they wait again, in the same order
  }

  /**
   * Serves the requests that came in the meantime, those of this client first. It begins with the next turn, not in the
   * middle of whatever let the EXEC go on.
   */
  private over(waiting: readonly Client[]): void {
    const { node, client } = this;
    if (client.gone) node.gone(client); // it may have subscribed since
    client.waiting = true;
    node.host.endOfIteration(() => node.blocking.letGoOn([client, ...waiting]));
    node.replication.primaryLink.stream?.resume();
  }
}
