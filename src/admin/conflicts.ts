/** Keys that two primaries both have. Equal copies can be merged, and different ones need the user's decision. */
import { quote } from '../base/quoting.js';
import { formatAddress } from '../parsers/address.js';
import { type Reply, ReplyError } from '../resp/reply-reader.js';
import { valueOfPayload } from '../copy/value.js';
import { ValueComparer } from '../copy/value-comparer.js';
import { CorruptData } from '../copy/value-layout.js';
import { counted, firstFew } from '../system/user-error.js';
import { Refusal } from './errors.js';
import { ask, type CommandTarget, replyFailure, send } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import type { ReachableNode } from './survey.js';

export async function compareCopies(
  nodes: readonly CommandTarget[],
  key: Buffer,
): Promise<'single' | 'equal' | 'different'> {
  const dump = async (node: CommandTarget): Promise<Reply> => {
    const [, reply] = await Promise.all([send(node, 'ASKING'), ask(node, 'DUMP', key)]);
    if (!(reply instanceof ReplyError) || reply.code === 'ASK') return reply;
    throw replyFailure(`${node.member.name} refused DUMP`, reply);
  };
  const [a, b] = await Promise.all(nodes.map(dump));
  if (!Buffer.isBuffer(a) || !Buffer.isBuffer(b)) return 'single';
  return haveSameContent(a, b) ? 'equal' : 'different';
}

/** A payload also depends on the encoding, the hash seed and the RDB version. */
export function haveSameContent(a: Buffer, b: Buffer): boolean {
  try {
    return a.equals(b) || new ValueComparer([]).areEqual(valueOfPayload(a), valueOfPayload(b), 0);
  } catch (error) {
    if (error instanceof CorruptData) return false;
    throw error;
  }
}

export function conflictOf(
  { from, to, isTargetServing }: Transfer<ReachableNode> & { readonly isTargetServing?: boolean },
  keys: readonly Buffer[],
): Refusal {
  const [hidden, served] = (isTargetServing ? [from, to] : [to, from]).map(({ member }) => member.name);
  const fix = `sextet cli --cluster fix ${formatAddress(to.connection.address)} --cluster-replace`;
  return new Refusal(
    `${counted(keys.length, 'key has', 'keys have')} different values on ${from.member.name} and ${to.member.name}, so ` +
      `their slots stay open:\n${firstFew(keys.map(quote))}\n` +
      `The copy on ${hidden} is the older one: it has the writes up to the interruption. Clients have since used the ` +
      `copy on ${served}, which may lack those writes, like a counter that has restarted at 1.\n` +
      'Merge or delete the copies with ASKING and DEL, and try again',
    `To keep all values of ${from.member.name} and lose those of ${to.member.name}, run "${fix}"`,
  );
}
