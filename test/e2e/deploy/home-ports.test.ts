/** Which ports `sextet up` takes when a port is in use: a named one never moves, and a chosen one returns. */
import { once } from 'node:events';
import { cpSync, existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';
import { callOnce } from '../../support/client.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { CliRunner, type RunResult } from '../cli/cli-runner.js';

const cli = new CliRunner();
const BASE = await reservePorts();

async function upWhile(busy: number[], options: string[]): Promise<RunResult> {
  cli.run('down');
  const servers = busy.map((port) => createServer((socket) => socket.destroy()).listen(port, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const up = cli.start('up', '--detach', ...options);
  const code = await up.ended;
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return { code, out: up.out, err: up.err };
}

async function refusal(busy: number, options = ''): Promise<string> {
  const { code, err } = await upWhile([busy], options.split(' ').filter(Boolean));
  expect(code, err).toBe(1);
  expect(err).toMatch(new RegExp(`Port ${busy} is (in use by|not available)`));
  return err;
}

/** Leaves the directory on its reserved ports as if `up` had chosen them. */
function forgetNames(): void {
  const dir = new ClusterDirectory(cli.dir);
  dir.record({ ...dir.describe()!, namedPorts: {} });
}

/** Restarts the directory while the `busy` ports are in use. Returns the ports of the nodes, the proxy and REST. */
async function restart(busy: number[], ...options: string[]): Promise<number[]> {
  const up = await upWhile(busy, options);
  expect(up.code, up.err).toBe(0);
  for (const port of busy) expect(up.err).toContain(`Port ${port} is in use by`);
  return [...up.out.matchAll(/(?:^ +node-\d+ +|proxy at |http:\/\/)127\.0\.0\.1:(\d+)/gm)].map(([, port]) =>
    Number(port),
  );
}

test('nodes, the proxy and the REST endpoint keep or return to their ports', { timeout: 90_000 }, async () => {
  const [first, proxy, rest] = [BASE, BASE + 1, BASE + 2];
  const options = `--nodes 1 --replicas 0 --port ${first} --proxy-port ${proxy} --rest-port ${rest}`;
  const own = await restart([], ...options.split(' '));
  expect(own).toEqual([first, proxy, rest]);
  for (const port of [...own, first + 10_000]) expect(await refusal(port)).toContain('keeps the ports of an earlier');
  forgetNames();
  const away = await restart(own);
  expect(away.filter((port) => own.includes(port))).toEqual([]);
  await callOnce(away[0]!, 'SET', 'k', 'v');
  expect(await restart([])).toEqual(own);
  expect(await callOnce(proxy, 'GET', 'k')).toBe('v');
});

test('a removed proxy gives up its port', { timeout: 90_000 }, async () => {
  cli.dir = cli.newDir('removed');
  await restart([], ...`--nodes 1 --replicas 0 --port ${BASE} --proxy-port ${BASE + 1}`.split(' '));
  forgetNames();
  await restart([BASE + 1]);
  await restart([], '--no-proxy');
  expect(new ClusterDirectory(cli.dir).describe()?.homePorts).toBeUndefined();
});

test.each([
  ['--sentinel --replicas 1', BASE + 2],
  ['--standalone --replicas 1', BASE + 1],
  ['--nodes 2 --replicas 0', BASE + 10_001],
])('up %s fails if a port of the named range is in use', { timeout: 90_000 }, async (options, busy) => {
  cli.dir = cli.newDir(String(busy));
  await refusal(busy, `${options} --port ${BASE}`);
  expect(existsSync(cli.dir)).toBe(false);
  await restart([], ...options.split(' '), '--port', '0');
  await refusal(busy, `--port ${BASE}`);
  expect(await restart([], '--port', String(BASE))).toEqual([BASE, BASE + 1]);
  await refusal(busy);
  expect(await restart([], '--port', '0')).not.toEqual([BASE, BASE + 1]);
});

test('the first start of a copy keeps the ports that it gets', { timeout: 90_000 }, async () => {
  cli.dir = cli.newDir('first');
  const dir = () => new ClusterDirectory(cli.dir).describe();
  const own = await restart([], '--standalone', '--port', String(BASE));
  cli.run('down');
  const copy = cli.newDir('copy');
  cpSync(cli.dir, copy, { recursive: true });
  cli.dir = copy;
  expect(await restart(own)).not.toEqual(own);
  expect(dir()?.homePorts).toBeUndefined();
});
