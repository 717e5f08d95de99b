/** The report of `sextet race`. */
import { escapeControls } from '../../base/text.js';
import type { PairsReport } from '../pairs/findings.js';
import type { PairCaller, Seen } from '../pairs/caller.js';

const MAX_SHOWN_BODY = 200;
const RESET = 'Reset other stores with --reset.';

export const WORDING: PairCaller['wording'] = {
  tool: 'sextet race',
  subject: 'run',
  mayFail: null,
  allFaults: 'use explore()',
  onlyOption: '--only',
  only: (name) => `--only ${name}`,
  accept: (rules) => rules.map((rule) => `--accept "${rule}"`).join(' '),
  scope: 'It compared the replies, the answers to the GETs, and what the requests wrote to the stores.',
  ifWrongValue: '--strict fails on this. --ignore leaves out one field, column, table or key pattern.',
  ifUnchanged: 'No request changed the answer to a GET, so only the stores were compared. Add GETs that show the data.',
  ifNoCommand: 'The application must connect to REDIS_URL and DATABASE_URL. Mark requests that use neither "# @skip".',
  ifTooLong: 'Shorten the setup, and load its keys with --rdb.',
  ifUnstable: 'Turn off rate limits in memory, log in with "# @setup", and reset other stores with --reset.',
  together: 'the run',
  otherServices: 'other services',
  relayAddress: 'DATABASE_URL',
  whereToReset: 'with --reset',
  ifRunsDiffer: RESET,
  ifDefaultOrderFails: RESET,
  ifSlow: 'If it is only slow, raise --timeout.',
  ifLate: 'It comes from a timer, or from work after a response.',
  ifJobPauses: 'A job that pauses for longer is cut off.',
  ifJobIsNeeded: 'A request can therefore overtake the job of an earlier one.',
  sharedConnection: 'Requests share a Redis connection, so several processes allow more orders.',
};

export const IGNORE_HINT = '\nIf a field, column, table or key may depend on the order, leave it out with --ignore.';

/** Shows a reply, or the error of a request that got none. */
export function showReply(reply: unknown): string {
  if (typeof reply === 'string') return reply;
  const { status, location, body } = Object(reply);
  const text = (typeof body === 'string' ? body : JSON.stringify(body)).replace(/\s+/g, ' ').slice(0, MAX_SHOWN_BODY);
  return escapeControls(`${status}${location ? ` to ${location}` : ''} ${text}`.trim());
}

const NO_REDIS = 'No request used Redis. If one should, make the application connect to REDIS_URL.';
const NO_OVERLAP =
  'The application served one request at a time, so no race could happen. Give it threads or two workers, and ' +
  'at least two database connections.';

export function blindSpotsOf({ hasUsedRedis, hasOverlapped }: Seen): string[] {
  return [...(hasOverlapped ? [] : [NO_OVERLAP]), ...(hasUsedRedis ? [] : [NO_REDIS])];
}

export function jsonOf({ hasPassed, isComplete, pairs, failures, warnings, notes, text }: PairsReport): string {
  const result = {
    passed: hasPassed,
    complete: isComplete,
    pairs,
    failures: failures.map((each) => ({ case: each.case, message: Object(each.error).message })),
    warnings,
    notes,
    text,
  };
  return JSON.stringify(result, null, 2);
}
