/**
 * Prepares Lua while a new server is idle. Otherwise the first script waits about 30 ms for V8's compilers, which is
 * enough to fail a test with a time limit.
 *
 *   quiet ─▶ step ─▶ quiet ─▶ step ─▶ … a request that arrives meanwhile waits for one step at most
 *
 * The steps follow real timers, so a virtual clock or a test runner's fake timers neither run nor delay them. The
 * timers do not keep the process alive.
 */
import type { Timer } from '../base/host.js';
import type { Node } from '../node/node.js';
import { hasRealFiles } from './bundle/api.js';
import { realTimeout } from './real-timers.js';

/** A step follows a period of this length without a command. */
const QUIET_MS = 10;
/** The time for which the event loop may be active in that period. It covers a cron tick. */
const MAX_ACTIVE_MS = 3;
/** A server that stays busy for this many periods is no longer watched. */
const MAX_PERIODS = 1000;

/** V8 shares compiled code within a process, so one node prepares it for all. */
let isTaken = false;

/** Starts the warm-up. If it is cancelled before its end, the next node of the process takes over. */
export function warmUp(node: Node, after: (ms: number, run: () => void) => Timer = realTimeout): Timer {
  const { process } = node.host;
  // Under `ulimit -v`, the address space that WebAssembly reserves would be missing for the data.
  if (isTaken || process.canAllocate !== undefined) return { cancel: () => {} };
  isTaken = true;
  const steps = node.scripting.prepare();
  const activeMs = (): number => process.eventLoop?.().activeMs ?? 0;
  let periods = 0;
  let timer: Timer | null = null;
  const wait = (): void => {
    const { processed } = node.dispatcher;
    const wasActiveMs = activeMs();
    timer = after(QUIET_MS, () => {
      timer = null;
      // The first period may begin before the event loop does, and Node does not count that time as active.
      const isQuiet =
        periods > 0 && node.dispatcher.processed === processed && activeMs() - wasActiveMs <= MAX_ACTIVE_MS;
      // A test that spies on `fs` would notice that the Lua binary is read.
      if (isQuiet && hasRealFiles() && steps.next().done) return;
      if (++periods < MAX_PERIODS) wait();
    });
  };
  wait();
  return {
    cancel: () => {
      if (timer !== null) isTaken = false;
      timer?.cancel();
      timer = null;
    },
  };
}
