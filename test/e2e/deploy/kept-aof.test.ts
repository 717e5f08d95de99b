import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CliRunner } from '../cli/cli-runner.js';

const cli = new CliRunner();

test('up keeps the AOF of a node that also saved an RDB file at shutdown', () => {
  const config = ['--config', 'appendonly=yes', '--config', 'save=3600 1'];
  expect(cli.run('up', '--detach', '--standalone', '--port', '0', ...config).code).toBe(0);
  const { name, port } = cli.status().nodes[0]!;
  expect(cli.run('cli', '-p', String(port), 'SET', 'a', 'kept').out).toBe('OK\n');
  expect(cli.run('down').code).toBe(0);

  expect(cli.run('up', '--detach').code).toBe(0);
  const files = readdirSync(join(cli.dir, name));
  expect(files).toContain('dump.rdb');
  expect(files.filter((file) => file.startsWith('appendonlydir'))).toEqual(['appendonlydir']);
  expect(cli.run('cli', '-p', String(port), 'GET', 'a').out).toBe('kept\n');
});
