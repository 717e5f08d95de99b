/**
 * Computes a node's CLUSTER EXPLAIN reply as plain data. Maps in the reply become lists of name-value pairs, and node
 * IDs become node names.
 *
 * The reply is computed directly from the node's state and clocks instead of by sending a command, so a query does not
 * change the run and also works on a paused node.
 */
import type { ExplainSubject, ExplainValue } from '../../gossip/operator/explain.js';
import type { Membership } from '../../node/cluster/membership.js';
import type { Machine } from '../../sim/simulation/machine.js';
import type { Answer, Fact, Question } from './types.js';

/** The reason codes that can appear in a reply, by subject. */
export type { Reasons } from '../../gossip/operator/explain.js';

type NameOf = (id: string) => string;

/**
 * Returns the node's answer to a question. Returns null if the node is down or does not know the node that the question
 * is about.
 */
export function answerTo(machine: Machine, question: Question, nameOf: NameOf): Answer | null {
  const membership = machine.node?.membership ?? null;
  const subject = membership && subjectOf(membership, question, nameOf);
  if (membership === null || subject === null) return null;
  const explained = membership.cluster.explainSubject(subject, membership.clocks);
  return explained instanceof Map ? { question, facts: factsOf(explained, nameOf) } : null;
}

function subjectOf({ cluster }: Membership, question: Question, nameOf: NameOf): ExplainSubject | null {
  if (question.about === 'cluster') return { kind: 'cluster' };
  if (question.about === 'slot') return { kind: 'slot', slot: question.slot };
  const other = cluster.view.table.all().find(({ id }) => nameOf(id) === question.other);
  return other === undefined ? null : { kind: 'node', id: other.id };
}

function factsOf(explained: ReadonlyMap<string, ExplainValue>, nameOf: NameOf): Fact[] {
  return [...explained].map(([name, value]) => ({ name, value: toFactValue(value, nameOf) }));
}

/** Converts a reply field to the format of `Fact.value`. A nested map becomes a list with one element. */
function toFactValue(explained: ExplainValue, nameOf: NameOf): Fact['value'] {
  if (explained === null || typeof explained === 'number') return explained;
  if (typeof explained === 'string') return readable(explained, nameOf);
  if (explained instanceof Map) return [factsOf(explained, nameOf)];
  const maps = explained.filter((item) => item instanceof Map);
  if (maps.length > 0) return maps.map((map) => factsOf(map, nameOf));
  return explained.map((item) => readable(String(item), nameOf));
}

/** Replaces node IDs with node names, including IDs inside sentences. */
function readable(text: string, nameOf: NameOf): string {
  return text.replace(/\b[0-9a-f]{40}\b/g, (id) => nameOf(id));
}
