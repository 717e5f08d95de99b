/** Tests that a server process handles signals as Redis does, not with Node's defaults. */
import { afterEach, expect, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { type Server, startServer } from '../../support/launcher.mjs';

const onPosix = test.skipIf(process.platform === 'win32');

let server: Server | null = null;

afterEach(async () => {
  await server?.stop();
  server = null;
});

onPosix('SIGHUP and SIGALRM are ignored', async () => {
  server = await startServer();
  for (const signal of ['SIGHUP', 'SIGALRM'] as const) server.process.kill(signal);
  expect(await callOnce(server.port, 'PING')).toBe('PONG');
  expect(server.process.signalCode).toBeNull();
});

onPosix('SIGUSR1 terminates the process, as in Redis, and does not start the Node.js inspector', async () => {
  server = await startServer();
  const ended = new Promise((resolve) => server?.process.once('exit', resolve));
  server.process.kill('SIGUSR1');
  expect(await ended).toBe(138); // 128 + SIGUSR1, as a shell reports it
  expect(server.log()).not.toContain('Debugger');
});

onPosix('the SIGTERM message is logged in the same format as other log lines', async () => {
  server = await startServer();
  const ended = new Promise((resolve) => server?.process.once('exit', resolve));
  server.process.kill('SIGTERM');
  expect(await ended).toBe(0);
  expect(server.log()).toMatch(/^\d+:M \d+ \w+ \d{4} [\d:.]+ # Received SIGTERM scheduling shutdown\.\.\.$/m);
});
