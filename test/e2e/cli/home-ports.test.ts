/** Which ports `sextet up` takes after a start that found a port in use. */
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { ClusterDirectory } from '../../../src/tools/up/cluster-directory.js';
import { onHomePorts } from '../../../src/tools/up/home-ports.js';
import { reservePorts } from '../../conformance/up/workspace.mjs';
import { callOnce } from '../../support/client.mjs';
import { CliRunner } from './cli-runner.js';

const cli = new CliRunner();
const BASE = await reservePorts();

/** Restarts the directory while the `busy` ports are in use. Returns the ports of the nodes, the proxy and REST. */
async function restart(busy: number[], ...options: string[]): Promise<number[]> {
  cli.run('down');
  const servers = busy.map((port) => createServer((socket) => socket.destroy()).listen(port, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const up = cli.start('up', '--detach', ...options);
  const code = await up.ended;
  for (const server of servers) server.close();
  expect(code, up.err).toBe(0);
  for (const port of busy) expect(up.err).toContain(`Port ${port} is in use by`);
  return [...up.out.matchAll(/(?:^ +node-\d+ +|proxy at |http:\/\/)127\.0\.0\.1:(\d+)/gm)].map(([, port]) =>
    Number(port),
  );
}

test('nodes, the proxy and the REST endpoint return to their ports', { timeout: 90_000 }, async () => {
  const [first, proxy, rest] = [BASE, BASE + 1, BASE + 2];
  const options = `--nodes 1 --replicas 0 --port ${first} --proxy-port ${proxy} --rest-port ${rest}`;
  const own = await restart([], ...options.split(' '));
  expect(own).toEqual([first, proxy, rest]);
  const away = await restart(own);
  expect(away.filter((port) => own.includes(port))).toEqual([]);
  await callOnce(away[0]!, 'SET', 'k', 'v');
  expect(await restart([])).toEqual(own);
  expect(await callOnce(proxy, 'GET', 'k')).toBe('v');
});

test('a removed proxy gives up its port', { timeout: 90_000 }, async () => {
  cli.dir = cli.newDir('removed');
  await restart([], ...`--nodes 1 --replicas 0 --port ${BASE} --proxy-port ${BASE + 1}`.split(' '));
  await restart([BASE + 1]);
  await restart([], '--no-proxy');
  expect(new ClusterDirectory(cli.dir).describe()?.homePorts).toBeUndefined();
});

test('up names the port that a sentinel cannot use', { timeout: 90_000 }, async () => {
  cli.dir = cli.newDir('sentinels');
  expect(await restart([BASE + 2], '--sentinel', '--replicas', '1', '--port', String(BASE))).toEqual([BASE, BASE + 1]);
});

test('a first start and the first start of a copy keep the ports that they get', { timeout: 90_000 }, async () => {
  cli.dir = cli.newDir('first');
  const wanted = BASE;
  const dir = () => new ClusterDirectory(cli.dir).describe();
  const own = await restart([wanted], '--standalone', '--port', String(wanted));
  await restart([wanted], '--port', String(wanted));
  expect(onHomePorts(dir()!).members.map(({ port }) => port)).toEqual(own);
  cli.run('down');
  const copy = cli.newDir('copy');
  cpSync(cli.dir, copy, { recursive: true });
  cli.dir = copy;
  expect(await restart(own)).not.toEqual(own);
  expect(dir()?.homePorts).toBeUndefined();
});
