/** `daemonize`, and configurations that can be read only once. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { freePort, SEXTET_SERVER } from '../../support/launcher.mjs';

let dir: string;
let port: number;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'sextet-daemon-'));
  port = await freePort();
  writeFileSync(join(dir, 'redis.conf'), 'maxclients 77\n');
});

afterEach(() => {
  if (existsSync(join(dir, 'pid'))) process.kill(Number(readFileSync(join(dir, 'pid'), 'utf8')), 'SIGKILL');
  rmSync(dir, { recursive: true, maxRetries: 5 });
});

/** The address is on the command line, so that a server that loses its configuration still listens on loopback. */
function shell(line: string) {
  const options = `--port ${port} --bind 127.0.0.1 --pidfile pid --daemonize yes --enable-debug-command yes`;
  const env = { ...process.env, NODE: process.execPath, SEXTET_SERVER };
  const script = `server() { "$NODE" "$SEXTET_SERVER" "$@" ${options}; }; ${line}`;
  return spawnSync('bash', ['-c', script], { cwd: dir, env, encoding: 'utf8', timeout: 120_000 });
}

describe.skipIf(process.platform === 'win32')('daemonize yes', () => {
  test.each([
    'cat redis.conf | server -',
    'cat redis.conf | server /dev/stdin',
    'server /dev/stdin < redis.conf',
    'server <(cat redis.conf)',
    'mkfifo pipe; cat redis.conf > pipe & server --include pipe',
  ])('returns when the server answers, and keeps the configuration also in DEBUG RESTART: %s', async (line) => {
    expect(shell(`export SEXTET_LIKE=valkey; ${line}`)).toMatchObject({ status: 0, stderr: '' });
    expect(await callOnce(port, 'CONFIG', 'GET', 'maxclients')).toEqual(['maxclients', '77']);
    expect(await callOnce(port, 'INFO', 'server')).toContain('config_file:\r\n');
    await callOnce(port, 'CONFIG', 'SET', 'maxclients', '78');
    await expect(callOnce(port, 'DEBUG', 'RESTART')).rejects.toThrow(/closed|ECONNRESET/);
    await expect.poll(() => callOnce(port, 'CONFIG', 'GET', 'maxclients')).toEqual(['maxclients', '77']);
  });

  test('returns when a sentinel answers', async () => {
    expect(shell('server redis.conf --sentinel').status).toBe(0);
    expect(await callOnce(port, 'SENTINEL', 'MASTERS')).toEqual([]);
  });

  test.each(['server --logfile log', 'server redis.conf --sentinel'])('reports a port in use: %s', async (line) => {
    const other = createServer().listen(port, '127.0.0.1');
    onTestFinished(() => void other.close());
    await once(other, 'listening');
    expect(shell(line)).toMatchObject({ status: 1, stderr: expect.stringContaining('Address already in use') });
  });

  test('reports a damaged RDB file', () => {
    writeFileSync(join(dir, 'dump.rdb'), 'not an RDB file');
    expect(shell('server')).toMatchObject({ status: 1, stderr: expect.stringContaining('Wrong signature') });
  });
});
