/**
 * The table of a cluster, the same wherever one is shown: the primaries in the order of their slots, each followed by
 * its replicas, and at the end the nodes that do not answer.
 */
import type { Member } from '../tools/folder.js';
import { LOCALHOST } from '../tools/ports.js';
import { formatRanges } from '../tools/plan.js';
import type { NodeLine } from '../tools/topology.js';
import type { Cell, Terminal } from './terminal.js';

/** A row of the table: `line` is null for a node that does not answer. */
export interface Shown {
  readonly member: Member;
  readonly pid: number | null;
  readonly line: NodeLine | null;
  /** The id in its folder, for a node that does not answer. */
  readonly id?: string | null;
}

const HEAD = ['node', 'address', 'role', 'slots', 'id', 'pid'];
/** Enough of an id to find it in a log. */
const SHORT_ID = 8;

export function clusterTable(terminal: Terminal, nodes: readonly Shown[]): string {
  return terminal.table(
    HEAD,
    inFamilies(nodes).map((node) => rowOf(node, nodes)),
  );
}

function rowOf({ member, pid, line }: Shown, all: readonly Shown[]): Cell[] {
  const address = `${LOCALHOST}:${member.port}`;
  const process = pid === null ? '' : String(pid);
  if (line === null) return [member.name, address, { text: 'does not answer', style: 'red' }, '', '', process];
  const id = { text: line.id.slice(0, SHORT_ID), style: 'dim' } as const;
  if (line.role === 'primary') {
    return [member.name, address, { text: 'primary', style: 'green' }, formatRanges(line.slots), id, process];
  }
  return [member.name, address, `replica of ${nameOf(line.primaryId, all)}`, '', id, process];
}

export function nameOf(id: string | null, all: readonly Shown[]): string {
  return all.find((one) => (one.line?.id ?? one.id) === id)?.member.name ?? `${id?.slice(0, SHORT_ID)}`;
}

/** Nodes in the order of their slots, each primary followed by its replicas, and then all that belong to none. */
function inFamilies(nodes: readonly Shown[]): Shown[] {
  const primaries = nodes.filter(({ line }) => line?.role === 'primary').sort((a, b) => firstSlot(a) - firstSlot(b));
  const families = primaries.flatMap((primary) => [
    primary,
    ...nodes.filter(({ line }) => line?.role === 'replica' && line.primaryId === primary.line?.id),
  ]);
  return [...families, ...nodes.filter((node) => !families.includes(node))];
}

function firstSlot({ line }: Shown): number {
  return line?.slots[0]?.from ?? Number.MAX_SAFE_INTEGER;
}
