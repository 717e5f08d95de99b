/**
 * Asks the remaining nodes what happens to the slots of a node that has exited.
 *
 *
 *    replica ────────────────────▶ no change
 *    primary with a replica ─────▶ wait for the election ─▶ the new owner
 *    primary without a replica ──▶ the slots are not served
 */
import { Connection, type Login } from '../connection.js';
import type { Member } from '../folder.js';
import { LOCALHOST } from '../ports.js';
import { formatRanges } from '../plan.js';
import { type NodeLine, parseView, type View } from '../topology.js';
import { until, within } from '../wait.js';

export type Succession =
  | { readonly kind: 'was-replica'; readonly primary: Member | null }
  | { readonly kind: 'taken-over'; readonly by: Member; readonly slots: string }
  | { readonly kind: 'no-heir'; readonly slots: string };

/** Long enough for a typical node timeout plus an election. */
const PATIENCE = { everyMs: 250, atMostMs: 60_000 };
const ANSWER_MS = 1_000;

/**
 * `left` returns the nodes that are currently running. Resolves to null if there is nothing to report or no node
 * responds.
 */
export async function successionOf(
  dead: Member,
  left: () => readonly Member[],
  login: Login | null,
): Promise<Succession | null> {
  const before = await viewOf(left(), login);
  const his = before && lineAt(before, dead.port);
  if (!before || !his) return null;
  const all = left();
  if (his.role === 'replica') {
    const primaryPort = before.lines.get(his.primaryId ?? '')?.port;
    return { kind: 'was-replica', primary: all.find(({ port }) => port === primaryPort) ?? null };
  }
  const [first] = his.slots;
  if (!first) return null;
  const slots = formatRanges(his.slots);
  const heirs = [...before.lines.values()].filter(({ primaryId, flags }) => primaryId === his.id && !isFailed(flags));
  if (heirs.length === 0) return { kind: 'no-heir', slots };
  const outcome = await until(async () => {
    if (left().length === 0 || left().some(({ name }) => name === dead.name)) return 'settled'; // restarted
    const view = await viewOf(left(), login);
    const owner = [...(view?.lines.values() ?? [])].find((line) => owns(line, first.from));
    const by = all.find(({ port }) => port === owner?.port);
    return by && owner?.id !== his.id ? ({ kind: 'taken-over', by, slots } as const) : null;
  }, PATIENCE);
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

/** Returns the view of the first member that responds. */
async function viewOf(members: readonly Member[], login: Login | null): Promise<View | null> {
  for (const { port } of members) {
    const connection = await Connection.open({ host: LOCALHOST, port }, login).catch(() => null);
    const text =
      connection &&
      (await within(
        ANSWER_MS,
        connection.text('CLUSTER', 'NODES').catch(() => null),
      ));
    connection?.close();
    if (text) return parseView(text);
  }
  return null;
}
