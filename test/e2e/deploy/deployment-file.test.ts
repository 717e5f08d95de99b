/** Tests sextet.toml with real processes. test/cli/deployment-file.test.ts has the rules of the file. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { freePort, reservePorts } from '../../support/ports.mjs';
import { CLI_PATH, ENVIRONMENT, isWindows, RunningProcess } from '../cli/cli-runner.js';

let cwd = '';
beforeEach(() => void (cwd = mkdtempSync(join(tmpdir(), 'sextet-toml-'))));
afterEach(() => {
  run('down');
  rmSync(cwd, { recursive: true });
});

function run(line: string, ...more: string[]) {
  const args = [CLI_PATH, ...line.split(' '), ...more];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, env: ENVIRONMENT, encoding: 'utf8' });
  return { code: status, out: stdout.trim(), err: stderr };
}

function ok(line: string, ...more: string[]): string {
  const { code, out, err } = run(line, ...more);
  expect(code, `${line}\n${out}\n${err}`).toBe(0);
  return out;
}

const write = (text: string, name = 'sextet.toml') => writeFileSync(join(cwd, name), text);
const server = (name: string, more = 'port = 0') => `[${name}]\nstandalone = true\n${more}\n`;
const states = () => Object.values(JSON.parse(run('status --json').out)).map(({ state }) => state);

test('CR ends a line, and a file in Latin-1 is refused with the cause', () => {
  const text = `# café\n${server('cache')}${server('queue')}`;
  write(text.replaceAll('\n', '\r'));
  expect(states()).toHaveLength(2);
  writeFileSync(join(cwd, 'sextet.toml'), text, 'latin1');
  expect(run('status').err).toContain('sextet.toml: The text is not valid UTF-8.');
});

test('the commands act on all deployments, or on the one that is named or fits', () => {
  expect(ok('down --delete')).toContain('nothing was deleted');
  const text = `[shards]\nnodes = 2\nport = 0\n${server('cache', 'port = 0\npassword = "secret"')}`;
  write(`\uFEFF${text.replaceAll('\n', '\r\n')}`);
  ok('up --detach');
  const { cache, shards } = JSON.parse(ok('status --json'));
  expect([cache.mode, ...shards.nodes.map(({ role }) => role)]).toEqual(['standalone', 'primary', 'primary']);
  ok('cli cache set a 1');
  expect([ok('cli -c get a'), ok(`cli ${cache.nodes[0].port} get a`)]).toEqual(['', '1']);
  expect(run('cli get a').err).toContain('several deployments that fit: shards, cache');
  expect(ok('logs')).toMatch(/^(?=.*shards node-2 \|)(?=.*cache node-1 +\|)/s);
  expect(ok('add-node')).toContain('node-3');

  ok('down cache');
  expect(states()).toEqual(['ok', 'down']);
  ok('up --detach');
  expect(JSON.parse(ok('status shards --json')).nodes[0].pid).toBe(shards.nodes[0].pid);
  if (!isWindows) {
    ok('node pause cache');
    const { nodes, problems } = JSON.parse(run('status cache --json').out);
    expect(nodes[0].paused).toBe(true);
    ok(/"sextet (.*)"/.exec(problems[0])[1]);
  }
  ok('down');
  ok('up --detach'); // with the added node
  expect(ok('cli cache get a')).toBe('1');
  ok('down --delete');
  expect(existsSync(join(cwd, 'sextet-data'))).toBe(false);
}, 120_000);

test('a key that is removed from the file loses its effect, and the data stays', async () => {
  const port = await freePort();
  write('hz 33\n', 'redis.conf');
  const keys = 'password = "secret"\ntls = true\nlike = "redis:8"\nconf = "redis.conf"\nrest-port = 0';
  write(server('cache', `port = ${port}\n${keys}\nconfig = { maxmemory = "64mb", appendonly = false }`));
  ok('up --detach --config timeout=77');
  ok('cli set a 1');
  write(server('cache', `port = ${port}`));
  expect(ok('up --detach')).not.toContain('REST');
  const plain = (line: string) => ok(`cli -p ${port} ${line}`);
  const values = ['hz', 'maxmemory', 'appendonly', 'timeout'].map((name) => plain(`config get ${name}`).split('\n')[1]);
  expect([plain('get a'), ...values]).toEqual(['1', '10', '0', 'yes', '77']);
  expect(plain('info server')).toContain('redis_version:7.0');
  ok('up --detach');
}, 60_000);

test("a cluster bus makes way for another deployment's port, and the cluster survives a change of that", async () => {
  // The bus moves to the next range of 100 ports, where `--port 0` of another test must not be.
  const port = await reservePorts(2);
  write(`[shards]\nnodes = 2\nport = ${port}\nproxy-port = 0\ntls = true\n`);
  ok('up --detach');
  ok('cli -c set a 1');
  ok('down');
  write(`[shards]\nnodes = 2\nport = ${port}\n${server('cache', `port = ${port + 10_000}`)}`);
  expect(ok('up --detach')).not.toContain('the proxy');
  expect(ok(`cli -p ${port + 1} cluster nodes`)).toContain(`:${port}@${port + 10_100}`);
  ok('node kill shards node-1');
  ok('node start shards node-1');
  ok('add-node');

  // Each side of a copy takes a name too.
  ok('copy shards cache');
  ok('compare shards cache');
  expect(ok('backup cache saved')).toContain('1 key in 1 file');
  ok('restore saved shards --replace');

  ok('down');
  ok('up --detach shards --port 0');
  expect(ok('cli shards -c get a')).toBe('1');
}, 120_000);

test('the connection examples and the variables of exec name the certificates of the user', () => {
  write(server('own', 'port = 0\ntls = true'));
  ok('up --detach');
  ok('down');
  renameSync(join(cwd, 'sextet-data/own/tls'), join(cwd, 'mine'));
  const files = 'tls-cert-file = "mine/node.crt", tls-key-file = "mine/node.key", tls-ca-cert-file = "mine/ca.crt"';
  write(server('own', `port = 0\ntls = true\nconfig = { ${files} }`));
  expect(ok('up --detach')).toMatch(/redis-cli .*--cacert '?mine.ca\.crt/);
  expect(ok('exec --', process.execPath, CLI_PATH, 'cli', 'ping')).toBe('PONG');
  write(files.replaceAll(' =', '').replaceAll(', ', '\n'), 'redis.conf');
  write(server('own', 'tls = true\nconf = "redis.conf"'));
  const script = 'fs.readFileSync(process.env.REDIS_CA_FILE).equals(fs.readFileSync("mine/ca.crt"))';
  expect(ok('exec --', process.execPath, '-p', script)).toBe('true');
}, 60_000);

test('options that contradict the directory are refused', () => {
  write(server('cache'));
  ok('up --detach');
  ok('down');
  write('[cache]\nsentinel = true\n');
  expect(run('up --detach').err).toMatch(/sextet.toml:1: .* contains a standalone server.*down --delete cache/);
  rmSync(join(cwd, 'sextet.toml'));
  for (const flag of ['--cluster', '--nodes=3', '--primaries=3'])
    expect(run(`up --detach --dir sextet-data/cache ${flag}`).err).toContain('contains a standalone server');
}, 60_000);

test('a start that fails undoes the others, and leaves a running deployment alone', async () => {
  const other = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  write(server('old') + server('new') + server('busy', `port = ${other.address().port}`));
  ok('up --detach old');
  const inUse = /sextet: \[busy\] .* in use.* change "port" in sextet.toml/;
  expect(run('up --detach')).toMatchObject({ code: 1, err: expect.stringMatching(inUse) });
  expect(run(`up --detach busy --port ${other.address().port}`).err).toContain('use another --port');
  expect(states()).toEqual(['ok', 'down', 'down']);
  expect(existsSync(join(cwd, 'sextet-data', 'new'))).toBe(false);
}, 60_000);

test('down stops a deployment whose table was renamed, also if the file is invalid, and keeps its data', () => {
  for (const [text, code] of [
    [server('renamed'), 0],
    ['[cache', 2],
  ] as const) {
    write(server('cache'));
    ok('up --detach');
    write(text);
    if (code === 0) expect(run('status').err).toContain('cache is running, but has no table in sextet.toml');
    expect(run('down --delete')).toMatchObject({
      code,
      out: expect.stringContaining('Stopped 1 node. The data is kept'),
    });
  }
}, 60_000);

test.skipIf(isWindows)(
  'in the foreground, one deployment can stop and start again, and Ctrl-C stops the rest',
  async () => {
    write(server('a') + server('b'));
    const up = new RunningProcess(process.execPath, [CLI_PATH, 'up'], { cwd });
    await up.waitForOutput('stops all nodes');
    ok('down a');
    ok('up --detach');
    up.child.kill('SIGINT');
    expect(await up.ended).toBe(0);
    expect(states()).toEqual(['ok', 'down']);
  },
  60_000,
);

test.skipIf(isWindows)(
  'Ctrl-C during the start leaves nothing running',
  async () => {
    write(`${server('a')}[b]\nnodes = 3\nport = 0\n`);
    const up = new RunningProcess(process.execPath, [CLI_PATH, 'up', '--detach'], { cwd });
    await up.waitForOutput('[a] starting');
    up.child.kill('SIGINT');
    expect(await up.ended).toBe(1);
    expect(states()).toEqual(['down', 'down']);
  },
  60_000,
);

test('exec takes the ports and the redis.conf of each table, and its variables from the first of each kind', async () => {
  const [a, b, proxy, first, replica, ...group] = await Promise.all(Array.from({ length: 9 }, freePort));
  write('port 6379\nrequirepass secret\nmaxmemory-policy allkeys-lru\n', 'redis.conf');
  write(
    `[shards]\nports = [${b}, ${a}]\nproxy-port = ${proxy}\nconf = "redis.conf"\n` +
      `[group]\nsentinel = true\nports = [${group}]\n${server('first', `ports = [${first}, ${replica}]`)}${server('second')}`,
  );
  const env = JSON.parse(ok('exec --', process.execPath, '-p', 'JSON.stringify(process.env)'));
  const list = (ports: number[]) => ports.map((port) => `127.0.0.1:${port}`).join();
  expect(env).toMatchObject({
    REDIS_URL: `redis://127.0.0.1:${first}`,
    REDIS_CLUSTER_NODES: list([b, a]),
    REDIS_PROXY_URL: `redis://default:secret@127.0.0.1:${proxy}`,
    REDIS_SENTINEL_NODES: list(group.slice(1)),
  });
  expect(env.REDIS_PASSWORD).toBeUndefined();
  const inside = (names: string, line: string) =>
    ok(`exec ${names} --`, process.execPath, CLI_PATH, ...line.split(' '));
  expect(inside('shards first', 'cli shards config get maxmemory-policy')).toContain('allkeys-lru');
  expect(inside('first', `cli -p ${replica} role`)).toMatch(/^slave.*\bconnected/s);
}, 60_000);
