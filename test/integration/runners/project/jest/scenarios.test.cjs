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

test('an inline snapshot fails the case of a search, and not the test', async () => {
  const { explore, startServer } = require('sextet');
  const { Redis } = require('ioredis');
  jest.useRealTimers();
  const server = await startServer();
  const client = new Redis(server.url).on('error', () => {});
  const counts = async () => expect(await client.incr('visits')).toMatchInlineSnapshot(`1`);
  const { failures } = await explore(server, counts).catch((error) => error);
  client.disconnect();
  await server.close();
  expect(failures?.map((failure) => failure.case)).toEqual(['lost-reply@1']);
});
