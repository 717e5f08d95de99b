/** Performs the effects of a follower that need the connections of one session. It decides nothing (follower.ts). */
import { formatAddress } from '../parsers/address.js';
import type { Activity, AuditScope } from './core/audit.js';
import type { Checkpoint, FollowState } from './core/follow-state.js';
import type { Applied, Event, Survey, TakenChanges } from './core/protocol.js';
import { totalKeys } from '../client/databases.js';
import type { Deployment } from '../client/deployment.js';
import { ChangeCollector, Changes, idOf } from './changes.js';
import { Comparer, type Comparison } from './compare.js';
import { NotificationFeed, StreamFeed } from './feeds.js';
import type { Job } from './job.js';
import { ownsKey } from './key-reader.js';
import { Mirror, TTL_TOLERANCE_MS } from './mirror.js';
import type { OwnedKeys } from './owned-keys.js';
import { nodesToRead } from './replicas.js';
import type { SessionName } from './session-name.js';
import { SourceFence } from './source-fence.js';
import { StatusReader } from './statuses.js';
import { openReplicaLinks, Transfer } from './transfer.js';
import type { Entry } from './value.js';

const RECHECK_PAUSE_MS = 20;

export class FollowSession {
  readonly mirror: Mirror;
  readonly fence: SourceFence;
  private streams: StreamFeed[] = [];
  private readonly subscriptions: NotificationFeed[] = [];
  private failure: unknown = null;
  private readonly transfer: Transfer;
  private readonly collector: ChangeCollector;
  private taken = { changes: new Changes(), clearPending: (): void => {} };
  private readonly primaries: string;
  private readonly statuses: readonly [source: StatusReader, target: StatusReader];

  /** `dispatch` gives an event to the state machine and performs its effects. */
  constructor(
    readonly source: Deployment,
    readonly target: Deployment,
    readonly job: Job,
    state: FollowState,
    owned: OwnedKeys,
    private readonly name: SessionName,
    dispatch: (event: Event) => Promise<unknown>,
  ) {
    this.transfer = new Transfer(target, {
      ...job,
      onWrite: (database, entries) => owned.add(database, entries),
      onTargetLoss: (loss) => dispatch({ kind: 'target-lost', loss }),
    });
    const beforeWrite = async (): Promise<void> =>
      void (await dispatch({ kind: 'keys-read', source: await this.statuses[0].read(false) }));
    this.mirror = new Mirror({ source, target, job, writer: this.transfer.writer, owned, state, beforeWrite });
    this.collector = new ChangeCollector(job.selection, (id) => this.mirror.large.has(id));
    this.statuses = [new StatusReader(source, ['replication']), new StatusReader(target, ['replication', 'stats'])];
    this.fence = new SourceFence(source, name);
    this.primaries = this.describePrimaries();
    job.report.progress.shards.length = 0;
  }

  private describePrimaries(): string {
    return [this.source, this.target].map(({ primaries }) => primaries.map(formatAddress)).join(' ');
  }

  async survey(isThorough: boolean): Promise<Survey> {
    const { source, target } = this;
    // The nodes that were read and written are asked first, because a successor does not know what they have lost.
    const [sourceStatuses, targetStatuses] = await Promise.all([
      this.statuses[0].read(isThorough),
      this.statuses[1].read(isThorough),
    ]);
    if (isThorough) await Promise.all([source.refresh(), target.refresh()]);
    const hasActivity = isThorough && this.subscriptions.length > 0;
    return {
      source: sourceStatuses,
      target: targetStatuses,
      sourceNodes: source.nodes,
      targetNodes: target.nodes,
      slotOwners: source.slotOwners,
      hasNewPrimaries: this.describePrimaries() !== this.primaries || source.hasNewOwner || target.hasNewOwner,
      activity: hasActivity ? await this.readActivity() : null,
      wallMs: source.host.wallMs(),
    };
  }

  private readActivity(): Promise<Activity[]> {
    return Promise.all(this.subscriptions.map((feed) => feed.readActivity()));
  }

  async openFeeds(from: readonly (Checkpoint | undefined)[]): Promise<Event> {
    const { source, job, collector } = this;
    // Nothing has been written yet, and a second follower of this copy has been refused by now.
    await this.target.prepareLinks((link) => this.name.takeOver(link));
    const links = job.usesScan
      ? null
      : await openReplicaLinks(await nodesToRead(source, job), job, (i) => from[i] ?? 'start');
    if (links !== null) {
      this.streams = links.map((link, i) => new StreamFeed(link, from[i]?.database ?? 0, collector));
      this.mirror.hasStreams = true;
      return { kind: 'streams-opened', hasSnapshot: links.map(({ hasSnapshot }) => hasSnapshot) };
    }
    for (const primary of source.primaries.keys()) {
      const feed = await NotificationFeed.open(source, primary, collector, job.report.progress);
      this.subscriptions.push(feed);
      this.watch(feed);
    }
    return { kind: 'subscribed', activity: await this.readActivity() };
  }

  async copy(): Promise<void> {
    const { source, streams, transfer } = this;
    const snapshots = streams.filter(({ link }) => link.hasSnapshot).length;
    if (streams.length === 0 || snapshots > 0)
      Object.assign(this.job.report, { read: 0, expected: await totalKeys(source) });
    await transfer.begin();
    await this.mirror.dropTimedIndexes();
    if (streams.length === 0) await transfer.byScan(source);
    await Promise.all(
      streams.map(async (feed, i) => {
        if (feed.link.hasSnapshot) await transfer.fromSnapshot(feed.link, source, (entry) => this.admit(i, entry));
        this.watch(feed);
      }),
    );
    await this.mirror.copyRules();
    await this.mirror.copyLibraries(snapshots > 0 ? transfer.snapshotLibraries : null);
    await this.mirror.copyDefinitions(snapshots > 0 ? transfer.auxRecords.splice(0) : null);
  }

  /** A key of another primary's slot is being imported or left over. The first round reads it as a client would. */
  private admit(primary: number, { database, key }: Entry): boolean {
    if (ownsKey(this.source, primary, key)) return true;
    this.collector.addKey(database, key, false);
    return false;
  }

  private watch(feed: StreamFeed | NotificationFeed): void {
    feed.run().catch((error) => (this.failure ??= error));
  }

  takeChanges(): TakenChanges {
    const failure = this.failure ?? this.source.failure ?? this.target.failure;
    if (failure !== null) throw failure;
    const changes = this.collector.take();
    this.taken = { changes, clearPending: this.job.report.progress.markPending() };
    return {
      checkpoints: this.streams.map(({ checkpoint }) => checkpoint),
      receivedBytes: this.streams.map(({ link }) => link.streamBytes),
      hasChanges: !changes.isEmpty,
      hasFlush: changes.hasFlush,
      hasSwap: changes.hasSwap,
    };
  }

  apply(audits: readonly AuditScope[], movedSlots: readonly number[]): Promise<Applied> {
    return this.mirror.apply(this.taken.changes, audits, new Set(movedSlots)).finally(this.taken.clearPending);
  }

  acknowledge(offsets: readonly number[], checkpoints: readonly Checkpoint[]): void {
    for (const [i, { link }] of this.streams.entries()) link.confirm(checkpoints[i]?.offset ?? 0, offsets[i] ?? 0);
  }

  /**
   * Compares both sides. Reading a stream changes counters that no feed reports, so a key that differs only in those is
   * copied again. Any other difference stays: it may be a write of a client that has already switched.
   */
  async compare(): Promise<Comparison> {
    const { selection, report } = this.job;
    const options = { selection, rechecks: 1, pauseMs: RECHECK_PAUSE_MS, ttlToleranceMs: TTL_TOLERANCE_MS };
    const comparer = new Comparer(this.source, this.target, { ...options, onNote: (text) => report.noteOnce(text) });
    const comparison = await comparer.compare();
    const fromReading = comparison.differences.filter(({ isFromReading }) => isFromReading);
    await this.mirror.copyKeys(
      fromReading.map(({ database, key }) => idOf(database, key)),
      () => false,
    );
    const others = comparison.differences.filter(({ isFromReading }) => !isFromReading);
    return { ...comparison, differences: [...others, ...(await comparer.recheck(fromReading))] };
  }

  /** Leaves the fence open, so that the pause can still be ended. */
  closeFeeds(): void {
    for (const feed of [...this.streams, ...this.subscriptions]) feed.close();
  }
}
