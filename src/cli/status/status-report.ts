/** The result of `sextet status`, and its text and JSON forms. */
import { stateOf, type Survey } from '../../admin/survey.js';
import { SLOT_COUNT } from '../../slots/role-plan.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { firstFew, orNull } from '../../system/user-error.js';
import type { LocalProxy } from '../proxy/local.js';
import { type SentinelRow, sentinelTable } from '../sentinel/status.js';
import type { Terminal } from '../../terminal/terminal.js';
import { clusterTable, isLocalNode, nameOf, type NodeRow } from './cluster-table.js';
import { describeRest, type RestStatus } from '../up/local-rest.js';
import { describeInForce, describeUnapplied, type Drift } from '../deployment/drift.js';
import { formatAddress } from '../../parsers/address.js';
import type { ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { addressOfMember, beforeMove, hasMoved } from '../../deploy/directory/moved-nodes.js';
import { profileOf } from '../../deploy/directory/own-like.js';
import { printable } from '../../terminal/key-text.js';

export interface Status {
  /** The data directory or the address that was queried. */
  readonly dir: string;
  readonly state: 'ok' | 'degraded' | 'down';
  readonly isStandalone?: boolean;
  /** True if the nodes have outlived their directory. Only their processes are known. */
  readonly isRemoved?: boolean;
  readonly slotsCovered: number;
  readonly isClusterDown?: boolean;
  /** A description of each problem. Empty if the cluster is healthy. */
  readonly problems: readonly string[];
  readonly lacksOnlyLinks?: boolean;
  readonly nodes: readonly NodeRow[];
  readonly sentinels?: readonly SentinelRow[];
  readonly proxy?: LocalProxy;
  readonly rest?: RestStatus;
  readonly drift?: Drift;
  /** The injected faults that are in force, other than pauses. */
  readonly faults?: readonly string[];
  /** Advice that only the text form shows. */
  readonly notes?: readonly string[];
}

export function withProxy(status: Status, proxy: LocalProxy | null): Status {
  if (proxy === null) return status;
  if (proxy.running || status.state === 'down') return { ...status, proxy };
  const problems = [`the proxy on port ${proxy.port} is not running`, ...status.problems];
  return { ...status, proxy, state: 'degraded', problems };
}

/** Nodes that are down get the edits with their next start, so only running ones have a problem. */
export function withDrift(status: Status, drift: Drift, upCommand: string): Status {
  const [unapplied, inForce] = [describeUnapplied(drift), describeInForce(drift)];
  const notes = inForce === null ? {} : { notes: [...(status.notes ?? []), `The ${inForce}.`] };
  if (unapplied === null || status.state === 'down') return { ...status, ...notes, drift };
  const problems = [`${unapplied}. Run "${upCommand}" to apply that.`, ...status.problems];
  return { ...status, ...notes, drift, state: 'degraded', problems };
}

/** Adds what `sextet node restart` has changed: the addresses that nodes have left, and profiles that differ. */
export function withNodeChanges(status: Status, dir: ClusterDirectory): Status {
  const configs = status.nodes.map((node) => (isLocalNode(node) ? orNull(() => dir.configOf(node.member)) : null));
  const profiles = configs.map((config) => (config === null ? null : profileOf(config)));
  const areMixed = new Set(profiles.flatMap((profile) => (profile ? JSON.stringify(profile) : []))).size > 1;
  const nodes = status.nodes.map((node, i) => (areMixed && profiles[i] ? { ...node, profile: profiles[i] } : node));
  const moves = nodes
    .filter(({ member }) => hasMoved(member))
    .map(({ member }) => {
      const home = formatAddress(addressOfMember(beforeMove(member)));
      return `${member.name} has moved from ${home}, and returns there after "down" and "up".`;
    });
  return { ...status, nodes, ...(moves.length > 0 && { notes: [...(status.notes ?? []), ...moves] }) };
}

/** The faults come first, because they may be the cause of every other problem. */
export function withFaults(status: Status, faults: readonly string[], healCommand: string): Status {
  if (faults.length === 0) return status;
  const lines = faults.map((line) => `\n    ${printable(line)}`).join('');
  const problems = [`Faults are in force, until "${healCommand}":${lines}`, ...status.problems];
  return { ...status, faults, problems, lacksOnlyLinks: false, state: status.state === 'down' ? 'down' : 'degraded' };
}

export function statusOf(dir: string, survey: Survey): Status {
  const {
    nodes,
    left = [],
    problems,
    lacksOnlyLinks = false,
    slotsCovered,
    isClusterDown = false,
    isStandalone,
  } = survey;
  const state = stateOf(survey);
  const others = left.map(({ member, pid, id }) => ({ member, pid, id, line: null, hasLeft: true }));
  return {
    dir,
    state,
    isStandalone,
    slotsCovered,
    isClusterDown,
    problems,
    lacksOnlyLinks,
    nodes: [...nodes, ...others],
  };
}

export function headlineOf({ dir, state, slotsCovered, isClusterDown, isStandalone, sentinels }: Status): string {
  if (sentinels) return `${dir}: ${state}, monitored by sentinels`;
  if (isClusterDown) return `${dir}: ${state}, every primary reports that the cluster is down`;
  return `${dir}: ${state}, ${isStandalone ? 'standalone' : `${slotsCovered} of ${SLOT_COUNT} slots are served`}`;
}

/** `upCommand` is the shell command that restarts the nodes, or null if they are not in a data directory. */
export function statusText(status: Status, terminal: Terminal, upCommand: string | null): string {
  if (status.isRemoved) return status.problems.join('\n');
  if (status.state === 'down') {
    if (upCommand === null || status.nodes.some(({ pid }) => pid !== null)) return status.problems.join('\n');
    return `The ${status.isStandalone ? 'server' : 'cluster'} in ${status.dir} is down. Run "${upCommand}" to restart it.`;
  }
  const isHealthy = status.state === 'ok';
  const mark = terminal.paint(isHealthy ? 'green' : 'yellow', '●');
  const parts = [`\n  ${mark} ${headlineOf(status)}\n`, clusterTable(terminal, status.nodes)];
  if (status.sentinels) parts.push(`\n${sentinelTable(terminal, status.sentinels)}`);
  const { proxy } = status;
  if (proxy?.running) parts.push(`\n  The proxy is running at ${proxy.host}:${proxy.port} (pid ${proxy.pid}).`);
  if (status.rest) parts.push(describeRest(status.rest));
  if (status.notes) parts.push(`\n  ${status.notes.join('\n  ')}`);
  if (!isHealthy) parts.push(`\n${firstFew(status.problems)}`);
  const hasStoppedSentinel = status.sentinels?.some(({ state }) => state === 'unreachable');
  const isStopped = (node: NodeRow) =>
    node.line === null && !node.hasLeft && !node.isPaused && isLocalNode(node) && !(status.faults && node.pid);
  if (upCommand !== null && (hasStoppedSentinel || status.nodes.some(isStopped)))
    parts.push(`\n  Run "${upCommand}" to restart the stopped nodes.`);
  else if (proxy?.running === false) parts.push(`\n  Run "${upCommand}" to restart the proxy.`);
  return parts.join('\n');
}

export function statusJson(
  { dir, state, isStandalone, isRemoved, slotsCovered, problems, nodes, sentinels, proxy, rest, drift, faults }: Status,
  isLocal: boolean,
): object {
  return {
    ...(isLocal ? { dir } : { address: dir }),
    mode: sentinels ? 'sentinel' : isStandalone ? 'standalone' : 'cluster',
    state,
    slotsCovered,
    problems,
    ...(faults && { faults }),
    ...drift,
    ...(sentinels && { sentinels }),
    ...(proxy && { proxy }),
    ...(rest && { rest }),
    nodes: nodes.map(({ member, host = LOCALHOST, pid, line, usage, hasLeft, isPaused, profile }) => ({
      name: member.name,
      host,
      port: member.port,
      pid,
      running: hasLeft || isRemoved ? pid !== null : line !== null,
      ...(hasLeft && { inCluster: false }),
      ...(isPaused && { paused: true }),
      ...(hasMoved(member) && { movedFrom: addressOfMember(beforeMove(member)) }),
      ...profile,
      id: line?.id ?? null,
      role: line?.role ?? null,
      primary: line?.primaryId ? nameOf(line.primaryId, nodes) : null,
      slots: line?.slots.map(({ from, to }) => [from, to]) ?? [],
      keys: usage?.keys ?? null,
      memoryBytes: usage?.memoryBytes ?? null,
      lagBytes: usage?.lagBytes ?? null,
    })),
  };
}
