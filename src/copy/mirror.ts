/**
 * Makes keys of the target equal to the source's present values, for a follower. All of it is safe to repeat.
 *
 * A key is deleted in the target only if the source lacks it and its name belongs to the copy: the copy has written
 * it, or the source is known to have had it.
 */
import { type Address, formatAddress } from '../parsers/address.js';
import type { AuditScope } from './core/audit.js';
import type { FollowState } from './core/follow-state.js';
import type { Applied, Losses } from './core/protocol.js';
import type { Definition } from '../modules/module.js';
import type { AuxRecord } from '../persistence/module-aux.js';
import { ReplyError } from '../resp/reply-parser.js';
import { Batch } from '../client/batch.js';
import { countKeys } from '../client/databases.js';
import type { Deployment } from '../client/deployment.js';
import { errorOf, isTransient, withoutArguments } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import { isRedis6 } from '../client/server-format.js';
import { Spool } from '../client/spool.js';
import { type Changes, idOf, parseId } from './changes.js';
import { Comparer } from './compare.js';
import {
  contentOf,
  copiesDefinitions,
  distinctDefinitions,
  NO_DEFINITIONS,
  readAuxRecords,
  runOnPrimaries,
  startTimers,
  type TimerOptions,
  writeDefinitions,
} from './definitions.js';
import { type Libraries, NO_LIBRARIES, readLibraries, unionOf, writeLibraries } from './functions.js';
import { hasTimer } from './idle-timers.js';
import { databasesOf, isSelected, type Job } from './job.js';
import {
  allowsScan,
  askEach,
  KEYS_PER_BATCH,
  readKeys,
  releaseEntries,
  scanKeys,
  selectKeys,
  slotOf,
} from './key-reader.js';
import type { KeyWriter } from './key-writer.js';
import { LargeKeys, type Replay } from './large-keys.js';
import type { OwnedKeys } from './owned-keys.js';
import { readLinks } from './series-rules.js';
import { waitForReplicas } from './target-guard.js';

export const TTL_TOLERANCE_MS = 1000;
const MAX_PENDING_DELETIONS = 100_000;

/** The types of which every change has a keyspace event. */
const hasEvents = (type: string): boolean => /^(string|list|set|zset|hash|ReJSON-RL)$/.test(type);
const AUDITED_TYPES = {
  values: () => true,
  streams: (type: string) => type === 'stream',
  modules: (type: string) => type !== 'stream' && !hasEvents(type),
};

const MOVED_WITHOUT_SCAN =
  'Slots of the source have moved, and the source refuses SCAN. If their new owner had keys of them before, those are ' +
  'not copied. Allow SCAN, or check with "sextet compare".';

export interface MirrorOptions {
  readonly source: Deployment;
  readonly target: Deployment;
  readonly job: Job;
  readonly writer: KeyWriter;
  readonly owned: OwnedKeys;
  readonly state: FollowState;
  /** Must be awaited between reading from the source and writing what was read. */
  beforeWrite(): Promise<void>;
}

function* batchesOf(ids: readonly string[]): Generator<{ database: number; keys: Buffer[] }> {
  const parsed = ids.map(parseId);
  for (const database of new Set(parsed.map((one) => one.database))) {
    const keys = parsed.filter((one) => one.database === database).map(({ key }) => key);
    for (let at = 0; at < keys.length; at += KEYS_PER_BATCH)
      yield { database, keys: keys.slice(at, at + KEYS_PER_BATCH) };
  }
}

export class Mirror {
  readonly large = new LargeKeys();
  /** True if changes come from replication streams, whose positions allow a replay. */
  hasStreams = false;
  /** The source's TEMPORARY indexes, as far as their present definitions are known. */
  timedDefinitions: readonly Definition[] = [];
  private hasStartedTimers = false;
  private dumpMs = 0;
  /** A target that cannot list its definitions would otherwise rebuild every index whenever one changes. */
  private writtenDefinitions = new Set<string>();

  constructor(private readonly options: MirrorOptions) {}

  async apply(changes: Changes, audits: readonly AuditScope[], movedSlots: ReadonlySet<number>): Promise<Applied> {
    const { source, job } = this.options;
    this.dumpMs = 0;
    if (changes.hasFlush || changes.hasSlotMove) this.large.clear();
    await this.findKeysOfUnknown(changes);
    await this.findDestinations(changes);
    await this.replay(changes);
    await this.copyKeys([...changes.keys], (id) => !changes.unproven.has(id));
    await this.copyRules();
    const { dumpMs } = this;
    const [startedAt, before] = [source.host.monotonicMs(), job.report.copied + job.report.deleted];
    if (movedSlots.size > 0) await this.auditSlots(movedSlots);
    const differing = await this.auditValues(audits);
    const keptKeys = audits.includes('deleted') ? await this.prune() : null;
    await this.copyRules();
    if (changes.hasFunctions || audits.includes('functions')) await this.copyLibraries(null, changes.hasFunctions);
    if (changes.definitionCommands.length > 0 || changes.hasFlush || audits.includes('functions') || keptKeys !== null)
      await this.copyDefinitions(null, changes);
    const auditMs = audits.length + movedSlots.size > 0 ? source.host.monotonicMs() - startedAt : 0;
    return { dumpMs, auditMs, repaired: job.report.copied + job.report.deleted - before, differing, keptKeys };
  }

  private async findKeysOfUnknown(changes: Changes): Promise<void> {
    const { source, job } = this.options;
    for (const { database, args } of changes.unknown) {
      if (job.selection.databaseFor(database) === null) continue;
      const link = await source.link(source.primaries[0] as Address);
      const reply = await link.ask('COMMAND', 'GETKEYS', ...args);
      for (const key of (arrayOf(reply) as Buffer[]).filter(job.selection.hasKey))
        changes.addKey(idOf(database, key), false);
      if (!(reply instanceof ReplyError)) continue;
      if (isTransient(reply)) throw errorOf(`${link.name} refused COMMAND GETKEYS`, reply);
      const name = String(args[0]).slice(0, 64).toUpperCase();
      if (reply.text.includes('no key arguments')) job.report.noteOnce(`${name} changes no key, and is not copied.`);
      else job.report.problem({ database, key: null, reason: `the keys of ${name}: ${withoutArguments(reply)}` });
    }
  }

  /** Adds the keys that compaction rules have written to. Only the target knows the rules of a deleted series. */
  private async findDestinations(changes: Changes): Promise<void> {
    const { source, target, job, writer } = this.options;
    for (const { database, keys } of batchesOf([...changes.series])) {
      const inTarget = job.selection.databaseFor(database) as number;
      const links = await readLinks(source, database, keys);
      if (await writer.hasDatabase(inTarget))
        links.push(...(await readLinks(target, inTarget, keys.filter(job.selection.hasKey))));
      for (const { destination } of links.flatMap((one) => one?.rules ?? []))
        if (job.selection.hasKey(destination)) changes.addKey(idOf(database, destination), false);
    }
  }

  /** Completes the series that were written. It takes two steps from a destination to its source's other ones. */
  async copyRules(): Promise<void> {
    const { rules } = this.options.writer;
    for (let step = 0; step < 2; step++) await this.copyKeys(rules.missingPartners(), () => false);
    await rules.create();
  }

  /** Replays the commands on large keys. A key for which that is not certain to be right is added to `changes.keys`. */
  private async replay({ commands, keys }: Changes): Promise<void> {
    const { target, job, beforeWrite } = this.options;
    const replays: (Replay & { id: string; database: number; key: Buffer })[] = [];
    for (const [id, all] of commands) {
      const name = parseId(id);
      const replay = keys.has(id) ? 'read-again' : this.large.replayOf(id, name.key, all, target.host.wallMs());
      if (replay === 'read-again') keys.add(id);
      else if (replay !== 'current') replays.push({ ...replay, ...name, id });
    }
    if (replays.length > 0) await beforeWrite();
    for (const database of new Set(replays.map((one) => one.database))) {
      const own = replays.filter((one) => one.database === database);
      const batch = new Batch(job.selection.databaseFor(database) as number);
      for (const { commands, key } of own) batch.addTransaction(commands).endUnit(slotOf(key));
      const results = await target.run(batch);
      for (const [i, { id, checks }] of own.entries()) {
        const replies = arrayOf(results[i]);
        if (checks.some((at) => replies[at] !== 1) || replies.some((reply) => reply instanceof ReplyError))
          keys.add(id);
      }
      const streams = own.filter(({ id, hasGroupChange }) => hasGroupChange && !keys.has(id)).map(({ key }) => key);
      for (const key of await this.copyReadCounters(database, streams)) keys.add(idOf(database, key));
    }
  }

  /**
   * Copies the position and `entries-read` of each consumer group. They may be ahead of the replay, and the target may
   * lack the group and refuse them. In both cases a later command of the stream leads here again. Returns the
   * keys that must be read again, because a command is denied.
   */
  private async copyReadCounters(database: number, keys: readonly Buffer[]): Promise<readonly Buffer[]> {
    const { source, target, job, beforeWrite } = this.options;
    if (keys.length === 0 || isRedis6(source.format) || isRedis6(target.format)) return [];
    const [reads, writes] = [new Batch(database), new Batch(job.selection.databaseFor(database) as number)];
    for (const key of keys) reads.add(['XINFO', 'GROUPS', key]).endUnit(slotOf(key));
    const listed = await source.run(reads);
    for (const [i, groups] of listed.entries())
      for (const fields of arrayOf(groups).map((group) => arrayOf(group))) {
        const key = keys[i] as Buffer;
        const at = (name: string): number => fields.findIndex((one, n) => n % 2 === 0 && String(one) === name) + 1;
        const [group, id] = [fields[at('name')] as Buffer, fields[at('last-delivered-id')] as Buffer];
        const read = String(fields[at('entries-read')] ?? -1);
        writes.add(['XGROUP', 'SETID', key, group, id, 'ENTRIESREAD', read]).endUnit(slotOf(key));
      }
    await beforeWrite();
    const replies = [...listed, ...(await target.run(writes))];
    return replies.some((reply) => reply instanceof ReplyError && /^NOPERM|unknown/.test(reply.text)) ? keys : [];
  }

  /** `hasExisted` tells whether the source is known to have had a key. */
  async copyKeys(ids: readonly string[], hasExisted: (id: string) => boolean): Promise<void> {
    for (const { database, keys } of batchesOf(ids)) {
      // With a filter on types, the source's key may have been one that the copy leaves out.
      const isKnown = (key: Buffer): boolean =>
        this.options.job.selection.hasType === null && hasExisted(idOf(database, key));
      await this.copyBatch(database, keys, isKnown);
    }
  }

  /** A key that the source lacks is deleted if `isOurs` or the ledger says so. */
  private async copyBatch(database: number, all: readonly Buffer[], isOurs: (key: Buffer) => boolean): Promise<void> {
    const { source, job, writer, owned, beforeWrite } = this.options;
    const { selection, report } = job;
    const keys = await selectKeys(source, database, all, selection);
    const startedAt = source.host.monotonicMs();
    const read = await readKeys(source, database, keys, (key) => this.large.has(idOf(database, key)));
    if (read.some((entry) => entry?.value.bytes instanceof Spool)) this.dumpMs += source.host.monotonicMs() - startedAt;
    try {
      await beforeWrite();
      const entries = read.map((entry) => (entry !== null && isSelected(selection, entry) ? entry : null));
      const problems = report.problems;
      await writer.write(
        entries.filter((entry) => entry !== null),
        { deployment: source, isSnapshot: false },
      );
      const isExact = this.hasStreams && report.problems === problems;
      for (const [i, key] of keys.entries()) this.large.note(idOf(database, key), (isExact && entries[i]) || null);
      const written = new Set(keys.filter((_, i) => entries[i] !== null));
      const absent = all.filter((key) => !written.has(key));
      for (const key of absent) this.large.note(idOf(database, key), null);
      const inTarget = selection.databaseFor(database) as number;
      await this.remove(
        inTarget,
        absent.filter((key) => isOurs(key) || owned.has(inTarget, key)),
      );
    } finally {
      releaseEntries(read);
    }
  }

  /** Deletes keys in a database of the target, except those of a type that the filters leave out. */
  private async remove(database: number, keys: readonly Buffer[]): Promise<void> {
    const { target, job, writer, owned, state } = this.options;
    if (keys.length === 0 || !(await writer.hasDatabase(database))) return;
    const selected = await selectKeys(target, database, keys, job.selection);
    for (const removed of await askEach(target, database, 'UNLINK', selected)) job.report.deleted += Number(removed);
    owned.noteDeleted(database, keys);
    if (owned.pendingDeletions >= MAX_PENDING_DELETIONS)
      owned.settleDeletions(await waitForReplicas(target, state.written, job.report));
  }

  /** Copies the keys of the audited types whose values differ. Returns the nodes on which an event was due. */
  private async auditValues(audits: readonly AuditScope[]): Promise<string[]> {
    const { source, target, job } = this.options;
    const tests = audits.flatMap((scope) => (scope in AUDITED_TYPES ? [AUDITED_TYPES[scope as 'values']] : []));
    if (tests.length === 0) return [];
    const hasType = (type: string): boolean =>
      tests.some((test: (type: string) => boolean) => test(type)) && job.selection.hasType?.(type) !== false;
    const selection = audits.includes('values') ? job.selection : { ...job.selection, hasType };
    const comparer = new Comparer(source, target, { selection, ttlToleranceMs: TTL_TOLERANCE_MS });
    const differing = new Set<string>();
    for (const database of (await countKeys(source, databasesOf(selection).source)).keys())
      for await (const all of selection.databaseFor(database) === null ? [] : scanKeys(source, database)) {
        const differences = await comparer.compareKeys(database, await selectKeys(source, database, all, selection));
        if (differences.length === 0) continue;
        const { problems } = job.report;
        const keys = differences.map(({ key }) => key);
        await this.copyBatch(database, keys, () => false);
        // A key that the target refuses differs without having changed.
        for (const { key, type } of job.report.problems === problems ? differences : [])
          if (hasEvents(type ?? '')) differing.add(formatAddress(source.ownerOf(slotOf(key))));
      }
    return [...differing];
  }

  /** Copies the keys of these slots again, and deletes the copy's keys that their present owners lack. */
  private async auditSlots(slots: ReadonlySet<number>): Promise<void> {
    const { source, job } = this.options;
    const isMoved = (key: Buffer): boolean => slots.has(slotOf(key));
    if (await allowsScan(source)) await this.copyAgain(isMoved);
    else job.report.noteOnce(MOVED_WITHOUT_SCAN);
    await this.prune(isMoved);
  }

  private async copyAgain(isWanted: (key: Buffer) => boolean): Promise<void> {
    const { source, job } = this.options;
    for (const database of (await countKeys(source, databasesOf(job.selection).source)).keys()) {
      if (job.selection.databaseFor(database) === null) continue;
      for await (const all of scanKeys(source, database)) {
        const keys = all.filter((key) => isWanted(key) && job.selection.hasKey(key));
        if (keys.length > 0) await this.copyBatch(database, keys, () => false);
      }
    }
  }

  /** Yields the selected keys of the target, divided by whether the source has them. */
  private async *targetKeys(isWanted: (key: Buffer) => boolean = () => true): AsyncGenerator<{
    database: number;
    inTarget: number;
    shared: Buffer[];
    missing: Buffer[];
  }> {
    const { source, target, job } = this.options;
    for (const inTarget of (await countKeys(target, databasesOf(job.selection).target)).keys()) {
      const database = job.selection.sourceOf(inTarget);
      if (database === null || !(await source.hasDatabase(database))) continue;
      for await (const all of scanKeys(target, inTarget)) {
        const keys = await selectKeys(target, inTarget, all.filter(isWanted), job.selection);
        const exists = await askEach(source, database, 'EXISTS', keys);
        const [shared, missing] = [keys.filter((_, i) => exists[i] !== 0), keys.filter((_, i) => exists[i] === 0)];
        yield { database, inTarget, shared, missing };
      }
    }
  }

  /** Deletes the copy's keys that the source lacks. Returns the number of other such keys, which are kept. */
  private async prune(isWanted?: (key: Buffer) => boolean): Promise<number> {
    let kept = 0;
    for await (const { database, inTarget, missing } of this.targetKeys(isWanted)) {
      const own = missing.filter((key) => this.options.owned.has(inTarget, key));
      kept += missing.length - own.length;
      if (own.length > 0) await this.copyBatch(database, own, () => true);
    }
    return kept;
  }

  async adoptKeys(): Promise<void> {
    const { owned } = this.options;
    owned.clear();
    for await (const { inTarget, shared } of this.targetKeys())
      owned.add(
        inTarget,
        shared.map((key) => ({ key })),
      );
  }

  /** Without a ledger, every key of the target counts as copied. */
  async countLosses(): Promise<Losses[]> {
    const { source, owned, state } = this.options;
    const losses = new Map<string, { address: string; copied: number; lost: number }>();
    for await (const { inTarget, shared, missing } of this.targetKeys())
      for (const [i, key] of [...missing, ...shared].entries()) {
        if (state.ledger !== 'missing' && !owned.has(inTarget, key)) continue;
        const address = formatAddress(source.ownerOf(slotOf(key)));
        const counts = losses.get(address) ?? { address, copied: 0, lost: 0 };
        losses.set(address, { address, copied: counts.copied + 1, lost: counts.lost + Number(i < missing.length) });
      }
    return [...losses.values()];
  }

  /** Reads the definitions again if the source can dump them. Otherwise uses its snapshots, or replays its commands. */
  async copyDefinitions(inSnapshots: readonly AuxRecord[] | null, changes?: Changes): Promise<void> {
    const { source, target, job, state, beforeWrite } = this.options;
    if (!copiesDefinitions(job)) return;
    const records = (await readAuxRecords(source)) ?? inSnapshots;
    if (records === null) return this.replayDefinitions(changes);
    const definitions = distinctDefinitions(records, job.report);
    this.timedDefinitions = definitions.filter(hasTimer);
    const current = definitions.map((definition) => {
      const { label, drop } = definition;
      return this.hasStartedTimers && hasTimer(definition) ? { label, drop, isTimed: true } : { label, drop };
    });
    // A dictionary with other words has other commands to delete it, so its old form is obsolete too.
    const kept = new Set(current.map((each) => JSON.stringify(each)));
    const obsolete = state.definitions.filter((old) => !kept.has(JSON.stringify(old)));
    // An obsolete form stays listed until the replicas confirm its deletion. Deleting it again hits its successor.
    const isDropped = ({ label }: Definition): boolean => obsolete.some((old) => old.label === label);
    const changed = definitions.filter((one) => isDropped(one) || !this.writtenDefinitions.has(contentOf(one)));
    if (changed.length + obsolete.length === 0) return;
    state.definitions = [...obsolete, ...current];
    await beforeWrite();
    for (const { drop } of obsolete) await runOnPrimaries(target, drop, job.report);
    await writeDefinitions(target, changed, job);
    this.writtenDefinitions = new Set(definitions.map(contentOf));
    if (await waitForReplicas(target, state.written, job.report)) state.definitions = current;
  }

  startTimers(options: TimerOptions): Promise<void> {
    this.hasStartedTimers = true;
    return startTimers(this.options.target, this.timedDefinitions, this.options.job, options);
  }

  /** Drops the indexes whose timers an earlier cutover has started. They could delete keys while these are copied. */
  async dropTimedIndexes(): Promise<void> {
    const { target, job, state } = this.options;
    for (const { drop, isTimed } of state.definitions) if (isTimed) await runOnPrimaries(target, drop, job.report);
  }

  /** A primary replicates these commands in a form that can be repeated. */
  private async replayDefinitions(changes: Changes | undefined): Promise<void> {
    const { target, job, beforeWrite } = this.options;
    if (!this.hasStreams) return job.report.noteOnce(NO_DEFINITIONS);
    if (changes?.hasFlush) job.report.noteOnce('The source was flushed. The target keeps its search indexes.');
    if (changes === undefined || changes.definitionCommands.length === 0) return;
    this.timedDefinitions = [];
    await beforeWrite();
    await runOnPrimaries(target, changes.definitionCommands, job.report);
  }

  /** `inSnapshots` are used if the source refuses FUNCTION. `hasChanged` means that its stream had such a command. */
  async copyLibraries(inSnapshots: Libraries | null, hasChanged = false): Promise<void> {
    const { source, target, job, state, beforeWrite } = this.options;
    if (!job.selection.hasFunctions) return;
    const listed = await readLibraries(source);
    const libraries = listed === null ? inSnapshots : unionOf(listed);
    if (libraries === null) {
      const reason = 'function libraries have changed, and the source refuses FUNCTION LIST';
      return hasChanged ? job.report.problem({ database: 0, key: null, reason }) : job.report.noteOnce(NO_LIBRARIES);
    }
    const obsolete = state.libraries.filter((name) => !libraries.has(name));
    if (libraries.size + obsolete.length === 0) return;
    state.libraries = [...obsolete, ...libraries.keys()];
    await beforeWrite();
    await writeLibraries(target, libraries, job, obsolete);
    if (await waitForReplicas(target, state.written, job.report)) state.libraries = [...libraries.keys()];
  }
}
