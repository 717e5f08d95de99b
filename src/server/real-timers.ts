/**
 * Timers and clocks that a test runner cannot fake, for code that may run inside a test process.
 *
 * Runners replace the globals and the exports of `node:timers`, possibly before this module loads. A function is
 * therefore used only if it is still the runtime's own. The fallback is `scheduler`, which no runner replaces and which
 * calls the internal timers. Node keeps the methods of `scheduler` and `performance` on their prototypes, and Bun on
 * the objects themselves.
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

/** Bun's timers are native functions. */
const isOwn = (fn: unknown, name: string, nodeSource: string): boolean =>
  hasSource(fn, nodeSource) || hasSource(fn, `function ${name}() { [native code] }`);

/** Returns the prototype if it has the method, because a fake is installed on the object itself. */
function ownerOf<T extends object>(object: T, method: keyof T): T {
  const prototype = Object.getPrototypeOf(object);
  return typeof prototype?.[method] === 'function' ? prototype : object;
}

const globals = { setTimeout, clearTimeout, setImmediate };
const hasRealTimeout =
  isOwn(setTimeout, 'setTimeout', 'new Timeout(') && isOwn(clearTimeout, 'clearTimeout', '_onTimeout');
const realScheduler = ownerOf(scheduler as unknown as Scheduler, 'yield');

export const realMonotonicMs: () => number = ownerOf(performance, 'now').now.bind(performance);

export const realWallMs: () => number = hasSource(Date.now, 'function now() { [native code] }')
  ? Date.now
  : runInNewContext('Date.now');

/** Like `setImmediate`. */
export const realImmediate: (run: () => void) => unknown = isOwn(setImmediate, 'setImmediate', 'new Immediate(')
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
    (error) => {
      if (!abort.signal.aborted) throw error;
    },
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
