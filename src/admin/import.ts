/**
 * Copies or moves the keys of database 0 of a standalone server into a cluster, with the reader and the writer of
 * `sextet copy`. Unlike MIGRATE, those also work between versions and need no route from the source to the cluster.
 *
 * A move deletes a key only after the target has confirmed it, and only if no client has changed it since it was read:
 *
 *    source   WATCH keys, DUMP ─┐                          ┌─ MULTI, DEL keys, EXEC
 *    target                     └─ RESTORE, WAIT, INFO ────┘
 */
import type { Address } from '../parsers/address.js';
import { ReplyError } from '../resp/reply-reader.js';
import { type Job, type Problem, Report, selectionOf, withPlan } from '../copy/job.js';
import { askEach, readKeys, releaseEntries } from '../copy/key-reader.js';
import { KeyWriter } from '../copy/key-writer.js';
import { makePlan } from '../copy/preflight.js';
import { TargetGuard } from '../copy/target-guard.js';
import { scanSelection } from '../copy/transfer.js';
import type { Connection } from '../client/connection.js';
import type { Deployment } from '../client/deployment.js';
import { errorOf } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';

export interface ImportOptions {
  readonly keepsSource: boolean;
  readonly replaces: boolean;
  onImported(key: Buffer): void;
  /** The key is still on the source. The import stops after the batch of keys that it is in. */
  onProblem(problem: Problem): void;
  onNote(text: string): void;
}

/** How often a single key is copied again because a client has changed it. */
const MAX_REPEATS = 20;
const KEEPS_CHANGING =
  'clients keep changing it, so the cluster has an older value. Stop them, and use --cluster-replace';

/** Returns true if every key was imported. */
export async function importKeys(source: Deployment, target: Deployment, options: ImportOptions): Promise<boolean> {
  const refused = new Set<Buffer | null>();
  const report = new Report({
    note: options.onNote,
    problem(problem) {
      refused.add(problem.key);
      options.onProblem(problem);
    },
  });
  const request: Job = {
    selection: selectionOf({ match: [], exclude: [], types: [], databases: new Map([[0, 0]]) }),
    existing: options.replaces ? 'replace' : 'error',
    keysPerSecond: null,
    isDryRun: false,
    usesScan: true,
    report,
  };
  const job = withPlan(request, await makePlan(source, target, request, 'once'));
  const writer = new KeyWriter(target, job);
  const rewriter = new KeyWriter(target, { ...job, existing: 'replace' });
  const guard = await TargetGuard.start(target, job);

  /** Returns the keys that the target now has. */
  async function copy(keys: readonly Buffer[], isRepeat: boolean): Promise<Buffer[]> {
    const found = await readKeys(source, 0, keys);
    const entries = found.filter((entry) => entry !== null);
    const origin = { deployment: source, isSnapshot: false };
    await (isRepeat ? rewriter : writer).write(entries, origin).finally(() => releaseEntries(entries));
    const deleted = keys.filter((_, i) => found[i] === null);
    if (isRepeat && deleted.length > 0) await askEach(target, 0, 'DEL', deleted);
    return entries.map(({ key }) => key).filter((key) => !refused.has(key));
  }

  /** One changed key cancels the deletion of its whole batch. Halving the batch separates it from the others. */
  async function move(link: Connection, keys: readonly Buffer[], repeats: number): Promise<void> {
    await link.call('WATCH', ...keys);
    const copied = await copy(keys, repeats > 0);
    await guard.finish();
    if (await deleteIfUnchanged(link, copied)) return copied.forEach(options.onImported);
    if (keys.length === 1 && repeats > MAX_REPEATS)
      return report.problem({ database: 0, key: keys[0] as Buffer, reason: KEEPS_CHANGING });
    const half = Math.ceil(copied.length / 2);
    for (const part of [copied.slice(0, half), copied.slice(half)])
      if (part.length > 0) await move(link, part, repeats + 1);
  }

  // The transactions that read the keys would end a WATCH on the shared link.
  const link = options.keepsSource ? null : await source.connect(source.primaries[0] as Address);
  try {
    for await (const { keys } of scanSelection(source, job)) {
      if (keys.length === 0) continue;
      await guard.checkIfDue();
      if (link === null) (await copy(keys, false)).forEach(options.onImported);
      else await move(link, keys, 0);
      if (report.problems > 0) break;
    }
  } finally {
    link?.close();
  }
  await writer.rules.create();
  await guard.finish();
  return report.problems === 0;
}

/** Ends the WATCH. Returns false, and deletes nothing, if a watched key has changed. */
async function deleteIfUnchanged(link: Connection, keys: readonly Buffer[]): Promise<boolean> {
  await link.call('MULTI');
  const queued = keys.length > 0 ? await link.ask('DEL', ...keys) : null;
  const result = await link.ask('EXEC');
  const error = [queued, result, ...arrayOf(result)].find((reply) => reply instanceof ReplyError);
  if (error) throw errorOf(`${link.name} did not delete the copied keys, so both sides have them`, error);
  return result !== null;
}
