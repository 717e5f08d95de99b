/** `sextet cli NAME` covers all nodes. The oracle is a standalone server that gets the same seeded script. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../support/launcher.mjs';
import { CLI_PATH, ENVIRONMENT, type NodeStatus, RunningProcess } from '../cli/cli-runner.js';
import { Project } from '../deploy/project.js';

const KINDS = {
  'a cluster with a password and TLS': 'primaries = 3\nreplicas = 1\npassword = "secret"\ntls = true',
  'a server with a replica': 'standalone = true\nreplicas = 1',
  'a Sentinel group': 'sentinel = true\npassword = "secret"',
};

const shows = (running: RunningProcess, text: string) => expect.poll(() => running.out + running.err).toContain(text);

function up(table: string) {
  const project = new Project();
  project.write(`[main]\n${table}\nconfig = { notify-keyspace-events = "KEA" }\n`);
  project.ok('up --detach --port 0');
  const options = { cwd: project.path, env: ENVIRONMENT };
  const cli = async (line: string, input = '') => {
    const child = spawn(process.execPath, [CLI_PATH, 'cli', ...line.split(' ')], options);
    const result = { code: null, out: '', err: '' };
    child.stdout.setEncoding('latin1').on('data', (text) => (result.out += text));
    child.stderr.on('data', (text) => (result.err += text));
    child.stdin.on('error', () => {}).end(input, 'latin1');
    [result.code] = await once(child, 'close');
    return result;
  };
  const listen = async (line: string, confirmation: string) => {
    const running = new RunningProcess(process.execPath, [CLI_PATH, 'cli', ...line.split(' ')], options);
    onTestFinished(() => void running.child.kill());
    await shows(running, confirmation);
    return running;
  };
  const nodes = (role: string): NodeStatus[] => project.status('main').nodes.filter((node) => node.role === role);
  return { project, cli, listen, nodes };
}

function scriptOf(seed: number, length: number): string {
  let state = seed;
  const below = (n: number) => Math.floor(((state = (state * 48_271) % 2_147_483_647) / 2_147_483_647) * n);
  const key = (type = 's') => `"${type}\\xff\\n${below(12)}"`;
  const sha = 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db';
  const lines = [
    () => `SET ${key()} ${below(100)}`,
    () => `INCR ${key()}`,
    () => `GET ${key()}\nTTL ${key()}\nLLEN ${key()}`,
    () => `MSET ${key()} 1 ${key()} 2 ${key()} 3`,
    () => `MGET ${key()} ${key()} ${key('z')} ${key()}`,
    () => `${['DEL', 'EXISTS', 'TOUCH', 'UNLINK'][below(4)]} ${key()} ${key()} ${key('z')}`,
    () => `ZADD ${key('z')} ${below(9)}.5 m${below(5)}`,
    () => `ZUNION 2 ${key('z')} ${key('z')} WITHSCORES`,
    () => `MSET ${key()} 1 ${key()}`,
    () => 'DBSIZE\nPING\nKEYS "s\\xff\\n7"\nPUBSUB NUMSUB a',
    () => `CONFIG SET hz ${10 + below(9)}\nCONFIG GET hz\nCONFIG SET hz x`,
    () => `SCRIPT LOAD "return 1"\nEVALSHA ${sha} 1 ${key()}\nSCRIPT EXISTS ${sha} 0`,
    () => `SCRIPT FLUSH\nEVALSHA ${sha} 1 ${key()}\nSCRIPT KILL`,
    () => `FUNCTION LOAD REPLACE "#!lua name=l\\nredis.register_function('f', function() return 7 end)"`,
    () => `FCALL f 1 ${key()}`,
    (k = key()) => `MULTI\nECHO a\nINCR ${k}\nGET ${k}\n${below(3) ? 'EXEC' : 'DISCARD'}`,
    (k = key()) => `WATCH ${k}\nINCR ${key()}\nMULTI\nSET ${k} 5\nEXEC`,
    () => `MULTI\nNOSUCH\nINCR ${key()}\nEXEC\nEXEC`,
    () => `CLIENT SETNAME n${below(9)}\nCLIENT GETNAME\nSELECT 0`,
    () => (below(4) ? 'DBSIZE' : 'FLUSHALL\nRANDOMKEY\nSCAN 0'),
  ];
  return Array.from({ length }, () => lines[below(lines.length)]!()).join('\n');
}

const sorted = (text: string) => text.split('\n').sort();

test.each(Object.entries(KINDS))('%s behaves like one server', async (_, table) => {
  const { cli } = up(table);
  const oracle = await startServer();
  onTestFinished(() => oracle.stop());
  const compare = async (line: string, input = '', view = (out: string): unknown => out) => {
    const [ours, expected] = await Promise.all(['main', oracle.port].map((to) => cli(`${to} ${line}`, input)));
    expect({ ...ours, out: view(ours!.out) }, line).toEqual({ ...expected, out: view(expected!.out) });
  };
  const length = Number(process.env.CLI_ORACLE_LINES ?? 150);
  for (const [i, format] of ['--raw', '--no-raw -3', '--csv', '--json'].entries())
    await compare(format, scriptOf(1_234_567 * (i + 1), length));
  const sets = Array.from({ length: 2000 }, (_, i) => `*3\r\n$3\r\nSET\r\n$5\r\np${1000 + i}\r\n$1\r\n\xfe\r\n`);
  await compare('--pipe', `${sets.join('')}RPUSH list a b\r\nDEL p1000 p1001\r\nINCR list\r\nDBSIZE`);
  await compare('--no-raw --scan', '', sorted);
  await compare('KEYS *', '', sorted);
  await compare('--bigkeys', '', (out) => out.slice(out.indexOf('summary')).replace(/^Biggest.*/gm, ''));
  const keys = new Set<string>();
  let cursor = '0';
  do {
    const page = JSON.parse((await cli(`main --json SCAN ${cursor} MATCH p* COUNT 900`)).out);
    for (const key of page[1]) keys.add(key);
    [cursor] = page;
  } while (cursor !== '0');
  expect(keys.size).toBe(1998);
  await compare('-r 2 FLUSHALL');
  await compare('DBSIZE');
});

test('replies of single nodes name them, and what cannot cover a cluster is refused', async () => {
  const { cli, listen, nodes } = up('primaries = 3\nreplicas = 0');
  const labels = nodes('primary').map(({ port }) => `127.0.0.1:${port}`);
  const ports = labels.map((label) => [label, { port: label.split(':')[1] }]);
  expect(JSON.parse((await cli('main --json CONFIG GET port')).out)).toEqual(Object.fromEntries(ports));
  expect((await cli('main INFO')).out.match(/^\S+(?=: role:master)/gm)).toEqual(labels);
  expect((await cli('main --csv CLUSTER MYID')).out).toMatch(/^("127.0.0.1:\d+","\w{40}"\n){3}$/);
  await cli('main MSET a 1 b 2 c 3');
  expect((await cli(`${labels[0]} DBSIZE`)).out).toBe('1\n');
  await listen('main --stat', '\n3 ');
  for (const line of ['--rdb x', '--replica', '--scan --cursor 5', 'SHUTDOWN', 'CLUSTER RESET', 'CLIENT KILL ID 5'])
    expect(await cli(`main ${line}`), line).toMatchObject({ out: '', err: expect.stringContaining(labels.join(', ')) });
  expect((await cli('main', `EVAL "return redis.call('flushall')" 0`)).code).toBe(1);
  for (const command of ['FLUSHALL', 'SET b 0'])
    expect((await cli('main', `MULTI\nSET a 0\n${command}\nEXEC\nGET a`)).out).toMatch(/EXECABORT.*\n\n1\n$/);
  expect(await cli('--cluster check main')).toMatchObject({ code: 0, out: expect.stringContaining('All 16384') });
  expect((await cli('--cluster call main DBSIZE')).out.match(/: 1$/gm)).toHaveLength(3);
});

test('a command on all keys exits with 1 while a slot moves', async () => {
  const { cli, nodes } = up('primaries = 3\nreplicas = 0');
  const [first, second] = nodes('primary');
  await cli('main MSET a 1 b 2 c 3');
  const moving = { code: 1, err: expect.stringContaining('are changing their owner') };
  expect(await cli(`main ${first!.name} --csv CLUSTER SETSLOT 3300 MIGRATING ${second!.id}`)).toMatchObject({
    code: 0,
  });
  for (const line of ['DBSIZE', 'KEYS *', '--scan', '--bigkeys', 'FLUSHALL'])
    expect(await cli(`main ${line}`), line).toMatchObject(moving);
  await cli(`${first!.name} CLUSTER SETSLOT 3300 STABLE`);
  expect(await cli('main DBSIZE')).toEqual({ code: 0, out: '0\n', err: '' });
  expect(await cli('main node-9 DBSIZE')).toMatchObject({ code: 1, err: expect.stringContaining('No node matches') });
  expect((await cli('main', `EVAL "return redis.call('keys', KEYS[1])" 1 *`)).err).toContain('its KEYS sees only');
});

test('a command that misses a node names it, and exits with 1', async () => {
  const { project, cli, nodes } = up('primaries = 3\nreplicas = 0');
  const [first, , last] = nodes('primary');
  await cli('main MSET a 1 b 2 c 3');
  project.ok(`node stop main ${last!.name}`);
  const failure = { code: 1, err: expect.stringContaining(`127.0.0.1:${last!.port}`) };
  for (const line of ['DBSIZE', 'KEYS *', '--scan', '--bigkeys', 'DEL a b', '--latency -i 0.1', '--cluster call PING'])
    expect(await cli(`main ${line}`), line).toMatchObject(failure);
  // Another project's server takes the port.
  const other = await startServer({ port: last!.port });
  onTestFinished(() => other.stop());
  await cli(`${last!.port} SET own 1`);
  expect(await cli('main', 'FLUSHALL\nECHO after')).toMatchObject({
    ...failure,
    out: expect.not.stringContaining('after'),
  });
  expect([(await cli(`${last!.port} DBSIZE`)).out, (await cli(`${first!.port} DBSIZE`)).out]).toEqual(['1\n', '0\n']);
});

test.each([
  ['a cluster', 'primaries = 3\nreplicas = 1'],
  ['a Sentinel group', 'sentinel = true'],
])('MONITOR and notifications of %s show each write once, also after a failover', async (_, table) => {
  const { project, cli, listen, nodes } = up(table);
  const monitor = await listen('main MONITOR', 'OK');
  const events = await listen('main --csv PSUBSCRIBE *', 'psubscribe');
  const write = async (round: number) => {
    await cli(
      'main',
      `${['a', 'b', 'c'].map((key) => `SET {${key}}${round} 1\n`).join('')}WAIT 1 0\nPUBLISH news ${round}`,
    );
    await shows(events, `"news","${round}"`);
    for (const key of 'abc') {
      await shows(monitor, `"SET" "{${key}}${round}"`);
      await shows(events, `:set","{${key}}${round}"`);
    }
  };
  await write(1);
  const [replica] = nodes('replica');
  const sentinel = project.status('main').sentinels?.[0]?.address;
  if (sentinel) await expect.poll(async () => (await cli(`${sentinel} SENTINEL FAILOVER mymaster`)).out).toBe('OK\n');
  else project.ok(`failover main ${replica!.name}`);
  await shows(events, 'Listening to');
  await write(2);
  expect(monitor.out.match(/^127\.0\.0\.1:\d+: .*"SET"/gm)).toHaveLength(6);
  expect(monitor.out).not.toMatch(/"Nodes"|"Info"/);
  expect(events.out.match(/^"127\.0\.0\.1:\d+","pmessage".*:set"/gm)).toHaveLength(6);
  expect(events.out.match(/^"pmessage","\*","news"/gm)).toHaveLength(2);
});
