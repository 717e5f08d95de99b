/**
 * Calls `run` after a timeout of `ms`, but only once all pending socket input has been read.
 *
 * This process can itself be delayed, for example by JIT compilation or by a large value. The event loop runs timers
 * before it polls sockets, so a reply that arrived in time may still be unread when the timer fires. Reading the input
 * first gives the caller a chance to cancel the timeout.
 */
import type { Host, Timer } from './host.js';

export function afterSilence(host: Pick<Host, 'after' | 'endOfIteration'>, ms: number, run: () => void): Timer {
  let isOver = false;
  const timer = host.after(ms, () => host.endOfIteration(() => isOver || run()));
  return {
    cancel() {
      isOver = true;
      timer.cancel();
    },
  };
}
