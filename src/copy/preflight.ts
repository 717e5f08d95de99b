/**
 * The read-only first phase of every copy: it gathers the facts from which `decidePlan` makes a plan.
 *
 * A command is probed by queuing it in a transaction that is never executed. A server checks the name, the ACL, its
 * role and its memory when it queues. Most probes are invalid too, so they can also be sent without a transaction.
 */
import type { Address } from '../parsers/address.js';
import { type CommandUse, SOURCE_COMMANDS, STAGING, TARGET_COMMANDS } from './core/commands.js';
import {
  type CopyRequest,
  decidePlan,
  type Plan,
  type SideFacts,
  type SourceFacts,
  type TargetFacts,
} from './core/plan.js';
import { ReplyError } from '../resp/reply-parser.js';
import { sleep } from '../client/client-host.js';
import type { Connection } from '../client/connection.js';
import { countKeys, totalKeys } from '../client/databases.js';
import { type Deployment, describeLocation } from '../client/deployment.js';
import { Interrupted, isTransient, withoutArguments } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import { hasFieldTtls, isRedis6 } from '../client/server-format.js';
import { UserError } from '../system/user-error.js';
import { hasEventSetting } from './feeds.js';
import { databasesOf, type Job } from './job.js';
import { slotOf } from './key-reader.js';
import { randomId } from './random-id.js';
import { nodesToRead } from './replicas.js';
import { readLimits } from './size-limits.js';
import { isWatched, SourceFence } from './source-fence.js';
import { readStatuses } from './statuses.js';

/** A published message crosses the cluster bus well within this time. */
const CHANNEL_DELAY_MS = 50;
const INVALID = 'sextet-probe';
const UNKNOWN = /unknown (sub)?command/i;
const DENIED = /NOPERM .*permissions to (run|access .*channel)/i;
const NOT_WRITABLE = /^(READONLY|OOM|MISCONF|NOREPLICAS) /;

type Row = readonly [name: string, use: CommandUse];

const isModuleCommand = (name: string): boolean => name.includes('.');

/** Throws if the copy must not start. A string is the path of a file. */
export async function makePlan(
  source: Deployment | string,
  target: Deployment,
  job: Job,
  mode: CopyRequest['mode'],
): Promise<Plan> {
  const { selection, existing, usesScan, flushesTarget = false, passesCommands = false, report } = job;
  const { isDisjoint } = selection;
  const filtersTypes = selection.hasType !== null;
  const request = { mode, existing, usesScan, flushesTarget, isDisjoint, filtersTypes, passesCommands };
  const isFile = typeof source === 'string';
  const [sourceFacts, targetFacts, sharesChannels] = await Promise.all([
    isFile ? source : inspectSource(source, job, mode),
    inspectTarget(target),
    isFile ? false : areConnected(source, target),
  ]);
  const plan = decidePlan(request, { source: sourceFacts, target: targetFacts, sharesChannels });
  if (!plan.ok) throw new (plan.isTransient ? Interrupted : UserError)(plan.message);
  // These throw now, before any write, if a later scan could not tell which databases to read.
  const mirrors = mode !== 'once' && !passesCommands;
  if (!isFile && (plan.reads === 'scan' || mirrors)) await countKeys(source, databasesOf(selection).source);
  if (mirrors) await countKeys(target, databasesOf(selection).target);
  for (const warning of plan.warnings) report.noteOnce(warning);
  return plan;
}

async function inspectSource(source: Deployment, job: Job, mode: CopyRequest['mode']): Promise<SourceFacts> {
  const side = await inspectSide(source, SOURCE_COMMANDS);
  const psync = job.usesScan ? null : await probePsync(await nodesToRead(source, job), job);
  if (psync !== null) side.refused.set('PSYNC', psync);
  const isByEvents = mode !== 'once' && (job.usesScan || psync !== null);
  const settings = isByEvents ? await source.onPrimaries(hasEventSetting) : [];
  const watched = mode === 'once' || source.isCluster ? [] : await source.onPrimaries(isWatched);
  const fence = new SourceFence(source);
  return {
    ...side,
    hasEvents: settings.includes(false) ? false : settings.includes(null) ? null : true,
    isWatched: source.location.sentinel !== null || watched.includes(true),
    fence: mode === 'cutover' ? await fence.inspect().finally(() => fence.close()) : [],
  };
}

async function inspectTarget(target: Deployment): Promise<TargetFacts> {
  const { setErrors, ...side } = await inspectSide(target, TARGET_COMMANDS);
  return {
    ...side,
    limits: await readLimits(target, (node) => unusedKeyOf(target, node)),
    hasKeyPatterns: setErrors.some((text) => text.startsWith('NOPERM')),
    writeError: setErrors.find((text) => NOT_WRITABLE.test(text)) ?? null,
  };
}

/** Leaves out the commands that are never sent to this kind of server. */
function isUsedOn({ format, isCluster }: Deployment, name: string): boolean {
  if (name === 'PEXPIRETIME') return !isRedis6(format);
  if (name === 'PTTL' || name === 'TIME') return isRedis6(format);
  if (name === 'HPEXPIREAT') return hasFieldTtls(format);
  return name !== 'ASKING' || isCluster;
}

function isRefusal(name: string, text: string): boolean {
  if (name === STAGING) return text.startsWith('NOPERM');
  // A server without a module is no restriction: what needs the module is left out with a note, or as a value.
  return DENIED.test(text) || (UNKNOWN.test(text) && !isModuleCommand(name));
}

async function inspectSide(
  side: Deployment,
  table: Readonly<Record<string, CommandUse>>,
): Promise<SideFacts & { refused: Map<string, string>; setErrors: string[] }> {
  const primaries = await readStatuses(side);
  const rows = Object.entries(table).filter(([name]) => isUsedOn(side, name));
  // A proxy queues commands without asking its servers.
  const queues = table === SOURCE_COMMANDS || primaries.every(({ replid }) => replid !== '');
  const errors = (await Promise.all(side.primaries.map((primary) => probe(side, primary, rows, queues)))).flat();
  return {
    name: describeLocation(side.location),
    server: side.format.name,
    isCluster: side.isCluster,
    primaries,
    keys: await totalKeys(side),
    refused: new Map(errors.filter(([name, text]) => isRefusal(name, text))),
    setErrors: errors.flatMap(([name, text]) => (name === 'SET' ? [text] : [])),
  };
}

/** Returns the error text for each command that is not queued. Closing the connection discards the transaction. */
async function probe(
  side: Deployment,
  node: Address,
  rows: readonly Row[],
  queues: boolean,
): Promise<[name: string, text: string][]> {
  const words: Record<string, string> = { KEY: unusedKeyOf(side, node), BAD: INVALID };
  const connection = await side.connect(node);
  const errors: [name: string, text: string][] = [];
  const send = async (name: string, text: string): Promise<boolean> => {
    const reply = await connection.ask(...text.split(' ').map((word) => words[word] ?? word));
    if (reply instanceof ReplyError) errors.push([name, withoutArguments(reply)]);
    return !(reply instanceof ReplyError);
  };
  try {
    const absent = await absentModuleCommands(connection, rows);
    await send('EXEC', 'EXEC');
    const isQueuing = queues && (await send('MULTI', 'MULTI'));
    const skipped = new Set(['MULTI', 'EXEC', ...absent]);
    const sent = rows.filter(([name, { isUnsafe }]) => !skipped.has(name) && (isQueuing || !isUnsafe));
    await Promise.all(sent.map(([name, use]) => send(name, use.probe)));
    if (!queues) await send('MULTI', 'MULTI');
    return errors;
  } finally {
    connection.close();
  }
}

/**
 * A probe for a module that is off would make a sextet node log that the module is needed. If the node refuses COMMAND,
 * no command counts as absent.
 */
async function absentModuleCommands(connection: Connection, rows: readonly Row[]): Promise<string[]> {
  const names = rows.map(([name]) => name).filter(isModuleCommand);
  if (names.length === 0) return [];
  const infos = arrayOf(await connection.ask('COMMAND', 'INFO', ...names));
  return names.filter((_, i) => infos[i] === null);
}

/**
 * A node redirects a key of another slot before it checks its role and its memory. A user who may write this key counts
 * as having no key patterns, so it must not match a likely one, such as `sextet-*` or `*:*`.
 */
function unusedKeyOf(side: Deployment, node: Address): string {
  const prefix = `=${randomName(side).replace(':', '=')}`;
  for (let i = 0; i < 200_000; i++)
    if (side.ownerOf(slotOf(Buffer.from(`${prefix}=${i}`))) === node) return `${prefix}=${i}`;
  return prefix; // the node only imports slots
}

function randomName({ host }: Deployment): string {
  return `${INVALID}:${randomId(host)}`;
}

/**
 * Returns why some node refuses PSYNC, or null. A transaction cannot hold PSYNC, so the probe has an invalid offset.
 * Redis 6.2 would start a full sync all the same; its refusal comes out when the copy begins, before any write.
 */
async function probePsync(nodes: Deployment, { psyncCommands }: Job): Promise<string | null> {
  if (isRedis6(nodes.format)) return null;
  const probed = nodes.primaries.map(async (node) => {
    const connection = await nodes.connect(node);
    const name = psyncCommands?.get(connection.name) ?? 'PSYNC';
    const reply = await connection.ask(name, '?', INVALID).finally(() => connection.close());
    const isRefused = reply instanceof ReplyError && !isTransient(reply) && !reply.text.includes('not an integer');
    return isRefused ? withoutArguments(reply) : null;
  });
  return (await Promise.all(probed)).find((text) => text !== null) ?? null;
}

/** Returns whether a message that is published at the target arrives at the source, or null if either refuses. */
async function areConnected(source: Deployment, target: Deployment): Promise<boolean | null> {
  const channel = randomName(source);
  const subscriber = await source.connect(source.primaries[0] as Address);
  try {
    let hasArrived = false;
    subscriber.onMessage = (message) => (hasArrived ||= String(arrayOf(message)[1]) === channel);
    const publisher = await target.link(target.primaries[0] as Address);
    if ((await subscriber.ask('SUBSCRIBE', channel)) instanceof ReplyError) return null;
    if ((await publisher.ask('PUBLISH', channel, '')) instanceof ReplyError) return null;
    await sleep(source.host, CHANNEL_DELAY_MS);
    return hasArrived;
  } finally {
    subscriber.close();
  }
}
