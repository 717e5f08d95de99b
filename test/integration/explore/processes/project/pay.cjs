/** Reads a price without retries, and charges it with a client that resends. FIXED=1 corrects both. */
const assert = require('node:assert/strict');
const { Redis } = require('ioredis');

const test = globalThis.it ?? require('node:test');
const { REDIS_URL, REDIS_CLUSTER_URL, FIXED } = process.env;
const connect = (options) =>
  (REDIS_CLUSTER_URL ? new Redis.Cluster([REDIS_URL]) : new Redis(REDIS_URL, options)).on('error', () => {});

test('charges once', async () => {
  const [prices, orders] = [connect(FIXED ? {} : { retryStrategy: null }), connect()];
  try {
    await prices.get('price');
    await (FIXED ? orders.set('charged', 30) : orders.incrby('charged', 30));
    const charged = await orders.get('charged');
    assert.equal(charged, '30', `charged ${charged}`);
  } finally {
    for (const client of [prices, orders]) if (client.status !== 'end') client.disconnect();
  }
});
