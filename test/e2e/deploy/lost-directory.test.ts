import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { isAlive } from '../../../src/deploy/up/launch.js';
import { callOnce } from '../../support/client.mjs';
import { LONG } from '../../support/tries.js';
import { CliRunner } from '../cli/cli-runner.js';

const POLLING = { timeout: 20_000 };
const CASES = [
  ['--nodes 2 --replicas 1', 'stopped'],
  ['--standalone --replicas 1', 'running'],
  ['--nodes 3 --replicas 2', 'running'],
  ['--nodes 6 --replicas 1', 'stopped'],
  ['--standalone --replicas 1 --config appendonly=yes', 'stopped'],
  ['--sentinel', 'stopped'],
] as const;

describe.for(LONG ? CASES : CASES.slice(0, 2))('up %s, while the other nodes are %s', ([shape, others]) => {
  const cli = new CliRunner();

  test('keeps the keys, password and profile of a primary whose directory was deleted', async () => {
    const settings = ['--port', '0', '--password', 'secret', '--compat', 'redis-8'];
    expect(cli.run('up', '--detach', ...settings, ...shape.split(' ')).code).toBe(0);
    const { name, pid, port } = cli.status().nodes[0]!;
    const ask = (...args: string[]) => cli.run('cli', '-p', String(port), '-a', 'secret', ...args).out;
    await expect.poll(() => ask('INFO', 'replication'), POLLING).toContain('state=online');
    expect(ask('SET', 'b', 'kept')).toBe('OK\n');
    if (others === 'stopped') cli.run('down');
    else process.kill(pid!);
    await expect.poll(() => isAlive(pid!), POLLING).toBe(false);
    for (const lost of [name, 'sentinel-1']) rmSync(join(cli.dir, lost), { recursive: true, force: true });

    const { code, out, err } = cli.run('up', '--detach');
    expect(code, err).toBe(0);
    expect(out + err).toContain(`Recreating ${name}`);
    await expect.poll(() => ask('KEYS', '*'), POLLING).toBe('b\n');
    expect(ask('INFO', 'server')).toContain('redis_version:8');
    expect(await callOnce(port, 'PING').then(String, String)).toContain('NOAUTH');
  });
});
