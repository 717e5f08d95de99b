/** The report of `sextet race`. */
import type { PairsReport } from '../../embed/explore/pairs/findings.js';
import type { PairCaller, Seen } from '../../embed/explore/pairs/search.js';

export const WORDING: PairCaller['wording'] = {
  tool: 'sextet race',
  only: (name) => `--only ${name}`,
  accept: (rules) => rules.map((rule) => `--accept "${rule}"`).join(' '),
  scope: 'It compared the replies and the answers to the GETs, without the parts that differ between equal runs.',
  ifUnchanged: 'No request changed the answer to a GET, so only replies were compared. Add GETs that show the data.',
  ifNoCommand: 'The application must connect to REDIS_URL and DATABASE_URL. Mark requests that use neither "# @skip".',
  ifTooLong: 'Shorten the setup, and load its keys with --rdb.',
};

export const IGNORE_HINT = '\nIf a JSON field may depend on the order, leave it out with --ignore.';

const NO_REDIS = 'No request used Redis. If one should, make the application connect to REDIS_URL.';
const NO_OVERLAP =
  'The application served one request at a time, so no race could happen. Give it threads or two workers, and ' +
  'at least two database connections.';

export function blindSpotsOf({ hasUsedRedis, hasOverlapped }: Seen): string[] {
  return [...(hasOverlapped ? [] : [NO_OVERLAP]), ...(hasUsedRedis ? [] : [NO_REDIS])];
}

/** The search gives advice to the author of a function, but the user of this command has flags. */
const REWORDINGS: readonly (readonly [RegExp, string])[] = [
  [/The option '(\w+)' of sextet race/g, '--$1'],
  [/The function then failed/g, 'The comparison then failed'],
  [/raise timeoutMs\..*/g, 'raise --timeout.'],
  [/Only Redis is reset between runs, .*|Create its state inside it\./g, 'Reset other stores with --reset.'],
  [/at the start of the function/g, 'with --reset'],
  [/([Tt]he) function (?=did not|fails|sent|of sextet|was left|had ended)/g, '$1 run '],
  [/ (Await its reply|If a job pauses for longer, .*|If an actor needs their work, .*)\./g, ''],
  [/together\(\)(?= waited| returned)/g, 'the run'],
  [/any service without a relay\(\)/g, 'other services'],
  [/the address that relay\(\) returns/g, 'DATABASE_URL'],
  [/^relay\(\)( needs one TCP address: )\{ host, port \}, or /g, 'DATABASE_URL$1'],
  [/^relay\(\)/g, 'The relay to the database'],
  [/Actors share a connection, .*/g, 'Requests share a Redis connection, so several processes allow more orders.'],
];

export function reword(text: string): string {
  return REWORDINGS.reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), text);
}

export function jsonOf({ hasPassed, isComplete, pairs, failures, notes, text }: PairsReport): string {
  const result = {
    passed: hasPassed,
    complete: isComplete,
    pairs,
    failures: failures.map((each) => ({ case: each.case, message: reword(Object(each.error).message) })),
    notes: notes.map(reword),
    text: reword(text),
  };
  return JSON.stringify(result, null, 2);
}
