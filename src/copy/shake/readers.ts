/**
 * redis-shake's readers as sources of commands, for configurations that filter or rewrite commands. A snapshot becomes
 * commands such as RPUSH, a scan becomes RESTORE, and a replication stream or an AOF is passed on as it is.
 */
import { type Activity, type AuditScope, describeSilentSource, sendsEvents, silentScopesOf } from '../core/audit.js';
import { AofReader } from '../../persistence/aof/aof-reader.js';
import { isStream } from '../../persistence/streams/stream-builder.js';
import type { Request } from '../../resp/request.js';
import { sizeOf as sizeOfFile } from '../../datafiles/aof-file.js';
import { UserError } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import { AofSource, findAof } from '../aof/source.js';
import { ChangeCollector, parseId } from '../changes.js';
import type { Deployment } from '../../client/deployment.js';
import { NotificationFeed } from '../feeds.js';
import type { Job, Report } from '../job.js';
import { askEach, readKeys, releaseEntries, selectKeys } from '../key-reader.js';
import { RdbScanner } from '../rdb-scanner.js';
import type { ReplicaLink } from '../replica-link.js';
import { nodesToRead } from '../replicas.js';
import { limitsOf } from '../size-limits.js';
import { checkRdbFile, openReplicaLinks, readRdbFile, scanSelection, trackShards } from '../transfer.js';
import { bytesOf, type Entry, isDecodable, PAYLOAD_FRAME_BYTES, payloadOf, READ_BYTES, sizeOf } from '../value.js';
import { type Command, ValueCommands } from '../value-commands.js';
import type { ShakeConfig } from './config.js';
import type { ShakeCommand } from './rules.js';
import { isModuleValue } from '../value-layout.js';

/** Resolves when the commands have been written. */
export type Emit = (commands: readonly ShakeCommand[]) => Promise<void>;

/** Commands of a stream that are not data. */
const DROPPED = /^(multi|exec|ping|replconf)$/;
const COMMANDS_PER_BATCH = 500;
const IDLE_MS = 20;
const EVENT_CHECK_MS = 1000;
const SILENT_CHANGES: Record<AuditScope, string> = {
  values: 'databases were swapped or reloaded',
  deleted: 'keys were flushed',
  functions: 'function libraries have changed',
  streams: 'consumer groups have changed',
  modules: 'module values have changed',
};
const MODULE_PAYLOAD_VERSION = 9;

const argsOf = (command: readonly (string | number | Buffer)[]): Buffer[] =>
  command.map((arg) => (Buffer.isBuffer(arg) ? arg : Buffer.from(String(arg))));

export const NEEDS_PSYNC = 'The source refuses PSYNC. Use [scan_reader].';

/** Reads the files once, to find any damage. */
export function openAof({ aof_reader: { filepath, timestamp } }: ShakeConfig, report: Report): Promise<AofSource> {
  return AofSource.open(findAof(filepath) ?? filepath, timestamp, report);
}

export class CommandReader {
  private readonly converter = new ValueCommands();

  constructor(
    private readonly config: ShakeConfig,
    private readonly job: Job,
    private readonly emit: Emit,
    private readonly signal: AbortSignal,
  ) {}

  /** True once the existing data of a running source has been read. */
  get isFollowing(): boolean {
    const { shards } = this.job.report.progress;
    return shards.length > 0 && shards.every(({ phase, scan }) => phase === 'stream' || scan.isFinished);
  }

  async readRdb(path: string): Promise<void> {
    await checkRdbFile(path);
    const scanner = new RdbScanner();
    const { files } = this.job.report.progress;
    files.bytes = sizeOfFile(path);
    await this.emitSnapshot(readRdbFile(path, scanner, files), scanner);
  }

  async readAof(): Promise<void> {
    const source = await openAof(this.config, this.job.report);
    const scanner = new RdbScanner();
    await this.emitSnapshot(source.base(scanner), scanner);
    if (this.signal.aborted) return;
    const commands: ShakeCommand[] = [];
    await source.commands(
      (request, database) => commands.push(commandOf(request, database)),
      () => this.emit(commands.splice(0)).then(() => !this.signal.aborted),
    );
  }

  async sync(source: Deployment): Promise<void> {
    const links = await openReplicaLinks(await nodesToRead(source, this.job), this.job, () =>
      this.config.sync_reader.sync_aof ? 'start' : 'snapshot only',
    );
    if (links === null) throw new UserError(NEEDS_PSYNC);
    const closeAll = (): void => links.forEach((link) => void link.close());
    this.signal.addEventListener('abort', closeAll);
    try {
      await Promise.all(links.map((link) => this.syncOne(link)));
    } catch (error) {
      if (!this.signal.aborted) throw error;
    } finally {
      closeAll();
    }
  }

  private async syncOne(link: ReplicaLink): Promise<void> {
    const { sync_rdb, sync_aof } = this.config.sync_reader;
    const scanner = new RdbScanner();
    if (sync_rdb) await this.emitSnapshot(link.snapshot(scanner), scanner);
    else for await (const { entries } of link.snapshot(scanner)) releaseEntries(entries);
    await this.emit([]);
    const reader = new AofReader(link.position.offset);
    const stream = new CommandStream(link.database);
    while (sync_aof) {
      reader.feed(await link.readStream());
      for (let request = reader.next(); request !== null; request = reader.next()) stream.add(request);
      if (reader.error !== null)
        throw new UserError(`The replication stream is invalid at offset ${reader.validUpTo}.`);
      await this.emit(stream.take());
      link.confirm(reader.validUpTo);
    }
  }

  async scan(source: Deployment): Promise<void> {
    const { scan, ksn } = this.config.scan_reader;
    const { selection, report } = this.job;
    const shards = trackShards(source, report);
    const collector = new ChangeCollector(selection, () => false);
    const feeds = ksn
      ? await Promise.all(shards.map((_, i) => NotificationFeed.open(source, i, collector, report.progress)))
      : [];
    const failure = Promise.race(feeds.map((feed) => feed.run()));
    failure.catch(() => {}); // thrown in the loop below
    try {
      const checkEvents = await watchEvents(feeds, report);
      const nodes = scan ? await nodesToRead(source, this.job) : source;
      for await (const { database, keys } of scan ? scanSelection(nodes, this.job) : []) {
        if (this.signal.aborted) return;
        await this.emitRestores(nodes, database, keys, false);
      }
      for (const shard of shards) shard.scan.isFinished = true;
      await this.emit([]);
      while (ksn && !this.signal.aborted) {
        await checkEvents();
        const clearPending = report.progress.markPending();
        for (const { database, key } of [...collector.take().keys].map(parseId))
          await this.emitChange(source, database, key);
        clearPending();
        await Promise.race([pause(IDLE_MS), failure]);
      }
    } finally {
      for (const feed of feeds) feed.close();
    }
  }

  private async emitChange(source: Deployment, database: number, key: Buffer): Promise<void> {
    const isSelected = (await selectKeys(source, database, [key], this.job.selection)).length > 0;
    if (isSelected || (await askEach(source, database, 'EXISTS', [key]))[0] === 0)
      await this.emitRestores(source, database, [key], true);
  }

  private async emitRestores(
    source: Deployment,
    database: number,
    keys: readonly Buffer[],
    isChange: boolean,
  ): Promise<void> {
    const entries = await readKeys(source, database, keys);
    const batch: ShakeCommand[] = [];
    let bytes = 0;
    for (const [i, entry] of entries.entries()) {
      const add = (args: readonly (string | number | Buffer)[]): void =>
        void batch.push({ database, args: argsOf(args), value: isChange ? null : entry });
      const isLarge =
        entry !== null &&
        sizeOf(entry.value) + PAYLOAD_FRAME_BYTES > limitsOf(this.job).payloadBytes &&
        !isModuleValue(entry.value.type) &&
        isDecodable(entry.value);
      if (isChange && (entry === null || isLarge)) add(['DEL', keys[i] as Buffer]);
      if (entry === null) continue;
      if (isLarge)
        for (const commands of this.commandsOf(entry)) {
          commands.forEach(add);
          await this.emit(batch.splice(0));
        }
      else {
        const payload = payloadOf(entry.value.type, [bytesOf(entry.value)], source.format.rdbVersion);
        add(['RESTORE', entry.key, entry.expireAt ?? 0, payload, 'ABSTTL', ...(isChange ? ['REPLACE'] : [])]);
        if ((bytes += payload.length) < READ_BYTES) continue;
        await this.emit(batch.splice(0));
        bytes = 0;
      }
    }
    releaseEntries(entries);
    await this.emit(batch);
  }

  private async emitSnapshot(chunks: AsyncIterable<{ entries: Entry[] }>, scanner: RdbScanner): Promise<void> {
    const { selection } = this.job;
    const batch: ShakeCommand[] = [];
    for await (const { entries } of chunks) {
      for (const entry of entries.filter(
        ({ database, key }) => selection.databaseFor(database) !== null && selection.hasKey(key),
      ))
        for (const commands of this.commandsOf(entry)) {
          for (const command of commands) batch.push({ database: entry.database, args: argsOf(command), value: entry });
          if (batch.length >= COMMANDS_PER_BATCH || sizeOf(entry.value) > READ_BYTES || commands[0]?.[0] === 'APPEND')
            await this.emit(batch.splice(0));
        }
      releaseEntries(entries);
      await this.emit(batch.splice(0));
      if (this.signal.aborted) return;
    }
    await this.emit(
      scanner.libraries.map((code) => ({
        database: 0,
        args: argsOf(['FUNCTION', 'LOAD', 'REPLACE', code]),
        value: null,
      })),
    );
  }

  /** Yields one command per element, as redis-shake does, because that is what filters and functions expect. */
  private *commandsOf({ key, value, expireAt }: Entry): Generator<Command[]> {
    const bytes = (text: string | number): Buffer => Buffer.from(String(text));
    if (!isDecodable(value))
      yield [['RESTORE', key, bytes(0), payloadOf(value.type, [bytesOf(value)], MODULE_PAYLOAD_VERSION)]];
    else for (const commands of this.converter.pieces(key, value)) yield commands.flatMap(byElement);
    if (isStream(value.type)) {
      if (value.layout?.pieces.length === 0) yield [['XADD', key, ...['MAXLEN', 0, '0-1', 'x', 'y'].map(bytes)]];
      yield this.converter.streamState(key, value);
    }
    if (expireAt !== null) yield [['PEXPIREAT', key, bytes(expireAt)]];
  }
}

/**
 * Returns a function that reports changes without keyspace events. The commands are filtered or rewritten here, so a
 * comparison with the target could not find the keys.
 */
async function watchEvents(feeds: readonly NotificationFeed[], report: Report): Promise<() => Promise<void>> {
  const read = (): Promise<Activity[]> => Promise.all(feeds.map((feed) => feed.readActivity()));
  const reported = new Set<AuditScope>();
  let [latest, readAt] = [await read(), performance.now()];
  return async () => {
    if (performance.now() - readAt < EVENT_CHECK_MS) return;
    const before = latest;
    [latest, readAt] = [await read(), performance.now()];
    for (const [i, now] of latest.entries()) {
      const scopes = silentScopesOf(before[i] ?? now, now);
      const hasWritten = (now.changes ?? 0) > (before[i]?.changes ?? 0);
      if (hasWritten && scopes.length === 0 && !sendsEvents(now))
        throw new UserError(describeSilentSource(now.address));
      for (const scope of scopes.filter((one) => !reported.has(one))) {
        reported.add(scope);
        report.problem({
          database: 0,
          key: null,
          reason: `${SILENT_CHANGES[scope]} at ${now.address}, without an event`,
        });
      }
    }
  };
}

const ELEMENT_WIDTHS: Readonly<Record<string, number>> = { RPUSH: 1, SADD: 1, HMSET: 2, ZADD: 2 };

function byElement(command: Command): Command[] {
  const [name, key, ...args] = command;
  const width = ELEMENT_WIDTHS[name];
  if (width === undefined) return [command];
  const single = name === 'HMSET' ? 'HSET' : name;
  return Array.from({ length: args.length / width }, (_, i) => [
    single,
    key as Buffer,
    ...args.slice(i * width, (i + 1) * width),
  ]);
}

function commandOf(request: Request, database: number): ShakeCommand {
  return { database, args: Array.from({ length: request.argc }, (_, i) => request.bytes(i)), value: null };
}

/** Collects the data commands of a replication stream. */
class CommandStream {
  private readonly commands: ShakeCommand[] = [];

  constructor(private database: number) {}

  add(request: Request): void {
    const isHello = request.is(0, 'publish') && request.is(1, '__sentinel__:hello');
    if (request.is(0, 'select')) this.database = Number(request.text(1));
    else if (!isHello && !DROPPED.test(request.text(0).toLowerCase()))
      this.commands.push(commandOf(request, this.database));
  }

  take(): ShakeCommand[] {
    return this.commands.splice(0);
  }
}
