const { describe, mock, test } = require('node:test');

require('../scenarios.cjs')({
  describe,
  test,
  fixtures: 'sextet/node-test',
  useFakeTimers: () => mock.timers.enable({ now: Date.now() }),
  advanceTimers: (ms) => mock.timers.tick(ms),
  spyOn(object, name) {
    mock.method(object, name);
    return () => object[name].mock.callCount();
  },
});
