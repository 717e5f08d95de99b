/** `sextet shims`. test/conformance/drop-in builds whole clusters with the shims of an installed package. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { GENERATED_HEADER } from '../../../src/server/start/home.js';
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
