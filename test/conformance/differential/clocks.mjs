/** Decides which numbers in a multi-client scenario may differ because two servers execute it at different times. */

const MAX_SKEW_MS = 3000;
/** Scenarios use either short TTLs, which expire before they are read, or TTLs above this. */
const MIN_SPAN = 50_000;
const MIN_TIMESTAMP_MS = 1e12;
const MAX_TIMESTAMP_MS = 1e14;

/** By how much a TTL in the replies to these requests may differ. EXEC can run a PTTL that was queued earlier. */
export function spanToleranceOf(text) {
  if (/\b(PTTL|EXEC)\b/i.test(text)) return MAX_SKEW_MS;
  return /\b(TTL|EXPIRETIME)\b/i.test(text) ? MAX_SKEW_MS / 1000 : 0;
}

/** Whether two tagged replies are the same timestamp or TTL, read from two clocks. */
export function areClose(theirs, ours, spanTolerance) {
  if (![theirs, ours].every((reply) => typeof reply === 'string' && /^[:$]\d+$/.test(reply))) return false;
  if (theirs[0] !== ours[0]) return false;
  const value = Number(theirs.slice(1));
  const difference = Math.abs(value - Number(ours.slice(1)));
  // The grammar has a TTL of 2^63 / 1000 ms.
  const isFarTimestamp = Math.abs(value - 2 ** 63 / 1000 - Date.now()) < 60_000;
  if (isFarTimestamp || (value >= MIN_TIMESTAMP_MS && value < MAX_TIMESTAMP_MS)) return difference <= MAX_SKEW_MS;
  return theirs[0] === ':' && value > MIN_SPAN && value < MIN_TIMESTAMP_MS && difference <= spanTolerance;
}
