import { expect, onTestFinished, test, vi } from 'vitest';
import { runWarmUp } from '../../src/embed/in-process/warm-up.js';
import { startServer, withWarmUp } from '../../src/package/start.js';
import { RealHost } from '../../src/server/real-host.js';

test.each(['redis-7.0', 'valkey-9', 'redis-8'])('all commands of the warm-up succeed under %s', async (compat) => {
  const replies = await runWarmUp(new RealHost({ log: () => {} }, ''), { compat });
  expect(replies.match(/^-[A-Z].*/gm)).toBeNull();
  expect(replies).toContain('news');
});

test('a warm server has a Lua instance, but no keys, scripts or statistics', async () => {
  const server = await startServer({ warmUp: true });
  onTestFinished(() => server.close());
  const info = await server.command('INFO', 'all');
  expect(info).not.toMatch(/cmdstat_|errorstat_|db\d+:|used_memory_lua:0/);
  expect(info).toMatch(/number_of_cached_scripts:0\r.*total_connections_received:1\r/s);
});

test('the fixtures warm up unless an option or SEXTET_WARM_UP says otherwise', () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const cases = [{}, { warmUp: true }, { warmUp: false }, { isolation: 'process' }];
  vi.stubEnv('SEXTET_WARM_UP', undefined);
  expect(cases.map((options) => withWarmUp(options).warmUp)).toEqual([true, true, false, false]);
  vi.stubEnv('SEXTET_WARM_UP', '0');
  expect(cases.map((options) => withWarmUp(options).warmUp)).toEqual([false, true, false, false]);
});
