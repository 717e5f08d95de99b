/** Copies the state of modules that belongs to no key, such as search indexes. It is part of database 0. */
import { BUILTIN_MODULES } from '../modules/builtin.js';
import { definitionsOf, dumpCommandsOf } from '../modules/definitions.js';
import type { Definition } from '../modules/module.js';
import { type AuxRecord, decodeAuxRecords } from '../persistence/module-aux.js';
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import { runningMsOf, sleep } from '../client/client-host.js';
import type { Connection } from '../client/connection.js';
import type { Deployment } from '../client/deployment.js';
import { errorOf, isTransient, withoutArguments } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import { counted, UserError } from '../system/user-error.js';
import { withLongerTimer, withoutTimer, withoutTimers } from './idle-timers.js';
import { type Job, Report, refusalOfAny } from './job.js';

type Commands = Definition['create'];

const BUILD_POLL_MS = 20;

export const NO_DEFINITIONS =
  'Search indexes and dictionaries are not copied: this source shows them only in a snapshot, which needs PSYNC.';

export function copiesDefinitions({ selection }: Job): boolean {
  return selection.hasFunctions && selection.databaseFor(0) === 0;
}

/** Returns null if the node may have a module with such state but cannot dump it, like every server but sextet. */
async function recordsOn(link: Connection): Promise<AuxRecord[] | null> {
  const records: AuxRecord[] = [];
  const info = String(await ask(link, ['INFO', 'modules']));
  // A node that does not list its modules may have any of them.
  const commands = /^(# *Modules|module:)/im.test(info)
    ? dumpCommandsOf(BUILTIN_MODULES, info)
    : BUILTIN_MODULES.flatMap(({ aux }) => aux?.dumpCommand ?? []);
  for (const command of commands) {
    const reply = await ask(link, [command]);
    const dumped = Buffer.isBuffer(reply) ? decodeAuxRecords(reply) : null;
    if (dumped === null) return null;
    records.push(...dumped);
  }
  return records;
}

/** All primaries of a cluster have the same definitions. */
export async function readAuxRecords(source: Deployment): Promise<AuxRecord[] | null> {
  return recordsOn(await source.link(source.primaries[0]!));
}

/** The snapshots of several shards repeat each definition. */
export function distinctDefinitions(records: readonly AuxRecord[], report: Report): Definition[] {
  const all = definitionsOf(BUILTIN_MODULES, records, (reason) => report.problem({ database: 0, key: null, reason }));
  return [...new Map(all.map((definition) => [definition.label, definition])).values()];
}

/** The primaries are visited in turn, because a cluster may pass a definition on by itself. */
export async function writeDefinitions(
  target: Deployment,
  definitions: readonly Definition[],
  job: Job,
  keepsTimers = false,
): Promise<void> {
  if (definitions.length === 0) return;
  const refusals = new Map<string, string>();
  for (const [i, address] of target.primaries.entries()) {
    const link = await target.link(address);
    // A dry run has not flushed the definitions that a real one would.
    const records = job.isDryRun && job.flushesTarget ? [] : await recordsOn(link);
    const present = distinctDefinitions(records ?? [], job.report);
    for (const definition of definitions) {
      const old = present.find(({ label }) => label === definition.label);
      const existing = i > 0 && old === undefined ? 'skip' : job.existing;
      // The target's own index may be the same, timer included.
      if (existing !== 'replace' && old !== undefined && contentOf(old) === contentOf(definition)) continue;
      const wanted = keepsTimers ? definition : withoutTimers(definition, job.report);
      const refusal = await writeDefinition(link, wanted, old, { ...job, existing });
      if (refusal !== null) refusals.set(definition.label, refusal);
    }
  }
  for (const [label, why] of refusals) reportRefusal(job.report, label, why);
}

/** Returns the reason for a refusal, or null. `old` is undefined also if the node cannot list its definitions. */
async function writeDefinition(
  link: Connection,
  wanted: Definition,
  old: Definition | undefined,
  job: Job,
): Promise<string | null> {
  // Nothing is dropped unless it can be created again.
  const write = async (commands: Commands): Promise<string | null> =>
    refusalOfAny(
      job,
      commands.map(([name = '']) => name),
    ) ?? (job.isDryRun ? null : run(link, commands));
  if (old === undefined) {
    const refusal = await write(wanted.create);
    if (!refusal?.includes('Index already exists')) return refusal;
  } else if (contentOf(old) === contentOf(wanted)) return null;
  if (job.existing === 'error') return 'the target has one with this name';
  return job.existing === 'skip' ? null : write([...(old ?? wanted).drop, ...wanted.create]);
}

export interface TimerOptions {
  /** The time by which each timer is longer than at the source. */
  readonly extraMs: number;
  /** The longest wait for the indexes to be built. */
  readonly buildMs: number;
}

/** Creates TEMPORARY indexes again with their timers, for a cutover. Throws if that costs the target an index. */
export async function startTimers(
  target: Deployment,
  definitions: readonly Definition[],
  job: Job,
  { extraMs, buildMs }: TimerOptions,
): Promise<void> {
  const seconds = Math.ceil(extraMs / 1000);
  const deadline = runningMsOf(target.host) + buildMs;
  let started = 0;
  for (const definition of definitions) {
    const wasThere = await hasIndex(target, definition);
    const refusal = await replaceDefinition(target, withLongerTimer(definition, seconds), job, true);
    if (refusal === null) {
      started++;
      continue;
    }
    const again = await replaceDefinition(target, definition, job, false);
    if (wasThere && !(await hasIndex(target, definition)))
      throw new UserError(`The target has dropped an index and refuses to create it again: ${again ?? refusal}`);
    job.report.note(`The target refuses the timer, so it keeps a permanent ${refusal}`);
  }
  for (const definition of definitions)
    while (await isBeingBuilt(target, definition)) {
      if (runningMsOf(target.host) < deadline) await sleep(target.host, BUILD_POLL_MS);
      else {
        job.report.note(
          `The ${definition.label} is still being built. Its results are incomplete until FT.INFO shows indexing 0.`,
        );
        break;
      }
    }
  if (started === 0) return;
  job.report.note(
    `The target now has ${counted(started, 'TEMPORARY index', 'TEMPORARY indexes')}. ` +
      `Each timer is ${seconds} s longer than at the source, ` +
      'to cover the time in which the clients switch.',
  );
}

/** Undoes `startTimers`, also after a part of it. Throws the first refusal, once every index has been tried. */
export async function stopTimers(target: Deployment, definitions: readonly Definition[], job: Job): Promise<void> {
  const refusals: (string | null)[] = [];
  for (const definition of definitions) refusals.push(await replaceDefinition(target, definition, job, false));
  const refusal = refusals.find((one) => one !== null);
  if (refusal !== undefined) throw new UserError(`The target refuses the ${refusal}`);
}

/** Returns the label with the reason for a refusal, or null. A refusal does not count as a problem of the job. */
async function replaceDefinition(
  target: Deployment,
  definition: Definition,
  job: Job,
  keepsTimer: boolean,
): Promise<string | null> {
  const refusals: string[] = [];
  const report = new Report({ note: () => {}, problem: ({ reason }) => refusals.push(reason) });
  await writeDefinitions(target, [definition], { ...job, existing: 'replace', report }, keepsTimer);
  return refusals[0] ?? null;
}

/** Returns the reply to FT.INFO of each primary, which is empty for an error. */
async function indexInfos(target: Deployment, { create }: Definition): Promise<(readonly unknown[])[]> {
  const replies = (await target.onPrimaries((link) => ask(link, ['FT.INFO', create[0]?.[1] ?? '']))) as Reply[];
  return replies.map(arrayOf);
}

async function hasIndex(target: Deployment, index: Definition): Promise<boolean> {
  return (await indexInfos(target, index)).every((info) => info.length > 0);
}

async function isBeingBuilt(target: Deployment, index: Definition): Promise<boolean> {
  const infos = await indexInfos(target, index);
  return infos.some((info) => info.some((one, i) => `${one} ${info[i + 1]}` === 'indexing 1'));
}

export const contentOf = ({ create }: Definition): string => JSON.stringify(create);

/** Sends commands to every primary. Deleting what is already gone is no problem. */
export async function runOnPrimaries(target: Deployment, commands: Commands, report: Report): Promise<void> {
  const internal = BUILTIN_MODULES.flatMap(({ aux }) => aux?.internalName ?? []);
  for (const args of commands.filter(([, name = '']) => !internal.includes(name)))
    for (const address of target.primaries) {
      const refusal = await run(await target.link(address), [withoutTimer(args, report)]);
      if (refusal === null || /unknown index name|index not found/i.test(refusal)) continue;
      reportRefusal(report, `command ${args[0]}`, refusal);
    }
}

function reportRefusal(report: Report, subject: string, why: string): void {
  if (why.includes('unknown command')) report.noteOnce(`The ${subject} is not copied: the target lacks its module.`);
  else report.problem({ database: 0, key: null, reason: `${subject}: ${why}` });
}

/** Returns the first error, or null. */
async function run(link: Connection, commands: Commands): Promise<string | null> {
  for (const args of commands) {
    const reply = await ask(link, args);
    if (reply instanceof ReplyError) return withoutArguments(reply);
  }
  return null;
}

async function ask(link: Connection, args: readonly string[]): Promise<unknown> {
  const reply = await link.ask(...args.map((arg) => Buffer.from(arg, 'latin1')));
  if (reply instanceof ReplyError && isTransient(reply)) throw errorOf(`${link.name} refused ${args[0]}`, reply);
  return reply;
}
