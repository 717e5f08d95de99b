/**
 * Asks the remaining nodes what happens to the slots of a node that has exited.
 *
 *    replica ────────────────────▶ no change
 *    primary with a replica ─────▶ wait for the election ─▶ the new owner
 *    primary without a replica ──▶ the slots are not served
 */
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { Connection, type Login } from '../../client/connection.js';
import type { Member } from '../directory/cluster-directory.js';
import { formatRanges } from '../../slots/role-plan.js';
import { parseView, type View } from '../../parsers/topology.js';
import { until } from '../../system/wait.js';
import { addressOfMember } from '../directory/moved-nodes.js';

export type FailoverOutcome =
  | { readonly kind: 'was-replica'; readonly primary: Member | null }
  | { readonly kind: 'taken-over'; readonly by: Member; readonly slots: string }
  | { readonly kind: 'no-replica'; readonly slots: string };

/** Polling for the result of a failover. The timeout covers a typical node timeout plus an election. */
const POLLING = { everyMs: 250, atMostMs: 60_000 };
const REPLY_TIMEOUT_MS = 1_000;

/**
 * Determines what happened to the slots of the `exited` node. The `left` callback returns the nodes that are still
 * running. Resolves to null if there is nothing to report or no node responds.
 */
export async function failoverOutcomeOf(
  exited: Member,
  left: () => readonly Member[],
  login: Login | null,
): Promise<FailoverOutcome | null> {
  const before = await viewOf(left(), login);
  const other = before && lineAt(before, exited.port);
  if (!before || !other) return null;
  const all = left();
  if (other.role === 'replica') {
    const primaryPort = before.lines.get(other.primaryId ?? '')?.port;
    return { kind: 'was-replica', primary: all.find(({ port }) => port === primaryPort) ?? null };
  }
  const [first] = other.slots;
  if (!first) return null;
  const slots = formatRanges(other.slots);
  const candidates = [...before.lines.values()].filter(
    ({ primaryId, flags }) => primaryId === other.id && !isFailed(flags),
  );
  if (candidates.length === 0) return { kind: 'no-replica', slots };
  const outcome = await until(async () => {
    // all nodes have stopped, or the exited node was restarted
    if (left().length === 0 || left().some(({ name }) => name === exited.name)) return 'settled';
    const view = await viewOf(left(), login);
    const owner = [...(view?.lines.values() ?? [])].find((line) => owns(line, first.from));
    const by = all.find(({ port }) => port === owner?.port);
    return by && owner?.id !== other.id ? ({ kind: 'taken-over', by, slots } as const) : null;
  }, POLLING);
  return outcome === 'settled' ? null : outcome;
}

function lineAt(view: View, port: number): NodeLine | undefined {
  return [...view.lines.values()].find((line) => line.port === port);
}

function isFailed(flags: readonly string[]): boolean {
  return flags.includes('fail') || flags.includes('fail?');
}

function owns({ slots }: NodeLine, slot: number): boolean {
  return slots.some(({ from, to }) => from <= slot && slot <= to);
}

/** Returns the parsed CLUSTER NODES output of the first node that responds. */
async function viewOf(members: readonly Member[], login: Login | null): Promise<View | null> {
  for (const member of members) {
    const options = { silenceMs: REPLY_TIMEOUT_MS, connectTimeoutMs: REPLY_TIMEOUT_MS };
    const connection = await Connection.open(addressOfMember(member), login, options).catch(() => null);
    const text = await connection?.text('CLUSTER', 'NODES').catch(() => null);
    connection?.close();
    if (text) return parseView(text);
  }
  return null;
}
