// Before: jest.mock('ioredis', () => require('ioredis-mock'));
jest.mock('ioredis', () => require('sextet/ioredis'));

const { addPoints, leaders, redis } = require('./scores');

beforeEach(() => redis.flushall());
afterEach(() => jest.useRealTimers());

test('the highest score comes first', async () => {
  await addPoints('bob', 3);
  await addPoints('alice', 5);
  expect(await leaders()).toEqual(['alice', 'bob']);
});

test('the scores expire after a minute', async () => {
  jest.useFakeTimers();
  await addPoints('alice', 5);
  expect(await leaders()).toEqual(['alice']);
  jest.advanceTimersByTime(60_000);
  expect(await leaders()).toEqual([]);
});
