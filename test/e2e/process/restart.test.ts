import { afterEach, expect, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { type Server, startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

let server: Server | null = null;

afterEach(() => server?.stop());

test('DEBUG RESTART keeps the pid, the node ID, the settings and the data', async () => {
  const config = { compat: 'valkey-9', 'enable-debug-command': 'yes', 'cluster-enabled': 'yes', appendonly: 'yes' };
  server = await startServer({ config });
  const { port } = server;
  const field = async (name: string) => new RegExp(`${name}:(\\w+)`).exec(String(await callOnce(port, 'INFO')))?.[1];
  const [runId, nodeId] = [await field('run_id'), await callOnce(port, 'CLUSTER', 'MYID')];
  await callOnce(port, 'CONFIG', 'SET', 'timeout', '77');
  await callOnce(port, 'FUNCTION', 'LOAD', "#!lua name=l\nredis.register_function('f', function() return 7 end)");
  await expect(callOnce(port, 'DEBUG', 'RESTART', '0')).rejects.toThrow();
  await until(async () => (await field('loading').catch(() => null)) === '0');
  expect(await field('run_id')).not.toBe(runId);
  expect(await field('process_id')).toBe(String(server.process.pid));
  expect(await callOnce(port, 'CLUSTER', 'MYID')).toBe(nodeId);
  expect(await callOnce(port, 'CONFIG', 'GET', 'timeout')).toEqual(['timeout', '77']);
  expect(await callOnce(port, 'FUNCTION', 'LIST')).toHaveLength(1);
});
