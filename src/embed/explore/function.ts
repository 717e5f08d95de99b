/** `explore` for a JavaScript function. */
import { within } from '../../tools/wait.js';
import { keepAlive } from '../calls.js';
import { SextetError } from '../error.js';
import type { ExploreOptions, ExploreSummary } from '../public.js';
import { checkArgument, FUNCTION } from '../validate.js';
import { type Driver, search, type Thrown } from './search.js';

/** Below the five seconds that Vitest and Jest give a test, so that a hang is reported with its case. */
const DEFAULT_TIMEOUT_MS = 3000;
/** How long a function that has timed out gets to end after each reset. */
const GRACE_MS = 100;

export function exploreFunction(
  target: unknown,
  test: () => unknown,
  options: ExploreOptions,
): Promise<ExploreSummary> {
  checkArgument('The second argument of explore()', test, FUNCTION);
  const driver: Driver = {
    async call(run) {
      const { timeoutMs = DEFAULT_TIMEOUT_MS } = options;
      const outcome = outcomeOf(test);
      const endsWithin = async (ms: number): Promise<boolean> =>
        (await within(
          ms,
          outcome.then(() => true),
        )) !== null;
      // The time that a failover or migration takes is not the function's.
      if ((await endsWithin(timeoutMs)) || (await endsWithin(await run.waitedMs()))) return outcome;
      const message =
        `The function did not finish within ${timeoutMs} ms. If it is only slow, raise timeoutMs. ` +
        'A client cannot reconnect while setTimeout is faked.';
      return { error: new SextetError('TIMEOUT', message), hasEnded: () => endsWithin(Math.min(timeoutMs, GRACE_MS)) };
    },
    onlyOption: (name) => `{ only: '${name}' }`,
    warn: (message) => process.emitWarning(message, 'SextetWarning'),
  };
  return keepAlive(search(target, driver, options));
}

async function outcomeOf(test: () => unknown): Promise<Thrown | null> {
  try {
    await test();
    return null;
  } catch (error) {
    return { error };
  }
}
