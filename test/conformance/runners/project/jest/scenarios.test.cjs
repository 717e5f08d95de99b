require('../scenarios.cjs')({
  describe,
  test,
  fixtures: 'sextet/jest',
  // ioredis itself cannot open a socket while `process.nextTick` is faked.
  useFakeTimers: () => jest.useFakeTimers({ doNotFake: ['nextTick'] }),
  advanceTimers: (ms) => jest.advanceTimersByTime(ms),
  spyOn(object, name) {
    jest.spyOn(object, name);
    return () => object[name].mock.calls.length;
  },
});
