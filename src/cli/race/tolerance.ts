/** The ways in which a correct response may differ from those of both serial orders. */

/** Conflict, Locked, Too Many Requests and Service Unavailable: the answers to the caller that did not get a lock. */
const REFUSALS = [409, 423, 429, 503];
const COUNT = /^(total|count)|(_total|_count|Total|Count)$/;

export function isRefusal(result: unknown): boolean {
  return REFUSALS.includes(Object(result).status);
}

/**
 * A paginated list counts its rows with a second query, so a write may come between the two. Returns the reply with the
 * counts of each serial order exchanged for those of the other. A count that neither order gives stays.
 */
export function recounted(reply: unknown, [a, b]: readonly unknown[]): unknown[] {
  return hasList(reply) ? [exchangeCounts(reply, a, b), exchangeCounts(reply, b, a)] : [];
}

function hasList(value: unknown): boolean {
  return isRecord(value) ? Object.values(value).some(hasList) : Array.isArray(value);
}

function exchangeCounts(value: unknown, from: unknown, to: unknown, name = ''): unknown {
  if (!isRecord(value) || !isRecord(from) || !isRecord(to)) return COUNT.test(name) && value === from ? to : value;
  return Object.fromEntries(
    Object.keys(value).map((key) => [key, exchangeCounts(value[key], from[key], to[key], key)]),
  );
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function without(fields: readonly string[], value: unknown): unknown {
  if (Array.isArray(value)) return value.map((each) => without(fields, each));
  if (typeof value !== 'object' || value === null) return value;
  const kept = Object.entries(value).filter(([key]) => !fields.includes(key));
  return Object.fromEntries(kept.map(([key, each]) => [key, without(fields, each)]));
}
