jest.mock('ioredis', () => require('sextet/ioredis'));
const Redis = require('ioredis');

afterEach(() => jest.useRealTimers());

test('the mocked module is ioredis on an in-process server, even with every timer faked', async () => {
  jest.useFakeTimers();
  const redis = new Redis({ data: { greeting: 'hello' } });
  expect(redis).toBeInstanceOf(jest.requireActual('ioredis'));
  expect(await redis.multi().get('greeting').pexpire('greeting', 50).exec()).toEqual([
    [null, 'hello'],
    [null, 1],
  ]);
  jest.advanceTimersByTime(50);
  expect(await redis.get('greeting')).toBeNull();
});

test('Cluster is a real cluster', async () => {
  const cluster = new Redis.Cluster([{ host: 'node.invalid', port: 7000 }], { data: { a: 1, b: 2 } });
  expect([await cluster.get('a'), await cluster.get('b')]).toEqual(['1', '2']);
  await expect(cluster.mget('a', 'b')).rejects.toThrow('CROSSSLOT');
});

test('the global setup has started a server with the SEXTET command', async () => {
  expect(process.env.REDIS_URL).toMatch(/^redis:\/\/127.0.0.1:1\d{4}$/);
  const client = new (jest.requireActual('ioredis'))(process.env.REDIS_URL);
  expect(await client.call('SEXTET', 'ADVANCE', 1000)).toBe('OK');
  await client.quit();
});

describe('a fixture', () => {
  beforeAll(() => void jest.spyOn(console, 'warn').mockImplementation(() => {}));
  afterAll(() => console.warn.mockRestore());
  require('sextet/jest').useServer();

  test.concurrent('warns about concurrent tests', async () => {
    expect(console.warn.mock.calls).toEqual([[expect.stringContaining('Concurrent tests share')]]);
  });
});
