const FakeTimers = require('@sinonjs/fake-timers');

let clock;

require('../scenarios.cjs')({
  describe,
  test: it,
  fixtures: 'sextet/mocha',
  useFakeTimers() {
    // Node's own sockets stop working if `process.nextTick` is faked outside a sandbox.
    const toFake = Object.keys(FakeTimers.timers).filter((name) => !['nextTick', 'queueMicrotask'].includes(name));
    clock = FakeTimers.install({ now: Date.now(), toFake });
  },
  advanceTimers: (ms) => clock.tick(ms),
  spyOn(object, name) {
    let calls = 0;
    const original = object[name];
    object[name] = (...args) => ++calls && original.apply(object, args);
    return () => calls;
  },
});
