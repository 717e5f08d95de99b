/**
 * Writes keys to the target, each in the best form that the target accepts:
 *
 *   a short string                           SET, or MSET together with its neighbours
 *   an encoding that the target can load     RESTORE of the source's bytes; a stream loses only the newer fields
 *   another encoding                         RESTORE of the plain encoding (plain-encoding.ts)
 *   a large value                            commands into a temporary key in the same slot, then RENAME
 *
 * A key therefore appears complete or not at all.
 *
 * HOT path (benchmark: copy).
 */
import { TYPE } from '../persistence/rdb-layout.js';
import { isStream } from '../persistence/streams/stream-builder.js';
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import { sleep } from '../client/client-host.js';
import { errorOf, Interrupted } from '../client/errors.js';
import { UserError } from '../system/user-error.js';
import { type Argument, Batch } from '../client/batch.js';
import type { Deployment } from '../client/deployment.js';
import type { Job } from './job.js';
import { askEach, slotOf } from './key-reader.js';
import { plainEncodingOf } from './plain-encoding.js';
import { canLoad, hasFieldTtls, isRedis6 } from '../client/server-format.js';
import { isSeries, type Origin, SeriesRules } from './series-rules.js';
import { isShortString, ShortStrings } from './short-strings.js';
import { describeExcess, limitsOf } from './size-limits.js';
import {
  checkWritable,
  StagedKey,
  stagingRefusal,
  tagsOfSlots,
  timeText,
  Unwritable,
  VALUE_ERROR,
} from './staged-key.js';
import { readStringHeader } from './string-chunks.js';
import {
  bytesOf,
  type Entry,
  hasFieldTtlEncoding,
  isDecodable,
  lengthBytes,
  PAYLOAD_FRAME_BYTES,
  payloadOf,
  sizeOf,
  streamPartsFor,
  typeNameOf,
  type Value,
} from './value.js';
import { ValueCommands } from './value-commands.js';
import { CorruptData, type Layout, isModuleValue } from './value-layout.js';

/** Compression can make a value 88 times larger when it is converted. */
const MAX_CONVERTED_BYTES = 128 * 1024;
const MAX_BATCH_BYTES = 1 << 20;
const MAX_RUN_KEYS = 64;
const TYPICAL_KEY_BYTES = 48;
const STREAM_TYPES = [
  TYPE.STREAM_LISTPACKS_5,
  TYPE.STREAM_LISTPACKS_4,
  TYPE.STREAM_LISTPACKS_3,
  TYPE.STREAM_LISTPACKS_2,
];

type KeyName = Pick<Entry, 'database' | 'key'>;

function isDivisible(value: Value): boolean {
  return !isModuleValue(value.type) && isDecodable(value);
}

function describeUnwritable(value: Value, { message }: Error): string {
  return `this value of type ${typeNameOf(value)} cannot be written: ${message}`;
}

export class KeyWriter {
  readonly rules: SeriesRules;
  private converter: ValueCommands | null = null;
  private readonly databases = new Map<number, boolean>();
  /** Values are built one after the other, because two of them could need the same temporary key. */
  private building: Promise<unknown> = Promise.resolve();
  private readonly strings = new ShortStrings();
  private nextKeyAt = 0;
  private tags: Int32Array | null = null;
  private readonly limits: ReturnType<typeof limitsOf>;
  private readonly lacksRestore: boolean;

  constructor(
    private readonly target: Deployment,
    private readonly job: Job,
  ) {
    this.rules = new SeriesRules(target, job);
    this.limits = limitsOf(job);
    this.lacksRestore = job.refused?.has('RESTORE') === true;
  }

  /** Writes selected entries. Their keys must be distinct. */
  async write(entries: readonly Entry[], origin: Origin): Promise<void> {
    const { keysPerSecond } = this.job;
    const most = keysPerSecond === null ? entries.length : Math.ceil(keysPerSecond / 20);
    for (let from = 0, to = 0; from < entries.length; from = to) {
      const { database } = entries[from] as Entry;
      for (let bytes = 0; entries[to]?.database === database && to - from < most && bytes < MAX_BATCH_BYTES; to++)
        bytes += sizeOf((entries[to] as Entry).value);
      if (keysPerSecond !== null) await this.throttle(((to - from) * 1000) / keysPerSecond);
      await this.writeBatch(this.job.selection.databaseFor(database) as number, entries.slice(from, to), origin);
    }
  }

  private async throttle(ms: number): Promise<void> {
    const { host } = this.target;
    const now = host.monotonicMs();
    this.nextKeyAt = Math.max(this.nextKeyAt, now) + ms;
    await sleep(host, this.nextKeyAt - now);
  }

  async hasDatabase(database: number): Promise<boolean> {
    if (!this.databases.has(database)) this.databases.set(database, await this.target.hasDatabase(database));
    return this.databases.get(database) as boolean;
  }

  private async writeBatch(database: number, entries: readonly Entry[], origin: Origin): Promise<void> {
    if (!(await this.hasDatabase(database))) {
      for (const entry of entries)
        this.refuse(entry, `the target has no database ${database}; use --db to choose another`);
      return;
    }
    if (entries.some(isSeries)) await this.rules.collect(entries.filter(isSeries), origin);
    if (this.job.isDryRun) return this.check(database, entries);
    this.job.onWrite?.(database, entries);
    const rest = await this.writeRuns(database, entries);
    if (rest.length > 0) await this.writeEach(database, rest);
  }

  /**
   * Writes each run of short strings without a TTL with one MSET or MSETNX. Returns the other entries, and
   * those of a run in which a key exists.
   */
  private async writeRuns(database: number, entries: readonly Entry[]): Promise<Entry[]> {
    const batch = new Batch(database, 2 * entries.length * TYPICAL_KEY_BYTES);
    const runs: Entry[][] = [];
    const rest: Entry[] = [];
    let run: Entry[] = [];
    let runSlot = 0;
    const endRun = (): void => {
      if (run.length === 0) return;
      batch.begin(1 + 2 * run.length);
      batch.text(this.job.existing === 'replace' ? 'MSET' : 'MSETNX');
      for (const { key, value } of run) {
        batch.bytes(key, 0, key.length);
        this.strings.add(batch, value);
      }
      batch.endUnit(runSlot);
      runs.push(run);
      run = [];
    };
    for (const entry of entries) {
      if (entry.expireAt !== null || !isShortString(entry.value) || entry.key.length > this.limits.argumentBytes) {
        rest.push(entry);
        continue;
      }
      // In a cluster a run has one key, because a node refuses several keys of a slot that is being migrated.
      if (run.length === MAX_RUN_KEYS || this.target.isCluster) endRun();
      runSlot = this.target.isCluster ? slotOf(entry.key) : 0;
      run.push(entry);
    }
    endRun();
    for (const [i, result] of (await this.target.run(batch)).entries()) {
      const written = runs[i] as Entry[];
      if (result === 0 || result instanceof ReplyError) rest.push(...written);
      else this.job.report.copied += written.length;
    }
    return rest;
  }

  private async writeEach(database: number, entries: readonly Entry[]): Promise<void> {
    const batch = new Batch(database);
    const direct: Entry[] = [];
    const indirect: Entry[] = [];
    for (const entry of entries) {
      const reason = this.refusalOfKey(entry) ?? this.refusalOf(entry.value);
      if (reason !== null) this.refuse(entry, reason);
      else (this.addDirectly(batch, entry) ? direct : indirect).push(entry);
    }
    const results = await this.target.run(batch);
    for (let i = 0; i < direct.length; i++) this.count(direct[i] as Entry, results[i] as Reply);
    for (const entry of indirect) {
      const built = this.building.then(() => this.buildKey(database, entry));
      this.building = built.catch(() => {});
      await built;
    }
  }

  /** A dry run reports what a copy would do, and changes nothing in the target. */
  private async check(database: number, entries: readonly Entry[]): Promise<void> {
    const writable = entries.filter((entry) => {
      const reason = this.refusalOfKey(entry) ?? this.refusalOf(entry.value) ?? this.refusalOfPieces(entry);
      if (reason !== null) this.refuse(entry, reason);
      return reason === null;
    });
    if (this.job.hasKeyPatterns) await this.checkWriteAccess(database, writable);
    const exists = await askEach(
      this.target,
      database,
      'EXISTS',
      writable.map(({ key }) => key),
    );
    for (const [i, entry] of writable.entries())
      this.countKey(entry, exists[i] !== 1 || this.job.existing === 'replace');
  }

  /** A user may be allowed to read a key but not to write it. A server checks the ACL before the syntax. */
  private async checkWriteAccess(database: number, entries: readonly Entry[]): Promise<void> {
    const batch = new Batch(database);
    for (const { key } of entries) batch.add(['SET', key, '', 'sextet-probe']).endUnit(slotOf(key));
    for (const result of await this.target.run(batch))
      if (result instanceof ReplyError && result.text.startsWith('NOPERM'))
        throw errorOf('The target refused a key', result);
  }

  /** Returns what `buildKey` would run into, or null. */
  private refusalOfPieces({ key, value, expireAt }: Entry): string | null {
    if (isShortString(value) || this.payloadFor(key, value) !== null) return null;
    try {
      this.checkBuildable(value);
      for (const commands of this.commandsOf(key, value)) checkWritable(this.job, commands);
      if (expireAt !== null) checkWritable(this.job, [['PEXPIREAT']]);
      return null;
    } catch (error) {
      if (!(error instanceof Unwritable || error instanceof CorruptData)) throw error;
      return describeUnwritable(value, error);
    }
  }

  private checkBuildable(value: Value): void {
    const { stringBytes } = this.limits;
    const length = value.type === TYPE.STRING ? readStringHeader(value).length : 0;
    const refusal = length > stringBytes ? describeExcess('it', length, stringBytes) : stagingRefusal(this.job);
    if (refusal !== null) throw new Unwritable(refusal);
  }

  private refusalOfKey({ key }: Entry): string | null {
    const { argumentBytes } = this.limits;
    return key.length > argumentBytes ? describeExcess('its name', key.length, argumentBytes) : null;
  }

  /** Returns why the target cannot hold a value, or null. */
  refusalOf(value: Value): string | null {
    const { format } = this.target;
    const { type, layout } = value;
    if (this.lacksRestore && (isStream(type) || isModuleValue(type) || !isDecodable(value)))
      return `a value of type ${typeNameOf(value)} needs RESTORE, which the target refuses`;
    const payloadBytes = sizeOf(value) + PAYLOAD_FRAME_BYTES;
    if (payloadBytes > this.limits.argumentBytes && !isDivisible(value))
      return describeExcess(`this value of type ${typeNameOf(value)}`, payloadBytes, this.limits.argumentBytes);
    if (canLoad(format, type)) return null;
    if (!isDecodable(value) || isModuleValue(type)) return `${format.name} has no values of type ${typeNameOf(value)}`;
    if (isStream(type)) {
      const { released, producers } = layout as Layout;
      if (released > 0) return `${format.name} cannot hold stream entries that XNACK has released`;
      return producers > 0 && !canLoad(format, TYPE.STREAM_LISTPACKS_4)
        ? `${format.name} cannot hold the idempotent producers of a stream`
        : null;
    }
    return hasFieldTtlEncoding(type) && !hasFieldTtls(format) && this.hasExpiringField(value)
      ? `${format.name} cannot hold hash fields with a TTL`
      : null;
  }

  /** A hash keeps the encoding for field TTLs after the last one has been removed. */
  private hasExpiringField(value: Value): boolean {
    for (const commands of (this.converter ??= new ValueCommands()).pieces(Buffer.alloc(0), value))
      if (commands.some(([name]) => name === 'HPEXPIREAT')) return true;
    return false;
  }

  /** Adds a SET or RESTORE command if the value allows one. */
  private addDirectly(batch: Batch, { key, expireAt, value }: Entry): boolean {
    const { isCluster } = this.target;
    const replaces = this.job.existing === 'replace';
    if (isShortString(value)) {
      batch.begin(3 + (replaces ? 0 : 1) + (expireAt === null ? 0 : 2));
      batch.text('SET');
      batch.bytes(key, 0, key.length);
      this.strings.add(batch, value);
      if (!replaces) batch.text('NX');
      if (expireAt !== null) {
        batch.text('PXAT');
        batch.text(timeText(expireAt));
      }
    } else {
      const payload = this.payloadFor(key, value);
      if (payload === null) return false;
      const time = expireAt === null ? '0' : timeText(expireAt);
      batch.add(['RESTORE', key, time, payload, 'ABSTTL', ...(replaces ? ['REPLACE'] : [])]);
    }
    batch.endUnit(isCluster ? slotOf(key) : 0);
    return true;
  }

  /** Returns the payload for RESTORE, or null if the value must be written with commands. */
  private payloadFor(key: Buffer, value: Value): Buffer | null {
    const { format } = this.target;
    if (this.lacksRestore || this.isTooLargeForRestore(value)) return null;
    if (isStream(value.type)) return this.streamPayload(value, [], 0);
    if (canLoad(format, value.type)) return payloadOf(value.type, [bytesOf(value)], format.rdbVersion);
    if (sizeOf(value) > MAX_CONVERTED_BYTES) return null;
    try {
      const { type, bytes } = plainEncodingOf(
        [...(this.converter ??= new ValueCommands()).pieces(key, value)].flat(),
        format,
      );
      const fits = bytes.length + PAYLOAD_FRAME_BYTES <= this.limits.payloadBytes;
      return fits ? payloadOf(type, [bytes], format.rdbVersion) : null;
    } catch (error) {
      if (error instanceof CorruptData) return null; // `buildKey` reports it
      throw error;
    }
  }

  private isTooLargeForRestore(value: Value): boolean {
    const { payloadBytes, argumentBytes, stringBytes } = this.limits;
    const size = sizeOf(value) + PAYLOAD_FRAME_BYTES;
    const length = value.type === TYPE.STRING ? readStringHeader(value).length : 0;
    // APPEND cannot build such a string, but its compressed payload may fit.
    if (length > stringBytes) return size > argumentBytes;
    return Math.max(size, length) > payloadBytes && isDivisible(value);
  }

  private streamTypeFor({ type }: Value): number {
    const { format } = this.target;
    if (isRedis6(format) && type !== TYPE.STREAM_LISTPACKS)
      this.job.report.noteOnce(
        `${format.name} does not keep entries-added, entries-read or the last deleted ID of streams.`,
      );
    return STREAM_TYPES.find((known) => known <= type && canLoad(format, known)) ?? TYPE.STREAM_LISTPACKS;
  }

  /** Returns a payload of `head` and the stream's encoding from offset `from` on. */
  private streamPayload(value: Value, head: readonly Buffer[], from: number): Buffer {
    const type = this.streamTypeFor(value);
    return payloadOf(type, [...head, ...streamPartsFor(value, type, from)], this.target.format.rdbVersion);
  }

  /** A null result means that the key exists. */
  private count(entry: Entry, result: Reply): void {
    if (!(result instanceof ReplyError)) this.countKey(entry, result !== null);
    else if (result.text.startsWith('BUSYKEY')) this.countKey(entry, false);
    else if (!VALUE_ERROR.test(result.text)) throw errorOf('The target refused a key', result);
    else this.refuse(entry, `the target refused this value of type ${typeNameOf(entry.value)}: ${result.text}`);
  }

  /** Counts a key that was written, or that was not because it exists in the target. */
  countKey(name: KeyName, isWritten: boolean): void {
    const { report, existing } = this.job;
    if (!isWritten) this.rules.forget(name);
    if (isWritten) report.copied++;
    else if (existing === 'skip') report.skipped++;
    else this.refuse(name, 'the key exists in the target; use --replace or --skip');
  }

  private refuse({ database, key }: KeyName, reason: string): void {
    this.rules.forget({ database, key });
    this.job.report.problem({ database, key, reason });
  }

  private async buildKey(database: number, entry: Entry): Promise<void> {
    const { key, value, expireAt } = entry;
    const replaces = this.job.existing === 'replace';
    if (!replaces && (await askEach(this.target, database, 'EXISTS', [key]))[0] === 1)
      return this.countKey(entry, false);
    const staged = this.stage(database, key);
    try {
      this.checkBuildable(value);
      await staged.remove();
      await this.fill(staged, value);
      this.countKey(entry, await staged.publish(expireAt, replaces));
    } catch (error) {
      if (!(error instanceof UserError) || error instanceof Interrupted) throw error;
      if (stagingRefusal(this.job) === null) await staged.remove();
      if (!(error instanceof Unwritable || error instanceof CorruptData)) throw error;
      this.refuse(entry, describeUnwritable(value, error));
    }
  }

  /** Only one staged key may be in use at a time. */
  stage(database: number, key: Buffer): StagedKey {
    const tag = (this.tags ??= tagsOfSlots())[slotOf(key)] as number;
    return new StagedKey(this.target, this.job, database, key, tag);
  }

  async fill(staged: StagedKey, value: Value): Promise<void> {
    for (const commands of this.commandsOf(staged.name, value)) await staged.run(commands);
  }

  private *commandsOf(key: Buffer, value: Value): Generator<readonly (readonly Argument[])[]> {
    const converter = (this.converter ??= new ValueCommands());
    if (!isStream(value.type)) return yield* converter.pieces(key, value, Math.floor(this.limits.argumentBytes / 2));
    // The groups are restored first, into an empty stream. XCLAIM could not recreate pending entries that were deleted.
    const hasCounters = this.streamTypeFor(value) !== TYPE.STREAM_LISTPACKS;
    const zeros = Array.from({ length: hasCounters ? 9 : 4 }, () => lengthBytes(0));
    yield [['RESTORE', key, 0, this.streamPayload(value, zeros, (value.layout as Layout).groupsAt)]];
    yield* converter.pieces(key, value);
    const [setId = []] = converter.streamState(key, value);
    yield [hasCounters && value.type !== TYPE.STREAM_LISTPACKS ? setId : setId.slice(0, 3)];
  }
}
