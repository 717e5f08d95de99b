/** Tests `supervised` with a real process. A fake `systemd-notify` records its arguments. */
import { type ChildProcess, spawn } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { freePort, type Server, SEXTET_SERVER, startServer } from '../../support/launcher.mjs';

const onPosix = test.skipIf(process.platform === 'win32');

let dir: string;
let outputPath: string;
let server: Server | null = null;
let stopped: ChildProcess | null = null;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'sextet-supervised-'));
  outputPath = join(dir, 'heard');
  const program = join(dir, 'systemd-notify');
  writeFileSync(program, `#!/bin/sh\nprintf '%s\\n' "$@" >> '${outputPath}'\n`);
  chmodSync(program, 0o755);
  vi.stubEnv('PATH', `${dir}:${process.env.PATH}`);
});

afterEach(async () => {
  // Since Node.js 24, a child process may not see a replacement of the whole `process.env`.
  vi.unstubAllEnvs();
  await server?.stop();
  stopped?.kill('SIGKILL');
  server = stopped = null;
  rmSync(dir, { recursive: true, force: true });
});

const received = (): string[] => (existsSync(outputPath) ? readFileSync(outputPath, 'utf8').split('\n') : []);

onPosix.each(['systemd', 'auto'])('"supervised %s" notifies systemd of readiness and shutdown', async (who) => {
  vi.stubEnv('NOTIFY_SOCKET', '@nobody-listens-there');
  server = await startServer({ args: ['--supervised', who, '--daemonize', 'yes'] });
  await expect.poll(received).toContain('READY=1');
  expect(received()).toContain('STATUS=Ready to accept connections');
  expect(await callOnce(server.port, 'INFO', 'server')).toContain('process_supervised:systemd');
  server.process.kill('SIGTERM');
  await expect.poll(received).toContain('STOPPING=1');
});

onPosix('with "supervised systemd" but no NOTIFY_SOCKET, the server logs an error and keeps running', async () => {
  vi.stubEnv('NOTIFY_SOCKET', undefined);
  server = await startServer({ args: ['--supervised', 'systemd'] });
  expect(server.log()).toContain('Cannot report to systemd: NOTIFY_SOCKET is not set.');
  expect(await callOnce(server.port, 'INFO', 'server')).toContain('process_supervised:no');
  expect(received()).toEqual([]);
});

test.runIf(process.platform === 'linux')('"supervised upstart" suspends the process until SIGCONT', async () => {
  vi.stubEnv('UPSTART_JOB', 'sextet');
  const options = [
    '--port',
    String(await freePort()),
    '--bind',
    '127.0.0.1',
    '--dir',
    dir,
    '--save',
    '',
    '--supervised',
    'upstart',
  ];
  const child = (stopped = spawn(process.execPath, [SEXTET_SERVER, ...options], {
    stdio: ['ignore', 'pipe', 'inherit'],
  }));
  let log = '';
  child.stdout.on('data', (text: Buffer) => (log += text.toString()));
  const state = (): string => readFileSync(`/proc/${child.pid}/stat`, 'latin1').split(') ')[1]?.[0] ?? '';
  await expect.poll(state).toBe('T');
  await expect.poll(() => log).toContain('Reporting readiness to upstart with SIGSTOP.');
  expect(log).not.toContain('Ready to accept connections');
  child.kill('SIGCONT');
  await expect.poll(() => log, { timeout: 10_000 }).toContain('Ready to accept connections');
});
