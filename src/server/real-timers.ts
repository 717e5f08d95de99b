/**
 * Timers and clocks that a test runner cannot fake, for code that may run inside a test process.
 *
 * Runners replace the globals and the exports of `node:timers`, possibly before this module loads. A function is
 * therefore used only if it is still Node's own. The fallback is the prototype of `scheduler`, which no runner replaces
 * and which calls Node's internal timers.
 */
import { performance } from 'node:perf_hooks';
import { scheduler } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import type { Timer } from '../base/host.js';

interface Scheduler {
  wait(ms: number, options: { signal: AbortSignal; ref: boolean }): Promise<void>;
  yield(): Promise<void>;
}

const hasSource = (fn: unknown, text: string): boolean =>
  typeof fn === 'function' && Function.prototype.toString.call(fn).includes(text);

const globals = { setTimeout, clearTimeout, setImmediate };
const hasRealTimeout = hasSource(setTimeout, 'new Timeout(') && hasSource(clearTimeout, '_onTimeout');
const realScheduler: Scheduler = Object.getPrototypeOf(scheduler);

export const realMonotonicMs: () => number = Object.getPrototypeOf(performance).now.bind(performance);

export const realWallMs: () => number = hasSource(Date.now, 'function now() { [native code] }')
  ? Date.now
  : runInNewContext('Date.now');

/** Like `setImmediate`. */
export const realImmediate: (run: () => void) => unknown = hasSource(setImmediate, 'new Immediate(')
  ? globals.setImmediate
  : (run) => realScheduler.yield.call(scheduler).then(run);

/** Like `setTimeout`. Unless `ref` is true, the timer does not keep the process alive. */
export function realTimeout(ms: number, run: () => void, { ref = false } = {}): Timer {
  if (hasRealTimeout) {
    const timer = globals.setTimeout(run, ms);
    if (!ref) timer.unref();
    return { cancel: () => globals.clearTimeout(timer) };
  }
  const abort = new AbortController();
  realScheduler.wait.call(scheduler, ms, { signal: abort.signal, ref }).then(
    () => abort.signal.aborted || run(),
    () => {}, // cancelled
  );
  return { cancel: () => abort.abort() };
}

/** Like `setInterval`, with the options of `realTimeout`. */
export function realInterval(ms: number, run: () => void, options = { ref: false }): Timer {
  const fire = (): void => {
    timer = realTimeout(ms, fire, options);
    run();
  };
  let timer = realTimeout(ms, fire, options);
  return { cancel: () => timer.cancel() };
}
