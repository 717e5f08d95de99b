/** `sextet node restart`: a new address and a rolling upgrade, on the processes of `sextet up`. */
import { once } from 'node:events';
import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { acceptsConnections } from '../../../src/server/net/port-probe.js';
import { callOnce } from '../../support/client.mjs';
import { freePort } from '../../support/ports.mjs';
import { LONG } from '../../support/tries.js';
import { CliRunner, type NodeStatus } from '../cli/cli-runner.js';
import { Project } from '../deploy/project.js';

const cli = new CliRunner();
const hasOtherHosts = process.platform === 'linux';
const HOST = hasOtherHosts ? '127.0.0.2' : '127.0.0.1';

type Node = NodeStatus & { host: string; compat?: string; modules?: string[]; movedFrom?: object };
const nodesOf = (project: Project): Node[] => project.status().nodes;
const addressOf = ({ host, port }: Node): string => `${host}:${port}`;
const fileOf = (project: Project, ...names: string[]): string => join(project.path, 'sextet-data', ...names);

function started(options: string): Project {
  const project = new Project();
  project.ok(`up --detach --port 0 ${options}`.trim());
  return project;
}

/** Also checks that no node has stopped. */
function expectRefusal(project: Project, line: string, reason: RegExp): void {
  const before = readFileSync(fileOf(project, 'running.json'), 'utf8');
  const { code, err } = project.run(`node ${line}`);
  expect(`${code} ${err}`).toMatch(reason);
  expect(readFileSync(fileOf(project, 'running.json'), 'utf8')).toBe(before);
  for (const pid of Object.values<number>(JSON.parse(before).pids)) process.kill(pid, 0);
}

test('peers, a replica and a client follow a moved primary, which returns after down and up', async () => {
  const project = started('--primaries 2 --replicas 1');
  const home = nodesOf(project);
  const [first, second] = home as [Node, Node];
  const client = new Cluster([{ host: second.host, port: second.port }]).on('error', () => {});
  onTestFinished(() => client.disconnect());
  await client.set('b', 'kept'); // in a slot of node-1

  project.ok(`node restart node-1 --port 0 --host ${HOST}`);
  const { state, nodes } = project.status();
  const moved: Node = nodes[0];
  expect(state).toBe('ok');
  expect(moved).toMatchObject({ id: first.id, host: HOST, movedFrom: { host: '127.0.0.1', port: first.port } });
  for (const port of [first.port, first.port + 10_000]) expect(await acceptsConnections(port)).toBe(false);
  expect(await callOnce(second.port, 'CLUSTER', 'NODES')).toContain(`${addressOf(moved)}@${moved.port + 10_000}`);
  await expect.poll(() => client.get('b').catch(String)).toBe('kept');
  await client.set('{b}2', 'new');
  await expect.poll(() => callOnce(home.find(({ primary }) => primary === 'node-1')!.port, 'DBSIZE')).toBe(2);
  client.disconnect();
  expect(project.ok('env')).toContain(`redis://${addressOf(moved)}`);
  project.ok('doctor');
  project.ok(`up --detach --port ${first.port}`);
  expect(nodesOf(project)[0]).toMatchObject({ pid: moved.pid, port: moved.port });

  project.ok('down');
  project.ok('up --detach');
  expect(nodesOf(project).map(addressOf)).toEqual(home.map(addressOf));
  expect(await callOnce(first.port, 'GET', '{b}2')).toBe('new');
  for (const { name } of home)
    expect(readFileSync(fileOf(project, name, 'nodes.conf'), 'utf8')).toContain(
      `${first.id} ${addressOf(first)}@${first.port + 10_000}`,
    );
});

test('a node keeps its own like and its address until the table changes', async () => {
  const [project, port] = [new Project(), await freePort()];
  const write = (like: string) => project.write(`[one]\nstandalone = true\nport = ${port}\nlike = "${like}"\n`);
  const version = async (at: number) => /redis_version:(\S+)/.exec(String(await callOnce(at, 'INFO', 'server')))?.[1];
  write('redis:7.0');
  project.ok('up --detach');
  project.ok('node restart --like redis:8 --port 0');
  const [moved] = nodesOf(project) as [Node];
  await callOnce(moved.port, 'JSON.SET', 'key', '$', '1');
  project.ok('up --detach');
  expect(nodesOf(project)).toMatchObject([{ pid: moved.pid, port: moved.port }]);
  project.ok('down');
  project.ok('up --detach');
  expect(await callOnce(port, 'JSON.GET', 'key')).toBe('1');
  write('valkey/valkey:9');
  project.ok('up --detach');
  expect(await version(port)).toBe('7.2.4');
});

test.runIf(LONG)('a rolling upgrade and a downgrade keep the data, and status shows the difference', async () => {
  const project = started('--standalone --replicas 1 --config appendonly=no --config save=""');
  const [{ port }, replica] = nodesOf(project) as [Node, Node];
  await callOnce(port, 'ACL', 'SETUSER', 'app', 'on');
  project.ok('node restart node-1 --like redis:8');
  expect(nodesOf(project)).toMatchObject([{ compat: 'redis-8' }, { compat: 'redis-7.0', pid: replica.pid }]);
  expect(project.ok('status')).toMatch(/node-1 .* redis-8\+bloom\+json/);
  await callOnce(port, 'JSON.SET', 'key', '$', '1');
  project.ok('node restart node-1 --like redis:7.0');
  expect(await callOnce(port, 'JSON.GET', 'key').catch(String)).toMatch(/unknown command/);
  project.ok('node restart node-2 node-1 --like redis:8');
  expect(project.ok('status')).not.toContain('profile');
  expect(await callOnce(replica.port, 'JSON.GET', 'key')).toBe('1');
  expect(await callOnce(port, 'ACL', 'USERS')).toContain('app');
  expect(readFileSync(fileOf(project, 'node-1', 'redis.conf'), 'utf8')).toMatch(/^save ""$/m);
  project.ok('down');
  project.ok('up --detach --like valkey/valkey:9');
  expect(project.ok('cli INFO server')).toContain('valkey_version');
  expectRefusal(project, 'restart node-1 --port 0', /^1 .*cannot follow/s);
});

test.runIf(LONG)('an upgrade whose trial cannot load the data is refused, and leaves no snapshot', () => {
  const project = started('--standalone --config appendonly=no --config save=""');
  project.ok('cli -n 9 SET key kept');
  appendFileSync(fileOf(project, 'node-1', 'redis.conf'), 'databases 4\n');
  expectRefusal(project, 'restart --like redis:8', /^1 .*nothing has changed: it would not start/s);
  expect(existsSync(fileOf(project, 'node-1', 'dump.rdb'))).toBe(false);
});

test.runIf(LONG)('a change that cannot work is refused before a node stops', async () => {
  const project = started('--nodes 2 --replicas 0 --tls');
  const port = await freePort();
  const other = createServer().listen(port + 10_000, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  const refusals: [string, RegExp][] = [
    [`restart node-1 --port ${port}`, new RegExp(`^1 .*port ${port + 10_000} is in use`)],
    [`restart node-1 --port ${nodesOf(project)[1]!.port}`, /^1 .*belongs to node-2/],
    ['restart node-1 --port 60000', /^1 .*too high/],
    ['restart node-1 --host 127.0.0.2', /^1 .*certificate is not valid for 127.0.0.2/],
    ['restart node-1 --host localhost', /^1 .*not a loopback address/],
    ['restart node-1 --like elasticache', /^1 .*managed service/],
    ['restart node-1 node-2 --port 0', /^2 .*exactly one node/],
    ['stop node-1 --port 0', /^2 .*only to restart/],
  ];
  for (const [line, reason] of refusals) expectRefusal(project, line, reason);
  project.ok('node restart node-1 --port 0');
  expect(project.status().state).toBe('ok');
});

test.runIf(LONG).each([
  ['--sentinel', '--port 0', /sentinels know a server by its address/],
  ['--nodes 1 --public-host 127.0.0.9', '--port 0', /--public-host/],
  ['--nodes 1 --like elasticache', '--like redis:8', /managed service/],
])('up %s refuses restart %s, and allows a plain one', (options, change, reason) => {
  const project = started(options);
  expectRefusal(project, `restart node-1 ${change}`, reason);
  project.ok('node restart node-1');
});

test.runIf(LONG)('a failed start restores the earlier settings', async () => {
  const project = started('--standalone');
  const [{ port }] = nodesOf(project) as [Node];
  await callOnce(port, 'SET', 'key', 'kept');
  // The trial has only the directives that decide what a node loads, so it misses this conflict.
  const path = fileOf(project, 'node-1', 'redis.conf');
  writeFileSync(fileOf(project, 'node-1', 'more.conf'), 'loadmodule rejson.so\n');
  appendFileSync(path, 'include more.conf\n');
  const config = readFileSync(path, 'utf8');
  const { code, err } = project.run('node restart --port 0 --like redis:8');
  expect(`${code} ${err}`).toMatch(/^1 .*node-1 is running again with its earlier settings/s);
  expect(readFileSync(path, 'utf8')).toBe(config);
  expect(nodesOf(project)).toMatchObject([{ port }]);
  expect(await callOnce(port, 'GET', 'key')).toBe('kept');
});

test.runIf(LONG && hasOtherHosts)('other commands work beside a moved node', () => {
  const project = started('--nodes 3 --replicas 0');
  const home = nodesOf(project).map(addressOf);
  project.ok('node stop node-3');
  project.ok(`node restart node-1 --host ${HOST} --like redis:8`);
  project.ok('node restart node-3');
  project.ok('add-node --replica-of node-1');
  expect(nodesOf(project)[3]).toMatchObject({ host: '127.0.0.1', compat: 'redis-7.0' });
  for (const line of ['failover node-4', 'reset', `node kill ${addressOf(nodesOf(project)[0]!)}`, 'up --detach'])
    project.ok(line);
  project.ok('down');
  writeFileSync(fileOf(project, 'cluster.json'), '');
  rmSync(fileOf(project, 'node-2', 'redis.conf'));
  project.ok('up --detach');
  expect(nodesOf(project).slice(0, 3).map(addressOf)).toEqual(home);
});

test.runIf(LONG)('a foreground up keeps a node that moves away and back', async () => {
  const up = await cli.up('--nodes', '1', '--port', '0');
  const { port } = cli.status().nodes[0]!;
  await callOnce(port, 'SET', 'key', 'kept');
  for (const address of [`--port 0 --host ${HOST}`, `--port ${port} --host 127.0.0.1`]) {
    const { code, err } = cli.run('node', 'restart', ...address.split(' '));
    expect(code, err).toBe(0);
    expect(cli.run('cli', 'GET', 'key').out).toBe('kept\n');
  }
  expect(await callOnce(port, 'CLUSTER', 'NODES')).not.toContain('127.0.0.2');
  expect(cli.run('down').code).toBe(0);
  expect(await up.ended).toBe(0);
});
