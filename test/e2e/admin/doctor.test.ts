/**
 * Runs `sextet doctor` against a real cluster with a wrong masterauth. Every node responds and all slots are served,
 * but the replicas cannot sync, so no failover would work.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type SixProcesses, startSixProcesses } from '../six-processes.js';

const CLI_PATH = join(import.meta.dirname, '..', '..', '..', 'bin', 'sextet.js');
const PASSWORD = 'right';
const ENVIRONMENT = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('SEXTET_')));

let six: SixProcesses;

beforeAll(async () => {
  six = await startSixProcesses(['requirepass', PASSWORD], ['masterauth', 'wrong']);
});

afterAll(() => six.stop());

interface RunResult {
  readonly code: number;
  readonly out: string;
}

function doctor(...args: readonly string[]): Promise<RunResult> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [CLI_PATH, 'doctor', ...args], { env: ENVIRONMENT }, (_, out) =>
      resolve({ code: child.exitCode ?? -1, out }),
    );
  });
}

/** Sends a command to every node. */
async function callAll(...args: [string, ...string[]]): Promise<void> {
  for (const port of six.ports) {
    const node = new Redis(port, '127.0.0.1', { password: PASSWORD });
    await node.call(...args);
    node.disconnect();
  }
}

test('doctor reports a wrong masterauth, and its suggested fix resolves the problem', async () => {
  const dir = six.cluster.dir.path;
  const broken = await doctor(dir);
  expect(broken.out).toContain('6 servers checked');
  expect(broken.out).toContain('its masterauth does not match the requirepass of');
  for (const replica of six.ports.slice(3)) {
    expect(broken.out).toMatch(
      new RegExp(`127.0.0.1:${replica}\\S* cannot replicate from its primary .*invalid username-password`),
    );
  }
  expect(broken.out).toContain(
    'fix: its masterauth is wrong: run CONFIG SET masterauth <the requirepass of its primary>',
  );
  expect(broken.code).toBe(1);
  await callAll('CONFIG', 'SET', 'masterauth', PASSWORD);
  let fixed = await doctor(dir);
  while (fixed.code !== 0) fixed = await doctor(dir); // a replica reconnects once a second
  expect(fixed.out).toContain('6 servers checked: no problems found');
});

test('doctor --port requires the password, and reports no problems with it', async () => {
  const port = String(six.ports[0]);
  const locked = await doctor('--port', port);
  expect(locked.out).toContain(`127.0.0.1:${port} requires a password`);
  expect(locked.code).toBe(1);
  const findings = await doctor('--port', port, '--password', PASSWORD, '--json');
  expect(JSON.parse(findings.out)).toEqual([]);
  expect(findings.code).toBe(0);
});

test('doctor exits with 2 for an invalid address and with 1 for a missing directory', async () => {
  expect((await doctor('127.0.0.1:99999')).code).toBe(2);
  expect((await doctor('no-such-directory')).code).toBe(1);
});

test('doctor names "sextet up" for a stopped node of the directory', async () => {
  const node = new Redis(six.ports[5]!, '127.0.0.1', { password: PASSWORD, retryStrategy: () => null });
  await expect(node.shutdown('NOSAVE')).rejects.toThrow();
  const report = async () => (await doctor(six.cluster.dir.path)).out;
  await expect.poll(report, { timeout: 20_000 }).toMatch(/fix: run ".* up --dir .*" to restart it/);
});
