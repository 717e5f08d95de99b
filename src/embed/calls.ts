/** What every asynchronous call of the embedded API needs: a process that stays alive, and the caller's stack. */
import type { Timer } from '../base/host.js';
import { realImmediate, realInterval } from '../server/real-timers.js';
import { SextetError, withCallerStack } from './error.js';

const HOUR_MS = 3_600_000;

let pendingCalls = 0;
let timer: Timer | null = null;

/**
 * Keeps the process alive until `work` settles. This is needed because an embedded server unrefs all of its timers and
 * sockets.
 */
export async function keepAlive<T>(work: Promise<T>): Promise<T> {
  if (pendingCalls++ === 0) timer = realInterval(HOUR_MS, () => {}, { ref: true });
  try {
    return await work;
  } finally {
    if (--pendingCalls === 0) timer?.cancel();
  }
}

export function apiCall<T>(run: () => Promise<T>): Promise<T> {
  return withCallerStack(() => keepAlive(run()));
}

/** Runs asynchronous calls one after another. */
export class CallQueue {
  private last: Promise<unknown> = Promise.resolve();

  add<T>(call: () => Promise<T>): Promise<T> {
    const result = this.last.then(call);
    this.last = result.catch(() => {});
    return result;
  }
}

/** Node's own `listen` waits for `process.nextTick`, so a fake one would make a start hang without a message. */
export async function checkNextTick(): Promise<void> {
  const isReal = await new Promise((resolve) => {
    process.nextTick(resolve, true);
    realImmediate(() => resolve(false));
  });
  if (isReal) return;
  const advice = "Leave 'nextTick' out of the fake timers, or start the server before you install them.";
  throw new SextetError('UNSUPPORTED', `Node.js cannot open a port while process.nextTick is faked. ${advice}`);
}
