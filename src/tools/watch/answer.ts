/**
 * Answers a question from the lab about a live node by sending CLUSTER EXPLAIN. Redis does not have that command, so
 * for a Redis node the answer is built from CLUSTER INFO and CLUSTER NODES.
 */
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import type { Answer, Fact, Question } from '../../sim/playback/types.js';
import type { NodePoller, NodeState } from './node-poller.js';
import { factsIn } from './explained.js';
import type { NameOf } from './names.js';
import { withConnection } from './commands.js';

export async function answerOf(
  { endpoint, result }: NodePoller,
  question: Question,
  otherId: string | null,
  nameOf: NameOf,
): Promise<Answer | null> {
  const subject = question.about === 'slot' ? question.slot : otherId;
  const reply: Reply = await withConnection(endpoint, (connection) =>
    subject === null ? connection.ask('CLUSTER', 'EXPLAIN') : connection.ask('CLUSTER', 'EXPLAIN', subject),
  );
  if (!(reply instanceof ReplyError)) return { question, facts: factsIn(reply, nameOf) };
  return result.kind === 'told' ? { question, facts: factsOfRedis(result, subject, nameOf) } : null;
}

function factsOfRedis({ view, cluster }: NodeState, subject: string | number | null, nameOf: NameOf): Fact[] {
  if (subject === null) return [...cluster].map(([name, value]) => ({ name, value }));
  const lines = [...view.lines.values()];
  if (typeof subject === 'number') {
    const owner = lines.find(({ slots }) => slots.some(({ from, to }) => from <= subject && subject <= to));
    return [
      { name: 'slot', value: subject },
      { name: 'owner', value: owner === undefined ? null : nameOf(owner.id) },
    ];
  }
  const line = view.lines.get(subject);
  if (line === undefined) return [];
  return [
    { name: 'node', value: nameOf(line.id) },
    { name: 'role', value: line.role },
    { name: 'primary', value: line.primaryId && nameOf(line.primaryId) },
    { name: 'flags', value: line.flags },
    { name: 'link', value: line.linked ? 'connected' : 'disconnected' },
    { name: 'config-epoch', value: line.configEpoch },
  ];
}
