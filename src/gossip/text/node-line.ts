/**
 * Formats a node as one line, for nodes.conf, CLUSTER NODES and CLUSTER REPLICAS.
 *
 *    07c3… 127.0.0.1:7000@17000,alpha myself,master - 0 1700000000000 3 connected 0-5460 5462 [5461->-e9d1…]
 *    │     │         │    │     │     │             │ │ │             │ │         │           └ migrating
 *    id    ip        port bus   name  flags   primary ping pong   epoch link      slots
 */

import type { NodeId, SavedNode } from '../node-table.js';
import { FLAG } from '../bus/packet-layout.js';
import type { SlotMove } from '../../slots/slot-moves.js';
import type { SlotRange } from '../../slots/slot-set.js';
import { formatRanges } from '../../slots/slot-set.js';

export interface NodeLine {
  readonly id: NodeId;
  readonly ip: string;
  readonly port: number; // the TLS or plaintext port, to match the client's connection
  readonly busPort: number;
  readonly hostname: string;
  /** A bitmask of FLAG values. */
  readonly flags: number;
  readonly primaryId: NodeId | null;
  readonly pingSentMs: number; // wall time; 0 = no ping is pending
  readonly pongReceivedMs: number;
  readonly configEpoch: number;
  readonly connected: boolean;
  readonly slots: readonly SlotRange[];
}

/** Redis' flag names, in the order in which Redis prints them. */
// biome-ignore format: a table
export const FLAG_NAMES = [
  ['myself',     FLAG.myself],
  ['master',     FLAG.primary],
  ['slave',      FLAG.replica],
  ['fail?',      FLAG.suspected],
  ['fail',       FLAG.failed],
  ['handshake',  FLAG.handshake],
  ['noaddr',     FLAG.noAddress],
  ['nofailover', FLAG.noFailover],
] as const satisfies readonly (readonly [string, number])[];

export const NO_FLAGS = 'noflags';

/**
 * Caches the text for each combination of flags. Only a few combinations occur, and nodes.conf is rewritten for every
 * migrated slot.
 */
const knownFlags = new Map<number, string>();

function formatFlags(flags: number): string {
  const known = knownFlags.get(flags);
  if (known !== undefined) return known;
  const names = FLAG_NAMES.filter(([, bit]) => flags & bit).map(([name]) => name);
  const text = names.length === 0 ? NO_FLAGS : names.join(',');
  knownFlags.set(flags, text);
  return text;
}

/** Formats a node's line, without the newline. Only the `myself` line lists migrating and importing slots. */
export function formatNodeLine(
  node: NodeLine,
  migrating: readonly SlotMove<NodeId>[],
  importing: readonly SlotMove<NodeId>[],
): string {
  const { id, ip, port, busPort, primaryId, pingSentMs, pongReceivedMs, configEpoch } = node;
  const name = node.hostname === '' ? '' : `,${node.hostname}`;
  const who = `${id} ${ip}:${port}@${busPort}${name} ${formatFlags(node.flags)} ${primaryId ?? '-'}`;
  const link = node.connected ? 'connected' : 'disconnected';
  const slots = node.slots.length === 0 ? '' : ` ${formatRanges(node.slots)}`;
  const moves = migrating.length + importing.length === 0 ? '' : ` ${formatMoves(migrating, importing).join(' ')}`;
  return `${who} ${pingSentMs} ${pongReceivedMs} ${configEpoch} ${link}${slots}${moves}`;
}

/**
 * Formats the migrating and importing slots in slot order. As in Redis, a slot that is in both lists is shown only as
 * migrating.
 */
function formatMoves(migrating: readonly SlotMove<NodeId>[], importing: readonly SlotMove<NodeId>[]): string[] {
  const bySlot = new Map(importing.map((move) => [move.slot, `[${move.slot}-<-${move.with}]`]));
  for (const move of migrating) bySlot.set(move.slot, `[${move.slot}->-${move.with}]`);
  return [...bySlot].sort(([a], [b]) => a - b).map(([, text]) => text);
}

/** Returns a saved node's flags as a bitmask. Only the flags listed in FLAG_NAMES are included. */
export function flagsOfNode(node: SavedNode & { inHandshake?: boolean }): number {
  return (
    (node.myself ? FLAG.myself : 0) |
    (node.role === 'primary' ? FLAG.primary : 0) |
    (node.role === 'replica' ? FLAG.replica : 0) |
    (node.health === 'suspected' ? FLAG.suspected : 0) |
    (node.health === 'failed' ? FLAG.failed : 0) |
    (node.inHandshake ? FLAG.handshake : 0) |
    (node.noAddress ? FLAG.noAddress : 0) |
    (node.noFailover ? FLAG.noFailover : 0)
  );
}
