/** FT.SEARCH. */
import { formatScore } from '../../../base/numbers.js';
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { fail } from '../arguments.js';
import { executeSearch, type Hit, type SearchResult } from '../execution/hits.js';
import type { Explanation } from '../execution/scorer.js';
import { type ReplyValue, simple, writeDouble, writeValue } from '../reply-value.js';
import type { Search } from '../search.js';
import { parseSearch, type SearchPlan } from './search-plan.js';

export function ftSearch(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  const plan = parseSearch(search, args);
  const index = search.open(args[1]);
  if (plan.query.expand && reply.resp === 2) fail('EXPAND format is only supported with RESP3');
  replySearch(reply, plan, executeSearch(search, index, plan, search.scopeOf(session, plan.query)));
}

export function replySearch(reply: ReplyWriter, plan: SearchPlan, { total, hits }: SearchResult): void {
  const parts =
    1 + Number(plan.withScores) + Number(plan.withPayloads) + Number(plan.withSortKeys) + Number(!plan.noContent);
  if (reply.resp === 2) {
    reply.arrayHeader(1 + hits.length * parts);
    reply.integer(total);
    for (const hit of hits) writeHit(reply, plan, hit);
    return;
  }
  reply.raw('%5\r\n+attributes\r\n*0\r\n+total_results\r\n');
  reply.integer(total);
  reply.raw(`+format\r\n+${plan.query.expand ? 'EXPAND' : 'STRING'}\r\n+results\r\n`);
  reply.arrayHeader(hits.length);
  for (const hit of hits) {
    reply.mapHeader(parts + 1);
    writeHit(reply, plan, hit);
    reply.raw('+values\r\n*0\r\n');
  }
  reply.raw('+warning\r\n*0\r\n');
}

function writeHit(
  reply: ReplyWriter,
  plan: SearchPlan,
  { key, score, explanation, payload, sortKey, fields }: Hit,
): void {
  label(reply, 'id').bulkText(key);
  if (explanation !== null) writeValue(label(reply, 'score'), [{ double: score }, explanationValue(explanation)]);
  else if (plan.withScores) writeDouble(label(reply, 'score'), score);
  if (plan.withPayloads) writeValue(label(reply, 'payload'), payload);
  if (plan.withSortKeys) {
    const text = typeof sortKey === 'number' ? `#${formatScore(sortKey)}` : `$${sortKey}`;
    writeValue(label(reply, 'sortkey'), sortKey === null ? null : text);
  }
  if (plan.noContent) return;
  label(reply, 'extra_attributes').mapHeader(fields.length / 2);
  for (const value of fields) writeValue(reply, value);
}

/** Only RESP3 names the parts of a hit. */
function label(reply: ReplyWriter, name: string): ReplyWriter {
  if (reply.resp === 3) reply.simple(name);
  return reply;
}

function explanationValue(explanation: Explanation): ReplyValue {
  if (typeof explanation === 'string') return simple(explanation);
  return [simple(explanation[0]), explanation[1].map(explanationValue)];
}
