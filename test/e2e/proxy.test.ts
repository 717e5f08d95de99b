/** `sextet proxy`, `sextet up --proxy` and `startCluster({ proxy: true })` with real sockets, processes and clients. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { startCluster } from '../../src/embed/start.js';
import { Client } from '../support/client.mjs';
import { freePort, isPortFree, PROJECT } from '../support/launcher.mjs';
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

test('the workers of --threads share clients, settings and scripts, and stop together', async () => {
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
  await expect(second.call('PROXY', 'SHUTDOWN')).rejects.toThrow();
  await until(() => proxy.hasExited());
  expect(proxy.exitReason).toBe('exit 0');
});

test('a configuration file from standard input starts a daemon, which applies backpressure to a large pipeline', async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.close());
  const [port, pidFile, included] = [await freePort(), join(dir, 'daemon.pid'), join(dir, 'included.conf')];
  writeFileSync(
    included,
    `\ufeffmax-clients 7\r\nclient-query-buffer-limit 4mb\r\ncluster 127.0.0.1:${cluster.nodes[0]?.port}\r\n`,
    'utf16le',
  );
  const conf = `# comment\nport 1\ndaemonize yes\ninclude ${JSON.stringify(included)}\n`;
  expect(await sextet(['proxy', '-c', '-', '-p', port, '--pidfile', pidFile], conf)).toEqual({ code: 0, text: '' });
  const pid = Number(readFileSync(pidFile, 'utf8'));
  onTestFinished(async () => {
    process.kill(pid);
    await until(() => isPortFree(port));
  });
  const client = await Client.connect(port);
  expect(await client.call('PROXY', 'CONFIG', 'GET', 'maxclients')).toEqual(['maxclients', 7]);
  const value = 'x'.repeat(50_000);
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
  expect((await sextet(['down', '--dir', data])).text).toContain('Stopped the proxy.');
  await until(() => client.isClosed);
});
