/**
 * The advice of the cluster check. Each row needs a case in test/integration/packages/check-advice-cases.mjs, which
 * follows it with real clients on three real shards.
 */
import { KINDS, type Occurrence } from './kinds.js';

export const ADVICE = {
  tag: 'Give the keys the same hash tag.',
  split: 'Or send one command per slot, outside a pipeline, if it need not be atomic.',
  separate: 'Or send the commands separately, without MULTI or a pipeline, if they need not be atomic.',
  concurrent: 'Send the commands without pipeline(), such as with Promise.all(). If you already do, ignore this note.',
  declare: 'Pass every key in KEYS.',
  'sort-in-client': 'Sort in the client.',
  'sort-tag': "Valkey 9 and Redis 8 also accept a pattern with the key's hash tag.",
  'key-prefix': 'Use database 0 with a key prefix.',
  'cluster-databases': "On Valkey 9, you can raise cluster-databases instead, but not with redis-py's RedisCluster.",
  standalone: 'Remove the call, or send it to a standalone server.',
  'every-primary': 'Send it to every primary, unless your cluster client does that.',
} as const;

export type Advice = keyof typeof ADVICE;

/** Commands that treat each key or channel separately. RENAME or SINTER, for example, cannot be split. */
const SPLITTABLE = /^(?:MGET|MSET|DEL|UNLINK|EXISTS|TOUCH|S(?:UN)?SUBSCRIBE|JSON\.MSET|TS\.MADD)$/;

export function adviceFor({ kind, command, queued }: Occurrence): readonly Advice[] {
  // JSON.MGET cannot be sent to every primary: the others redirect it to the node of its first key.
  if (command === 'JSON.MGET' || (kind === 'cross-slot' && SPLITTABLE.test(command))) return ['tag', 'split'];
  // WATCH has no effect without MULTI.
  if (kind === 'transaction' && !queued?.includes('WATCH')) return ['tag', 'separate'];
  return KINDS[kind].advice;
}

/** The advice that fixes all findings of a cause. An alternative to the tag remains only if it suits them all. */
export function commonAdvice(lists: readonly (readonly Advice[])[]): Advice[] {
  const isAlternative = (advice: Advice): boolean => advice === 'split' || advice === 'separate';
  return [...new Set(lists.flat())].filter(
    (each) => !isAlternative(each) || lists.every((list) => list.includes(each)),
  );
}
