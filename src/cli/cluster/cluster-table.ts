/**
 * Formats the node table that `up` and `status` print. Primaries are sorted by slot, each followed by its replicas.
 * Unreachable nodes come last.
 */
import type { Member } from '../../tools/cluster-directory.js';
import { LOCALHOST } from '../../tools/ports.js';
import { formatRanges } from '../../tools/plan.js';
import type { NodeLine } from '../../tools/topology.js';
import type { Cell, Terminal } from '../terminal.js';

/** A row of the table. `line` is null if the node is unreachable. */
export interface NodeRow {
  readonly member: Member;
  readonly pid: number | null;
  readonly line: NodeLine | null;
  /** The node ID from the node's nodes.conf, used to identify the node when it is unreachable. */
  readonly id?: string | null;
}

const HEADER = ['node', 'address', 'role', 'slots', 'id', 'pid'];
/** How many characters of a node ID to show. This is enough to search for the node in a log. */
const SHORT_ID = 8;

export function clusterTable(terminal: Terminal, nodes: readonly NodeRow[]): string {
  return terminal.table(
    HEADER,
    sortByShard(nodes).map((node) => rowOf(node, nodes)),
  );
}

function rowOf({ member, pid, line }: NodeRow, all: readonly NodeRow[]): Cell[] {
  const address = `${LOCALHOST}:${member.port}`;
  const process = pid === null ? '' : String(pid);
  if (line === null) return [member.name, address, { text: 'unreachable', style: 'red' }, '', '', process];
  const id = { text: line.id.slice(0, SHORT_ID), style: 'dim' } as const;
  if (line.role === 'primary') {
    return [member.name, address, { text: 'primary', style: 'green' }, formatRanges(line.slots), id, process];
  }
  return [member.name, address, `replica of ${nameOf(line.primaryId, all)}`, '', id, process];
}

export function nameOf(id: string | null, all: readonly NodeRow[]): string {
  return all.find((one) => (one.line?.id ?? one.id) === id)?.member.name ?? `${id?.slice(0, SHORT_ID)}`;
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
