/** redis-shake's writers as sinks of commands: a deployment, or a file. */
import { closeSync, fsyncSync, openSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { syncPath } from '../../system/durable-files.js';
import { needsQuotes, quote } from '../../base/quoting.js';
import { ReplyError } from '../../resp/reply-parser.js';
import { errorOf } from '../../client/errors.js';
import { arrayOf } from '../../client/reply-decoder.js';
import { UserError, withFile } from '../../system/user-error.js';
import { Batch, encodeCommand } from '../../client/batch.js';
import { idOf, SPLITTABLE } from '../changes.js';
import type { Deployment } from '../../client/deployment.js';
import { withoutTimer } from '../idle-timers.js';
import type { Job } from '../job.js';
import { askEach, slotOf } from '../key-reader.js';
import { checkWritable } from '../staged-key.js';
import { Transfer } from '../transfer.js';
import type { CommandInfo, ShakeCommand } from './rules.js';

export type Described = readonly [command: ShakeCommand, info: CommandInfo];

export interface CommandWriter {
  /** Calls must not overlap. */
  write(commands: readonly Described[]): Promise<void>;
}

export class DeploymentWriter implements CommandWriter {
  /** For each value of a snapshot: the target keys that it has written to, and whether they are skipped. */
  private readonly claimed = new WeakMap<object, Map<string, boolean>>();
  /** The commands that wait, by database and slot. The commands of a slot run as one transaction, so in order. */
  private readonly pending = new Map<number, Map<number, (readonly Buffer[])[]>>();

  private readonly transfer: Transfer;

  constructor(
    private readonly target: Deployment,
    private readonly job: Job,
  ) {
    this.transfer = new Transfer(target, job);
  }

  /** Throws unless the target has kept everything that was written. */
  finish(): Promise<void> {
    return this.transfer.finish();
  }

  async write(commands: readonly Described[]): Promise<void> {
    checkWritable(
      this.job,
      commands.map(([{ args }]) => args),
    );
    await (await this.transfer.begin())?.checkIfDue();
    await this.claimKeys(commands);
    for (const [{ database, args, value }, { name, keyIndexes }] of commands) {
      const keys = keyIndexes.map((i) => args[i] as Buffer);
      if (value !== null && keys.some((key) => this.claimed.get(value)?.get(idOf(database, key)))) continue;
      const slots = keys.map((key) => (this.target.isCluster ? slotOf(key) : 0));
      const width = SPLITTABLE.get(name.toLowerCase());
      if (keys.length === 0) await this.broadcast(database, name, args);
      else if (new Set(slots).size === 1) this.add(database, slots[0] as number, args);
      else if (width === undefined)
        throw new UserError(`The keys of a ${name} command are in different slots of the target.`);
      else
        for (const [n, i] of keyIndexes.entries())
          this.add(database, slots[n] as number, [args[0] as Buffer, ...args.slice(i, i + width)]);
    }
    await this.flush();
  }

  /** Applies rdb_restore_command_behavior when a value of a snapshot first writes to a key. */
  private async claimKeys(commands: readonly Described[]): Promise<void> {
    const { existing, report } = this.job;
    const fresh: { database: number; key: Buffer; keys: Map<string, boolean> }[] = [];
    for (const [{ database, args, value }, { keyIndexes }] of commands) {
      const key = args[keyIndexes[0] ?? -1];
      if (value === null || key === undefined) continue;
      const keys = this.claimed.get(value) ?? new Map<string, boolean>();
      if (keys.has(idOf(database, key))) continue;
      this.claimed.set(value, keys.set(idOf(database, key), false));
      fresh.push({ database, key, keys });
    }
    for (const database of new Set(fresh.map((one) => one.database))) {
      const own = fresh.filter((one) => one.database === database);
      const replies = await askEach(
        this.target,
        database,
        existing === 'replace' ? 'UNLINK' : 'EXISTS',
        own.map(({ key }) => key),
      );
      for (const { key, keys } of own.filter((_, i) => existing !== 'replace' && replies[i] === 1)) {
        keys.set(idOf(database, key), true);
        if (existing === 'skip') report.skipped++;
        else report.problem({ database, key, reason: 'the key exists in the target' });
      }
    }
  }

  private add(database: number, slot: number, args: readonly Buffer[]): void {
    const slots = this.pending.get(database) ?? new Map<number, (readonly Buffer[])[]>();
    this.pending.set(database, slots);
    if (!slots.has(slot)) slots.set(slot, []);
    slots.get(slot)?.push(args);
  }

  private async broadcast(database: number, name: string, args: readonly Buffer[]): Promise<void> {
    await this.flush();
    // A cluster passes a published message on by itself.
    for (const primary of this.target.primaries.slice(0, name === 'PUBLISH' ? 1 : undefined))
      await (await this.target.link(primary, database)).call(...withoutTimer(args, this.job.report));
  }

  private async flush(): Promise<void> {
    for (const [database, slots] of this.pending) {
      const batch = new Batch(database);
      for (const [slot, commands] of slots) batch.addTransaction(commands).endUnit(slot);
      const results = await this.target.run(batch);
      const error = results
        .flatMap((result) => [result, ...arrayOf(result)])
        .find((reply) => reply instanceof ReplyError);
      if (error !== undefined) throw errorOf('The target refused a command', error);
    }
    this.pending.clear();
  }
}

export class FileWriter implements CommandWriter {
  /** Null until the first write, so that a run that fails to open its source leaves an existing file alone. */
  private file: number | null = null;
  private database = 0;

  constructor(
    private readonly path: string,
    private readonly type: string,
  ) {}

  async write(commands: readonly Described[]): Promise<void> {
    const parts = commands.flatMap(([{ database, args }, info]) => {
      const select =
        this.type !== 'json' && database !== this.database
          ? [this.encode([Buffer.from('SELECT'), Buffer.from(String(database))])]
          : [];
      this.database = database;
      return [...select, this.type === 'json' ? jsonLine(database, args, info) : this.encode(args)];
    });
    withFile(this.path, () => writeFileSync((this.file ??= openSync(this.path, 'w', 0o600)), Buffer.concat(parts)));
  }

  /** A line of type `cmd` is quoted as redis-cli reads it. */
  private encode(args: readonly Buffer[]): Buffer {
    if (this.type === 'aof') return encodeCommand(args);
    const isPlain = (arg: Buffer): boolean =>
      arg.length > 0 && !needsQuotes(arg) && !/[ ']/.test(arg.toString('latin1'));
    return Buffer.from(
      `${args.map((arg) => (isPlain(arg) ? arg.toString('latin1') : quote(arg))).join(' ')}\n`,
      'latin1',
    );
  }

  close(): void {
    const { file } = this;
    if (file === null) return;
    withFile(this.path, () => {
      fsyncSync(file);
      closeSync(file);
      syncPath(dirname(this.path));
    });
  }
}

/** `ArgvBase64` is added if an argument is not valid UTF-8, because `Argv` cannot hold it then. */
function jsonLine(database: number, args: readonly Buffer[], { name, group, keyIndexes }: CommandInfo): Buffer {
  const keys = keyIndexes.map((i) => args[i] as Buffer);
  const isText = args.every((arg) => Buffer.from(String(arg)).equals(arg));
  const entry = {
    DbId: database,
    Argv: args.map(String),
    ArgvBase64: isText ? undefined : args.map((arg) => arg.toString('base64')),
    CmdName: name,
    Group: group,
    Keys: keys.map(String),
    KeyIndexes: keyIndexes.map((i) => i + 1),
    Slots: keys.map(slotOf),
  };
  return Buffer.from(`${JSON.stringify(entry)}\n`);
}
