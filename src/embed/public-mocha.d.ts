// The types of `sextet/mocha`, apart from the fixtures in public-hooks.d.ts.

/**
 * Root hooks for `mocha --require sextet/mocha`. They start one server with the `control` option, set `REDIS_URL`,
 * `REDIS_HOST` and `REDIS_PORT` before the test files load, and restore the empty server before each test.
 */
export function mochaHooks(): Promise<{ beforeEach(): Promise<void>; afterEach(): Promise<void> }>;
