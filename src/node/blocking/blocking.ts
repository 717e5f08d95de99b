/**
 * Manages clients that are blocked on keys (BLPOP, XREAD, …) or on replicas (WAIT). Corresponds to Redis' `blocked.c`.
 *
 *   session.block ──▶ waiter ─┬─ a key becomes ready ──▶ served after the command or EXEC that caused it
 *                             ├─ its stream is deleted ──▶ -UNBLOCKED, for XREADGROUP
 *                             ├─ timeout, CLIENT UNBLOCK ──▶ timedOut, or -UNBLOCKED
 *                             ├─ its slot moved, or the cluster is down ──▶ MOVED, CLUSTERDOWN
 *                             └─ this node became a replica ──▶ -UNBLOCKED, and the connection is closed
 *
 * Clients blocked on one key are served in arrival order until the key is empty. Reading a stream removes nothing, so
 * one XADD may serve all of them. Serving a client can create another key (BLMOVE), whose clients are also served
 * before any other command runs. The reply is queued after the client's earlier replies. Requests that the client sent
 * while blocked are processed at the end of the event-loop iteration.
 *
 * CLIENT PAUSE, RESET and QUIT need no handling here, because a blocked client's requests are not processed.
 */
import { copyOf, latin1Of } from '../../base/bytes.js';
import { ERRORS } from '../../base/errors.js';
import type { Timer } from '../../base/host.js';
import { addCount } from '../../base/numbers.js';
import { ALERT } from '../../commands/command-checks.js';
import type { KeyWait, Wait } from '../../commands/blocking.js';
import { FLAG } from '../../commands/row.js';
import { NONE, TYPE_STREAM } from '../../keyspace/entry.js';
import { MAX_TEXT_BYTES, type Request } from '../../resp/request.js';
import { BASE_SIZE, ReplyWriter } from '../../resp/writer.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { afterSilence } from '../../base/silence.js';
import { redirectOf } from '../replication/refusals.js';
import { NO_TYPE, type Place, type WaitQueue } from './awaited-keys.js';
import { type Link, LinkedList } from './linked-list.js';

/** The maximum delay that `setTimeout` accepts. */
const MAX_TIMER_MS = 2 ** 31 - 1;
/**
 * The approximate heap overhead per key that a client is blocked on: a `WaitQueue`, a `Place` and a `Map` entry. The
 * key name is not included.
 */
const KEY_HEAP_BYTES = 300;

const MIN_REQUEST_BYTES = 8;
/** A client keeps the copy of a blocked request up to this size. */
const MAX_REUSED_BYTES = 256;

export interface Waiter {
  readonly client: Client;
  /** A copy of the request. */
  readonly request: Request;
  readonly wait: Wait;
  /** True if CLIENT REPLY OFF or SKIP applies to this command. */
  readonly isMute: boolean;
  readonly link: Link<Client>;
  readonly places: readonly Place<Client>[];
  timer: Timer | null;
}

/**
 * Checks whether a client blocked on the key in argument `i` can stay blocked on this node. Returns null if so, or the
 * error reply to send.
 */
interface SlotChecker {
  refuseToWait(request: Request, i: number, client: Client): string | null;
}

export class Blocking {
  /** The number of blocked clients that have a timeout (`clients_in_timeout_table` in INFO). */
  timedCount = 0;
  private readonly blocked = new LinkedList<Client>();
  /** The waiters whose keys can become ready with time. */
  private readonly polled = new Set<Waiter>();
  private released: Client[] = [];
  private replyWriter: ReplyWriter | null = null;

  constructor(private readonly node: Node) {}

  /** The number of blocked clients (part of `blocked_clients` in INFO). */
  get count(): number {
    return this.blocked.size;
  }

  private get waiters(): Waiter[] {
    return this.blocked.toArray().map(({ waiter }) => waiter!);
  }

  /** Returns the size in bytes of the client's blocked request. */
  bytesOf(client: Client): number {
    const request = client.waiter?.request;
    return request === undefined ? 0 : Math.max(MIN_REQUEST_BYTES, request.totalBytes());
  }

  /** Estimates the heap bytes used to track the keys that the client is blocked on. */
  heapBytesOf(client: Client): number {
    const request = client.waiter?.request;
    return request === undefined ? 0 : request.buf.length + request.argc * KEY_HEAP_BYTES;
  }

  block(client: Client, request: Request, wait: Wait): void {
    const { node } = this;
    const { keys } = wait;
    const isGroupReader = keys?.keyLost !== undefined;
    const waiter: Waiter = {
      client,
      request: copyFor(client, request),
      wait,
      isMute: client.replies !== 'on',
      link: this.blocked.push(client),
      places:
        keys === null ? [] : node.keyEvents.awaitKeys(client, client.database, keysOf(request, keys), isGroupReader),
      timer: null,
    };
    client.waiting = true;
    client.blockedMicros = 0;
    this.countCall(waiter, -1);
    client.waiter = waiter;
    this.countWaiter(waiter, 1);
    if (keys?.dependsOnTime === true) this.polled.add(waiter);
    if (wait.timeoutMs > 0) this.setTimer(waiter, node.host.monotonicMs() + wait.timeoutMs);
  }

  private countWaiter({ wait, places }: Waiter, change: 1 | -1): void {
    if (wait.timeoutMs > 0) this.timedCount += change;
    const group = wait.keys?.group;
    if (group !== undefined) for (const { queue } of places) addCount((queue.groupSizes ??= new Map()), group, change);
  }

  /** Counts a blocked call when it is unblocked instead of when it blocks, if the profile does. */
  private countCall({ client, request }: Waiter, change: 1 | -1): void {
    if (!this.node.profile.countsWhenUnblocked) return;
    this.node.dispatcher.stats.calls[request.command]! += change;
    this.node.dispatcher.stats.micros[request.command]! += change * client.blockedMicros;
    client.commandCount += change;
  }

  private setTimer(waiter: Waiter, deadline: number): void {
    const { host } = this.node;
    const left = Math.max(0, Math.ceil(deadline - host.monotonicMs()));
    waiter.timer = afterSilence(host, Math.min(left, MAX_TIMER_MS), () => {
      if (host.monotonicMs() < deadline) return this.setTimer(waiter, deadline);
      this.unblockWith(waiter.client, (reply) => waiter.wait.timedOut(reply));
    });
  }

  /** Removes the blocking state of a client that has disconnected or is being unblocked. */
  forget(client: Client): void {
    const { node } = this;
    const { waiter } = client;
    if (waiter === null) return;
    client.waiter = null;
    this.countWaiter(waiter, -1);
    this.blocked.remove(waiter.link);
    waiter.timer?.cancel();
    waiter.wait.ended?.();
    if (this.polled.size > 0) this.polled.delete(waiter);
    if (waiter.wait.keys !== null) return node.keyEvents.awaited.forget(waiter.places);
    node.replication.waits.remove(client);
    node.replication.aofWaits.remove(client);
  }

  // ── keys ──────────────────────────────────────────────────────────────────

  /**
   * Called when the ready queue becomes non-empty. `serveReady` normally runs after the current command. If no command
   * is running, for example when a key expires, it is scheduled for the end of the event-loop iteration.
   */
  keyReady(): void {
    const { dispatcher, checks, host } = this.node;
    checks.set('ready', true);
    if (!dispatcher.inCommand) host.endOfIteration(this.serveLate);
  }

  /**
   * Checks the keys of clients that wait for pending entries to become idle (XREADGROUP CLAIM). Called on each tick.
   */
  poll(): void {
    for (const { places } of this.polled) this.node.keyEvents.awaited.recheck(places);
  }

  private readonly serveLate = (): void => {
    if ((this.node.checks.alert & ALERT.ready) !== 0) this.serveReady();
  };

  /** Serves the clients blocked on ready keys. Corresponds to Redis' `handleClientsBlockedOnKeys`. */
  serveReady(): void {
    const { awaited } = this.node.keyEvents;
    this.node.dispatcher.flushTimings();
    for (let ready = awaited.takeReady(); ready !== null; ready = awaited.takeReady()) this.serveKey(ready);
    this.node.checks.set('ready', false);
  }

  private serveKey(ready: WaitQueue<Client>): void {
    const { awaited } = this.node.keyEvents;
    const db = this.node.engine.database(ready.database);
    let type = awaited.typeOf(ready);
    // One entry serves one consumer of each group. The others are skipped, so that XADD does not pay for them.
    let drained: Set<string> | undefined;
    ready.waiters.visitWhile(({ waiter }) => {
      if (waiter?.wait.keys?.type !== type) return type !== NO_TYPE;
      const { keys } = waiter.wait;
      const { group } = keys;
      if (group !== undefined && drained?.has(group)) return true;
      const i = argumentOf(waiter.request, keys, ready.key);
      if (keys.isReady?.(waiter.request, i, db, db.peek(waiter.request, i)) !== false) {
        this.serve(waiter, keys, ready.database, i);
        type = awaited.typeOf(ready);
        return type !== NO_TYPE;
      }
      if (group === undefined) return true;
      (drained ??= new Set()).add(group);
      return !areAllIn(drained, ready);
    });
    if (type !== TYPE_STREAM && ready.groupReaders > 0) this.unblockGroupReaders(ready);
    this.node.engine.changes?.endDeletions(); // the lookup may have deleted an expired key
  }

  /** Unblocks the XREADGROUP clients of a stream that no longer exists. */
  private unblockGroupReaders(key: WaitQueue<Client>): void {
    for (const { waiter } of key.waiters.toArray()) {
      const keys = waiter?.wait.keys;
      if (waiter !== null && keys?.keyLost !== undefined)
        this.completeCommand(waiter, (reply) =>
          keys.keyLost?.(reply, waiter.request, this.node.engine.database(key.database)),
        );
    }
  }

  private serve(waiter: Waiter, keys: KeyWait, database: number, i: number): void {
    const { access, dispatcher, engine, memory } = this.node;
    const { client, request } = waiter;
    const db = engine.database(database);
    // Permissions may have changed while the client was blocked.
    const refusal = client.isUnrestricted ? null : access.check(request, client);
    if (refusal !== null) return this.rejectWoken(waiter, refusal);
    if (this.mustCheckMemory(request)) {
      if (!memory.performEvictions()) return this.rejectWoken(waiter, ERRORS.OUT_OF_MEMORY);
      if (db.peek(request, i) === NONE) return; // the key itself was evicted
    }
    this.completeCommand(waiter, (reply) =>
      dispatcher.propagation.serveBlocked(database, request, () =>
        keys.take(request, i, reply, db, db.find(request, i)),
      ),
    );
  }

  /** Since Redis 7.2 a woken command runs again, so a failed check makes it a rejected call. */
  private rejectWoken(waiter: Waiter, refusal: string): void {
    if (!this.node.profile.countsWhenUnblocked) return this.completeCommand(waiter, (reply) => reply.error(refusal));
    this.unblockWith(waiter.client, (reply) => reply.error(refusal));
    this.countCall(waiter, -1);
    this.node.dispatcher.stats.rejected[waiter.request.command]!++;
  }

  /** Whether a woken command is subject to `maxmemory` again. No keys are evicted during a pause. */
  private mustCheckMemory(request: Request): boolean {
    const { profile, table, config, checks } = this.node;
    const takesMemory = (table.flags[request.command]! & FLAG.DENYOOM) !== 0;
    return takesMemory && profile.wokenChecksMemory && config.maxmemory > 0 && checks.pause === null;
  }

  /** Completes a blocked command and records it in the command statistics, the slow log and the latency monitor. */
  private completeCommand({ client, request }: Waiter, write: (reply: ReplyWriter) => void): void {
    const { dispatcher, diagnosis, checks, host } = this.node;
    const began = host.monotonicMs();
    const { pushedBytes } = client;
    const hasFailed = this.unblockWith(client, write);
    const now = host.monotonicMs();
    const micros = (now - began) * 1000;
    this.node.clusterApi?.slotCounters?.countServing(request, micros);
    dispatcher.stats.recordUnblocked(request.command, micros, hasFailed, checks.latencyTracking);
    dispatcher.begin(now);
    diagnosis.onUnblocked(request, client, micros, client.pushedBytes - pushedBytes);
  }

  // ── other ways to unblock ─────────────────────────────────────────────────

  /**
   * Implements CLIENT UNBLOCK. Returns false if the client does not exist or is not blocked. A client postponed by
   * CLIENT PAUSE does not count as blocked.
   */
  unblock(id: number, withError: boolean, by: Request): boolean {
    const client = this.node.clients.all.get(id);
    const waiter = client?.waiter ?? null;
    if (client === undefined || waiter === null) return false;
    this.unblockWith(client, (reply) => {
      if (withError) reply.error(ERRORS.UNBLOCKED_BY_CLIENT);
      else waiter.wait.timedOut(reply);
    });
    const { dispatcher, checks } = this.node;
    const isOld = !this.node.profile.countsWhenUnblocked;
    const isRejected = withError && this.node.profile.unblockRejects;
    if (isRejected) dispatcher.stats.rejected[waiter.request.command]!++;
    const hasFailed = (withError || isOld) && !isRejected;
    dispatcher.stats.recordUnblocked(waiter.request.command, 0, hasFailed, checks.latencyTracking);
    // As in Redis, the error also counts as a failed CLIENT UNBLOCK call, even though it is sent to the unblocked
    // client.
    if (withError) dispatcher.stats.recordUnblocked(by.command, 0, true, false);
    return true;
  }

  /**
   * Unblocks a client whose condition is met, such as a WAIT with enough acknowledgements. The reply is the same as on
   * a timeout, so the `timedOut` callback writes it.
   */
  end(client: Client): void {
    const { waiter } = client;
    if (waiter !== null) this.unblockWith(client, (reply) => waiter.wait.timedOut(reply));
  }

  /** Unblocks and closes all blocked clients when this node becomes a replica. */
  endAll(): void {
    const redirector = this.node.profile.redirectsBlockedClients ? this.node.redirector : null;
    this.redirect(redirector);
    for (const { client, request, wait } of this.waiters) {
      if (wait.survivesRoleChange) continue;
      const isReader = client.readOnly && (this.node.table.flags[request.command]! & FLAG.WRITE) === 0;
      if (redirector !== null && wait.keys !== null && isReader) continue;
      const redirect = wait.keys === null ? null : redirectOf(this.node, client);
      if (redirect !== null && isReader) continue;
      this.unblockWith(client, (reply) => reply.error(redirect ?? ERRORS.UNBLOCKED_BY_ROLE));
      const counter = this.node.profile.roleChangeCounter;
      if (counter !== null) this.node.dispatcher.stats[counter][request.command]!++;
      if (redirect === null) client.closing = true;
    }
  }

  /** Redirects clients blocked on keys whose slot this node no longer serves. Called on each tick in cluster mode. */
  redirect(checker: SlotChecker | null): void {
    if (checker === null) return;
    for (const { client, request, wait } of this.waiters) {
      if (wait.keys === null) continue;
      const refusal = checker.refuseToWait(request, wait.keys.first, client);
      if (refusal !== null) this.unblockWith(client, (reply) => reply.error(refusal));
    }
  }

  // ── replies ───────────────────────────────────────────────────────────────

  /** Unblocks a client with the reply that `write` produces. Returns true if the reply is an error. */
  unblockWith(client: Client, write: (reply: ReplyWriter) => void): boolean {
    const { waiter } = client;
    if (waiter === null) return false;
    this.forget(client);
    const { node } = this;
    this.countCall(waiter, 1);
    const reply = (this.replyWriter ??= new ReplyWriter(this.node.profile));
    const errors = reply.errorCount;
    reply.resp = client.resp;
    const slotCounters = node.clusterApi?.slotCounters;
    const position = slotCounters?.streamPosition(client) ?? 0;
    node.tracking.whileServing(client, () => write(reply));
    slotCounters?.countUnblocked(client, reply.mark(), position);
    const parts = takeAll(reply);
    if (!waiter.isMute) for (const part of parts) node.replyQueue.push(client, part);
    node.tracking.flushDeferred(client);
    const hasFailed = reply.errorCount !== errors;
    if (hasFailed) node.dispatcher.countBlockedError(reply.lastError);
    if (this.released.push(client) === 1) node.host.endOfIteration(this.resumeReleased);
    return hasFailed;
  }

  private readonly resumeReleased = (): void => {
    const { released } = this;
    this.released = [];
    this.resumeClients(released);
  };

  /**
   * Processes the requests that these clients sent while blocked. Must not be called while replies to another client
   * are being written.
   */
  resumeClients(clients: readonly Client[]): void {
    const { node } = this;
    for (const client of clients) {
      if (client.gone) continue;
      if (client.closing) node.close(client);
      else if (client.fromPrimary) node.replication.primaryLink.stream?.unpause();
      else {
        node.selectClient(client);
        node.requestHandler.resume(client);
      }
    }
  }
}

/** Copies a request that blocks. A consumer blocks again and again, and a new buffer costs more than serving it. */
function copyFor(client: Client, request: Request): Request {
  const previous = client.blockedRequest;
  if (previous !== null && request.totalBytes() <= previous.buf.length) return request.copyInto(previous, 0);
  const copy = request.copy();
  if (copy.buf.length <= MAX_REUSED_BYTES) client.blockedRequest = copy;
  return copy;
}

/** Whether every waiter of a key belongs to one of these groups. */
function areAllIn(groups: ReadonlySet<string>, { groupSizes, waiters }: WaitQueue<Client>): boolean {
  if (groups.size !== groupSizes?.size) return false;
  let count = 0;
  for (const group of groups) count += groupSizes.get(group) ?? 0;
  return count === waiters.size;
}

function keysOf(request: Request, { first, last }: KeyWait): string[] {
  const keys: string[] = [];
  for (let i = first; i <= last; i++) keys.push(keyAt(request, i));
  return keys;
}

function keyAt(request: Request, i: number): string {
  return latin1Of(request.buf, request.off[i]!, Math.min(request.len[i]!, MAX_TEXT_BYTES));
}

function argumentOf(request: Request, { first, last }: KeyWait, key: string): number {
  let i = first;
  while (i < last && keyAt(request, i) !== key) i++;
  return i;
}

/** Drains the reply writer and returns its contents in buffers that the caller owns. */
function takeAll(reply: ReplyWriter): Buffer[] {
  if (reply.spilledBytes > 0) return reply.takeSpilled();
  if (reply.pos === 0) return [];
  const bytes = copyOf(reply.buf, 0, reply.pos);
  reply.pos = 0;
  if (reply.buf.length > BASE_SIZE) reply.replaceBuffer();
  return [bytes];
}
