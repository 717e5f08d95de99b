import { createRequire } from 'node:module';
import { describe, test, vi } from 'vitest';

createRequire(import.meta.url)('../scenarios.cjs')({
  describe,
  test,
  fixtures: 'sextet/jest',
  useFakeTimers: () => vi.useFakeTimers(),
  advanceTimers: (ms) => vi.advanceTimersByTime(ms),
  spyOn(object, name) {
    vi.spyOn(object, name);
    return () => object[name].mock.calls.length;
  },
});
