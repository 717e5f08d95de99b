/** An in-process server shares V8's flags with the user's program. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, onTestFinished, test, vi } from 'vitest';

test.each([
  ['--no-expose-gc', 'undefined'],
  ['--expose-gc', 'function'],
])('a forced collection frees garbage and leaves %s in effect', async (flag, type) => {
  onTestFinished(() => setFlagsFromString('--no-expose-gc'));
  setFlagsFromString(flag);
  vi.resetModules();
  const { collect } = await import('../../src/server/memory/reclaim.js');
  for (let i = 0; i < 2; i++) {
    const garbage = new WeakRef({});
    await new Promise(setImmediate); // a WeakRef keeps its target until the current job ends
    collect();
    expect(garbage.deref()).toBeUndefined();
    expect(runInNewContext('typeof gc')).toBe(type);
  }
});
