/** Runs `sextet cli` as scripts run redis-cli. test/conformance/shim compares it with the real one. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { certify, makeAuthority } from '../../../src/deploy/tls/certificates.js';
import { callOnce } from '../../support/client.mjs';
import { freePort, startServer, stopAll } from '../../support/launcher.mjs';
import { closeServers, serve } from '../../support/mock-server.js';
import { CLI_PATH } from '../cli/cli-runner.js';

const dir = mkdtempSync(join(tmpdir(), 'sextet-test-'));

vi.setConfig({ testTimeout: 120_000 });
afterEach(closeServers);
afterEach(stopAll);
afterAll(() => rmSync(dir, { recursive: true }));

/** stdin stays open, as it does after `yes yes |`, unless the input is null. */
function sextet(
  line: string,
  env = {},
  input: string | null = '',
): Promise<{ code: unknown; out: string; err: string }> {
  return new Promise((resolve) => {
    const options = { cwd: dir, env: { ...process.env, ...env } };
    const { stdin } = execFile(process.execPath, [CLI_PATH, ...line.split(' ')], options, (error, out, err) =>
      resolve({ code: error?.code ?? 0, out, err }),
    );
    if (input === null) stdin?.end();
    else stdin?.write(input);
  });
}

const redisCli = (line: string, input = '') => sextet(`cli ${line}`, { SEXTET_PROGRAM: 'redis-cli' }, input);

test.each([
  ['redis-cli', '', 'redis-cli 7.0.15\n'],
  ['redis-cli', 'redis:8', 'redis-cli 8.8.0\n'],
  ['valkey-cli', '', 'valkey-cli 9.1.0\n'],
])('%s --version like "%s"', async (SEXTET_PROGRAM, SEXTET_LIKE, out) => {
  expect(await sextet('cli --version', { SEXTET_PROGRAM, SEXTET_LIKE })).toEqual({ code: 0, out, err: '' });
});

test('redis-cli takes the last format and ignores options that do not apply', async () => {
  const { port } = await serve(() => '+PONG\r\n');
  expect((await redisCli(`-p ${port} -t 5 --csv --raw --cluster-yes --verbose ping`)).out).toBe('PONG\n');
});

test('piped answers create and reshard a cluster', async () => {
  const servers = await Promise.all([1, 2, 3].map(() => startServer({ config: { 'cluster-enabled': 'yes' } })));
  const [a, b, c] = servers.map(({ port }) => `127.0.0.1:${port}`);
  expect(await redisCli(`--cluster create ${a} ${b} ${c}`, 'yes\n')).toMatchObject({ code: 0, err: '' });
  await callOnce(servers[0].port, 'SET', '{06S}', 'in slot 0');
  const id = await callOnce(servers[1].port, 'CLUSTER', 'MYID');
  expect(await redisCli(`--cluster reshard ${a}`, `4\r\n${id}\r\nall\r\nyes\r\n`)).toMatchObject({ code: 0, err: '' });
  expect((await redisCli(`--cluster call ${a} --cluster-only-primaries -- getrange {06S} 0 -1`)).out).toContain(
    `${b}: in slot 0\n`,
  );
  expect((await redisCli(`--cluster reshard ${a}`, 'y\n'.repeat(5000))).err).toContain('no valid answer');
});

test('create waits for nodes that start later, and does not use their announced ports', async () => {
  const ports = [await freePort(), await freePort(), await freePort()];
  const line = `--cluster create ${ports.map((port) => `127.0.0.1:${port}`).join(' ')} --cluster-yes`;
  const created = redisCli(line);
  for (const port of ports)
    await startServer({ port, config: { 'cluster-enabled': 'yes', 'cluster-announce-port': await freePort() } });
  expect(await created).toMatchObject({ code: 0, err: '' });
  expect((await redisCli(line)).out).toContain('Either the node already knows other nodes');
});

test('--ldb never runs a script without the debugger, even after a redirection', async () => {
  writeFileSync(join(dir, 'one.lua'), 'return 1');
  let received = '';
  const owner = await serve((request) => {
    received += request;
    return '-NOPERM no\r\n';
  });
  const { port } = await serve((request) =>
    request.includes('EVAL') ? `-MOVED 1 127.0.0.1:${owner.port}\r\n` : '+OK\r\n',
  );
  expect(await redisCli(`-c -p ${port} --ldb --eval one.lua key`)).toMatchObject({ code: 1 });
  expect(received.match(/[A-Z]+/g)).toEqual(['SCRIPT', 'DEBUG']);
});

test.each([
  ['--insecure -p # ping', true],
  ['--insecure --cluster info 127.0.0.1:#', true],
  ['--insecure --cluster info 127.0.0.1 #', true],
  ['--insecure --tls -p # ping', false],
  ['--insecure rediss://127.0.0.1:# ping', false],
  ['--cacert ca.pem -p # ping', false],
])('"%s" sends its password to a server without TLS: %s', async (line, isSent) => {
  writeFileSync(join(dir, 'ca.pem'), makeAuthority('test', Date.now(), 1).certificate);
  let received = '';
  const { port } = await serve((request) => {
    received += request;
    return '-NOAUTH no\r\n';
  });
  await redisCli(`-a secret ${line.replace('#', String(port))}`);
  expect(received.includes('secret')).toBe(isSent);
});

test('AUTH on stdin comes before the SELECT of -n', async () => {
  const { port } = await startServer({ config: { requirepass: 'secret' } });
  expect((await redisCli(`-p ${port} -n 3`, 'auth secret\nclient info\nquit\n')).out).toMatch(/^OK\n.* db=3 /);
});

test('--keystats lists the largest keys in order', async () => {
  const { port } = await startServer();
  await callOnce(port, 'MSET', ...[3, 9, 1, 7, 5, 2].flatMap((n) => [`key${n}`, 'x'.repeat(1000 * n)]));
  const { out } = await redisCli(`-p ${port} --keystats --top 2 --count 1`);
  expect(out.match(/key\d(?="$)/gm)).toEqual(['key9', 'key7']);
  expect(out).toContain('6 strings with 27000 bytes');
});

test('--replica prints a command that arrives together with the snapshot', async () => {
  const replies = ['+OK\r\n', '+OK\r\n', '$3\r\nrdb*1\r\n$4\r\nping\r\n'];
  const { port } = await serve(() => replies.shift() ?? null);
  expect(await redisCli(`-p ${port} --replica`)).toEqual({
    code: 1,
    out: '"ping"\n',
    err: expect.stringContaining('Logging commands from master'),
  });
});

test('a lost connection is reported with the prefix of redis-cli', async () => {
  const { port } = await serve(() => null);
  expect(await redisCli(`-p ${port} ping`)).toMatchObject({ code: 1, err: expect.stringMatching(/^Error: /) });
});

test('--pipe-timeout counts as an error', async () => {
  const { port } = await serve(() => '');
  const [out, err] = [expect.stringContaining('errors: 1, replies: 0'), expect.stringMatching(/^No replies for 1 /)];
  expect(await sextet(`cli -p ${port} --pipe --pipe-timeout 1`, {}, null)).toEqual({ code: 1, out, err });
});

test('--intrinsic-latency prints the average in the format of redis-cli', async () => {
  const { out } = await redisCli('--intrinsic-latency 1');
  const [, us, ns] =
    /^\d+ total runs \(avg latency: (\d+\.\d{4}) microseconds \/ (\d+\.\d\d) nanoseconds per run\)\.$/m.exec(out);
  expect(us * 1000).toBeCloseTo(Number(ns), 0);
  expect(out).toMatch(/\nThe longest gap between \d+ readings of the clock was \d+ microseconds\.\n$/);
});

test('--latency-dist counts each reply once, and outlasts a lost connection', async () => {
  const replies = ['+PONG\r\n', null, '+PONG\r\n', '+PONG\r\n', null];
  // A web server's reply is the only failure that ends the mode.
  const { port } = await serve(() => (replies.length > 0 ? (replies.shift() ?? null) : 'HTTP/1.1 400 No\r\n\r\n'));
  const { out } = await redisCli(`-p ${port} --latency-dist -i 0.001`);
  expect(out.split('\n').slice(2).join('').match(/\d+/g)).toEqual(['1', '1', '1']);
});

test('sextet add-node copies the function libraries, as --cluster add-node does', async () => {
  const [old, added] = await Promise.all([1, 2].map(() => startServer({ config: { 'cluster-enabled': 'yes' } })));
  await callOnce(old.port, 'CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
  await callOnce(old.port, 'FUNCTION', 'LOAD', "#!lua name=l\nredis.register_function('f', function() return 7 end)");
  expect(await sextet(`add-node ${added.port} --cluster ${old.port}`)).toMatchObject({ code: 0 });
  expect(await callOnce(added.port, 'FUNCTION', 'LIST')).toHaveLength(1);
});

test('--rdb saves both forms of a snapshot, and keeps the old file after a failure', async () => {
  const mark = 'm'.repeat(40);
  const replies = ['\n\n$3\r\none*1\r\n', `$EOF:${mark}\r\ntwo${mark}`, '-NOPERM no\r\n'];
  const { port } = await serve((request) => (request.includes('SYNC') ? (replies.shift() ?? null) : '+OK\r\n'));
  for (const expected of ['0 one', '0 two', '1 two']) {
    const { code } = await redisCli(`-p ${port} --rdb saved.rdb`);
    expect(`${code} ${readFileSync(join(dir, 'saved.rdb'))}`).toBe(expected);
  }
  expect(readdirSync(dir).filter((name) => name.endsWith('.tmp'))).toEqual([]);
});

test('--sni, --cacertdir and --tls-ciphersuites shape the handshake', async ({ onTestFinished }) => {
  const authority = makeAuthority('test', Date.now(), 1);
  const { certificate: cert, key } = certify(authority, 'node', ['127.0.0.1'], Date.now(), 1);
  mkdirSync(join(dir, 'ca'));
  writeFileSync(join(dir, 'ca', '0123abcd.0'), authority.certificate);
  const server = createServer({ cert, key }, (socket) => {
    socket.on('error', () => {});
    socket.once('data', () => socket.write(`+${Reflect.get(socket, 'servername')} ${socket.getCipher().name}\r\n`));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const flags = '--tls --sni cache.test --cacertdir ca --tls-ciphersuites TLS_AES_128_GCM_SHA256';
  const { out, err } = await redisCli(`-p ${(server.address() as AddressInfo).port} ${flags} ping`);
  expect(out + err).toBe('cache.test TLS_AES_128_GCM_SHA256\n');
});

test.each([
  'cli -c -p # get a',
  'cli -p # shutdown',
  'cli --cluster check 127.0.0.1:#',
  'status #',
  'doctor #',
  'backup # saved',
  'proxy #',
])('"%s" says that a web server is not a Redis server', async (line) => {
  const { port } = await serve(() => 'HTTP/1.1 403 Forbidden\r\n\r\n');
  const { code, out, err } = await sextet(
    line.replace('#', String(port)).replace('proxy', `proxy -p ${await freePort()}`),
  );
  expect((out + err).replaceAll(/\s+/g, ' ')).toMatch(/is not a Redis server.* status" lists them/);
  expect(code).toBe(1);
});
