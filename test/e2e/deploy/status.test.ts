/** `sextet status` on clusters whose nodes all run and agree, but which may not do their job. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { CLI_PATH, CliRunner, RunningProcess } from '../cli/cli-runner.js';

const cli = new CliRunner();

function send(node, ...command) {
  expect(cli.run('cli', '-p', String(node.port), ...command)).toMatchObject({ code: 0, err: '' });
}

test('a replica that cannot log in to its primary makes the cluster degraded, until it can', () => {
  expect(cli.run('up', '--nodes', '2', '--replicas', '1', '--port', '0', '--password', 'a', '--detach').code).toBe(0);
  const [primary, replica] = cli.status().nodes;
  send(replica, 'CONFIG', 'SET', 'masterauth', 'typo');
  send(primary, 'CLIENT', 'KILL', 'TYPE', 'replica');
  expect(cli.status()).toMatchObject({ state: 'degraded', problems: ['node-2 has no link to its primary'] });
  expect(cli.run('status').code).toBe(1);
  send(replica, 'CONFIG', 'SET', 'masterauth', 'a');
  return expect.poll(() => cli.status()).toMatchObject({ state: 'ok', problems: [] });
});

test('a replica that waits for its full sync is no problem', async () => {
  cli.dir = cli.newDir('delayed');
  expect(cli.run('up', '--nodes', '2', '--replicas', '1', '--port', '0', '--detach').code).toBe(0);
  const [primary] = cli.status().nodes;
  send(primary, 'CONFIG', 'SET', 'repl-diskless-sync-delay', '600', 'repl-backlog-size', '16kb');
  // The replica cannot reconnect until it has missed more than the backlog holds.
  send(primary, 'ACL', 'SETUSER', 'default', '-psync', '-sync');
  send(primary, 'CLIENT', 'KILL', 'TYPE', 'replica');
  send(primary, '-r', '100', 'SET', 'key', 'x'.repeat(10_000));
  send(primary, 'ACL', 'SETUSER', 'default', '+psync', '+sync');
  await expect.poll(() => cli.run('cli', '-p', String(primary.port), 'INFO').out).toContain('state=wait_bgsave');
  expect(cli.status()).toMatchObject({ state: 'ok', nodes: [{}, { lagBytes: null }] });
  send(primary, 'CONFIG', 'SET', 'repl-diskless-sync-delay', '0');
});

test('a connection that is lost during the survey does not make the cluster down', async () => {
  cli.dir = cli.newDir('relayed');
  expect(cli.run('up', '--nodes', '1', '--port', '0', '--detach').code).toBe(0);
  const [{ port }] = cli.status().nodes;
  let cuts = 0;
  const relay = createServer((client) => {
    const server = connect(port, '127.0.0.1');
    for (const socket of [client, server]) socket.on('error', () => {});
    client.on('data', (bytes) => (bytes.includes('NODES') && cuts++ === 0 ? client.destroy() : server.write(bytes)));
    client.on('close', () => server.destroy());
    server.pipe(client);
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void relay.close());
  const status = new RunningProcess(process.execPath, [CLI_PATH, 'status', '--json', String(relay.address().port)]);
  await status.ended;
  expect(JSON.parse(status.out)).toMatchObject({ state: 'ok' });
  expect(cuts).toBeGreaterThan(1);
});

test.each([
  ['yes', 'degraded, every primary reports that the cluster is down'],
  ['no', 'degraded, 16383 of 16384 slots are served'],
])('with an unassigned slot and cluster-require-full-coverage %s, the headline is "%s"', async (value, headline) => {
  cli.dir = cli.newDir(value);
  const coverage = `cluster-require-full-coverage=${value}`;
  expect(cli.run('up', '--nodes', '1', '--port', '0', '--config', coverage, '--detach').code).toBe(0);
  send(cli.status().nodes[0], 'CLUSTER', 'DELSLOTS', '0');
  const isRefused = () => cli.run('cli', 'GET', 'key').out.includes('CLUSTERDOWN');
  await expect.poll(isRefused).toBe(value === 'yes');
  expect(cli.run('status')).toMatchObject({ code: 1, out: expect.stringContaining(headline) });
});
