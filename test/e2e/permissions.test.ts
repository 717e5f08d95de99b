/** Under Node's permission model, whatever is optional is left out, and the rest fails with its reason. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { callOnce } from '../support/client.mjs';
import { freePort } from '../support/launcher.mjs';
import { PROJECT } from '../support/programs.mjs';
import { until } from '../support/until.mjs';

const FLAG = process.allowedNodeEnvironmentFlags.has('--permission') ? '--permission' : '--experimental-permission';
const NETWORK = process.allowedNodeEnvironmentFlags.has('--allow-net') ? ['--allow-net'] : [];

/** The process may read the package, and read and write its working directory, which is also its home. */
function restricted(args: string[], env = {}) {
  const dir = realpathSync(mkdtempSync(join(tmpdir(), 'sextet-permissions-')));
  const access = [PROJECT, dir].map((path) => `--allow-fs-read=${join(path, '*')}`);
  const flags = [FLAG, ...NETWORK, ...access, `--allow-fs-write=${join(dir, '*')}`, '--no-warnings'];
  const ended = promisify(execFile)(process.execPath, [...flags, ...args], { cwd: dir, env: { HOME: dir, ...env } });
  onTestFinished(async () => {
    ended.child.kill('SIGKILL');
    await Promise.allSettled([ended]);
    rmSync(dir, { recursive: true });
  });
  return { dir, ended };
}

const EMBEDDED = `(async ({ startCluster, startServer }) => {
  const server = await startServer({ modules: 'all', rest: true, config: { appendonly: true } });
  await server.command('EVAL', 'return redis.call("JSON.SET", "k", "$", "1")', 0);
  await server.restart();
  await startCluster({ primaries: 1 });
  console.log(await server.command('JSON.GET', 'k'));
})(require(${JSON.stringify(join(PROJECT, 'lib/sextet.cjs'))}))`;

test.for([{ HOME: tmpdir() }, {}])('the embedded API works and writes no code cache, with %j', async (env) => {
  const { dir, ended } = restricted(['-e', EMBEDDED], env);
  expect([(await ended).stdout, readdirSync(dir)]).toEqual(['1\n', []]);
});

const SERVER = join(PROJECT, 'bin/sextet-server.js');

test('a server survives BGSAVE, and does without syslog and its pid file', async () => {
  const port = await freePort();
  const options = ['--bind', '127.0.0.1', '--save', '', '--syslog-enabled', 'yes', '--pidfile', '../denied/pid'];
  const { ended } = restricted([SERVER, '--port', String(port), ...options]);
  const info = () => callOnce(port, 'INFO', 'persistence').catch(() => '');
  await until(async () => (await info()).includes('loading:0'));
  await callOnce(port, 'BGSAVE');
  await until(async () => (await info()).includes('rdb_bgsave_in_progress:0'));
  await callOnce(port, 'SHUTDOWN').catch(() => 'the connection closes');
  expect((await ended).stdout).toContain('Cannot write to syslog');
});

test('daemonize names the permission that it needs', async () => {
  const { ended } = restricted([SERVER, '--port', '0', '--daemonize', 'yes']);
  await expect(ended).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^Cannot daemonize.*--allow-child/),
  });
});

test('the sextet command starts although it may not read PATH or the parent directories', async () => {
  const { ended } = restricted([join(PROJECT, 'bin/sextet.js'), '--help'], { PATH: tmpdir() });
  expect((await ended).stdout).toContain('Usage:');
});

test.for([
  { args: ['status', '--dir', '../outside'], flag: '--allow-fs-read' },
  { args: ['exec', 'true'], flag: '--allow-child-process' },
])('sextet $args.0 names the denied permission in one line', async ({ args, flag }) => {
  const { ended } = restricted([join(PROJECT, 'bin/sextet.js'), ...args]);
  const line = new RegExp(`^sextet: Node's permission model denies .* \\(see ${flag}\\)\n$`);
  await expect(ended).rejects.toMatchObject({ code: 1, stderr: expect.stringMatching(line) });
});
