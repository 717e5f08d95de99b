/**
 * The read-only first phase of every copy: it gathers the facts from which `decidePlan` makes a plan.
 *
 * A command is probed by queuing it in a transaction that is never executed. A server checks the name, the ACL, its
 * role and its memory when it queues. The arguments are invalid too, so a probe changes nothing even if it does run.
 */
import type { Address } from '../../client/address.js';
import {
  type CopyRequest,
  decidePlan,
  type Plan,
  type SideFacts,
  type SourceFacts,
  STAGED_PREFIX,
  STAGING,
  type TargetFacts,
} from '../../copy/plan.js';
import { ReplyError } from '../../resp/reply-parser.js';
import { sleep } from '../net/client-host.js';
import { countKeys, totalKeys } from '../net/databases.js';
import { type Deployment, describeLocation } from '../net/deployment.js';
import { Interrupted, isTransient, withoutArguments } from '../net/errors.js';
import { arrayOf } from '../net/reply-decoder.js';
import { isRedis6 } from '../net/server-format.js';
import { UserError } from '../user-error.js';
import { EVENT_PATTERN, hasEventSetting } from './feeds.js';
import { databasesOf, type Job } from './job.js';
import { slotOf } from './key-reader.js';
import { nodesToRead } from './replicas.js';
import { isWatched, SourceFence } from './source-fence.js';
import { readStatuses } from './statuses.js';

/** A published message crosses the cluster bus well within this time. */
const CHANNEL_DELAY_MS = 50;
const INVALID = 'sextet-probe';
const UNKNOWN_OR_DENIED = /unknown (sub)?command|^NOPERM .*permissions to (run|access .*channel)/i;
const NOT_WRITABLE = /^(READONLY|OOM|MISCONF|NOREPLICAS) /;

type Probes = Readonly<Record<string, readonly string[]>>;

const readProbes = (key: string): Probes => ({
  SCAN: ['SCAN', INVALID],
  DUMP: ['DUMP', key],
  PEXPIRETIME: ['PEXPIRETIME', key],
  EXISTS: ['EXISTS', key],
  TYPE: ['TYPE', key],
});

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
    inspectTarget(target, flushesTarget),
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
  const side = await inspectSide(source, (key) => ({ ...readProbes(key), PSUBSCRIBE: ['PSUBSCRIBE', EVENT_PATTERN] }));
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

function inspectTarget(target: Deployment, flushes: boolean): Promise<TargetFacts> {
  return inspectSide(target, (key) => ({
    ...readProbes(key),
    SET: ['SET', key, '', INVALID],
    RESTORE: ['RESTORE', key, INVALID, ''],
    UNLINK: ['UNLINK', key],
    [STAGING]: ['UNLINK', `${STAGED_PREFIX}{1}`],
    ...(flushes ? { FLUSHALL: ['FLUSHALL', INVALID] } : {}),
  }));
}

async function inspectSide(
  side: Deployment,
  probesFor: (key: string) => Probes,
): Promise<SideFacts & { refused: Map<string, string>; writeError: string | null }> {
  const probed = side.primaries.map((primary) => probe(side, primary, probesFor(unusedKeyOf(side, primary))));
  const errors = (await Promise.all(probed)).flat();
  const refused = new Map(errors.filter(([, text]) => UNKNOWN_OR_DENIED.test(text)));
  const staging = errors.find(([name, text]) => name === STAGING && text.startsWith('NOPERM'));
  if (staging !== undefined) refused.set(...staging);
  if (isRedis6(side.format)) refused.delete('PEXPIRETIME'); // PTTL takes its place
  return {
    name: describeLocation(side.location),
    server: side.format.name,
    isCluster: side.isCluster,
    primaries: await readStatuses(side),
    keys: await totalKeys(side),
    refused,
    writeError: errors.find(([name, text]) => name === 'SET' && NOT_WRITABLE.test(text))?.[1] ?? null,
  };
}

/** Returns the error text for each command that is not queued. Closing the connection discards the transaction. */
async function probe(side: Deployment, node: Address, probes: Probes): Promise<[name: string, text: string][]> {
  const connection = await side.connect(node);
  try {
    const multi = await connection.ask('MULTI');
    // Some other server might ignore the argument of FLUSHALL.
    const rows = Object.entries(probes).filter(([name]) => name !== 'FLUSHALL' || !(multi instanceof ReplyError));
    const replies = await Promise.all(rows.map(([, args]) => connection.ask(...args)));
    return [multi, ...replies].flatMap((reply, i) =>
      reply instanceof ReplyError ? [[rows[i - 1]?.[0] ?? 'MULTI', withoutArguments(reply)]] : [],
    );
  } finally {
    connection.close();
  }
}

/** A node redirects a key of another slot before it checks its role and its memory. */
function unusedKeyOf(side: Deployment, node: Address): string {
  const prefix = randomName(side);
  for (let i = 0; i < 200_000; i++)
    if (side.ownerOf(slotOf(Buffer.from(`${prefix}:${i}`))) === node) return `${prefix}:${i}`;
  return prefix; // the node only imports slots
}

function randomName({ host }: Deployment): string {
  return `${INVALID}:${Math.floor(host.random() * 2 ** 52).toString(36)}`;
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
