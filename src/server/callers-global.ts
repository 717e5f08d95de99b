/** Passed in by bin/run-bundle.js. Undefined when the sources run unbundled. */
declare const callersGlobal: typeof globalThis | undefined;

/**
 * The global object of the code that loaded sextet. Jest gives each test file and its packages their own, while the
 * bundle runs with the real one.
 */
export const CALLERS_GLOBAL = typeof callersGlobal === 'undefined' ? globalThis : callersGlobal;
