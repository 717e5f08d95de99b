const assert = require('node:assert/strict');
const { Redis } = require('ioredis');

const url = process.env.REDIS_URL;
assert.match(url, /^redis:\/\/127.0.0.1:1\d{4}$/);

for (const round of [1, 2])
  it(`the root hooks provide an empty server, round ${round}`, async () => {
    const client = new Redis(url);
    assert.equal(await client.incr('visits'), 1);
    await client.quit();
  });
