import { expect, onTestFinished, test } from 'vitest';
import { freePort, startServer } from '../support/launcher.mjs';

test('the metrics port serves metrics, liveness and readiness', async () => {
  const port = await freePort();
  const server = await startServer({ config: { 'metrics-port': port, 'cluster-enabled': 'yes' } });
  onTestFinished(() => server.stop());
  const get = async (path: string, method = 'GET') => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { method });
    return `${response.status} ${await response.text()}`;
  };
  await expect.poll(() => get('/readyz'), { timeout: 20_000 }).toBe('503 not ready: the cluster is down\n');
  expect(await get('/livez')).toBe('200 ok\n');
  expect(await get('/metrics?x=1')).toContain('\nredis_cluster_known_nodes 1\n');
  expect(await get('/')).toMatch(/^404 /);
  expect(await get('/metrics', 'POST')).toMatch(/^405 /);
});
