/** A test suite for rate limits with rate-limiter-flexible, which counts in a script. */
const assert = require('node:assert/strict');
const { describe, test } = require('node:test');
const { RateLimiterRedis } = require('rate-limiter-flexible');
const { useRedis } = require('./provider.cjs');

const isAllowed = (attempt) =>
  attempt.then(
    () => true,
    (refusal) => (refusal instanceof Error ? Promise.reject(refusal) : false),
  );

describe('the login limit', () => {
  const redis = useRedis();

  for (const points of [1, 5, 20, 100]) {
    const create = () => new RateLimiterRedis({ storeClient: redis.client, points, duration: 60 });

    test(`allows ${points} attempts in a row`, async () => {
      const limiter = create();
      for (let i = 0; i <= points; i++) assert.equal(await isAllowed(limiter.consume('alice')), i < points);
    });

    test(`allows ${points} of many concurrent attempts`, async () => {
      const limiter = create();
      const attempts = Array.from({ length: 2 * points }, () => isAllowed(limiter.consume('alice')));
      assert.equal((await Promise.all(attempts)).filter(Boolean).length, points);
    });

    test(`gives each user ${points} attempts`, async () => {
      const limiter = create();
      for (let user = 0; user < 10; user++) assert.equal((await limiter.consume(user)).remainingPoints, points - 1);
    });

    test(`returns ${points} attempts as a reward`, async () => {
      const limiter = create();
      await limiter.consume('alice', points);
      await limiter.reward('alice', points);
      assert.equal((await limiter.get('alice')).remainingPoints, points);
    });

    test(`blocks a user with ${points} attempts until the block is deleted`, async () => {
      const limiter = create();
      await limiter.block('alice', 60);
      assert.equal(await isAllowed(limiter.consume('alice')), false);
      await limiter.delete('alice');
      assert.equal(await isAllowed(limiter.consume('alice')), true);
    });
  }
});
