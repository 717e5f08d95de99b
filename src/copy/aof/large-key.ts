/** Builds a large key of an AOF by running its history in the target, so that this machine never holds the value. */
import { Interrupted } from '../../client/errors.js';
import { UserError } from '../../system/user-error.js';
import type { Argument } from '../../client/batch.js';
import { REPLAYABLE } from '../changes.js';
import type { Job } from '../job.js';
import { releaseEntries } from '../key-reader.js';
import type { KeyWriter } from '../key-writer.js';
import { type StagedKey, stagingRefusal } from '../staged-key.js';
import { type Entry, hasFieldTtlEncoding } from '../value.js';
import { Group } from './group.js';
import { isModuleValue } from '../value-layout.js';

const ALSO_REPLAYABLE = /^(del|unlink|persist|pexpireat|xsetid|xgroup\|\w+)$/;
/**
 * Replaces every expiry time during the replay. The key must not expire half-way through its history, but only the
 * target knows whether it has a TTL at the end: a list loses its TTL when it becomes empty.
 */
const FAR_FUTURE = 2 ** 46;

export class LargeKey extends Group {
  /** False once the history has something that only a server can evaluate. */
  private isReplayable = true;

  constructor(
    private readonly key: Buffer,
    private readonly sourceDatabase: number,
  ) {
    super();
  }

  override addEntry(entry: Entry, header: Buffer): void {
    const { type } = entry.value;
    this.isReplayable &&= entry.database === this.sourceDatabase;
    this.isReplayable &&= !isModuleValue(type) && !hasFieldTtlEncoding(type);
    super.addEntry(entry, header);
  }

  override addCommand(args: readonly Buffer[], database: number): void {
    const name = nameOf(args);
    if (name === 'flushdb' && database !== this.sourceDatabase && this.isReplayable) return;
    const isSimple = REPLAYABLE.has(name) || ALSO_REPLAYABLE.test(name) || (name === 'set' && args.length === 3);
    this.isReplayable &&= isSimple && database === this.sourceDatabase;
    super.addCommand(args, database);
  }

  /** Returns false, with nothing written, if the key must be loaded by a server instead. */
  async replay(writer: KeyWriter, job: Job): Promise<boolean> {
    if (!this.isReplayable) return false;
    const database = job.selection.databaseFor(this.sourceDatabase);
    if (database === null) return true;
    if (job.isDryRun || stagingRefusal(job) !== null || !(await writer.hasDatabase(database))) return false;
    const entries = this.entries();
    const staged = writer.stage(database, this.key);
    try {
      const [base] = entries;
      if (base !== undefined && writer.refusalOf(base.value) !== null) return false;
      await staged.remove();
      const expireAt = await this.build(staged, base, writer);
      const [type, ttl] = await staged.run([
        ['TYPE', staged.name],
        ['PTTL', staged.name],
      ]);
      if (String(type) === 'none' || job.selection.hasType?.(String(type)) === false) await staged.remove();
      else {
        const isWritten = await staged.publish(ttl === -1 ? null : expireAt, job.existing === 'replace');
        writer.countKey({ database: this.sourceDatabase, key: this.key }, isWritten);
      }
      job.report.read++;
      return true;
    } catch (error) {
      if (!(error instanceof UserError) || error instanceof Interrupted) throw error;
      await staged.remove(); // the target lacks an option of a command, for example
      return false;
    } finally {
      releaseEntries(entries);
    }
  }

  /** Returns the last expiry time that was set. */
  private async build(staged: StagedKey, base: Entry | undefined, writer: KeyWriter): Promise<number | null> {
    const { name } = staged;
    const keepAlive = ['PEXPIREAT', name, FAR_FUTURE];
    let expireAt = base?.expireAt ?? null;
    if (base !== undefined) await writer.fill(staged, base.value);
    if (expireAt !== null) await staged.run([keepAlive]);
    const staging = (args: readonly Buffer[]): Argument[] => {
      const command = nameOf(args);
      const keyAt = command.includes('|') ? 2 : 1;
      if (command !== 'pexpireat') return args.map((arg, i) => (i === keyAt ? name : arg));
      expireAt = Number(String(args[2]));
      return keepAlive;
    };
    for (const commands of this.commands()) await staged.run(commands.map(staging));
    return expireAt;
  }
}

function nameOf([first, second]: readonly Buffer[]): string {
  const name = String(first).toLowerCase();
  return name === 'xgroup' ? `${name}|${String(second).toLowerCase()}` : name;
}
