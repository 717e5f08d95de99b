/** `sextet shims`. test/integration/drop-in builds whole clusters with the shims of an installed package. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { GENERATED_HEADER } from '../../../src/server/start/home.js';
import { certify, makeAuthority } from '../../../src/deploy/tls/certificates.js';
import { callOnce } from '../../support/client.mjs';
import { freePort, PROJECT, startServer } from '../../support/launcher.mjs';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "sextet it's $HOME "));
});
afterEach(() => rmSync(dir, { recursive: true }));

function shell(line: string) {
  const env = { ...process.env, NODE: process.execPath, BIN: join(PROJECT, 'bin/sextet.js') };
  return spawnSync('sh', ['-c', `sextet() { "$NODE" "$BIN" "$@"; }; ${line}`], { cwd: dir, env, encoding: 'utf8' });
}

describe.skipIf(process.platform === 'win32')('sextet shims', () => {
  test('the profile comes from --like, else from SEXTET_LIKE, else from the name', () => {
    const { stdout } = shell(`eval "$(sextet shims bin)"; redis-server -v; valkey-server -v
      export SEXTET_LIKE=redis:8; valkey-server -v
      eval "$(sextet shims bin --like valkey:9)"; redis-server -v`);
    expect(stdout.match(/v=\d/g)).toEqual(['v=7', 'v=9', 'v=8', 'v=9']);
    expect(readdirSync(join(dir, 'bin'))).toHaveLength(10);
  });

  test('a server has the pid, the name and the profile of its shim', async () => {
    shell('sextet shims .');
    const server = await startServer({ command: [join(dir, 'valkey-server'), '{conf}'] });
    onTestFinished(() => server.stop());
    const info = await callOnce(server.port, 'INFO', 'server');
    expect(info).toContain('valkey_version:9');
    expect(info).toContain(`process_id:${server.pid}\r`);
    if (process.platform === 'linux') expect(readFileSync(`/proc/${server.pid}/comm`, 'utf8')).toBe('valkey-server\n');
  });

  test('SEXTET_LIKE does not change a node that `sextet up` has configured', async () => {
    const port = await freePort();
    writeFileSync(join(dir, 'redis.conf'), `${GENERATED_HEADER}\nport ${port}\nbind 127.0.0.1\npidfile pid\n`);
    const { stdout } = shell(`sextet shims .; SEXTET_LIKE=redis:8 ./redis-server redis.conf --daemonize yes
      ./redis-cli -p ${port} info server; kill -9 $(cat pid)`);
    expect(stdout).toContain('redis_version:7.0');
  });

  test("the application's NODE_OPTIONS do not reach a shim", () => {
    const { stdout } = shell(`sextet shims . > /dev/null; echo 'console.log("loaded")' > hook.cjs
      NODE_OPTIONS='-r ./hook.cjs' ./redis-cli -v; SEXTET_NODE_OPTIONS='-r ./hook.cjs' ./redis-cli -v`);
    expect(stdout).toBe('redis-cli 7.0.15\nloaded\nredis-cli 7.0.15\n');
  });

  test('a deleted working directory stops only the server, with a message', () => {
    const { stdout, stderr } = shell(`eval "$(sextet shims bin)"; mkdir gone; cd gone; rmdir ../gone
      redis-cli -v; redis-server --port 0; echo $?`);
    expect(stdout).toBe('redis-cli 7.0.15\n1\n');
    expect(stderr).toContain('The working directory no longer exists');
  });

  test('only the shim exits with 0 if a daemon finds a Redis server on its port', async () => {
    const server = await startServer({ config: { requirepass: 'secret' } });
    onTestFinished(() => server.stop());
    const flags = '--bind 127.0.0.1 --daemonize yes --pidfile pid --port';
    const { stdout, stderr } = shell(`sextet shims . > /dev/null; ./redis-server ${flags} ${server.port}; echo $?
      "$NODE" "$(dirname "$BIN")/sextet-server.js" ${flags} ${server.port}; echo $?
      ./redis-server ${flags} ${await freePort()} --aclfile missing; echo $?`);
    expect(stdout).toBe('0\n1\n1\n');
    expect(stderr).toContain(`already answers on port ${server.port}`);
  });

  test('a TLS-only daemon can be started twice, and TLS options reach it without --tls', async () => {
    const authority = makeAuthority('test', Date.now(), 1);
    const files = { ...certify(authority, 'node', ['127.0.0.1'], Date.now(), 1), ca: authority.certificate };
    mkdirSync(join(dir, 'data'));
    for (const name of ['certificate', 'key', 'ca'] as const) writeFileSync(join(dir, 'data', name), files[name]);
    const port = await freePort();
    const start = `./redis-server --bind 127.0.0.1 --port 0 --tls-port ${port} --daemonize yes --dir data \
      --pidfile pid --tls-cert-file certificate --tls-key-file key --tls-ca-cert-file ca; echo $?`;
    const { stdout } = shell(`sextet shims . > /dev/null; ${start}; pid=$(cat data/pid); ${start}
      ./redis-cli -p ${port} --cacert data/ca --cert data/certificate --key data/key config set tls-auth-clients no
      ./redis-cli -p ${port} --insecure ping; kill -9 $pid`);
    expect(stdout).toBe('0\n0\nOK\nPONG\n');
  });

  test('SEXTET_LIKE=upstash without a token starts a server without the REST endpoint', async () => {
    const server = await startServer({ env: { SEXTET_LIKE: 'upstash' } });
    onTestFinished(() => server.stop());
    await expect.poll(() => server.log()).toContain('The REST endpoint is off');
  });

  test('exit codes pass through', () => {
    const { stdout, stderr } = shell(`sextet shims .; echo damaged > file
      ./redis-check-rdb file; echo code $?; SEXTET_LIKE=memcached ./redis-server -v; echo code $?`);
    expect(stdout.match(/^code \d+/gm)).toEqual(['code 1', 'code 1']);
    expect(stderr).toContain('SEXTET_LIKE must be');
  });

  test.each([
    ['a program', (path) => writeFileSync(path, '#!/bin/sh\n')],
    ['a dangling link', (path) => symlinkSync('elsewhere', path)],
    ['a directory', (path) => mkdirSync(path)],
  ])('writes nothing if %s has one of the names', (_, create) => {
    create(join(dir, 'valkey-cli'));
    expect(shell('sextet shims .')).toMatchObject({
      status: 1,
      stdout: '',
      stderr: expect.stringContaining('valkey-cli'),
    });
    expect(readdirSync(dir)).toEqual(['valkey-cli']);
  });
});
