/** A temporary key in the target, in which a large value is built before it gets its real name. */
import { STAGED_PREFIX, STAGING } from './core/commands.js';
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import { SLOT_COUNT } from '../slots/slot-set.js';
import { errorOf } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import { UserError } from '../system/user-error.js';
import { type Argument, Batch } from '../client/batch.js';
import type { Deployment } from '../client/deployment.js';
import { type Job, refusalOfAny } from './job.js';
import { askEach, slotOf } from './key-reader.js';
import { describeExcess, limitsOf } from './size-limits.js';

/** An error that concerns one value. Any other error, such as OOM or NOPERM, ends the copy. */
export const VALUE_ERROR = /^ERR (Bad data format|DUMP payload|string exceeds|invalid expire|The ID specified)/;

export function isStagedName(key: Buffer): boolean {
  return key.toString('latin1', 0, STAGED_PREFIX.length) === STAGED_PREFIX;
}

/** The target cannot hold a value. */
export class Unwritable extends UserError {}

type Commands = readonly (readonly Argument[])[];

/** Returns why no value can be built under a temporary name, or null. */
export function stagingRefusal(job: Job): string | null {
  return refusalOfAny(job, [STAGING, 'MULTI', 'EXEC', 'UNLINK', 'RENAMENX']);
}

/** Throws if the target would refuse one of the commands, or close the connection because of its size. */
export function checkWritable(job: Job, commands: Commands): void {
  const { argumentBytes } = limitsOf(job);
  const refusal = refusalOfAny(
    job,
    commands.map(([name]) => String(name)),
  );
  if (refusal !== null) throw new Unwritable(refusal);
  for (const args of commands)
    for (const arg of args)
      if (typeof arg === 'object' && arg.length > argumentBytes)
        throw new Unwritable(describeExcess('an element', arg.length, argumentBytes));
}

export class StagedKey {
  /** The name is fixed, so a copy that starts again removes what an interrupted one has left. */
  readonly name: Buffer;

  /** `tag` must hash to the slot of `key`. A target that looks like one server may be a proxy for a cluster. */
  constructor(
    private readonly target: Deployment,
    private readonly job: Job,
    private readonly database: number,
    private readonly key: Buffer,
    tag: number,
  ) {
    this.name = Buffer.from(`${STAGED_PREFIX}{${tag}}`);
  }

  /** Runs commands as one transaction, and returns their replies. */
  async run(commands: Commands): Promise<readonly Reply[]> {
    if (commands.length === 0) return [];
    checkWritable(this.job, commands);
    const batch = new Batch(this.database).addTransaction(commands).endUnit(slotOf(this.name));
    const [result] = await this.target.run(batch);
    // RENAMENX finds no key if the key or all its fields have expired.
    const error = [result, ...arrayOf(result)]
      .filter((reply) => reply instanceof ReplyError)
      .find(({ text }) => text !== 'ERR no such key');
    if (error === undefined) return arrayOf(result);
    throw VALUE_ERROR.test(error.text) ? new Unwritable(error.text) : errorOf('The target refused a key', error);
  }

  /** It uses no transaction, because a server that is out of memory refuses to queue any command. */
  async remove(): Promise<void> {
    await askEach(this.target, this.database, 'UNLINK', [this.name]);
  }

  /** Gives the value its TTL and its real name. Returns false if a key with that name exists and was kept. */
  async publish(expireAt: number | null, replaces: boolean): Promise<boolean> {
    const { name, key } = this;
    const replies = await this.run([
      ...(expireAt === null ? [] : [['PEXPIREAT', name, timeText(expireAt)]]),
      ...(replaces ? [['UNLINK', key]] : []),
      ['RENAMENX', name, key],
      ['UNLINK', name],
    ]);
    return replies.at(-2) !== 0;
  }
}

/** RESTORE takes 0 for "no TTL", and no command takes a negative time. Any time in the past has the same effect. */
export function timeText(at: number): string {
  return at < 1e15 ? String(Math.max(1, at)) : BigInt(Math.min(at, 2 ** 63 - 1024)).toString();
}

/** Returns a number for each slot that hashes to that slot. */
export function tagsOfSlots(): Int32Array {
  const tags = new Int32Array(SLOT_COUNT);
  for (let tag = 1, missing = SLOT_COUNT; missing > 0; tag++) {
    const slot = slotOf(Buffer.from(String(tag)));
    if (tags[slot] !== 0) continue;
    tags[slot] = tag;
    missing--;
  }
  return tags;
}
