/**
 * Clients that wait for something: a key (BLPOP, XREAD and their kin), replicas (WAIT).
 *
 *   session.block ──▶ waiter ─┬─ a key is made ──▶ served behind the command, or the EXEC, that made it
 *                             ├─ its stream is gone ──▶ -UNBLOCKED, for those that read as a group
 *                             ├─ the time is over, CLIENT UNBLOCK ──▶ timedOut, or -UNBLOCKED
 *                             ├─ its slot is no longer ours, the cluster is down ──▶ MOVED, CLUSTERDOWN
 *                             └─ we are a replica now ──▶ -UNBLOCKED, and the end of its connection
 *
 * Many may wait for one key: the client that came first is served first, as long as there is something to take; from a
 * stream nothing is taken, so one XADD may serve them all. Serving may make keys (BLMOVE), and so serve others, before
 * the next command of any client runs. The answer to a waiter is
 * pushed to it, behind the replies that it already has; the requests that it sent while it waited are served when the
 * turn is over.
 *
 * Pause, RESET and QUIT need nothing here: the requests of a waiting client are not looked at, and those of others do
 * not concern it.
 */
import { copyOf } from '../../base/bytes.js';
import { ERRORS } from '../../base/errors.js';
import type { Timer } from '../../base/host.js';
import { ALERT } from '../../commands/command-checks.js';
import type { KeyWait, Wait } from '../../commands/blocking.js';
import { TYPE_STREAM } from '../../keyspace/entry.js';
import type { Request } from '../../resp/request.js';
import { BASE_SIZE, ReplyWriter } from '../../resp/writer.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { afterSilence } from '../../base/silence.js';
import { type AwaitedKey, NO_TYPE } from './awaited-keys.js';

/** The longest time that a timer of the system takes. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;
/** Heap bytes of an awaited key without its name: an `AwaitedKey`, a `Set` and a `Map` entry. */
const KEY_HEAP_BYTES = 300;

interface Waiter {
  readonly client: Client;
  /** A copy of the request. */
  readonly request: Request;
  readonly wait: Wait;
  /** True if CLIENT REPLY OFF or SKIP applies to this command. */
  readonly isMute: boolean;
  timer: Timer | null;
}

/** Decides whether a client may go on waiting at this node for the key in an argument: null, or the error text. */
interface Judge {
  refuseToWait(request: Request, i: number, client: Client): string | null;
}

export class Blocking {
  private readonly waiters = new Map<Client, Waiter>();
  private released: Client[] = [];
  private answers: ReplyWriter | null = null;

  constructor(private readonly node: Node) {}

  /** INFO blocked_clients. */
  get count(): number {
    return this.waiters.size;
  }

  /** INFO clients_in_timeout_table. */
  get timedCount(): number {
    let count = 0;
    for (const { wait } of this.waiters.values()) if (wait.timeoutMs > 0) count++;
    return count;
  }

  /** Size of the request that the client waits with. */
  bytesOf(client: Client): number {
    return this.waiters.get(client)?.request.buf.length ?? 0;
  }

  /** Estimates the heap bytes of the keys that the client waits for. */
  heapBytesOf(client: Client): number {
    const request = this.waiters.get(client)?.request;
    return request === undefined ? 0 : request.buf.length + request.argc * KEY_HEAP_BYTES;
  }

  block(client: Client, request: Request, wait: Wait): void {
    const { node } = this;
    const waiter: Waiter = { client, request: request.copy(), wait, isMute: client.replies !== 'on', timer: null };
    client.waiting = true;
    this.waiters.set(client, waiter);
    if (wait.keys !== null) node.keyEvents.awaitKeys(client, client.database, keysOf(waiter.request, wait.keys));
    if (wait.keys?.keyLost !== undefined) node.keyEvents.awaited.mindLoss(client);
    if (wait.timeoutMs > 0) this.setTimer(waiter, node.host.monotonicMs() + wait.timeoutMs);
  }

  private setTimer(waiter: Waiter, deadline: number): void {
    const { host } = this.node;
    const left = Math.max(0, Math.ceil(deadline - host.monotonicMs()));
    waiter.timer = afterSilence(host, Math.min(left, LONGEST_TIMER_MS), () => {
      if (host.monotonicMs() < deadline) return this.setTimer(waiter, deadline);
      this.answer(waiter.client, (reply) => waiter.wait.timedOut(reply));
    });
  }

  /** Forgets a client that is gone, or whose wait is over. */
  forget(client: Client): void {
    const { node } = this;
    this.waiters.get(client)?.timer?.cancel();
    if (!this.waiters.delete(client)) return;
    node.keyEvents.awaited.forget(client);
    node.replication.waits.remove(client);
  }

  // ── keys ──────────────────────────────────────────────────────────────────

  /**
   * Called when a key is ready and none was before. The command that made it so is followed by `serveReady`; but a key
   * may also expire between commands.
   */
  keyReady(): void {
    const { dispatcher, checks, host } = this.node;
    checks.set('ready', true);
    if (!dispatcher.inCommand) host.endOfIteration(this.serveLate);
  }

  private readonly serveLate = (): void => {
    if ((this.node.checks.alert & ALERT.ready) !== 0) this.serveReady();
  };

  /** Serves waiting clients, after a command has made keys that they wait for. */
  serveReady(): void {
    const { awaited } = this.node.keyEvents;
    this.node.dispatcher.flushTimings();
    for (let ready = awaited.takeReady(); ready !== null; ready = awaited.takeReady()) this.serveKey(ready);
    this.node.checks.set('ready', false);
  }

  private serveKey(ready: AwaitedKey): void {
    const { awaited } = this.node.keyEvents;
    let type = awaited.typeOf(ready);
    for (const client of awaited.waitersOf(ready)) {
      if (type === NO_TYPE) break;
      const waiter = this.waiters.get(client);
      if (waiter?.wait.keys?.type === type) this.serve(waiter, waiter.wait.keys, ready);
      if (!this.waiters.has(client)) type = awaited.typeOf(ready);
    }
    if (type !== TYPE_STREAM && awaited.isLossMinded) this.tellLost(ready);
    this.node.engine.changes?.endDeletions(); // a key that was dead when it was looked at
  }

  /** Answers the clients that wait for a stream and mind that it is gone. */
  private tellLost(key: AwaitedKey): void {
    for (const client of this.node.keyEvents.awaited.waitersOf(key)) {
      const waiter = this.waiters.get(client);
      const keys = waiter?.wait.keys;
      if (waiter !== undefined && keys?.keyLost !== undefined) this.goOn(waiter, (reply) => keys.keyLost?.(reply));
    }
  }

  private serve(waiter: Waiter, keys: KeyWait, { database, key }: AwaitedKey): void {
    const { access, dispatcher, engine } = this.node;
    const { client, request } = waiter;
    const db = engine.database(database);
    const i = argumentOf(request, keys, key);
    if (keys.isReady?.(request, i, db, db.peek(request, i)) === false) return;
    const refusal = client.isUnrestricted ? null : access.check(request, client); // its rights may have changed
    if (refusal !== null) return this.goOn(waiter, (reply) => reply.error(refusal));
    this.goOn(waiter, (reply) =>
      dispatcher.propagation.serveBlocked(database, request, () =>
        keys.take(request, i, reply, db, db.find(request, i)),
      ),
    );
  }

  /** Runs the late half of a command, with all that is noted of a command. */
  private goOn({ client, request }: Waiter, write: (reply: ReplyWriter) => void): void {
    const { dispatcher, diagnosis, checks, host } = this.node;
    const began = host.monotonicMs();
    const hasFailed = this.answer(client, write);
    const now = host.monotonicMs();
    const micros = (now - began) * 1000;
    dispatcher.stats.recordUnblocked(request.command, micros, hasFailed, checks.latencyTracking);
    dispatcher.begin(now);
    diagnosis.wentOn(request, client, micros);
  }

  // ── other ends of a wait ──────────────────────────────────────────────────

  /** CLIENT UNBLOCK: ends the wait of a client. False if it does not wait, or is not there; a pause is no such wait. */
  unblock(id: number, withError: boolean, by: Request): boolean {
    const client = this.node.clients.all.get(id);
    const waiter = client === undefined ? undefined : this.waiters.get(client);
    if (client === undefined || waiter === undefined) return false;
    this.answer(client, (reply) => {
      if (withError) reply.error(ERRORS.UNBLOCKED_BY_CLIENT);
      else waiter.wait.timedOut(reply);
    });
    const { dispatcher, checks } = this.node;
    dispatcher.stats.recordUnblocked(waiter.request.command, 0, true, checks.latencyTracking);
    // As in Redis, an error is the failure of the command that runs when it is written, whichever client gets it.
    if (withError) dispatcher.stats.recordUnblocked(by.command, 0, true, false);
    return true;
  }

  /** Ends the wait of a client because what it waited for has happened; the wait itself knows the answer. */
  end(client: Client): void {
    const waiter = this.waiters.get(client);
    if (waiter !== undefined) this.answer(client, (reply) => waiter.wait.timedOut(reply));
  }

  /** Ends all waits, since this node has become a replica: nothing that was waited for will come. */
  endAll(): void {
    for (const client of [...this.waiters.keys()]) {
      this.answer(client, (reply) => reply.error(ERRORS.UNBLOCKED_BY_ROLE));
      client.closing = true;
    }
  }

  /** In cluster mode, ten times a second: redirects clients that wait for keys of a slot which another node serves. */
  redirect(judge: Judge | null): void {
    if (judge === null) return;
    for (const { client, request, wait } of [...this.waiters.values()]) {
      if (wait.keys === null) continue;
      const refusal = judge.refuseToWait(request, wait.keys.first, client);
      if (refusal !== null) this.answer(client, (reply) => reply.error(refusal));
    }
  }

  // ── answers ───────────────────────────────────────────────────────────────

  /** Ends a wait with an answer, after which the client goes on. True if the answer was an error. */
  answer(client: Client, write: (reply: ReplyWriter) => void): boolean {
    const waiter = this.waiters.get(client);
    if (waiter === undefined) return false;
    this.forget(client);
    const { node } = this;
    const reply = (this.answers ??= new ReplyWriter());
    const errors = reply.errorCount;
    reply.resp = client.resp;
    node.tracking.whileAnswering(client, () => write(reply));
    const parts = takeAll(reply);
    if (!waiter.isMute) for (const part of parts) node.replyQueue.push(client, part);
    node.tracking.tellNow(client);
    const hasFailed = reply.errorCount !== errors;
    if (hasFailed) node.dispatcher.countBlockedError(reply.lastError);
    if (this.released.push(client) === 1) node.host.endOfIteration(this.letReleasedGoOn);
    return hasFailed;
  }

  private readonly letReleasedGoOn = (): void => {
    const { released } = this;
    this.released = [];
    this.letGoOn(released);
  };

  /**
   * Serves the requests that these clients sent while they waited. Not to be called in the middle of the replies to
   * another client.
   */
  letGoOn(clients: readonly Client[]): void {
    const { node } = this;
    for (const client of clients) {
      if (client.gone) continue;
      if (client.closing) node.close(client);
      else {
        node.selectClient(client);
        node.requestHandler.resume(client);
      }
    }
  }
}

function keysOf(request: Request, { first, last }: KeyWait): string[] {
  const keys: string[] = [];
  for (let i = first; i <= last; i++) keys.push(request.text(i));
  return keys;
}

function argumentOf(request: Request, { first, last }: KeyWait, key: string): number {
  let i = first;
  while (i < last && request.text(i) !== key) i++;
  return i;
}

/** Takes all that was written out of the buffer, as copies. */
function takeAll(reply: ReplyWriter): Buffer[] {
  if (reply.spilledBytes > 0) return reply.takeSpilled();
  if (reply.pos === 0) return [];
  const bytes = copyOf(reply.buf, 0, reply.pos);
  reply.pos = 0;
  if (reply.buf.length > BASE_SIZE) reply.replaceBuffer();
  return [bytes];
}
