/**
 * redis-shake's readers as sources of commands, for configurations that filter or rewrite commands. A snapshot becomes
 * commands such as RPUSH, a scan becomes RESTORE, and a replication stream or an AOF is passed on as it is.
 */
import { dirname, join } from 'node:path';
import { AofReader } from '../../../persistence/aof/aof-reader.js';
import { partsToLoad } from '../../../persistence/aof/manifest.js';
import { isStream } from '../../../persistence/streams/stream-builder.js';
import type { Request } from '../../../resp/request.js';
import { AofFile, describeManifestError, kindOfFile, readManifest } from '../../aof-file.js';
import { UserError } from '../../user-error.js';
import { pause } from '../../wait.js';
import { findAof } from '../aof-source.js';
import { ChangeCollector, parseId } from '../changes.js';
import type { Deployment } from '../deployment.js';
import { NotificationFeed } from '../feeds.js';
import type { Job } from '../job.js';
import { readKeys, releaseEntries, scanKeys } from '../key-reader.js';
import { RdbScanner } from '../rdb-scanner.js';
import type { ReplicaLink } from '../replica-link.js';
import { openReplicaLinks, readRdbFile } from '../transfer.js';
import { bytesOf, type Entry, isDecodable, payloadOf } from '../value.js';
import { type Command, ValueCommands } from '../value-commands.js';
import type { ShakeConfig } from './config.js';
import type { ShakeCommand } from './rules.js';

/** Resolves when the commands have been written. */
export type Emit = (commands: readonly ShakeCommand[]) => Promise<void>;

/** Commands of a stream that are not data. */
const DROPPED = /^(multi|exec|ping|replconf)$/;
const COMMANDS_PER_BATCH = 500;
const IDLE_MS = 20;
const MODULE_PAYLOAD_VERSION = 9;

const argsOf = (command: readonly (string | number | Buffer)[]): Buffer[] =>
  command.map((arg) => (Buffer.isBuffer(arg) ? arg : Buffer.from(String(arg))));

export class CommandReader {
  /** The state of the reader, in redis-shake's words. */
  status = 'hand shaking';
  private readonly converter = new ValueCommands();

  constructor(
    private readonly config: ShakeConfig,
    private readonly job: Job,
    private readonly emit: Emit,
    private readonly signal: AbortSignal,
  ) {}

  async readRdb(path: string): Promise<RdbScanner> {
    const scanner = new RdbScanner();
    await this.emitSnapshot(readRdbFile(path, scanner), scanner);
    return scanner;
  }

  async readAof(): Promise<void> {
    const { filepath, timestamp } = this.config.aof_reader;
    const path = findAof(filepath) ?? filepath;
    const parsed = kindOfFile(path) === 'manifest' ? readManifest(path) : null;
    if (parsed?.ok === false) throw new UserError(describeManifestError(parsed.error).join('').trim());
    const names =
      parsed === null ? [] : partsToLoad(parsed.manifest).map(({ name }) => Buffer.from(name, 'latin1').toString());
    let isPast = false;
    for (const part of parsed === null ? [path] : names.map((name) => join(dirname(path), name))) {
      const offset = kindOfFile(part) === 'rdb' ? (await this.readRdb(part)).offset : 0;
      const stream = new CommandStream();
      const file = new AofFile(part, offset, {
        command: (request) => isPast || stream.add(request),
        annotation: (text) => (isPast ||= timestamp > 0 && Number(/TS:(\d+)/.exec(text)?.[1]) > timestamp),
      });
      this.status = 'syncing aof';
      for (let more = true; more && !isPast && !this.signal.aborted; await this.emit(stream.take())) more = file.step();
      file.close();
      if (isPast || this.signal.aborted) return;
      if (file.damage !== null)
        throw new UserError(`${part} is damaged after offset ${file.validUpTo}. Run "check-aof".`);
    }
  }

  async sync(source: Deployment): Promise<void> {
    const links = await openReplicaLinks(source, this.job, () =>
      this.config.sync_reader.sync_aof ? 'start' : 'snapshot only',
    );
    if (links === null) throw new UserError('The source refuses PSYNC. Use [scan_reader].');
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
    const reader = new AofReader(link.position.offset);
    const stream = new CommandStream();
    while (sync_aof) {
      this.status = 'syncing aof';
      reader.feed(await link.read());
      for (let request = reader.next(); request !== null; request = reader.next()) stream.add(request);
      if (reader.error !== null)
        throw new UserError(`The replication stream is invalid at offset ${reader.validUpTo}.`);
      await this.emit(stream.take());
      link.acknowledged = reader.validUpTo;
    }
  }

  async scan(source: Deployment): Promise<void> {
    const { scan, ksn } = this.config.scan_reader;
    const { selection } = this.job;
    const collector = new ChangeCollector(selection, () => false);
    const feeds = ksn
      ? await Promise.all(source.primaries.map((node) => NotificationFeed.open(source, node, collector)))
      : [];
    const failure = Promise.race(feeds.map((feed) => feed.run()));
    failure.catch(() => {}); // thrown in the loop below
    try {
      this.status = 'scanning';
      for (const database of scan ? (await source.keyCounts()).keys() : [])
        for await (const keys of selection.databaseFor(database) === null ? [] : scanKeys(source, database)) {
          if (this.signal.aborted) return;
          await this.emitRestores(source, database, keys.filter(selection.hasKey), false);
        }
      this.status = 'following';
      while (ksn && !this.signal.aborted) {
        for (const { database, key } of [...collector.take().keys].map(parseId))
          await this.emitRestores(source, database, [key], true);
        await Promise.race([pause(IDLE_MS), failure]);
      }
    } finally {
      for (const feed of feeds) feed.close();
    }
  }

  private async emitRestores(
    source: Deployment,
    database: number,
    keys: readonly Buffer[],
    isChange: boolean,
  ): Promise<void> {
    const entries = await readKeys(source, database, keys);
    const commands = entries.flatMap((entry, i): ShakeCommand[] => {
      if (entry === null) return isChange ? [{ database, args: argsOf(['DEL', keys[i] as Buffer]), value: null }] : [];
      const payload = payloadOf(entry.value.type, [bytesOf(entry.value)], source.format.rdbVersion);
      const args = ['RESTORE', entry.key, entry.expireAt ?? 0, payload, 'ABSTTL', ...(isChange ? ['REPLACE'] : [])];
      return [{ database, args: argsOf(args), value: isChange ? null : entry }];
    });
    releaseEntries(entries);
    await this.emit(commands);
  }

  private async emitSnapshot(chunks: AsyncIterable<{ entries: Entry[] }>, scanner: RdbScanner): Promise<void> {
    const { selection } = this.job;
    const batch: ShakeCommand[] = [];
    for await (const { entries } of chunks) {
      this.status = 'syncing rdb';
      for (const entry of entries.filter(
        ({ database, key }) => selection.databaseFor(database) !== null && selection.hasKey(key),
      ))
        for (const commands of this.commandsOf(entry)) {
          for (const command of commands) batch.push({ database: entry.database, args: argsOf(command), value: entry });
          if (batch.length >= COMMANDS_PER_BATCH || commands[0]?.[0] === 'APPEND') await this.emit(batch.splice(0));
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

/** Collects the data commands of a replication stream or an AOF. */
class CommandStream {
  private database = 0;
  private readonly commands: ShakeCommand[] = [];

  add(request: Request): void {
    const isHello = request.is(0, 'publish') && request.is(1, '__sentinel__:hello');
    if (request.is(0, 'select')) this.database = Number(request.text(1));
    else if (!isHello && !DROPPED.test(request.text(0).toLowerCase())) {
      const args = Array.from({ length: request.argc }, (_, i) => Buffer.from(request.bytes(i)));
      this.commands.push({ database: this.database, args, value: null });
    }
  }

  take(): ShakeCommand[] {
    return this.commands.splice(0);
  }
}
