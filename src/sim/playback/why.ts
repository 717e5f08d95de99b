/**
 * The answer of a node to a question: what CLUSTER EXPLAIN says there, as plain facts.
 *
 *   Question ──▶ explainSubject, at the node's own time ──▶ maps become lists of facts, ids become names
 *
 * The node is read, not asked: no request is sent and no turn begins, so the run is the same without the question. That
 * is why a node that stands still has an answer, too: the one that it would give.
 */
import type { ExplainSubject, ExplainValue } from '../../gossip/operator/explain.js';
import type { Membership } from '../../node/cluster/membership.js';
import type { Machine } from '../simulation/machine.js';
import type { Answer, Fact, Question } from './terms.js';

/** The reasons that stand in the facts, by what they are given for. */
export type { Reasons } from '../../gossip/operator/explain.js';

type NameOf = (id: string) => string;

/** Answers for a machine; null where no node runs, or where it does not know the one that is asked about. */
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

/** A map within a map is a list of one. */
function plain(told: ExplainValue, nameOf: NameOf): Fact['value'] {
  if (told === null || typeof told === 'number') return told;
  if (typeof told === 'string') return readable(told, nameOf);
  if (told instanceof Map) return [factsOf(told, nameOf)];
  const maps = told.filter((item) => item instanceof Map);
  if (maps.length > 0) return maps.map((map) => factsOf(map, nameOf));
  return told.map((item) => readable(String(item), nameOf));
}

/** Ids stand alone, and inside of sentences. */
function readable(text: string, nameOf: NameOf): string {
  return text.replace(/\b[0-9a-f]{40}\b/g, (id) => nameOf(id));
}
