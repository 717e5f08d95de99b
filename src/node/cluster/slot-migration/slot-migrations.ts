/**
 * The atomic slot migrations of a node: the running jobs, their history, and the imports that a replica follows in its
 * primary's stream. It keeps the state that jobs share: the hidden slots, the held slots and the tap on the writes.
 */
import type { MigrationRecord, MigrationSwitches, SlotMigrationApi } from '../../../commands/cluster/api.js';
import { keySlot } from '../../../slots/key-slot.js';
import type { Session } from '../../../commands/handler.js';
import { FLAG } from '../../../commands/row.js';
import { randomId } from '../../../gossip/cluster-state.js';
import { ImportingSlots } from '../../../keyspace/importing-slots.js';
import { SLOT_IMPORT_AUX } from '../../../persistence/versions/rdb-versions.js';
import type { Request } from '../../../resp/request.js';
import {
  type Dialect,
  describeFailure,
  type JobSpec,
  type Outcome,
  parseRangesText,
  rangesText,
  type Side,
  slotsOf,
} from '../../../slots/atomic/dialect.js';
import { Job } from '../../../slots/atomic/job.js';
import { INTERNAL_USER, NOT_READY, parseImportTask, REDIS } from '../../../slots/atomic/redis.js';
import { VALKEY } from '../../../slots/atomic/valkey.js';
import { SLOT_COUNT, type SlotRange } from '../../../slots/slot-set.js';
import type { Client } from '../../client.js';
import type { Node } from '../../node.js';
import type { Membership } from '../membership.js';
import { InternalConnection } from './internal-connection.js';
import { JobRunner, type RunnerOwner } from './job-runner.js';
import { PeerChannel } from './peer-channel.js';
import { type SlotExporter, WriteTap } from './slot-exporter.js';

/** Redis starts a failed import again after this long, until it is cancelled. */
const RETRY_MS = 1000;
/** The aux field in which Redis saves its running task, in the form of its notice to replicas. */
const TASK_AUX = 'cluster-asm-task';
const [HOLDS_WRITES, HOLDS_ALL] = [1, 2];
const PEER_LISTENER = { onInput: () => {}, onDown: () => {} };

interface Entry extends MigrationRecord {
  spec: JobSpec;
  readonly dialect: Dialect;
  /** Null if the job has ended, waits for a retry, or runs on this node's primary. */
  runner: JobRunner | null;
  /** The monotonic time of the next attempt, or null. */
  retryAt: number | null;
  /**
   * On a replica: only the bus has shown that the import ended. A node that continues our replication stream would
   * keep its keys hidden, so a promotion sends the missing notice.
   */
  lacksEndNotice?: boolean;
}

export class SlotMigrations implements SlotMigrationApi, RunnerOwner {
  readonly debug: MigrationSwitches = {
    preventsPause: false,
    preventsFailover: false,
    stopsWhenDraining: false,
    failpoint: null,
  };
  peakInputBytes = 0;
  /** Newest first. */
  private entries: Entry[] = [];
  private runners: JobRunner[] = [];
  private tap: WriteTap | null = null;
  private held: Uint8Array | null = null;
  /**
   * On a replica: the slots with keys from an import that has ended, until the bus shows them as our primary's. If the
   * primary passes them on before that, the cluster core never sees their loss, and `dropLostSlots` misses their keys.
   */
  private readonly unconfirmedImports = new Set<number>();

  constructor(
    private readonly node: Node,
    private readonly membership: Membership,
  ) {}

  // ── queries ───────────────────────────────────────────────────────────────

  records(): readonly MigrationRecord[] {
    const { host } = this.node;
    for (const entry of this.entries) {
      const { runner } = entry;
      entry.unsentBytes = entry.spec.side === 'source' ? (runner?.unsentBytes ?? 0) : 0;
      if (runner === null) continue;
      entry.state = runner.states.main;
      entry.ackedAt = Math.floor(host.wallMs() - (host.monotonicMs() - runner.job.heardAt));
      entry.updatedAt = Math.floor(host.wallMs() - (host.monotonicMs() - runner.job.enteredAt));
    }
    return this.entries;
  }

  /** The oldest job that is running on this node. Unlike `records()`, this does not read the clock. */
  get runningJob(): JobSpec | undefined {
    return this.runners[0]?.job.spec;
  }

  get openSlots(): 'importing' | 'migrating' | null {
    const { moves } = this.membership.cluster;
    if (moves.isEmpty) return null;
    return moves.imports().length > 0 ? 'importing' : 'migrating';
  }

  /**
   * False while the source's side of Redis' protocol must tell a target to try again later. A node that is loading has
   * only some of its keys, and one that has just restarted may have been replaced.
   */
  get isReadyToExport(): boolean {
    const { failpoint } = this.debug;
    const { health } = this.membership.cluster;
    if (this.node.replication.loading !== null) return false;
    if (health.state === 'fail' && (health.why === 'just-started' || health.why === 'not-judged-yet')) return false;
    return !this.isClientPaused && !(failpoint?.side === 'source' && failpoint.state === 'none');
  }

  private get isClientPaused(): boolean {
    return this.node.checks.isPausedFor('command');
  }

  /** Redis runs one task at a time, and none during CLIENT PAUSE. */
  private get mayStartTask(): boolean {
    return this.runners.length === 0 && !this.isClientPaused;
  }

  activeSlots(side: Side): ReadonlySet<number> {
    const active = this.entries.filter((entry) => entry.isActive && entry.spec.side === side);
    return new Set(active.flatMap(({ spec }) => [...slotsOf(spec.ranges)]));
  }

  /** The bytes that exports have not sent and that imports have not applied, for INFO. */
  get bufferedBytes(): { readonly exports: number; readonly imports: number } {
    const sum = (side: Side, of: (runner: JobRunner) => number): number =>
      this.runners.reduce((total, runner) => total + (runner.job.spec.side === side ? of(runner) : 0), 0);
    return { exports: sum('source', (each) => each.unsentBytes), imports: sum('target', (each) => each.inputBytes) };
  }

  get memoryBytes(): number {
    return this.runners.reduce((total, runner) => total + runner.memoryBytes, 0);
  }

  // ── starting and cancelling ───────────────────────────────────────────────

  begin(side: Side, peerId: string, ranges: readonly SlotRange[]): string {
    const { myId } = this.membership.cluster;
    const name = randomId(() => this.node.host.random());
    const [sourceId, targetId] = side === 'source' ? [myId, peerId] : [peerId, myId];
    const entry = this.add({ name, side, sourceId, targetId, ranges }, side === 'source' ? VALKEY : REDIS);
    if (entry.dialect === REDIS && !this.mayStartTask) entry.retryAt = 0;
    else this.run(entry);
    return name;
  }

  acceptImport(session: Session, spec: JobSpec): void {
    const { config, requestHandler } = this.node;
    const channel = new PeerChannel(config, requestHandler.bufferPool, PEER_LISTENER).adopt(session as Client);
    const runner = this.run(this.add(spec, VALKEY));
    runner.attach('main', channel);
    runner.step({ kind: 'Attached' });
  }

  /** Starts the source's side of Redis' protocol. The target may be retrying a task that we still think is running. */
  acceptExport(spec: JobSpec): JobRunner {
    const earlier = this.entries.find((entry) => entry.spec.name === spec.name);
    this.entries = this.entries.filter((entry) => entry !== earlier);
    const entry = this.add(spec, REDIS);
    if (earlier !== undefined) entry.retries = earlier.retries + 1;
    return this.run(entry);
  }

  runnerOf(name: string): JobRunner | null {
    return this.runners.find(({ job }) => job.spec.name === name) ?? null;
  }

  secretChecksum(): number {
    const secret = Buffer.from(this.membership.cluster.view.secret ?? '', 'latin1');
    return keySlot(secret, 0, secret.length);
  }

  /** Implements `AUTH "internal connection"`. Returns false if the secret is wrong. */
  authenticate(session: Session, secret: string): boolean {
    const expected = this.membership.cluster.view.secret ?? '';
    let difference = secret.length ^ expected.length;
    for (let i = 0; i < expected.length; i++) difference |= expected.charCodeAt(i) ^ secret.charCodeAt(i);
    if (difference !== 0 || expected === '') return false;
    const client = session as Client;
    const channel = new PeerChannel(this.node.config, this.node.requestHandler.bufferPool, PEER_LISTENER);
    channel.listener = new InternalConnection(channel.adopt(client), this, this.membership.cluster);
    return true;
  }

  cancel(matches: (record: MigrationRecord) => boolean): number {
    const chosen = this.entries.filter((entry) => entry.isActive && !entry.isOnPrimary && matches(entry));
    for (const entry of chosen) {
      if (entry.runner !== null) entry.runner.abort({ why: 'user-request' });
      else this.giveUp(entry, 'user request');
    }
    return chosen.filter((entry) => !entry.isActive).length;
  }

  /** Makes room for an export. Otherwise two nodes that retry imports from each other would never finish. */
  cancelFailedImports(): void {
    for (const entry of this.entries)
      if (entry.retryAt !== null && entry.state === 'failed') this.giveUp(entry, 'new migration requested');
  }

  /** Redis cancels its tasks at CLIENT PAUSE and at a shutdown. Valkey's jobs go on, or end with their connection. */
  interrupt(why: 'client-pause' | 'shutdown'): void {
    for (const runner of this.runners) if (runner.job.dialect === REDIS) runner.abort({ why });
  }

  private add(spec: JobSpec, dialect: Dialect): Entry {
    const now = Math.floor(this.node.host.wallMs());
    const times = { createdAt: now, startedAt: now, updatedAt: now, ackedAt: now, endedAt: -1, retryAt: null };
    const progress = { state: 'none', message: '', retries: 0, pauseMs: 0, unsentBytes: 0 };
    const entry = { spec, dialect, runner: null, isActive: true, isOnPrimary: false, ...times, ...progress };
    this.entries.unshift(entry);
    return entry;
  }

  private run(entry: Entry): JobRunner {
    const { node, membership } = this;
    const { spec, dialect } = entry;
    const runner = new JobRunner(new Job(spec, dialect, node.host.monotonicMs()), node, membership, this);
    entry.runner = runner;
    entry.retryAt = null;
    this.runners = [...this.runners, runner];
    node.log('notice', `Slot migration ${describeJob(spec)} has started.`);
    if (spec.side === 'target') {
      this.dropForeignKeys(spec.ranges);
      this.updateHidden();
    }
    this.notifyReplicas(entry, null);
    runner.step({ kind: 'Start', auth: this.credentials(dialect) });
    return runner;
  }

  private credentials(dialect: Dialect): string[] {
    const { masteruser, masterauth } = this.node.config;
    if (dialect === REDIS) return [INTERNAL_USER, this.membership.cluster.view.secret ?? ''];
    if (masterauth === '') return [];
    return masteruser === '' ? [masterauth] : [masteruser, masterauth];
  }

  // ── progress ──────────────────────────────────────────────────────────────

  /** Called after each step of the cluster core, which may have changed slot owners, roles and probes. */
  clusterChanged(): void {
    if (this.node.migration.isExecSuspended) return; // the step of the next tick calls this again
    for (const runner of this.runners) runner.step({ kind: 'Check' });
    // After CLUSTER RESET or FORGET, the retry would import the slots from whichever node owns them by then.
    for (const entry of this.entries)
      if (entry.retryAt !== null && this.membership.cluster.node(entry.spec.sourceId) === null)
        this.giveUp(entry, 'node deleted');
  }

  /** Called when a replica has acknowledged an offset. */
  onAck(): void {
    for (const runner of this.runners) if (runner.job.awaitsReplicas) runner.schedulePump();
  }

  tick(): void {
    this.pruneUnconfirmedImports();
    if (this.entries.length === 0) return;
    const { config, host } = this.node;
    const { cluster } = this.membership;
    if (this.isClientPaused) this.interrupt('client-pause');
    for (const runner of this.runners) runner.tick();
    for (const entry of this.entries) {
      if (!entry.isActive) continue;
      if (entry.retryAt !== null && entry.retryAt <= host.monotonicMs() && this.mayStartTask) this.retry(entry);
      const isOurs = cluster.slots.ownerOf(entry.spec.ranges[0]!.from) === cluster.shardPrimaryId;
      if (!entry.isOnPrimary || !isOurs || this.node.replication.isConnected) continue;
      this.end(entry, 'completed', '');
      entry.lacksEndNotice = true;
    }
    const limit =
      config.profile.slotMigration === 'redis'
        ? config.clusterSlotMigrationMaxArchivedTasks
        : config.clusterSlotMigrationLogMaxLen;
    if (this.entries.length > limit)
      this.entries = this.entries.filter((entry, i) => i < limit || entry.isActive || entry.lacksEndNotice);
  }

  private retry(entry: Entry): void {
    const { cluster } = this.membership;
    const owners = new Set([...slotsOf(entry.spec.ranges)].map((slot) => cluster.slots.ownerOf(slot)));
    const [sourceId = null] = owners;
    if (entry.state !== 'none') entry.retries++;
    if (cluster.role === 'replica') return this.giveUp(entry, 'switching to replica');
    if (this.openSlots !== null) return this.giveUp(entry, 'a slot that is not STABLE');
    if (owners.size > 1) return this.giveUp(entry, 'slots belong to different source nodes');
    if (sourceId === null || sourceId === cluster.myId) return this.giveUp(entry, 'slots configuration updated');
    entry.spec = { ...entry.spec, sourceId };
    this.run(entry);
  }

  private giveUp(entry: Entry, reason: string): void {
    entry.retryAt = null;
    this.end(entry, 'cancelled', `Cancelled due to ${reason}`);
  }

  finished(runner: JobRunner): void {
    const { node } = this;
    const entry = this.entries.find((each) => each.runner === runner);
    this.runners = this.runners.filter((each) => each !== runner);
    this.removeExporter(runner.exporter);
    const { spec, dialect, failure, phase } = runner.job;
    const isPrimary = this.membership.cluster.role === 'primary';
    if (spec.side === 'target' && failure !== null && isPrimary) this.dropForeignKeys(spec.ranges);
    this.holdChanged();
    if (entry === undefined) return;
    entry.runner = null;
    if (runner.hold !== null && spec.side === 'source')
      entry.pauseMs = Math.floor(node.host.monotonicMs() - runner.heldAt);
    const outcome = phase as Outcome;
    this.end(entry, outcome, failure === null ? '' : dialect.describeFailure(failure, spec.side, runner.states));
    if (isPrimary) this.notifyReplicas(entry, outcome);
    else if (spec.side === 'target' && failure !== null) {
      // The imported keys stay hidden until the new primary deletes them. Valkey reports the job as running until then.
      if (dialect === VALKEY) this.entries = this.entries.filter((each) => each !== entry);
      this.followImport(dialect === VALKEY ? 'valkey' : 'redis', spec.name, spec.ranges);
    }
    if (outcome !== 'failed' || dialect !== REDIS || spec.side !== 'target') return;
    if (failure?.why === 'handshake-refused' && failure.detail.startsWith(NOT_READY))
      node.log('notice', `Source node replied to SYNCSLOTS SYNC with ${NOT_READY}, will retry later...`);
    entry.isActive = true;
    entry.endedAt = -1;
    entry.retryAt = node.host.monotonicMs() + RETRY_MS;
  }

  private end(entry: Entry, outcome: Outcome, message: string): void {
    entry.isActive = entry.lacksEndNotice = false;
    entry.state = entry.dialect.statesOf({ phase: outcome }, entry.spec.side).main;
    entry.message = message;
    entry.endedAt = entry.updatedAt = Math.floor(this.node.host.wallMs());
    const detail = message === '' ? '.' : `: ${message.replace(/[^ -~]/g, '?')}`;
    const level = outcome === 'failed' ? 'warning' : 'notice';
    this.node.log(level, `Slot migration ${describeJob(entry.spec)} ended as ${entry.state}${detail}`);
    if (entry.isOnPrimary) for (const slot of slotsOf(entry.spec.ranges)) this.unconfirmedImports.add(slot);
    this.pruneUnconfirmedImports();
    this.updateHidden();
  }

  private notifyReplicas({ spec, dialect, message }: Entry, outcome: Outcome | null): void {
    const notice = dialect.notice(spec, outcome, message);
    if (notice !== null) this.node.dispatcher.propagation.command(...notice);
  }

  /** Deletes the keys of those slots that our shard does not own, and returns their number. */
  private dropForeignKeys(ranges: readonly SlotRange[]): number {
    const { slots, myId } = this.membership.cluster;
    const { size } = this.node.engine;
    this.node.slotsLost([...slotsOf(ranges)].filter((slot) => slots.ownerOf(slot) !== myId));
    return size - this.node.engine.size;
  }

  private get runningImports(): Entry[] {
    return this.entries.filter(
      ({ spec, runner, isActive, isOnPrimary }) =>
        spec.side === 'target' && (runner !== null || (isActive && isOnPrimary)),
    );
  }

  private updateHidden(): void {
    const slots = new Set(this.runningImports.flatMap(({ spec }) => [...slotsOf(spec.ranges)]));
    this.node.engine.importing = slots.size === 0 ? null : new ImportingSlots([...slots]);
  }

  // ── imports that run on our primary ───────────────────────────────────────

  followImport(protocol: 'valkey' | 'redis', name: string, ranges: readonly SlotRange[]): void {
    this.entries = this.entries.filter((entry) => entry.spec.name !== name || !entry.isOnPrimary);
    // A primary imports a slot in one job at a time, so an earlier import of these slots has ended.
    for (const entry of this.entries)
      if (entry.isActive && entry.isOnPrimary && overlap(entry.spec.ranges, ranges)) this.end(entry, 'failed', '');
    const { slots, shardPrimaryId } = this.membership.cluster;
    const sourceId = slots.ownerOf(ranges[0]!.from) ?? shardPrimaryId;
    const spec = { name, side: 'target', sourceId, targetId: shardPrimaryId, ranges } as const;
    const entry = this.add(spec, protocol === 'valkey' ? VALKEY : REDIS);
    entry.isOnPrimary = true;
    entry.state = 'occurring-on-primary';
    this.updateHidden();
  }

  endFollowedImport(name: string, outcome: Outcome, message: string): void {
    const entry = this.entries.find((each) => each.spec.name === name);
    if (entry?.isOnPrimary) this.end(entry, outcome, message);
  }

  /** Called when the keys of these slots are deleted. Keys that arrive later may come from MIGRATE, and must stay. */
  onTrim(slots: readonly number[]): void {
    for (const slot of slots) this.unconfirmedImports.delete(slot);
  }

  private pruneUnconfirmedImports(): void {
    const { cluster } = this.membership;
    for (const slot of this.unconfirmedImports)
      if (cluster.slots.ownerOf(slot) === cluster.shardPrimaryId || !this.node.hasKeysIn(slot))
        this.unconfirmedImports.delete(slot);
  }

  /** The aux fields that record the running imports in an RDB file, whose keys then include unfinished slots. */
  get aux(): [string, string][] {
    if (this.node.engine.importing === null) return [];
    return this.runningImports.map(({ spec, dialect }) =>
      dialect === REDIS
        ? [TASK_AUX, REDIS.notice(spec, null, '')?.at(-1) ?? '']
        : [SLOT_IMPORT_AUX + spec.name, rangesText(spec.ranges)],
    );
  }

  /** Follows the imports that were running when an RDB file was written. */
  followImportsIn(aux: ReadonlyMap<string, string>): void {
    const task = parseImportTask(aux.get(TASK_AUX) ?? '');
    if (task !== null && !['completed', 'failed', 'canceled'].includes(task.state))
      this.followImport('redis', task.name, task.ranges);
    for (const [field, text] of aux) {
      const ranges = field.startsWith(SLOT_IMPORT_AUX) ? parseRangesText(text) : null;
      if (ranges !== null) this.followImport('valkey', field.slice(SLOT_IMPORT_AUX.length), ranges);
    }
  }

  /** Ends the imports of our former primary. A node that is now a primary deletes their keys. */
  abandonFollowedImports(why: 'promoted' | 'restarted' | 'resynced'): void {
    const isPrimary = this.membership.cluster.role === 'primary';
    if (why === 'restarted' && !isPrimary) return;
    const sendsNotices = isPrimary && this.node.profile.slotMigration !== null;
    for (const entry of this.entries) {
      if (entry.lacksEndNotice && sendsNotices) this.notifyReplicas(entry, 'completed');
      entry.lacksEndNotice = false;
    }
    for (const entry of this.entries.filter((each) => each.isActive && each.isOnPrimary)) {
      if (isPrimary && this.dropForeignKeys(entry.spec.ranges) > 0)
        this.node.log(
          'notice',
          `Detected keys in slots that do not belong to this node. Scheduling trim for slots: ${rangesText(entry.spec.ranges)}`,
        );
      this.end(entry, 'failed', describeFailure({ why }, 'target'));
      if (sendsNotices) this.notifyReplicas(entry, 'failed');
    }
    const { slots, moves } = this.membership.cluster;
    const lost = [...this.unconfirmedImports].filter(
      (slot) => !slots.isMine(slot) && moves.importingFrom(slot) === null,
    );
    this.unconfirmedImports.clear();
    if (why === 'promoted' && lost.length > 0) this.node.slotsLost(lost);
  }

  // ── state that jobs share ─────────────────────────────────────────────────

  addExporter(exporter: SlotExporter): void {
    const { propagation } = this.node.dispatcher;
    this.tap ??= new WriteTap(this.node.table, () => {
      for (const runner of this.runners) runner.schedulePump();
    });
    if (this.tap.exporters.size === 0) propagation.forceSelect('export');
    this.tap.exporters.add(exporter);
    propagation.setSink('export', this.tap);
  }

  removeExporter(exporter: SlotExporter | null): void {
    if (exporter === null || this.tap?.exporters.delete(exporter) !== true) return;
    if (this.tap.exporters.size === 0) this.node.dispatcher.propagation.setSink('export', null);
  }

  mayFence(runner: JobRunner): boolean {
    return this.runners.every((other) => other === runner || !other.job.isCommitted || other.isPeerGone);
  }

  holdChanged(): void {
    const { node } = this;
    const holding = this.runners.filter(({ hold }) => hold !== null);
    if (this.held === null && holding.length === 0) return;
    const held = (this.held = holding.length === 0 ? null : new Uint8Array(SLOT_COUNT));
    for (const { slots, hold } of holding)
      for (const slot of slots) held![slot] = hold === 'all' ? HOLDS_ALL : HOLDS_WRITES;
    node.checks.isHeld = held === null ? null : (request, client) => this.isHeld(held, request, client);
    node.unpause('slot-migration'); // the postponed clients are checked again
  }

  /** A script, or a write without keys, can touch any slot, so it waits for every handoff. */
  private isHeld(held: Uint8Array, request: Request, client: Client): boolean {
    const { table, redirector } = this.node;
    const isExec = table.commands[request.command]?.name === 'exec';
    if (client.transaction !== null && !isExec) return false;
    return (isExec ? (client.transaction?.queued ?? []) : [request]).some((each) => {
      const flags = table.flags[each.command]!;
      if ((flags & FLAG.NO_MANDATORY_KEYS) !== 0) return true;
      const slot = redirector?.slotOf(each, each.command) ?? -1;
      if (slot < 0) return (flags & FLAG.WRITE) !== 0;
      return (
        held[slot] === HOLDS_ALL || (held[slot] === HOLDS_WRITES && (flags & (FLAG.WRITE | FLAG.MAY_REPLICATE)) !== 0)
      );
    });
  }
}

function overlap(a: readonly SlotRange[], b: readonly SlotRange[]): boolean {
  const slots = new Set(slotsOf(a));
  return [...slotsOf(b)].some((slot) => slots.has(slot));
}

function describeJob({ name, side, sourceId, targetId, ranges }: JobSpec): string {
  const what = side === 'source' ? `export to ${targetId}` : `import from ${sourceId}`;
  return `${name} (${what}, slots ${rangesText(ranges)})`;
}
