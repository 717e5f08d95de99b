/**
 * Answers a question from the lab about a live node by sending CLUSTER EXPLAIN. Redis does not have that command, so
 * for a Redis node the answer is built from CLUSTER INFO and CLUSTER NODES.
 */
import { ReplyError } from '../../resp/reply-reader.js';
import type { Answer, Fact, Question } from '../playback/types.js';
import type { ServerReport } from '../../admin/doctor/server-report.js';
import { factsIn } from './explained.js';
import type { Member } from './member.js';
import type { NameOf } from './names.js';

/** Returns null if the node is unreachable. */
export async function answerOf(
  member: Member,
  server: ServerReport,
  question: Question,
  otherId: string | null,
  nameOf: NameOf,
): Promise<Answer | null> {
  const subject = question.about === 'slot' ? question.slot : otherId;
  const reply = await member.ask('CLUSTER', 'EXPLAIN', ...(subject === null ? [] : [subject]));
  if (reply === null) return null;
  const facts = reply instanceof ReplyError ? factsOfRedis(server, subject, nameOf) : factsIn(reply, nameOf);
  return { question, facts };
}

function factsOfRedis({ view, cluster }: ServerReport, subject: string | number | null, nameOf: NameOf): Fact[] {
  if (view === null) return [];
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
