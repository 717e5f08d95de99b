/**
 * The places where sextet deliberately differs from Redis 7.0.15 (docs/DIFFERENCES.md), as the comparison runners
 * allow them. Each allowance applies only if the requests of a case can cause the difference. `text` is those requests
 * joined by spaces, which includes the source of scripts.
 */

const REMOVES_ENTRIES = /\b(XDEL|XTRIM|MINID)\b|\bXADD\b.*\bMAXLEN\b/is;
const SETS_COUNTER = /\b(LASTID|ENTRIESREAD)\b/i;
const LAG_FIELDS = new Set(['$lag', '$entries-read', '$ENTRIESREAD']);

/** Whether Redis may miscount the entries that a consumer group has read. */
export function affectsLag(text) {
  return REMOVES_ENTRIES.test(text) || SETS_COUNTER.test(text);
}

/** A reply or a propagated command with the lag and the read counter of each consumer group masked. */
export function withoutLag(reply) {
  if (!Array.isArray(reply)) return reply;
  const isCounter = (part, i) => LAG_FIELDS.has(reply[i - 1]) && /^([:$]-?\d+|nil|_)$/.test(part);
  return reply.map((part, i) => (isCounter(part, i) ? '(lag)' : withoutLag(part)));
}

/**
 * Whether Redis woke a blocked XREAD or XREADGROUP with no entries because they were already deleted. In sextet the
 * client stays blocked, so the rest of the case cannot be compared. `theirs` and `ours` are the replies of one client.
 */
export function wokeWithoutEntries(text, theirs, ours) {
  const hasNoEntries = (reply) => /^\["(\*",\["\*|%)","\$[^"]*",\["\*"\]\]\]?$/.test(JSON.stringify(reply));
  const isPrefix = ours.every((reply, i) => JSON.stringify(reply) === JSON.stringify(theirs[i]));
  return /\bBLOCK\b/i.test(text) && REMOVES_ENTRIES.test(text) && isPrefix && hasNoEntries(theirs[ours.length]);
}
