/** The tools exit although a node accepts their connection and never answers their login. */
import { expect, test } from 'vitest';
import { CliRunner, isWindows } from '../cli/cli-runner.js';

const cli = new CliRunner();

test.skipIf(isWindows)('each tool exits while a node is suspended', { timeout: 90_000 }, async () => {
  expect(cli.run('up', '--detach', '--port', '0', '--nodes', '2', '--replicas', '1', '--password', 'x').code).toBe(0);
  const [primary, replica] = cli.status().nodes;
  process.kill(replica!.pid!, 'SIGSTOP');
  const url = `redis://:x@127.0.0.1:${primary!.port}`;
  const tools = [
    cli.start('status'),
    cli.start('status', url, '--dir', cli.newDir('none')),
    cli.start('doctor'),
    cli.start('cli', 'PING'),
  ];
  await Promise.all(tools.map(({ ended }) => ended));
  process.kill(replica!.pid!, 'SIGCONT');
  expect(tools.map(({ out, err }) => out + err)).toEqual([
    expect.stringContaining('is paused'),
    expect.stringContaining('is not responding'),
    expect.stringContaining(String(replica!.port)),
    expect.stringContaining('PONG'),
  ]);
});
