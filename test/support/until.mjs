// @ts-check
import { setTimeout as sleep } from 'node:timers/promises';

export class TimeoutError extends Error {}

/**
 * Polls `condition` until it returns a truthy value, and returns that value. An exception in `condition` ends the wait.
 * The timeout only ends a test that hangs, so it is generous. `describe` adds the last state to the error message.
 *
 * @template T
 * @param {() => T | Promise<T>} condition
 * @param {{ timeoutMs?: number, intervalMs?: number, describe?: () => unknown }} [options]
 * @returns {Promise<NonNullable<T>>}
 */
export async function until(condition, { timeoutMs = 60_000, intervalMs = 20, describe } = {}) {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const isLastTry = performance.now() >= deadline;
    const result = await condition();
    if (result) return result;
    if (isLastTry) break;
    await sleep(intervalMs);
  }
  throw new TimeoutError(`Timed out after ${timeoutMs} ms: ${describe === undefined ? condition : await describe()}`);
}
