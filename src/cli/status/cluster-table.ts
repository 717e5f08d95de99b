/**
 * Formats the node table that `up` and `status` print. Primaries are sorted by slot, each followed by its replicas.
 * Unreachable nodes come last.
 */
import { formatAddress } from '../../parsers/address.js';
import type { SurveyedNode } from '../../admin/survey.js';
import { formatRanges } from '../../slots/role-plan.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { formatBytes } from '../../terminal/byte-size.js';
import type { Cell, Terminal } from '../../terminal/terminal.js';
import type { NodeProfile } from '../../deploy/directory/own-like.js';

/** A row of the table. `line` is null if the node is unreachable. */
export type NodeRow = Pick<SurveyedNode, 'member' | 'pid' | 'line'> &
  Partial<Pick<SurveyedNode, 'id' | 'host' | 'usage'>> & {
    readonly hasLeft?: boolean;
    readonly isPaused?: boolean;
    /** Set only if the nodes of a data directory differ in it. */
    readonly profile?: NodeProfile;
  };

/** How many characters of a node ID to show. This is enough to search for the node in a log. */
const SHORT_ID = 8;

type Column = readonly [title: string, cellOf: (node: NodeRow, all: readonly NodeRow[]) => Cell];

// biome-ignore format: a table
const COLUMNS: readonly Column[] = [
  ['node',    (node) => (isLocalNode(node) ? node.member.name : '')],
  ['address', addressOf],
  ['role',    roleOf],
  ['profile', ({ profile }) => (profile ? [profile.compat, ...profile.modules].join('+') : '')],
  ['slots',   ({ line }) => formatRanges(line?.slots ?? [])],
  ['keys',    ({ usage }) => (usage ? String(usage.keys ?? '?') : '')],
  ['memory',  ({ usage }) => (usage ? (usage.memoryBytes === null ? '?' : formatBytes(usage.memoryBytes)) : '')],
  ['lag',     lagOf],
  ['id',      ({ line }) => (line ? { text: line.id.slice(0, SHORT_ID), style: 'dim' } : '')],
  ['pid',     ({ pid }) => (pid === null ? '' : String(pid))],
];

/** Formats the table, without the columns that are empty in every row. */
export function clusterTable(terminal: Terminal, nodes: readonly NodeRow[]): string {
  const columns = COLUMNS.filter(([, cellOf]) => nodes.some((node) => cellOf(node, nodes) !== ''));
  return terminal.table(
    columns.map(([title]) => title),
    sortByShard(nodes).map((node) => columns.map(([, cellOf]) => cellOf(node, nodes))),
  );
}

/** True for a node of a data directory. The name of any other node is its address. */
export function isLocalNode(node: NodeRow): boolean {
  return node.member.name !== addressOf(node);
}

function addressOf({ host = LOCALHOST, member }: NodeRow): string {
  return formatAddress({ host, port: member.port });
}

function roleOf({ line, member, hasLeft, isPaused }: NodeRow, all: readonly NodeRow[]): Cell {
  if (isPaused) return { text: 'paused', style: 'yellow' };
  if (member.isSentinel) return 'sentinel';
  if (hasLeft) return { text: 'not in the cluster', style: 'yellow' };
  if (line === null) return { text: 'unreachable', style: 'red' };
  return line.role === 'primary' ? { text: 'primary', style: 'green' } : `replica of ${nameOf(line.primaryId, all)}`;
}

function lagOf({ line, usage }: NodeRow): Cell {
  if (!usage || line?.role !== 'replica') return '';
  if (usage.isLagUnknown) return '?';
  return usage.lagBytes === null ? { text: 'link down', style: 'yellow' } : formatBytes(usage.lagBytes);
}

export function nameOf(id: string | null, all: readonly NodeRow[]): string {
  return (
    all.find((one) => (one.line?.id ?? one.id) === id)?.member.name ??
    (id?.includes(':') ? id : `${id?.slice(0, SHORT_ID)}`)
  );
}

/** Sorts primaries by slot, each followed by its replicas. All other nodes come last. */
function sortByShard(nodes: readonly NodeRow[]): NodeRow[] {
  const primaries = nodes.filter(({ line }) => line?.role === 'primary').sort((a, b) => firstSlot(a) - firstSlot(b));
  const shards = primaries.flatMap((primary) => [
    primary,
    ...nodes.filter(({ line }) => line?.role === 'replica' && line.primaryId === primary.line?.id),
  ]);
  return [...shards, ...nodes.filter((node) => !shards.includes(node))];
}

function firstSlot({ line }: NodeRow): number {
  return line?.slots[0]?.from ?? Number.MAX_SAFE_INTEGER;
}
