/**
 * The node's checks before and after a command: memory, client pauses, role and cluster redirection.
 *
 * Each check has a bit in `alert`, and the dispatcher skips it while that bit is clear.
 */
import { ALERT, type CommandChecks } from '../commands/command-checks.js';
import type { Session } from '../commands/handler.js';
import type { IndexName } from '../commands/heap-use.js';
import { FLAG } from '../commands/row.js';
import type { Request } from '../resp/request.js';
import { SCRIPT_FLAG } from '../scripting/shebang.js';
import type { Client } from './client.js';
import { ClientChecks } from './connections/client-checks.js';
import type { Node } from './node.js';
import { awaitsFailover, type FlagSummary, needsDataset, redirectedFlags, refusal } from './replication/refusals.js';

/**
 * Why clients are paused: CLIENT PAUSE, a manual failover, a shutdown that waits for replicas, a running MIGRATE, a
 * promotion that is not yet persisted, the handoff of an atomic slot migration, a small load, a query that
 * counts the keys of an open slot, the withheld output of `durability quorum`, or the doubt after a stall.
 */
export type PauseCause =
  | 'command'
  | 'failover'
  | 'shutdown'
  | 'migrate'
  | 'claim'
  | 'slot-migration'
  | 'load'
  | 'query'
  | 'durability'
  | 'doubt';

interface Pause {
  readonly kind: 'all' | 'writes';
  readonly until: number;
}

type CommandInspector = Pick<CommandChecks<Client>, 'afterCommand'>;

export class NodeCommandChecks extends ClientChecks<Client> implements CommandChecks<Client> {
  declare protected readonly node: Node;
  alert = 0;
  /**
   * The active pauses, keyed by cause. End times are monotonic timestamps in ms. Ending one pause does not affect the
   * others.
   */
  private readonly pauses = new Map<PauseCause, Pause>();
  private readonly waiting: Client[] = [];
  /** True while an EXEC is suspended. Unlike other pauses, this one also applies to monitors and replicas. */
  isExecSuspended = false;
  /**
   * True if key eviction could not free enough memory before the latest request. Scripts run by that request reuse this
   * result, because no keys are evicted during EXEC.
   */
  wasOutOfMemory = false;
  /** Set while an atomic slot migration hands off slots. Returns true for a request that must wait for the outcome. */
  isHeld: ((request: Request, client: Client) => boolean) | null = null;
  /** Like `isHeld`, for the queries of modules (modules/shards/holds.ts). */
  readonly holds = new Set<(request: Request, session: Session) => boolean>();
  private readonly inspectors: CommandInspector[] = [];

  /** Passes every executed command to `inspector`, also in transactions and scripts, until the result is called. */
  inspectWith(inspector: CommandInspector): () => void {
    this.inspectors.push(inspector);
    this.set('inspected', true);
    return () => {
      this.inspectors.splice(this.inspectors.indexOf(inspector), 1);
      this.set('inspected', this.inspectors.length > 0);
    };
  }

  set(bit: keyof typeof ALERT, on: boolean): void {
    this.alert = on ? this.alert | ALERT[bit] : this.alert & ~ALERT[bit];
  }

  updateTime(nowMs: number, inExec: boolean): void {
    this.node.updateTime(nowMs, inExec);
  }

  redirect(request: Request, id: number, client: Client): string | null {
    // The command is postponed and checked again. An ASK now could be caused by a key that is only missing half-way.
    if (this.isExecSuspended && this.node.scripting.busyReply === null) return null;
    return this.node.redirector?.redirect(request, id, client) ?? null;
  }

  /** Frees memory for a command. Clients are evicted before keys, and no keys are evicted during a pause. */
  ensureMemory(bytes: number, client: Client): boolean {
    const { clientEviction, requestHandler, memory } = this.node;
    clientEviction.evictClients(requestHandler.currentClient);
    if (this.pause === null) {
      this.wasOutOfMemory = !memory.performEvictions();
      if (this.wasOutOfMemory) return false;
    }
    this.node.tracking.flushDeferred(client); // Sends invalidations for evicted keys before the command runs.
    return memory.canAllocate(bytes) || client.fromPrimary;
  }

  override hasHeap(bytes: number): boolean {
    const hasRoom = super.hasHeap(bytes);
    if (hasRoom) this.set('heap', false);
    return hasRoom;
  }

  protected override indexSize(index: IndexName): number {
    const { keyEvents, tracking } = this.node;
    if (index === 'watches') return keyEvents.watchedKeys.keyCount;
    if (index === 'blocked-keys') return keyEvents.awaited.keyCount;
    return index === 'prefixes' ? tracking.broadcasts.count : super.indexSize(index);
  }

  failPrimaryCommand(command: string, why: string): void {
    this.node.fatal(`Out of memory while applying '${command}' from the primary: ${why}`);
  }

  reportDuration(request: Request, id: number, client: Client, micros: number): void {
    this.node.diagnosis.recordCommand(request, id, client, micros);
  }

  callWithSlotStats(request: Request, client: Client): void {
    this.node.clusterApi?.slotCounters?.measure(request, client);
  }

  feedMonitors(request: Request, client: Client): void {
    this.node.diagnosis.feedMonitors(request, client);
  }

  suspend(request: Request, client: Client, mark: number): void {
    this.node.migration.suspendExec(request, client, mark);
  }

  afterCommand(request: Request, client: Client): void {
    if ((this.alert & ALERT.monitored) !== 0) this.feedMonitors(request, client);
    if ((this.alert & ALERT.tracked) !== 0) this.node.tracking.hasRun(request, client);
    if ((this.alert & ALERT.sampled) !== 0) this.node.compatibility.afterCommand(request, client);
    for (let i = 0; i < this.inspectors.length; i++) this.inspectors[i]!.afterCommand(request, client);
  }

  limitTracking(client: Client): void {
    this.node.tracking.enforceLimit();
    this.node.tracking.flushDeferred(client);
  }

  afterRequest(id: number, client: Client): void {
    if (this.node.profile.pushesAfterReply && !client.waiting) this.node.writeQueuedPushes(client);
    this.node.tracking.commandOver(id, client);
    if ((this.alert & ALERT.sampled) !== 0) this.node.compatibility.afterRequest();
    if ((this.alert & ALERT.ready) !== 0) this.node.blocking.serveReady();
  }

  /** Returns an error if the node's role forbids the command. For EXEC, all queued commands are checked. */
  checkRole(request: Request, id: number, client: Client): string | null {
    return refusal(this.node, id, this.summaryOf(request, id, client), client);
  }

  private summaryOf(request: Request, id: number, client: Client): FlagSummary {
    const queued = this.node.table.commands[id]?.name === 'exec' ? (client.transaction?.queued ?? []) : [];
    let all = this.flagsOf(request);
    let lacks = ~all;
    for (const each of queued) {
      const flags = this.flagsOf(each);
      all |= flags;
      lacks |= ~flags;
    }
    return { flags: all, lacks };
  }

  wouldRun(flags: number, request: Request, client: Client): boolean {
    const isExec = this.node.table.commands[request.command]?.name === 'exec';
    const all = isExec ? (client.transaction?.queued ?? []) : [request];
    return all.some((each) => (this.flagsOf(each) & flags) !== 0);
  }

  /** Returns a command's flags. If a script declares its own flags, they override the flags of EVAL or FCALL. */
  private flagsOf(request: Request): number {
    const flags = this.node.table.flags[request.command] ?? 0;
    const declared = this.node.scripting.declaredBy(request);
    if (declared === null) return flags;
    const writes = (declared & SCRIPT_FLAG['no-writes']) === 0 ? FLAG.WRITE : 0;
    const takesMemory = writes !== 0 && (declared & SCRIPT_FLAG['allow-oom']) === 0 ? FLAG.DENYOOM : 0;
    const allowsStale = (declared & SCRIPT_FLAG['allow-stale']) !== 0 ? FLAG.STALE : 0;
    return (flags & ~(FLAG.WRITE | FLAG.MAY_REPLICATE | FLAG.STALE)) | writes | takesMemory | allowsStale;
  }

  // ── CLIENT PAUSE ──────────────────────────────────────────────────────────

  /** The active pauses combined: the strictest kind and the latest end time. */
  get pause(): Pause | null {
    if (this.pauses.size === 0) return null; // with maxmemory, every command asks
    const now = this.monotonicMs();
    let running: Pause | null = null;
    for (const pause of this.pauses.values()) if (pause.until > now) running = stricter(running, pause);
    return running;
  }

  isPausedFor(cause: PauseCause): boolean {
    const pause = this.pauses.get(cause);
    return pause !== undefined && pause.until > this.monotonicMs();
  }

  /** Pauses clients. A second pause with the same cause never weakens or shortens the first. */
  pauseClients(cause: PauseCause, kind: Pause['kind'], untilMs: number): void {
    this.pauses.set(cause, stricter(this.pauses.get(cause) ?? null, { kind, until: untilMs }));
    this.set('paused', true);
  }

  /**
   * Ends a pause and returns the postponed clients in order. The caller resumes them, and another active pause may
   * postpone them again.
   */
  endPause(cause: PauseCause): Client[] {
    this.pauses.delete(cause);
    this.set(
      'paused',
      this.pauses.size + this.holds.size > 0 || this.isHeld !== null || this.node.loading.wait.isActive,
    );
    // As in Redis, writers stay postponed while CLIENT PAUSE outlasts a failover. A demoted node would reject them.
    return cause === 'failover' && this.isPausedFor('command') ? [] : this.waiting.splice(0);
  }

  /** Returns the causes of the pauses whose end time has passed. */
  expiredPauses(): PauseCause[] {
    const now = this.monotonicMs();
    return [...this.pauses].filter(([, pause]) => pause.until <= now).map(([cause]) => cause);
  }

  postpone(request: Request, client: Client): boolean {
    const { pause } = this;
    if ((client.monitor || client.isReplica) && !this.isExecSuspended) return false;
    if (this.node.scripting.busyReply !== null) return false; // The BUSY check has already filtered the commands.
    const pausedFlags =
      FLAG.WRITE | FLAG.MAY_REPLICATE | (awaitsFailover(this.node, client) ? redirectedFlags(client) : 0);
    const isPaused = pause !== null && (pause.kind === 'all' || this.wouldRun(pausedFlags, request, client));
    // Redis reads no request during a script, a MIGRATE or the fsync of a promotion.
    if (isPaused || this.isHeld?.(request, client) === true)
      return this.addWaiting(client, this.pauses.has('migrate') || this.pauses.has('claim'));
    let isHeld = false;
    for (const holds of this.holds) isHeld ||= holds(request, client);
    return (isHeld || this.awaitsLoad(request, client)) && this.addWaiting(client, true);
  }

  /** True while this primary does not know whether it was replaced during a stall (gossip/members/stall.ts). */
  get isInDoubt(): boolean {
    return (this.alert & ALERT.doubt) !== 0;
  }

  /** Writes without keys wait too, and so do all scripts, because they can use keys that they have not declared. */
  postponeInDoubt(request: Request, id: number, client: Client): boolean {
    const { scripting, redirector } = this.node;
    if (client.isReplica || scripting.busyReply !== null) return false; // later checks refuse their use of keys
    const mayWrite = this.wouldRun(FLAG.WRITE | FLAG.NO_MANDATORY_KEYS, request, client);
    return (mayWrite || redirector?.needsClusterUp(request, id, client) === true) && this.addWaiting(client, true);
  }

  /** Only CLIENT PAUSE holds the primary's stream. The node's own pauses concern its clients. */
  postponeFromPrimary(request: Request, client: Client): boolean {
    if (!this.isPausedFor('command')) return false;
    const isAll = this.pauses.get('command')?.kind === 'all';
    return (isAll || this.wouldRun(FLAG.WRITE | FLAG.MAY_REPLICATE, request, client)) && this.addWaiting(client, false);
  }

  private addWaiting(client: Client, isHeld: boolean): true {
    client.isHeld = isHeld;
    client.waiting = client.postponed = true;
    this.waiting.push(client);
    return true;
  }

  private awaitsLoad(request: Request, client: Client): boolean {
    if (!this.node.loading.wait.holds(client)) return false;
    // These two may run during a load, but answer LOADING for some of their arguments.
    const name = this.node.table.commands[request.command]?.name;
    if (name === 'config|set' || name === 'debug') return true;
    const { flags, lacks } = this.summaryOf(request, request.command, client);
    return needsDataset(this.node, flags, lacks);
  }

  /** Returns the cause of the strictest active pause, or null. */
  get pauseCause(): PauseCause | null {
    const kind = this.pause?.kind;
    return [...this.pauses].find(([cause, pause]) => this.isPausedFor(cause) && pause.kind === kind)?.[0] ?? null;
  }

  get waitingCount(): number {
    return this.waiting.length;
  }

  /** Removes a postponed client that has disconnected. */
  forget(client: Client): void {
    const at = this.waiting.indexOf(client);
    if (at >= 0) this.waiting.splice(at, 1);
  }
}

function stricter(a: Pause | null, b: Pause): Pause {
  if (a === null) return b;
  return { kind: a.kind === 'all' ? 'all' : b.kind, until: Math.max(a.until, b.until) };
}
