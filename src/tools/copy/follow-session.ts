/**
 * One uninterrupted stretch of `copy --follow`. Any failure ends the session, and the next one starts from the state
 * file, exactly as after a crash of this process.
 *
 *   open feeds ─▶ copy the primaries that cannot resume ─▶ prune ─▶ round ─▶ round …
 *
 *   round: take the changes ─▶ read the keys ─▶ save `read` ─▶ write them ─▶ WAIT ─▶ save the checkpoints
 *
 * If either side has lost writes that a round has read or written (lineage.ts), the checkpoints are dropped.
 */
import { type Address, formatAddress } from '../../client/address.js';
import { ReplyError } from '../../resp/reply-parser.js';
import { Interrupted } from '../net/errors.js';
import { arrayOf } from '../net/reply-decoder.js';
import { counted, UserError } from '../user-error.js';
import { Batch } from '../net/batch.js';
import { ChangeCollector, type Changes, idOf, parseId } from './changes.js';
import type { Deployment } from '../net/deployment.js';
import { type Feed, NotificationFeed, StreamFeed } from './feeds.js';
import type { FollowState } from './follow-state.js';
import { readLibraries, unionOf, writeLibraries } from './functions.js';
import { isSelected, type Job } from './job.js';
import {
  askEach,
  KEYS_PER_BATCH,
  type ReadEntry,
  readKeys,
  releaseEntries,
  type StreamPosition,
  scanKeys,
  selectKeys,
  slotOf,
} from './key-reader.js';
import { continues, hasKeptAll, hasLostHistory, readLineages } from './lineage.js';
import { nodesToRead } from './replicas.js';
import { openReplicaLinks, Transfer } from './transfer.js';
import { hasFieldTtlEncoding, sizeOf } from './value.js';

/** Commands on a value of at least this size are replayed (changes.ts). */
const LARGE_BYTES = 8 * 1024;
const MAX_LARGE_KEYS = 100_000;
const WAIT_MS = 5000;
const TOPOLOGY_CHECK_MS = 1000;

export class FollowSession {
  /** The bytes of the source's streams that the target does not have yet, as of the last round. Null without PSYNC. */
  lagBytes: number | null = null;
  private feeds: Feed[] = [];
  private failure: unknown = null;
  private readonly transfer: Transfer;
  private readonly collector: ChangeCollector;
  /** The large keys, each with the stream position that the target's copy corresponds to, if that is known. */
  private readonly large = new Map<string, StreamPosition | null>();
  private readonly primaries: string;
  private checkedAt = performance.now();

  constructor(
    readonly source: Deployment,
    readonly target: Deployment,
    private readonly job: Job,
    private readonly state: FollowState,
    private readonly save: () => Promise<void>,
    private readonly acceptsLoss: boolean,
  ) {
    this.transfer = new Transfer(target, job);
    this.collector = new ChangeCollector(job.selection, (id) => this.large.has(id));
    this.primaries = this.describePrimaries();
  }

  private describePrimaries(): string {
    return [this.source, this.target].map(({ primaries }) => primaries.map(formatAddress)).join(' ');
  }

  /** Brings the target to a state from which rounds keep it in step. */
  async start(): Promise<void> {
    const { source, state, job } = this;
    const isFirst = state.read.length === 0;
    job.report.progress.shards.length = 0;
    await this.checkLineages().catch((error) => {
      if (!(error instanceof LostWrites)) throw error;
      job.report.note(error.message);
    });
    const resumed = state.read.map((now) =>
      state.checkpoints.find(({ replid, offset }) => continues(now, replid, offset)),
    );
    const links = job.usesScan
      ? null
      : await openReplicaLinks(await nodesToRead(source, job), job, (i) => resumed[i] ?? 'start');
    const feeds = (links ?? []).map((link, i) => new StreamFeed(link, resumed[i]?.database ?? 0, this.collector));
    this.feeds = feeds;
    if (links === null || links.some(({ hasSnapshot }) => hasSnapshot)) {
      state.needsPruning = !isFirst;
      state.checkpoints = state.checkpoints.filter((one) => links?.[resumed.indexOf(one)]?.hasSnapshot === false);
      job.report.read = 0;
      job.report.expected = await source.keyCount();
      if (!isFirst) job.report.note('Copying from a new snapshot, because the stream cannot be resumed.');
    }
    await this.save();
    if (links === null) await this.startByScan();
    else
      await Promise.all(
        links.map(async (link, i) => {
          if (link.hasSnapshot) await this.transfer.fromSnapshot(link);
          this.watch(feeds[i] as Feed);
        }),
      );
    await this.copyFunctions();
  }

  private async startByScan(): Promise<void> {
    for (const primary of this.source.primaries.keys()) {
      const feed = await NotificationFeed.open(this.source, primary, this.collector, this.job.report.progress);
      this.feeds.push(feed);
      this.watch(feed);
    }
    await this.transfer.byScan(this.source);
  }

  private watch(feed: Feed): void {
    feed.run().catch((error) => (this.failure ??= error));
  }

  /** Applies the changes that have arrived. Returns false if there were none. */
  async round(): Promise<boolean> {
    const { state, collector } = this;
    const failure = this.failure ?? this.source.failure ?? this.target.failure;
    if (failure !== null) throw failure;
    const checkpoints = this.feeds.map(({ checkpoint }) => checkpoint);
    const changes = collector.take();
    const clearPending = this.job.report.progress.markPending();
    const isDue = performance.now() - this.checkedAt >= TOPOLOGY_CHECK_MS;
    const hasWork = !changes.isEmpty || state.needsPruning;
    const resumable = checkpoints.filter((checkpoint) => checkpoint !== null);
    if (!hasWork && !isDue && JSON.stringify(resumable) === JSON.stringify(state.checkpoints)) return false;
    if (changes.hasSwap) await this.startOver('The source has swapped databases.');
    if (hasWork) await this.apply(changes);
    clearPending();
    // A redirect may have led to a new primary, whose history must be checked too.
    if (isDue || this.source.hasNewOwner || this.target.hasNewOwner) await this.checkTopology();
    await this.checkLineages();
    // The replicas of the target must have the writes before a checkpoint passes them. If they do not answer in time,
    // the lineage check of a later round still notices a loss.
    if (hasWork) await this.waitForReplicas();
    state.checkpoints = resumable;
    state.needsPruning = false;
    await this.save();
    for (const [i, feed] of this.feeds.entries()) feed.confirm(checkpoints[i] ?? null);
    const behind = resumable.map(({ offset }, i) => Math.max(0, (state.read[i]?.offset ?? 0) - offset));
    this.lagBytes = resumable.length === 0 ? null : behind.reduce((sum, bytes) => sum + bytes, 0);
    return hasWork;
  }

  /** True if the target has everything that the source has written up to now. */
  async isInStep(): Promise<boolean> {
    const offsets = (await readLineages(this.source)).map(({ offset }) => offset);
    return this.collector.bytes === 0 && this.state.checkpoints.every(({ offset }, i) => offset >= (offsets[i] ?? 0));
  }

  private async apply(changes: Changes): Promise<void> {
    const { large } = this;
    if (changes.hasFlush || changes.hasSlotMove) large.clear();
    const { selection } = this.job;
    for (const { database, args } of changes.unknown) {
      if (selection.databaseFor(database) === null) continue;
      const link = await this.source.link(this.source.primaries[0] as Address);
      const keys = arrayOf(await link.ask('COMMAND', 'GETKEYS', ...args)) as Buffer[];
      for (const key of keys.filter(selection.hasKey)) changes.addKey(idOf(database, key));
    }
    await this.replay(changes);
    await this.copyKeys([...changes.keys]);
    if (changes.hasFlush || this.state.needsPruning) await this.prune();
    if (changes.hasFunctions) await this.copyFunctions();
  }

  /** Replays the commands on large keys. A key for which that is not certain to be right is added to `changes.keys`. */
  private async replay({ commands, keys }: Changes): Promise<void> {
    const batches = new Map<number, { batch: Batch; ids: string[] }>();
    for (const [id, all] of commands) {
      const position = this.large.get(id) ?? null;
      if (position === null || all.some(({ replid }) => replid !== position.replid)) keys.add(id);
      const newer = all.filter(({ offset }) => offset > (position?.offset ?? 0));
      if (keys.has(id) || newer.length === 0) continue;
      const { database, key } = parseId(id);
      const entry = batches.get(database) ?? {
        batch: new Batch(this.job.selection.databaseFor(database) as number),
        ids: [],
      };
      batches.set(database, entry);
      entry.batch.addTransaction(newer.map(({ args }) => args)).endUnit(slotOf(key));
      entry.ids.push(id);
    }
    if (batches.size > 0) await this.recordReads();
    for (const { batch, ids } of batches.values())
      for (const [i, result] of (await this.target.run(batch)).entries())
        if ([result, ...arrayOf(result)].some((reply) => reply instanceof ReplyError)) keys.add(ids[i] as string);
  }

  /** Makes the target's copy of each key equal to the source's present value. */
  private async copyKeys(ids: readonly string[]): Promise<void> {
    const parsed = ids.map(parseId);
    for (const database of new Set(parsed.map((one) => one.database))) {
      const keys = parsed.filter((one) => one.database === database).map(({ key }) => key);
      for (let at = 0; at < keys.length; at += KEYS_PER_BATCH)
        await this.copyBatch(database, keys.slice(at, at + KEYS_PER_BATCH));
    }
  }

  private async copyBatch(database: number, all: readonly Buffer[]): Promise<void> {
    const { selection, report } = this.job;
    const keys = await selectKeys(this.source, database, all, selection);
    const { writer } = this.transfer;
    const usesStream = this.feeds[0] instanceof StreamFeed;
    const read = await readKeys(this.source, database, keys, (key) => this.large.has(idOf(database, key)));
    try {
      await this.recordReads();
      const entries = read.map((entry) => (entry !== null && isSelected(selection, entry) ? entry : null));
      const problems = report.problems;
      await writer.write(entries.filter((entry) => entry !== null));
      for (const [i, key] of keys.entries())
        this.noteSize(idOf(database, key), usesStream && report.problems === problems ? (entries[i] ?? null) : null);
      const written = new Set(keys.filter((_, i) => entries[i] !== null));
      await this.remove(
        database,
        all.filter((key) => !written.has(key)),
      );
    } finally {
      releaseEntries(read);
    }
  }

  /** Deletes keys in the target, except those of a type that the filters leave out. */
  private async remove(database: number, keys: readonly Buffer[]): Promise<void> {
    const { selection, report } = this.job;
    const inTarget = selection.databaseFor(database) as number;
    for (const key of keys) this.large.delete(idOf(database, key));
    if (keys.length === 0 || !(await this.transfer.writer.hasDatabase(inTarget))) return;
    const selected = await selectKeys(this.target, inTarget, keys, selection);
    for (const removed of await askEach(this.target, inTarget, 'UNLINK', selected)) report.deleted += Number(removed);
  }

  /** A key or field with a TTL could expire in the target before a replayed command reaches it. */
  private noteSize(id: string, entry: ReadEntry | null): void {
    const { large } = this;
    large.delete(id);
    if (entry === null || entry.expireAt !== null || sizeOf(entry.value) < LARGE_BYTES) return;
    if (hasFieldTtlEncoding(entry.value.type)) return;
    if (large.size === MAX_LARGE_KEYS) large.delete(large.keys().next().value as string);
    large.set(id, entry.readAt);
  }

  /** Yields the selected keys of the target, and those of them that the source lacks. */
  private async *targetKeys(): AsyncGenerator<{ database: number; keys: Buffer[]; missing: Buffer[] }> {
    const { source, target } = this;
    const { selection } = this.job;
    for (const inTarget of (await target.keyCounts()).keys()) {
      const database = selection.sourceOf(inTarget);
      if (database === null || !(await source.hasDatabase(database))) continue;
      for await (const all of scanKeys(target, inTarget)) {
        const keys = await selectKeys(target, inTarget, all, selection);
        const exists = await askEach(source, database, 'EXISTS', keys);
        yield { database, keys, missing: keys.filter((_, i) => exists[i] === 0) };
      }
    }
  }

  /** Throws if a primary of the source lacks most of its keys. The target may then have the only copy of them. */
  private async refuseEmptiedSource(): Promise<void> {
    const counts = new Map<string, { copied: number; lost: number }>();
    const countsOf = (key: Buffer): { copied: number; lost: number } => {
      const owner = formatAddress(this.source.ownerOf(slotOf(key)));
      if (!counts.has(owner)) counts.set(owner, { copied: 0, lost: 0 });
      return counts.get(owner) as { copied: number; lost: number };
    };
    for await (const { keys, missing } of this.targetKeys()) {
      for (const key of keys) countsOf(key).copied++;
      for (const key of missing) countsOf(key).lost++;
    }
    for (const [owner, { copied, lost }] of counts)
      if (lost > copied / 2)
        throw new UserError(
          `The source seems to have restarted without its data: ${owner} lacks ${lost} of the ` +
            `${counted(copied, 'key', 'keys')} that the target has from it. The target is unchanged. Restore the ` +
            'source and run the same command again, or add --accept-loss to delete these keys in the target too.',
        );
  }

  /** Deletes the selected keys of the target that the source lacks, if they are known to have come from the source. */
  private async prune(): Promise<void> {
    const { report } = this.job;
    let kept = 0;
    for await (const { database, missing } of this.targetKeys()) {
      if (!this.state.ownsTarget) kept += missing.length;
      else if (missing.length > 0) await this.copyBatch(database, missing);
    }
    if (kept > 0)
      report.problem({
        database: 0,
        key: null,
        reason: `${counted(kept, 'key', 'keys')} of the target may have been deleted at the source. They are kept, because the target was not empty at the start; "compare" lists them`,
      });
  }

  private async copyFunctions(): Promise<void> {
    if (!this.job.selection.hasFunctions) return;
    await writeLibraries(this.target, unionOf(await readLibraries(this.source)), this.job, this.state.ownsTarget);
  }

  /** Saves how far the source's histories had come, before anything that was read from them reaches the target. */
  private async recordReads(): Promise<void> {
    const read = await readLineages(this.source);
    if (!hasKeptAll(this.state.read, read)) await this.startOver(describeLoss('source'));
    this.state.read = read;
    await this.save();
  }

  private async checkLineages(): Promise<void> {
    const { state, source, target } = this;
    const [read, written] = await Promise.all([readLineages(source), readLineages(target)]);
    // The state is not changed before this check, so the next run stops here too.
    if (state.ownsTarget && !this.acceptsLoss && hasLostHistory(state.read, read)) await this.refuseEmptiedSource();
    const lost = hasKeptAll(state.read, read) ? (hasKeptAll(state.written, written) ? null : 'target') : 'source';
    Object.assign(state, { read, written, sourceNodes: source.nodes, targetNodes: target.nodes });
    if (lost !== null) await this.startOver(describeLoss(lost));
  }

  private async startOver(reason: string): Promise<never> {
    this.state.checkpoints = [];
    await this.save();
    throw new LostWrites(reason);
  }

  private async waitForReplicas(): Promise<void> {
    const { target, state } = this;
    const replicas = new Map(
      target.primaries.map((address, i) => [formatAddress(address), state.written[i]?.replicas ?? 0]),
    );
    const links = (await target.primaryLinks()).filter(({ name }) => replicas.get(name) !== 0);
    await Promise.all(links.map((link) => link.ask('WAIT', replicas.get(link.name) as number, WAIT_MS)));
    if (target.failure !== null) throw target.failure;
  }

  private async checkTopology(): Promise<void> {
    this.checkedAt = performance.now();
    await Promise.all([this.source.refresh(), this.target.refresh()]);
    if (this.describePrimaries() !== this.primaries || this.source.hasNewOwner || this.target.hasNewOwner)
      throw new Interrupted('The primaries have changed.');
  }

  close(): void {
    for (const feed of this.feeds) feed.close();
  }
}

class LostWrites extends Interrupted {}

function describeLoss(side: 'source' | 'target'): string {
  return `The ${side} may have lost writes in a failover or a restart.`;
}
