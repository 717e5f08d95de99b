/**
 * Turns the facts of the read-only first phase into a plan, or into the reason why the copy must not start. Nothing is
 * written, flushed or paused without a plan.
 */
import { decideFence, describeFenceRefusal, type FenceNode } from './fence.js';
import type { NodeStatus } from './lineage.js';

/** The start of the temporary name under which a large value is built in the target. */
export const STAGED_PREFIX = 'sextet-copy-in-progress:';
/** The entry of `refused` for an ACL whose key patterns exclude those names. */
export const STAGING = `the keys ${STAGED_PREFIX}*`;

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

export interface TargetFacts extends SideFacts {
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
  readonly canRestore: boolean;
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
    (typeof source === 'string' ? null : refuseSource(request, reads, source, facts)) ?? refuseTarget(request, target);
  if (refusal !== null) return refusal;
  return {
    ok: true,
    reads,
    canRestore: !target.refused.has('RESTORE'),
    steps: stepsOf(request, reads, facts),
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
        'primary and its replica. A copy would overwrite newer writes.',
    );
  const stale = source.primaries.find(({ isStale }) => isStale);
  if (stale !== undefined && (follows || reads === 'psync')) return refuse('stale-source', describeStale(stale), true);
  const mirrors = follows && !request.passesCommands;
  const missing = firstRefused('source', source, [
    [reads === 'scan' || mode === 'cutover', 'SCAN'],
    [reads === 'scan' || mirrors, 'DUMP', 'PEXPIRETIME', 'MULTI'],
    [(reads === 'scan' || mirrors) && request.filtersTypes, 'TYPE'],
    [mirrors, 'EXISTS'],
    [follows && reads === 'scan', 'PSUBSCRIBE'],
  ]);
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

function refuseTarget(request: CopyRequest, target: TargetFacts): Refusal | null {
  const { mode, flushesTarget, filtersTypes, passesCommands } = request;
  const mirrors = mode !== 'once' && !passesCommands;
  const missing = firstRefused('target', target, [
    [true, 'SET'],
    // Without RESTORE some values cannot be written, which must not come out after the flush.
    [flushesTarget, 'FLUSHALL', 'RESTORE'],
    [mirrors || target.refused.has('RESTORE'), 'UNLINK', 'EXISTS', 'MULTI'],
    [flushesTarget || target.refused.has('RESTORE'), STAGING],
    [passesCommands, 'MULTI'],
    [mirrors, 'SCAN'],
    [mirrors && filtersTypes, 'TYPE'],
    [mode === 'cutover', 'DUMP', 'PEXPIRETIME'],
  ]);
  const { writeError } = target;
  if (missing !== null || writeError === null || (flushesTarget && writeError.startsWith('OOM'))) return missing;
  return refuse(
    'not-writable',
    `The target ${target.name} accepts no writes: ${writeError}`,
    /^READONLY/.test(writeError),
  );
}

function firstRefused(
  side: string,
  { name, refused }: SideFacts,
  needs: readonly (readonly [isNeeded: boolean, ...commands: string[]])[],
): Refusal | null {
  const command = needs
    .flatMap(([isNeeded, ...commands]) => (isNeeded ? commands : []))
    .find((one) => refused.has(one));
  if (command === undefined) return null;
  return refuse('command', `This copy needs ${command}, which the ${side} ${name} refuses: ${refused.get(command)}`);
}

function describeSide({ name, server, isCluster, primaries, keys }: SideFacts): string {
  const shape = isCluster ? `cluster with ${primaries.length} ${primaries.length === 1 ? 'primary' : 'primaries'}` : '';
  return `${name} (${[server, shape, `${keys} ${keys === 1 ? 'key' : 'keys'}`].filter(Boolean).join(', ')})`;
}

const ON_EXISTING = { error: 'an error', replace: 'overwritten', skip: 'left as it is' };

function stepsOf(request: CopyRequest, reads: Plan['reads'], { source, target }: Facts): string[] {
  const { mode, existing, flushesTarget } = request;
  const method = reads === 'psync' ? 'as a snapshot, with PSYNC' : 'with SCAN and DUMP';
  const paused = typeof source === 'string' ? '' : source.fence.map(({ address }) => address).join(', ');
  return applicable([
    [true, typeof source === 'string' ? `Read ${source}.` : `Read ${describeSide(source)} ${method}.`],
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
      `The target's user may not write ${STAGING}. The copy fails at a value that is above 4 MB or must be converted.`,
    ],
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
