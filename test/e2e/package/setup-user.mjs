/** Calls the global setup and Mocha's root hooks as their runners do. */
import assert from 'node:assert/strict';
import { createClient } from 'redis';
import { createGlobalSetup } from 'sextet/global-setup';
import { mochaHooks } from 'sextet/mocha';

async function call(...args) {
  assert.ok(process.env.REDIS_URL, 'REDIS_URL is set');
  const client = createClient({ url: process.env.REDIS_URL, socket: { reconnectStrategy: false } });
  await client.on('error', () => {}).connect();
  return client.sendCommand(args).finally(() => client.destroy());
}

delete process.env.REDIS_URL;
const teardown = await createGlobalSetup({ server: { data: { given: 'data' } } })();
assert.equal(await call('GET', 'given'), 'data');
await teardown();
await assert.rejects(call('PING'), /ECONNREFUSED/);

const hooks = await mochaHooks();
for (const name of ['first', 'second']) {
  await hooks.beforeEach();
  assert.equal(await call('INCR', 'n'), 1, `the ${name} test starts without keys`);
  await hooks.afterEach();
}
console.log('done');
