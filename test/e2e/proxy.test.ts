/** `sextet proxy`, `sextet up --proxy` and `startCluster({ proxy: true })` with real sockets, processes and clients. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { startCluster } from '../../src/package/start.js';
import { defaultSettings } from '../../src/proxy/settings.js';
import { loadConfigFile } from '../../src/server/proxy/config-file.js';
import { Client } from '../support/client.mjs';
import { freePort, isPortFree, PROJECT, startServer } from '../support/launcher.mjs';
import { startProxy } from '../support/proxy.mjs';
import { until } from '../support/until.mjs';

const SEXTET = join(PROJECT, 'bin', 'sextet.js');
const dir = mkdtempSync(join(tmpdir(), 'sextet-proxy-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** Runs the CLI without blocking this process, which may be running the cluster. */
function sextet(args: readonly (string | number)[], input = ''): Promise<{ code: unknown; text: string }> {
  return new Promise((done) => {
    const child = execFile(process.execPath, [SEXTET, ...args.map(String)], (error, stdout, stderr) =>
      done({ code: error?.code ?? 0, text: stdout + stderr }),
    );
    child.stdin?.end(input);
  });
}

test('ioredis and node-redis use an embedded cluster with TLS and a password through a failover', async () => {
  const cluster = await startCluster({ proxy: true, replicas: 1, tls: true, password: 'sé cret' });
  onTestFinished(() => cluster.close());
  const url = cluster.proxy?.url ?? '';
  const ioredis = new Redis(url, { tls: cluster.tls ?? {}, retryStrategy: () => null });
  onTestFinished(() => ioredis.disconnect());
  await ioredis.mset('a', 1, 'b', 2);
  expect(await ioredis.wait(1, 0)).toBe(1);
  cluster.primaryOf('a').kill();
  await cluster.settle();
  expect(await ioredis.mget('a', 'b')).toEqual(['1', '2']);
  const nodeRedis = await createClient({ url, RESP: 3, socket: { tls: true, ...cluster.tls } }).connect();
  expect((await nodeRedis.keys('*')).sort()).toEqual(['a', 'b']);
  nodeRedis.destroy();
  const anonymous = await Client.connect({ port: cluster.proxy?.port ?? 0, tls: cluster.tls ?? {} });
  expect(String(await anonymous.callRaw('GET', 'a'))).toContain('NOAUTH');
  anonymous.close();
});

test('the workers of --threads share clients, settings, scripts and the need for a password, and stop together', async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.close());
  const proxy = await startProxy(cluster.nodes[0]?.port ?? 0, ['--threads', '2']);
  onTestFinished(() => proxy.stop());
  await until(() => proxy.log().includes('ready to accept connections'));
  const byThread = new Map<unknown, Client>();
  await until(async () => {
    const client = await proxy.connect();
    return byThread.set(await client.call('PROXY', 'CLIENT', 'THREAD'), client).size === 2;
  });
  const [first, second] = [...byThread.values()] as [Client, Client];
  await first.call('PROXY', 'CONFIG', 'SET', 'enable-cross-slot', 'yes');
  await first.call('EVAL', 'return 1', 1, 'a');
  const id = await second.call('CLIENT', 'ID');
  expect(await first.call('CLIENT', 'LIST')).toContain(`id=${id} `);
  expect(await second.call('MGET', 'a', 'b')).toEqual([null, null]);
  expect(await second.call('EVALSHA', 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db', 1, 'b')).toBe(1);
  await first.call('CONFIG', 'SET', 'requirepass', 'pw');
  await second.call('RESET');
  expect(String(await second.callRaw('PING'))).toContain('NOAUTH');
  await first.call('CONFIG', 'SET', 'requirepass', '');
  expect(await second.call('PING')).toBe('PONG');
  await expect(second.call('PROXY', 'SHUTDOWN')).rejects.toThrow();
  await until(() => proxy.hasExited());
  expect(proxy.exitReason).toBe('exit 0');
});

test('a configuration file from standard input starts a daemon, which applies backpressure to a large pipeline', async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.close());
  const [port, pidFile, included] = [await freePort(), join(dir, 'daemon.pid'), join(dir, 'included #1.conf')];
  writeFileSync(
    included,
    `\ufeffmax-clients 7\r\nclient-query-buffer-limit 2500kb\r\ncluster 127.0.0.1:${cluster.nodes[0]?.port}\r\n`,
    'utf16le',
  );
  const conf = `# comment\nport 1 # it's "replaced\ndaemonize yes#comment\ninclude ${JSON.stringify(included)} # more\n`;
  expect(await sextet(['proxy', '-c', '-', '-p', port, '--pidfile', pidFile], conf)).toEqual({ code: 0, text: '' });
  const pid = Number(readFileSync(pidFile, 'utf8'));
  onTestFinished(async () => {
    process.kill(pid);
    await until(() => isPortFree(port));
  });
  const client = await Client.connect(port);
  expect(await client.call('PROXY', 'CONFIG', 'GET', 'maxclients')).toEqual(['maxclients', 7]);
  const value = 'x'.repeat(50_000);
  // Behind a stalled node, the proxy resumes reading from a full socket.
  const node = await Client.connect(cluster.primaryOf('a').port);
  await node.call('CLIENT', 'PAUSE', 1000);
  await Promise.all(Array.from({ length: 400 }, () => client.call('SET', 'a', value)));
  expect(await client.call('STRLEN', 'a')).toBe(value.length);
  expect(await sextet(['proxy', '-p', port, `127.0.0.1:${cluster.nodes[0]?.port}`])).toEqual({
    code: 1,
    text: expect.stringContaining(`Cannot listen on port ${port}`),
  });
});

test('sextet up --proxy starts a proxy that sextet down stops', async () => {
  const data = join(dir, 'data');
  onTestFinished(async () => void (await sextet(['down', '--dir', data])));
  const shape = ['--nodes', 1, '--replicas', 0, '--port', 0, '--password', 'pw'];
  const { text } = await sextet(['up', '--detach', '--dir', data, ...shape, '--proxy-port', 0]);
  const port = Number(/proxy at 127\.0\.0\.1:(\d+)/.exec(text)?.[1]);
  const client = await Client.connect(port);
  expect([await client.call('AUTH', 'pw'), await client.call('MSET', 'a', 1, 'b', 2)]).toEqual(['OK', 'OK']);
  const run = (...args) => sextet([...args, '--dir', data]);
  const status = async () => JSON.parse((await run('status', '--json')).text);
  expect((await run('up', '--detach', ...shape, '--proxy')).text).toContain(`proxy is running at 127.0.0.1:${port}`);
  expect(await client.call('GET', 'a')).toBe('1');
  expect(await run('up', '--detach', '--password', 'abc')).toMatchObject({
    code: 1,
    text: expect.stringContaining('Cannot apply --password'),
  });
  expect((await run('down')).text).toContain('Stopped the proxy.');
  await until(() => client.isClosed);

  await run('up', '--detach');
  const { proxy } = await status();
  expect(proxy.running).toBe(true);
  process.kill(proxy.pid, 'SIGKILL');
  await expect.poll(status).toMatchObject({ state: 'degraded', proxy: { running: false } });
  expect((await run('up', '--detach', '--no-proxy')).code).toBe(0);
  await run('down');
});

test('sextet up tries again if another process takes the free port before the proxy listens', async () => {
  const [data, rival, marker] = ['raced', 'rival.cjs', 'taken'].map((name) => join(dir, name));
  onTestFinished(async () => void (await sextet(['down', '--dir', data])));
  // This runs in the first proxy's process, after `up` has found the port free.
  const program = `const fs = require('node:fs');
    if (process.argv[2] === 'proxy' && !fs.existsSync(${JSON.stringify(marker)})) {
      const [, port] = /^port (\\d+)/m.exec(fs.readFileSync(process.argv[4], 'utf8'));
      require('node:net').createServer().listen(port, '127.0.0.1').unref();
      fs.writeFileSync(${JSON.stringify(marker)}, port);
    }`;
  writeFileSync(rival, program);
  vi.stubEnv('NODE_OPTIONS', `--require ${JSON.stringify(rival)}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const shape = ['--nodes', 1, '--replicas', 0, '--port', 0, '--proxy-port', 0];
  const { code, text } = await sextet(['up', '--detach', '--dir', data, ...shape]);
  expect(code, text).toBe(0);
  expect(readFileSync(marker, 'utf8')).toMatch(/^\d+$/);
  const { proxy } = JSON.parse((await sextet(['status', '--json', '--dir', data])).text);
  expect(proxy.running).toBe(true);
  expect(text).toContain(`proxy at 127.0.0.1:${proxy.port}.`);
});

test('a # inside a password does not start a comment', () => {
  const config = { settings: defaultSettings(), entryPoints: [], file: '' };
  writeFileSync(join(dir, 'hash.conf'), 'auth se#cret # comment\nauth-user "a #b"#comment\ncluster :1#comment\n');
  expect(loadConfigFile(config, join(dir, 'hash.conf'))).toBe(null);
  expect(config).toMatchObject({ settings: { auth: 'se#cret', 'auth-user': 'a #b' }, entryPoints: [{ port: 1 }] });
});

/** A node that owns all slots, and a client of it. */
async function startSingleNode(config = {}) {
  const node = await startServer({ config: { 'cluster-enabled': 'yes', ...config } });
  onTestFinished(() => node.stop());
  const client = await node.connect();
  await client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
  await until(async () => String(await client.call('CLUSTER', 'INFO')).includes('cluster_state:ok'));
  return { port: node.port, client };
}

test('with a small heap, large sets are combined and scanned, and a pipeline runs after its client has closed', async () => {
  const node = await startSingleNode();
  const count = 300_000;
  const fill = "for i = 1, ARGV[2] do redis.call(ARGV[1], ARGV[1] == 'SET' and KEYS[1] .. i or KEYS[1], i) end";
  for (const [key, command] of [
    ['a', 'SADD'],
    ['b', 'SADD'],
    ['{c}', 'SET'],
  ])
    await node.client.call('EVAL', fill, 1, key as string, command as string, count);
  const program = [process.execPath, '--max-old-space-size=32', SEXTET, 'proxy', '--enable-cross-slot'];
  const proxy = await startServer({ command: [...program, '--port', '{port}', `127.0.0.1:${node.port}`] });
  onTestFinished(() => proxy.stop());
  const client = await proxy.connect();
  expect(await client.call('SINTERCARD', 2, 'a', 'b')).toBe(count);
  expect(await client.call('ZUNION', 2, 'a', 'b')).toHaveLength(count);
  expect(await client.call('KEYS', '*')).toHaveLength(count + 2);
  let [cursor, found] = [0, 0];
  do {
    const [next, keys] = (await client.call('SCAN', String(cursor), 'COUNT', 20_000)) as [string, string[]];
    [cursor, found] = [Number(next), found + keys.length];
    expect(Number.isSafeInteger(cursor)).toBe(true);
  } while (cursor !== 0);
  expect(found).toBeGreaterThanOrEqual(count + 2);
  const leaving = await proxy.connect();
  await leaving.write('INCR n\r\n'.repeat(600));
  leaving.close();
  await until(async () => String(await client.call('INFO', 'clients')).includes('connected_clients:1\r'));
  expect(await client.call('GET', 'n')).toBe('600');
});

// For a server, 127.0.0.2 is not local. Only Linux has that address by default.
test.runIf(process.platform === 'linux')('--bind warns, and does not make remote clients local', async () => {
  const node = await startSingleNode({ 'enable-protected-configs': 'local' });
  const proxy = await startProxy(node.port, ['--bind', '127.0.0.2']);
  onTestFinished(() => proxy.stop());
  await until(() => proxy.log().includes('ready to accept connections'));
  const remote = connect({ host: '127.0.0.2', port: proxy.port, localAddress: '127.0.0.2' });
  const replies = await remote.end('CONFIG SET maxmemory 0 DBFILENAME x\r\nCONFIG SET maxmemory 0\r\n').toArray();
  expect(replies.join('')).toMatch(/^-ERR .* can't set protected config\r\n\+OK\r\n$/);
  expect(await (await proxy.connect()).call('CONFIG', 'SET', 'dbfilename', 'x')).toBe('OK');
  expect(proxy.log()).toContain('The proxy listens on 127.0.0.2 and requires no password');
});
