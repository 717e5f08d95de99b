/** `startSentinel`, with real client libraries. */
import { Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import type { SentinelOptions } from '../../src/embed/public.js';
import { startSentinel } from '../../src/package/start.js';

async function start(options: SentinelOptions = {}) {
  // On a manual clock, a stall of a busy machine cannot look like a failure.
  const deployment = await startSentinel({ clock: 'manual', ...options });
  onTestFinished(() => deployment.close());
  return deployment;
}

test('ioredis follows a failover, and the former primary returns as a replica', async () => {
  const deployment = await start({ data: { greeting: 'hello' } });
  const client = new Redis({ name: deployment.name, sentinels: deployment.addresses, maxRetriesPerRequest: null });
  client.on('error', () => {});
  onTestFinished(() => client.disconnect());
  expect(await client.get('greeting')).toBe('hello');
  const { primary } = deployment;
  primary.kill();
  await deployment.settle();
  expect(await client.append('greeting', '!')).toBe(6);
  await primary.restart();
  await deployment.settle();
  expect(deployment.replicas).toContain(primary);
  expect(await primary.command('GET', 'greeting')).toBe('hello!');
});

test('failover() swaps roles with a password and TLS, and restarted members keep their state', async () => {
  const deployment = await start({ name: 'cache', replicas: 1, password: 'a "b"', tls: true, data: { k: 'v' } });
  await deployment.failover();
  expect(deployment.primary).toBe(deployment.servers[1]);
  for (const member of [...deployment.servers, ...deployment.sentinels]) await member.restart();
  await deployment.settle();
  expect(deployment.primary).toBe(deployment.servers[1]);
  expect(await deployment.servers[0]!.command('GET', 'k')).toBe('v');
});

test('a primary that is partitioned with a minority is replaced, and follows after the partition heals', async () => {
  const deployment = await start();
  const { primary, sentinels } = deployment;
  deployment.partition([primary, sentinels[0]!]);
  await deployment.waitFor(() => deployment.primary !== primary);
  expect(await sentinels[0]!.command('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster')).toContain(`${primary.port}`);
  deployment.heal();
  await deployment.settle();
  expect(await primary.command('ROLE')).toContain('slave');
});

test('the steps of the virtual clock do not make two sentinels split their first vote', async () => {
  // Ticks in the same millisecond split a few votes in a hundred, as they do in real time. Large steps split all.
  const epochs = [];
  while (epochs.length < 8 && !epochs.includes('1')) {
    const deployment = await start({ replicas: 1, downAfterMs: 1000 });
    const { primary, sentinels } = deployment;
    deployment.partition([primary, sentinels[0]]);
    await deployment.waitFor(() => sentinels[1].log.join().includes('+switch-master'));
    const fields = await sentinels[1].command('SENTINEL', 'MASTER', 'mymaster');
    epochs.push(fields[fields.indexOf('config-epoch') + 1]);
  }
  expect(epochs).toContain('1');
});

test('without a majority there is no failover, and the timeout error explains why', async () => {
  const deployment = await start({ downAfterMs: 1000 });
  const { primary, sentinels } = deployment;
  sentinels[1]!.kill();
  sentinels[2]!.pause();
  primary.pause();
  const waiting = deployment.waitFor(() => deployment.primary !== primary, { withinMs: 5000 });
  await expect(waiting).rejects.toThrow(/1 of the 2 required sentinels see the primary down/);
  await expect(sentinels[1]!.command('PING')).rejects.toMatchObject({ code: 'NOT_RUNNING' });
  await sentinels[1]!.restart();
  await deployment.settle();
  expect(deployment.primary).not.toBe(primary);
});

test.each([{ sentinels: 0 }, { name: 'a,b' }, { isolation: 'process' }, { port: 1 }])(
  'the options %j are rejected',
  async (options) => {
    await expect(startSentinel(options as SentinelOptions)).rejects.toMatchObject({ code: 'INVALID_OPTION' });
  },
);

test('the refusal of port points to ports', async () => {
  await expect(startSentinel({ port: 26379 } as SentinelOptions)).rejects.toThrow("Did you mean 'ports'?");
});
