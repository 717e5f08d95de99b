/** The fixtures, and the code that asks whether something listens. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Redis } from 'ioredis';
import { startServer } from 'sextet';
import { redisUrl } from 'sextet/dev';
import { useClient, useServer } from 'sextet/node-test';

const server = useServer({ data: { stock: 9 } });
const client = useClient(() => new Redis(server.url));

for (const round of [1, 2])
  test(`the fixture restores its data, round ${round}`, async () => assert.equal(await client.decr('stock'), 8));

test('relay() tells a running service from a stopped one', async () => {
  const [running, stopped] = [await startServer({ data: { k: 'v' } }), await startServer()];
  await stopped.close();
  await assert.rejects(server.relay({ host: stopped.host, port: stopped.port }), /ECONNREFUSED/);
  const relayed = new Redis(await server.relay({ host: running.host, port: running.port }));
  assert.equal(await relayed.get('k'), 'v');
  relayed.disconnect();
});

test('development mode starts a server', async () => {
  const developer = new Redis(await redisUrl({ dir: `dev-${process.pid}` }));
  assert.equal(await developer.incr('visits'), 1);
  developer.disconnect();
});
