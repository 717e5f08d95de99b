/** `sextet status` on clusters whose nodes all run and agree, but which do not do their job. */
import { expect, test } from 'vitest';
import { CliRunner } from './cli-runner.js';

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

test.each([
  ['yes', 'degraded, clients get CLUSTERDOWN for every slot'],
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
