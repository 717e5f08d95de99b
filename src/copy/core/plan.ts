/**
 * Turns the facts of the read-only first phase into a plan, or into the reason why the copy must not start. Nothing is
 * written, flushed or paused without a plan.
 */
import { firstMissing, type RunTraits, SOURCE_COMMANDS, STAGING, TARGET_COMMANDS } from './commands.js';
import { decideFence, describeFenceRefusal, type FenceNode } from './fence.js';
import type { NodeStatus } from './lineage.js';

/** The default of `proto-max-bulk-len`. */
export const DEFAULT_BULK_BYTES = 512 << 20;

export interface CopyRequest {
  readonly mode: 'once' | 'follow' | 'cutover';
  readonly existing: 'error' | 'replace' | 'skip';
  readonly usesScan: boolean;
  readonly flushesTarget: boolean;
  readonly filtersTypes: boolean;
  /** True if commands are passed on as in redis-shake, so that the two sides are never compared. */
  readonly passesCommands: boolean;
  /** True if no key is read and written under one name in one database, as with `--db 0:1`. */
  readonly isDisjoint: boolean;
}

export interface SideFacts {
  /** For messages: the addresses, and the release. */
  readonly name: string;
  readonly server: string;
  readonly isCluster: boolean;
  readonly primaries: readonly NodeStatus[];
  readonly keys: number;
  /** The error for each probed command that some primary lacks or denies. */
  readonly refused: ReadonlyMap<string, string>;
}

export interface SourceFacts extends SideFacts {
  /** Whether `notify-keyspace-events` is sufficient everywhere, or null if CONFIG is refused. */
  readonly hasEvents: boolean | null;
  readonly isWatched: boolean;
  /** For a cutover, and else empty. */
  readonly fence: readonly FenceNode[];
}

/** The longest argument of a request, and the longest string that APPEND can build. */
export interface SizeLimits {
  readonly argumentBytes: number;
  readonly stringBytes: number;
}

export interface TargetFacts extends SideFacts {
  /** Null if the target does not tell. */
  readonly limits: SizeLimits | null;
  /** True if the user may not write all keys. */
  readonly hasKeyPatterns: boolean;
  /** An error that any write gets at present, such as READONLY or OOM, or null. */
  readonly writeError: string | null;
}

export interface Facts {
  /** A string is the path of a file, which the caller reads in full before the first write. */
  readonly source: SourceFacts | string;
  readonly target: TargetFacts;
  /** Whether a message that is published at the target arrives at the source, or null if that cannot be tried. */
  readonly sharesChannels: boolean | null;
}

export interface Plan {
  readonly ok: true;
  readonly reads: 'file' | 'psync' | 'scan';
  /** The error for each command that the target refuses. */
  readonly refused: ReadonlyMap<string, string>;
  readonly limits: SizeLimits | null;
  /** True if the target's user may not write all keys. */
  readonly hasKeyPatterns: boolean;
  /** True if the flush must wait for a dry run without problems. */
  readonly needsDryRun: boolean;
  /** What will happen, in order. */
  readonly steps: readonly string[];
  /** What cannot be checked or promised. */
  readonly warnings: readonly string[];
}

export interface Refusal {
  readonly ok: false;
  readonly why: 'same-data' | 'command' | 'not-writable' | 'stale-source' | 'no-events' | 'no-fence';
  readonly message: string;
  /** True if the cause may pass by itself, as during a failover. */
  readonly isTransient: boolean;
}

export function decidePlan(request: CopyRequest, facts: Facts): Plan | Refusal {
  const { source, target } = facts;
  const reads =
    typeof source === 'string' ? 'file' : request.usesScan || source.refused.has('PSYNC') ? 'scan' : 'psync';
  const refusal =
    (typeof source === 'string' ? null : refuseSource(request, reads, source, facts)) ??
    refuseTarget(traitsOf(request, reads, target), target);
  if (refusal !== null) return refusal;
  const needsDryRun = request.flushesTarget && !request.passesCommands && target.keys > 0 && isRestricted(target);
  return {
    ok: true,
    reads,
    refused: target.refused,
    limits: target.limits,
    hasKeyPatterns: target.hasKeyPatterns,
    needsDryRun,
    steps: stepsOf(request, reads, facts, needsDryRun),
    warnings: warningsOf(request, reads, facts),
  };
}

function refuse(why: Refusal['why'], message: string, isTransient = false): Refusal {
  return { ok: false, why, message, isTransient };
}

/**
 * Two addresses have the same data if they lead to one process, to one replication history, or to one cluster, whose
 * nodes share their channels. The last test also sees through proxies.
 */
export function isSameData(source: SideFacts, { target, sharesChannels }: Facts): boolean {
  const idsOf = ({ primaries }: SideFacts): string[] =>
    primaries.flatMap(({ runId, replid }) => [runId, replid]).filter((id) => id !== '');
  return sharesChannels === true || idsOf(source).some((id) => idsOf(target).includes(id));
}

function refuseSource(request: CopyRequest, reads: Plan['reads'], source: SourceFacts, facts: Facts): Refusal | null {
  const { mode, isDisjoint, flushesTarget } = request;
  const follows = mode !== 'once';
  if (isSameData(source, facts) && (!isDisjoint || flushesTarget || mode === 'cutover'))
    return refuse(
      'same-data',
      `${source.name} and ${facts.target.name} have the same data: they are one server, nodes of one cluster, or a ` +
        'primary and its replica. ' +
        (isDisjoint && !flushesTarget
          ? 'A cutover would pause the target too.'
          : 'A copy would overwrite newer writes.'),
    );
  const stale = source.primaries.find(({ isStale }) => isStale);
  if (stale !== undefined && (follows || reads === 'psync')) return refuse('stale-source', describeStale(stale), true);
  const missing = refuseCommand('source', source, traitsOf(request, reads, facts.target));
  if (missing !== null) return missing;
  if (follows && reads === 'scan' && source.hasEvents === false) return refuse('no-events', NEEDS_EVENTS);
  const fence = decideFence(source.fence);
  return fence.holds ? null : refuse('no-fence', describeFenceRefusal(fence), fence.why === 'changing');
}

export const NEEDS_EVENTS =
  'Following without PSYNC needs keyspace notifications. Set notify-keyspace-events to EA at the source.';

export function describeStale({ address, replicaOf }: NodeStatus): string {
  return `The source ${address} is a replica that has lost its link to ${replicaOf}.`;
}

function refuseTarget(run: RunTraits, target: TargetFacts): Refusal | null {
  const { flushesTarget } = run;
  const missing = refuseCommand('target', target, run);
  const { writeError } = target;
  if (missing !== null || writeError === null || (flushesTarget && writeError.startsWith('OOM'))) return missing;
  return refuse(
    'not-writable',
    `The target ${target.name} accepts no writes: ${writeError}`,
    /^READONLY/.test(writeError),
  );
}

function traitsOf(request: CopyRequest, reads: Plan['reads'], target: TargetFacts): RunTraits {
  const { mode, passesCommands } = request;
  const follows = mode !== 'once';
  return {
    ...request,
    scans: reads === 'scan',
    follows,
    mirrors: follows && !passesCommands,
    cutsOver: mode === 'cutover',
    lacksRestore: target.refused.has('RESTORE'),
  };
}

/** Whether such a target can hold the source's data depends on that data, so only a dry run tells. */
function isRestricted({ refused, hasKeyPatterns, limits }: TargetFacts): boolean {
  const lacksItems = [...refused.keys()].some((name) => /^(SELECT|FUNCTION|\w+\.)/.test(name));
  return lacksItems || hasKeyPatterns || (limits?.argumentBytes ?? 0) < DEFAULT_BULK_BYTES;
}

function refuseCommand(side: 'source' | 'target', { name, refused }: SideFacts, run: RunTraits): Refusal | null {
  const command = firstMissing(side === 'source' ? SOURCE_COMMANDS : TARGET_COMMANDS, run, refused);
  if (command === undefined) return null;
  return refuse('command', `This copy needs ${command}, which the ${side} ${name} refuses: ${refused.get(command)}`);
}

function describeSide({ name, server, isCluster, primaries, keys }: SideFacts): string {
  const shape = isCluster ? `cluster with ${primaries.length} ${primaries.length === 1 ? 'primary' : 'primaries'}` : '';
  return `${name} (${[server, shape, `${keys} ${keys === 1 ? 'key' : 'keys'}`].filter(Boolean).join(', ')})`;
}

const ON_EXISTING = { error: 'an error', replace: 'overwritten', skip: 'left as it is' };

function stepsOf(
  request: CopyRequest,
  reads: Plan['reads'],
  { source, target }: Facts,
  needsDryRun: boolean,
): string[] {
  const { mode, existing, flushesTarget } = request;
  const method = reads === 'psync' ? 'as a snapshot, with PSYNC' : 'with SCAN and DUMP';
  const paused = typeof source === 'string' ? '' : source.fence.map(({ address }) => address).join(', ');
  return applicable([
    [true, typeof source === 'string' ? `Read ${source}.` : `Read ${describeSide(source)} ${method}.`],
    [needsDryRun, 'Check in a first pass that the restricted target accepts all of it.'],
    [flushesTarget, `Delete all keys of ${target.name} with FLUSHALL.`],
    [true, `Write to ${describeSide(target)}. A key that exists there is ${ON_EXISTING[existing]}.`],
    [mode === 'once', 'Check that the target has neither evicted nor lost keys.'],
    [mode !== 'once', `Follow ${reads === 'psync' ? 'the replication stream' : 'keyspace notifications'}.`],
    [mode === 'cutover', `Pause writes at ${paused}, and compare both sides.`],
  ]);
}

function warningsOf(request: CopyRequest, reads: Plan['reads'], facts: Facts): string[] {
  const { source, target } = facts;
  const evicting = target.primaries.find(({ canEvict }) => canEvict);
  const forTarget = applicable([
    [
      evicting !== undefined,
      `The target ${evicting?.address} evicts keys at its memory limit. If it does, the copy fails.`,
    ],
    [
      target.primaries.some(({ evictedKeys }) => evictedKeys === undefined),
      'The target does not report evicted_keys, so evictions cannot be noticed. Check the result with "compare".',
    ],
    [
      target.primaries.some(({ replid }) => replid === ''),
      'The target does not report its replication state, so a failover that loses keys cannot be noticed.',
    ],
    [
      target.refused.has('RESTORE'),
      'The target refuses RESTORE. Values are built with commands, which is slow and excludes streams and module values.',
    ],
    [
      target.refused.has(STAGING),
      `The target's user may not write ${STAGING}. A value that is above 4 MB or must be converted is not copied.`,
    ],
    [target.limits === null, 'The target does not tell its proto-max-bulk-len. A larger value would end the copy.'],
  ]);
  return typeof source === 'string' ? forTarget : [...warningsOfSource(request, reads, source, facts), ...forTarget];
}

function warningsOfSource(request: CopyRequest, reads: Plan['reads'], source: SourceFacts, facts: Facts): string[] {
  const follows = request.mode !== 'once';
  const stale = source.primaries.find(({ isStale }) => isStale);
  const isHidden = [source, facts.target].some(({ primaries }) => primaries.some(({ replid }) => replid === ''));
  return applicable([
    [
      !request.usesScan && reads === 'scan',
      `${source.name} refused PSYNC: ${source.refused.get('PSYNC')?.replace(/\.$/, '')}. Reading with SCAN instead.`,
    ],
    [stale !== undefined, `${stale && describeStale(stale)} Its data may be out of date.`],
    [
      isHidden && facts.sharesChannels === null,
      'A proxy hides the servers and pub/sub is refused, so it cannot be checked that the two sides are distinct.',
    ],
    [
      follows && reads === 'scan',
      'Flushes, SWAPDB, function libraries, consumer groups and module values other than JSON change without ' +
        `keyspace events. They are ${request.passesCommands ? 'reported, but not copied' : 'found by scanning, later'}.`,
    ],
    [
      follows && reads === 'scan' && source.hasEvents === null,
      'CONFIG is refused, so notify-keyspace-events cannot be checked. It must be EA. The copy stops if it finds a ' +
        'change without an event.',
    ],
    [
      follows && reads === 'psync' && source.isWatched,
      'Sentinels will list this copy as a replica with port 0 that is down. SENTINEL RESET removes it afterwards.',
    ],
    [request.mode === 'cutover' && source.isWatched, 'Sentinels will report the source as down while it is paused.'],
  ]);
}

function applicable(rows: readonly (readonly [applies: boolean, text: string])[]): string[] {
  return rows.filter(([applies]) => applies).map(([, text]) => text);
}
