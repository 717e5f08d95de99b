/**
 * The error class of the embedded API.
 *
 * Jest runs each test file in its own realm, where `instanceof Error` is false for errors created outside it. The
 * class therefore extends the caller's `Error`.
 */
import { CALLERS_GLOBAL } from '../server/callers-global.js';
import type { ErrorCode, FailedCase } from './public.js';

const BRAND = Symbol.for('sextet.error');

export class SextetError extends CALLERS_GLOBAL.Error {
  declare readonly failures?: readonly FailedCase[];

  constructor(
    readonly code: ErrorCode,
    message: string,
  ) {
    super(message);
  }

  /** Each bundle has its own copy of this class, and `instanceof` must accept the errors of all of them. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === 'object' && value !== null && BRAND in value;
  }
}

Object.defineProperties(SextetError.prototype, {
  name: { value: 'SextetError', writable: true, configurable: true },
  [BRAND]: { value: true },
});

/**
 * Runs an asynchronous API call. Its errors are created in socket and timer callbacks, whose stacks do not mention the
 * test, so they get the stack of the call instead.
 */
export async function withCallerStack<T>(run: () => Promise<T>): Promise<T> {
  const call = new CALLERS_GLOBAL.Error();
  try {
    return await run();
  } catch (error) {
    if (error instanceof SextetError) {
      const frames = (call.stack ?? '').split('\n').slice(2);
      error.stack = [`${error.name}: ${error.message}`, ...frames].join('\n');
    }
    throw error;
  }
}
