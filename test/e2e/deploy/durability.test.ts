import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CliRunner } from '../cli/cli-runner.js';

const cli = new CliRunner();

test('up --durability quorum starts in sync, and keeps a write when all nodes are killed and a disk is lost', {
  timeout: 90_000,
}, async () => {
  const shape = ['--port', '0', '--nodes', '3', '--replicas', '2', '--config', 'cluster-node-timeout=2000'];
  expect(cli.run('up', '--detach', '--durability', 'quorum', ...shape).code).toBe(0);
  expect(cli.run('cli', 'INFO', 'replication').out).toContain('in_sync_replicas:2');
  expect(cli.run('up', '--durability', 'async').err).toContain('was created with --durability quorum');
  cli.run('cli', 'SET', 'key', 'kept');
  const [primary, ...replicas] = cli.status().nodes;
  for (const { pid } of replicas) process.kill(pid!, 'SIGKILL');
  await expect.poll(() => cli.run('doctor').out, { timeout: 20_000 }).toMatch(/in sync: 127\.0\.0\.1.*voters/s);
  process.kill(primary!.pid!, 'SIGKILL');
  await expect.poll(() => cli.status().state, { timeout: 20_000 }).toBe('down');
  rmSync(join(cli.dir, primary!.name), { recursive: true });
  expect(cli.run('up', '--detach').code).toBe(0);
  expect(cli.run('cli', 'GET', 'key').out).toBe('kept\n');
});
