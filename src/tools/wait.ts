/**
 * Polling and timeout helpers.
 *
 * Short polling intervals are fine: one poll costs a node a few hundred microseconds, while a delay of 100 ms is
 * noticeable to users. On timeout the helpers return null, so that the caller can report what it was waiting for.
 */
export interface PollOptions {
  readonly everyMs: number;
  readonly atMostMs: number;
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Calls `poll` until it returns a non-null value. Returns that value, or null on timeout. */
export async function until<T>(poll: () => Promise<T | null>, options: PollOptions): Promise<T | null> {
  const deadline = performance.now() + options.atMostMs;
  for (;;) {
    const found = await poll();
    if (found !== null) return found;
    if (performance.now() + options.everyMs > deadline) return null;
    await pause(options.everyMs);
  }
}

/** Returns the promise's value, or null after `ms`. The underlying operation is not cancelled. */
export async function within<T>(ms: number, promise: Promise<T>): Promise<T | null> {
  let timer: NodeJS.Timeout | undefined;
  const tooLate = new Promise<null>((resolve) => {
    timer = setTimeout(resolve, ms, null);
  });
  try {
    return await Promise.race([promise, tooLate]);
  } finally {
    clearTimeout(timer);
  }
}
