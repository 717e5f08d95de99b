/**
 * The caller's `Error` class.
 *
 * Jest runs each test file in its own realm, where `instanceof Error` is false for errors created outside it. The
 * bundle loader runs in that realm too, and passes its `Error` to the bundle.
 */

/** Passed in by bin/run-bundle.js. Undefined when the sources run unbundled. */
declare const CallersError: ErrorConstructor | undefined;

export const TestError = typeof CallersError === 'undefined' ? Error : CallersError;
