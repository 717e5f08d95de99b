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

describe('the root hooks', () => {
  const [warnings, { warn }] = [[], console];
  before(async () => {
    console.warn = (text) => warnings.push(text);
    await new Redis(url).pipeline().set('k', 'v').quit().exec();
  });
  after(() => Object.assign(console, { warn }));

  it('warn when they discard the keys of a hook', () => assert.match(String(warnings), /outside a test \(SET\)/));
});
