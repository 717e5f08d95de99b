/** `explore` for a JavaScript function. */
import { within } from '../system/wait.js';
import { keepAlive } from '../embed/calls.js';
import { SextetError } from '../embed/error.js';
import type { EmbeddedCluster } from '../embed/in-process/cluster.js';
import type { EmbeddedServer } from '../embed/in-process/server.js';
import type { ExploreContext, ExploreOptions, ExploreSummary } from '../embed/public.js';
import { checkArgument, FUNCTION } from '../embed/validate.js';
import { type Call, type Driver, FUNCTION_WORDING, type Thrown, type Wording } from './driver.js';
import { watchInterruptions } from './interruptions.js';
import { callWithContext } from './schedule/context.js';
import { search } from './search.js';
import { withoutNewSnapshots } from './snapshot-use.js';

/** Below the five seconds that Vitest and Jest give a test, so that a hang is reported with its case. */
const DEFAULT_TIMEOUT_MS = 3000;
/** How long a function that has timed out gets to end after each reset. */
const GRACE_MS = 100;
/** How long the next restore waits for the function of an interrupted search. */
const ABANDONED_RUN_MS = 1000;

export const WORDING: Wording = {
  ...FUNCTION_WORDING,
  only: (name) => `{ only: '${name}' }`,
  accept: (rules) => `{ accept: ['${rules.join("', '")}'] }`,
  mayFail: '{ mayFail: true }',
};

export function exploreFunction(
  target: unknown,
  test: (context: ExploreContext) => unknown,
  options: ExploreOptions,
  globals: object,
): Promise<ExploreSummary> {
  checkArgument('The second argument of explore()', test, FUNCTION);
  // `search` validates the target and the options before it uses the driver.
  return withoutNewSnapshots([test, Object(options).check], globals, () =>
    withDriver(target, test, options, (driver) => search(target, driver, options)),
  );
}

export function withDriver<T>(
  target: unknown,
  test: (context: ExploreContext) => unknown,
  options: ExploreOptions,
  use: (driver: Driver) => Promise<T>,
  wording = WORDING,
): Promise<T> {
  const { check, mayFail, timeoutMs = DEFAULT_TIMEOUT_MS } = { ...options };
  // An interrupted search leaves a run behind, whose timer would keep the process alive.
  let endSearch = (): void => {};
  const searchEnded = new Promise<void>((resolve) => (endSearch = resolve));
  let untilRunEnds = async (): Promise<unknown> => null;
  const driver: Driver = {
    wording,
    async call(run, position, actors) {
      const running = (async () => callWithContext(test, actors))();
      untilRunEnds = () => running.catch(() => {}).then(() => actors.alsoEnded()?.());
      const thrown = await withTimeout(() => running, timeoutMs, searchEnded, wording)(run, position, actors);
      if (thrown?.kind !== 'error') return thrown;
      const isAllowed = typeof mayFail === 'function' ? await mayFail(thrown.error as Error) : mayFail;
      return { ...thrown, isAllowed: Boolean(isAllowed) };
    },
    check: check && withTimeout(check, timeoutMs, searchEnded, wording),
    watch(interrupt, ...hooks) {
      const whole = target as EmbeddedServer | EmbeddedCluster;
      const abandon = (reason: string): string => {
        whole.snapshots.untilAbandonedRunEnds = async () => {
          whole.snapshots.untilAbandonedRunEnds = null;
          await within(ABANDONED_RUN_MS, untilRunEnds());
        };
        return interrupt(reason);
      };
      return watchInterruptions(whole, abandon, ...hooks);
    },
    warn: (message) => process.emitWarning(message, 'SextetWarning'),
  };
  return keepAlive(use(driver)).finally(endSearch);
}

function withTimeout(code: () => unknown, timeoutMs: number, searchEnded: Promise<void>, wording: Wording): Call {
  return async (run, _position, actors) => {
    const outcome = thrownBy(code);
    const ended = Promise.race([outcome, searchEnded]).then(() => true);
    const endsWithin = async (ms: number): Promise<boolean> => (await within(ms, ended)) !== null;
    // The time that a failover or migration takes, or for which an actor is held, is not the function's.
    if ((await endsWithin(timeoutMs)) || (await endsWithin((await run.waitedMs()) + actors.delayMs))) return outcome;
    const message = `The ${wording.subject} did not finish within ${timeoutMs} ms. ${wording.ifSlow}`;
    const hasEnded = (): Promise<boolean> => endsWithin(Math.min(timeoutMs, GRACE_MS));
    return { error: new SextetError('TIMEOUT', message), kind: 'hang', hasEnded };
  };
}

async function thrownBy(code: () => unknown): Promise<Thrown | null> {
  try {
    await code();
    return null;
  } catch (error) {
    const frames = String(Object(error).stack).match(/^ +at .*:\d+\)?$/gm);
    const site = frames?.find((frame) => !/node_modules|\bnode:/.test(frame));
    return { error, site, kind: isAssertion(error) ? 'assertion' : 'error' };
  }
}

/** Knows node:assert, Chai, Vitest, Jest and Sinon, also inside an error that wraps theirs. */
export function isAssertion(error: unknown, seen = new Set<unknown>()): boolean {
  if (typeof error !== 'object' || error === null || seen.has(error)) return false;
  seen.add(error);
  const { name, cause, errors } = error as AggregateError;
  if (/Assert/.test(`${name} ${error.constructor?.name}`) || 'matcherResult' in error) return true;
  if ('actual' in error && 'expected' in error) return true;
  return [cause, errors].flat().some((inner) => isAssertion(inner, seen));
}
