/**
 * Computes a node's CLUSTER EXPLAIN reply as plain data.
 *
 *   Question ──▶ explainSubject, on the node's own clocks ──▶ maps become lists of facts, IDs become names
 *
 * It reads the node's state directly instead of sending a command. A question therefore does not change the run, and it
 * works on a paused node too.
 */
import type { ExplainSubject, ExplainValue } from '../../gossip/operator/explain.js';
import type { Membership } from '../../node/cluster/membership.js';
import type { Machine } from '../simulation/machine.js';
import type { Answer, Fact, Question } from './terms.js';

/** The reason codes that can appear in a reply, by subject. */
export type { Reasons } from '../../gossip/operator/explain.js';

type NameOf = (id: string) => string;

/** Returns null if the node is down or does not know the node in question. */
export function answerTo(machine: Machine, question: Question, nameOf: NameOf): Answer | null {
  const membership = machine.node?.membership ?? null;
  const subject = membership && subjectOf(membership, question, nameOf);
  if (membership === null || subject === null) return null;
  const told = membership.cluster.explainSubject(subject, membership.clocks);
  return told instanceof Map ? { question, facts: factsOf(told, nameOf) } : null;
}

function subjectOf({ cluster }: Membership, question: Question, nameOf: NameOf): ExplainSubject | null {
  if (question.about === 'cluster') return { kind: 'cluster' };
  if (question.about === 'slot') return { kind: 'slot', slot: question.slot };
  const other = cluster.facts.table.all().find(({ id }) => nameOf(id) === question.other);
  return other === undefined ? null : { kind: 'node', id: other.id };
}

function factsOf(told: ReadonlyMap<string, ExplainValue>, nameOf: NameOf): Fact[] {
  return [...told].map(([name, value]) => ({ name, value: plain(value, nameOf) }));
}

/** A nested map becomes a list with one element. */
function plain(told: ExplainValue, nameOf: NameOf): Fact['value'] {
  if (told === null || typeof told === 'number') return told;
  if (typeof told === 'string') return readable(told, nameOf);
  if (told instanceof Map) return [factsOf(told, nameOf)];
  const maps = told.filter((item) => item instanceof Map);
  if (maps.length > 0) return maps.map((map) => factsOf(map, nameOf));
  return told.map((item) => readable(String(item), nameOf));
}

/** Replaces node IDs, including those inside sentences. */
function readable(text: string, nameOf: NameOf): string {
  return text.replace(/\b[0-9a-f]{40}\b/g, (id) => nameOf(id));
}
