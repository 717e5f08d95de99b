import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { explore, startServer } from 'sextet';

test('a coupon is redeemed once', async (t) => {
  const server = await startServer({ data: { 'coupon:spring': 10 } });
  t.after(() => server.close());
  const env = { ...process.env, REDIS_URL: server.url };
  const app = spawn('./coupons', { env, stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => app.kill());
  const [url] = await once(createInterface(app.stdout), 'line', { signal: AbortSignal.timeout(30_000) });

  const redeem = async () => (await fetch(`${url}/redeem?code=spring`, { method: 'POST' })).status;
  const redeemsOnce = async ({ together }) => assert.deepEqual((await together(redeem, redeem)).sort(), [200, 404]);
  console.log((await explore(server, redeemsOnce, { timeoutMs: 30_000 })).text);
});
