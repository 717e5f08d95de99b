/**
 * The error class of the embedded API.
 *
 * Jest runs each test file in its own realm, where `instanceof Error` is false for errors created outside it. The
 * bundle loader runs in that realm too, and passes its `Error` to the bundle.
 */
import type { ErrorCode, FailedCase } from './public.js';

/** Passed in by bin/run-bundle.js. Undefined when the sources run unbundled. */
declare const CallersError: ErrorConstructor | undefined;

const BaseError = typeof CallersError === 'undefined' ? Error : CallersError;
const BRAND = Symbol.for('sextet.error');

export class SextetError extends BaseError {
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
  const call = new BaseError();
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
