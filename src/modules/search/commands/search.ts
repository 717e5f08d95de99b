/** FT.SEARCH. */
import { formatScore } from '../../../base/double-text.js';
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { UNDEFINED_DISTANCE } from '../../vectors/vector-store.js';
import { fail } from '../arguments.js';
import { executeSearch, type Hit, type SearchResult } from '../execution/hits.js';
import { allowWarnings, takeWarnings } from '../execution/query-options.js';
import type { Explanation } from '../execution/scorer.js';
import { UNDEFINED_DISTANCE_TEXT } from '../number-text.js';
import { type ReplyValue, simple, writeDouble, writeValue } from '../reply-value.js';
import type { Search } from '../search.js';
import { parseSearch, type SearchPlan } from './search-plan.js';

export function ftSearch(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  const plan = parseSearch(search, args);
  const index = search.open(args[1]);
  allowWarnings(search, plan.query, reply.resp);
  if (plan.query.expand && reply.resp === 2) fail('EXPAND format is only supported with RESP3');
  replySearch(search, reply, plan, executeSearch(search, index, plan, search.scopeOf(session, plan.query), true));
}

export function replySearch(search: Search, reply: ReplyWriter, plan: SearchPlan, result: SearchResult): void {
  const { total, hits } = result;
  const parts =
    1 + Number(plan.withScores) + Number(plan.withPayloads) + Number(plan.withSortKeys) + Number(!plan.noContent);
  if (reply.resp === 2) {
    reply.arrayHeader(1 + hits.length * parts);
    reply.integer(total);
    for (let i = 0; i < hits.length; i++) writeHit(reply, plan, result, i);
    return;
  }
  reply.raw('%5\r\n+attributes\r\n*0\r\n+total_results\r\n');
  reply.integer(total);
  reply.raw(`+format\r\n+${plan.query.expand ? 'EXPAND' : 'STRING'}\r\n+results\r\n`);
  reply.arrayHeader(hits.length);
  for (let i = 0; i < hits.length; i++) {
    reply.mapHeader(parts + 1);
    writeHit(reply, plan, result, i);
    reply.raw('+values\r\n*0\r\n');
  }
  writeValue(label(reply, 'warning'), takeWarnings(search, plan.query).map(simple));
}

function sortKeyText({ sortKey, distance }: Hit): string | null {
  if (typeof sortKey !== 'number') return sortKey === null ? null : `$${sortKey}`;
  return `#${sortKey === UNDEFINED_DISTANCE && sortKey === distance ? UNDEFINED_DISTANCE_TEXT : formatScore(sortKey)}`;
}

function writeHit(reply: ReplyWriter, plan: SearchPlan, { hits, writeFields }: SearchResult, i: number): void {
  const { key, score, explanation, payload, fields } = hits[i];
  label(reply, 'id').bulkText(key);
  if (explanation !== null) writeValue(label(reply, 'score'), [{ double: score }, explanationValue(explanation)]);
  else if (plan.withScores) writeDouble(label(reply, 'score'), score);
  if (plan.withPayloads) writeValue(label(reply, 'payload'), payload);
  if (plan.withSortKeys) writeValue(label(reply, 'sortkey'), sortKeyText(hits[i]));
  if (plan.noContent) return;
  label(reply, 'extra_attributes');
  if (writeFields !== undefined) return writeFields(reply, i);
  reply.mapHeader(fields.length / 2);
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
