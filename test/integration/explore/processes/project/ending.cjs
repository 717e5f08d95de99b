/** A search that ends from outside in lost-reply@1, in the way that ENDING names, and a test after it. */
const assert = require('node:assert/strict');
const { EventEmitter } = require('node:events');
const { Redis } = require('ioredis');
const { explore } = require('sextet');

const ENDINGS = {
  timeout: () => {},
  uncaught: () => new EventEmitter().emit('error', new Error('Socket closed unexpectedly')),
  exit: () => process.exit(1),
};

/** `test` passes a server to each test. */
module.exports = (test) => {
  const withClient = (use) => async (server) => {
    const client = new Redis(server.url, { retryStrategy: (attempt) => (attempt < 3 ? 1 : null) });
    await use(server, client.on('error', () => {})).finally(() => client.disconnect());
  };
  const count = async (client) => {
    if ((await client.incr('n')) === 2) await new Promise(() => setImmediate(ENDINGS[process.env.ENDING]));
  };
  test('ends', withClient((server, client) => explore(server, () => count(client), { timeoutMs: 600_000 })));
  test('the server is usable', withClient(async (server, client) => {
    assert.equal(await client.incr('n'), 1);
    assert.equal((await explore(server, () => client.get('n'))).cases, 2);
  }));
};
