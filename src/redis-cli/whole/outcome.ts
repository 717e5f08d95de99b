/** Turns the replies of several nodes into what the user sees. */
import { combine, combinePubsub } from '../../proxy/routing/combine.js';
import type { NodeReply } from '../session/format-reply.js';
import { decodeReply, encodeReply, errorTextOf, pairsOf, type TypedReply } from '../session/typed-reply.js';
import { type Attempt, describeFailures } from './nodes.js';

/** Replies that are printed with their nodes. `failure` names the nodes on which the command has failed. */
export interface ByNode {
  readonly byNode: readonly NodeReply[];
  readonly failure: string | null;
}

/** A sum or a list that lacks a node would look complete, so a partial success is always printed by node. */
export function outcomeOf(words: readonly string[], policy: string, attempts: readonly Attempt[]): TypedReply | ByNode {
  const replies = attempts.flatMap(({ reply }) => reply ?? []);
  const byNode = repliesByNode(attempts);
  const [first] = replies;
  const isComplete = replies.length === attempts.length;
  if (first && attempts.length === 1) return first;
  if (policy === 'one_succeeded' && (isComplete || byNode.length > 0))
    return decodeReply(combine(policy, replies.map(encodeReply)));
  // One server would have refused the command in the same way.
  if (first?.type === 'error' && isComplete && replies.every((reply) => errorTextOf(reply) === errorTextOf(first)))
    return first;
  if (!first || byNode.length < attempts.length) return { byNode, failure: describeAttempts(words, attempts) };
  switch (policy) {
    case 'by-node':
      return { byNode, failure: null };
    case 'same':
      return new Set(replies.map((reply) => identityOf(words, reply))).size === 1 ? first : { byNode, failure: null };
    case 'keys':
      return { ...first, items: ([] as TypedReply[]).concat(...replies.map(({ items }) => items ?? [])) };
    case 'pubsub':
      return decodeReply(combinePubsub(words, replies.map(encodeReply)));
    default:
      return decodeReply(combine(policy, replies.map(encodeReply)));
  }
}

export function repliesByNode(attempts: readonly Attempt[]): NodeReply[] {
  return attempts.flatMap(({ node, reply }) => (reply && reply.type !== 'error' ? [{ node: node.label, reply }] : []));
}

function describeAttempts(words: readonly string[], attempts: readonly Attempt[]): string {
  const failures = attempts.flatMap(({ node, reply, failure }) => {
    const reason = reply ? errorTextOf(reply) : failure;
    return reason === '' ? [] : [[node, reason] as const];
  });
  return describeFailures(words[0]?.toUpperCase() ?? '', attempts.length, failures);
}

/** Redis lists the directives of CONFIG GET in an order that differs between processes. */
function identityOf([name]: readonly string[], reply: TypedReply): string {
  const textOf = (item: TypedReply): string => encodeReply(item).toString('latin1');
  if (name?.toLowerCase() !== 'config') return textOf(reply);
  const pairs = pairsOf(reply).map((pair) => pair.map(textOf).join(''));
  return pairs.sort().join('');
}
