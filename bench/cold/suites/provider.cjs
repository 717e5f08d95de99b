/** Gives a node:test suite the server that PROVIDER names, and empties it before each test. */
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const { after, before, beforeEach } = require('node:test');

const HOST = '127.0.0.1';
const ioredis = (port) => new (require('ioredis'))(port, HOST, { maxRetriesPerRequest: null });

const PROVIDERS = {
  async sextet() {
    const server = await require('sextet').startServer();
    return { client: ioredis(server.port), stop: () => server.close() };
  },
  async redis() {
    const port = Number(process.env.FREE_PORT);
    const server = spawn('redis-server', ['--bind', HOST, '--port', String(port), '--save', '']);
    process.once('exit', () => server.kill());
    await new Promise((resolve, reject) => {
      server.stdout.on('data', (chunk) => chunk.includes('Ready to accept') && resolve());
      server.once('error', reject).once('exit', (code) => reject(new Error(`redis-server exited with ${code}`)));
    });
    return { client: ioredis(port), stop: () => server.kill() && once(server, 'exit') };
  },
  mock: async () => ({ client: new (require('ioredis-mock'))(), stop: () => {} }),
};

/** Returns an object whose `client` is set before the first test. */
exports.useRedis = () => {
  const redis = {};
  let starting;
  const start = () => (starting ??= PROVIDERS[process.env.PROVIDER]().then((found) => Object.assign(redis, found)));
  before(start);
  beforeEach(async () => (await start()).client.flushall());
  after(async () => {
    redis.client.disconnect();
    await redis.stop();
  });
  return redis;
};
