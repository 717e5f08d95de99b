/**
 * A time within which something must come, and the action if it does not.
 *
 *   timer ──▶ what has come by now is read ──▶ still nothing ──▶ run
 *
 * This process may be late itself: code that runs for the first time is compiled, a big value takes its time. The
 * event loop looks at its timers before its sockets, so an answer that was in time could lie there unread when its
 * time is up.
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
