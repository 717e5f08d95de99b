import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { CLI_PATH, ENVIRONMENT, isWindows, RunningProcess } from './cli-runner.js';

function exec(...args: string[]): RunningProcess {
  return new RunningProcess(process.execPath, [CLI_PATH, 'exec', ...args], {
    env: { ...ENVIRONMENT, REDIS_PASSWORD: 'old' },
  });
}

test('exec gives the command a cluster with a password, TLS and a manual clock, and returns its exit code', {
  timeout: 60_000,
}, async () => {
  const script = `
    const { REDIS_URL, REDIS_CA_FILE, REDIS_CLUSTER_NODES } = process.env;
    const args = [process.argv[1], 'cli', '-c', '-u', REDIS_URL, '--cacert', REDIS_CA_FILE];
    const input = 'set b 1 px 1000\\nsextet advance 400\\npttl b\\nconfig get hz\\nbf.add {b}2 x';
    console.log(String(require('node:child_process').spawnSync(process.execPath, args, { input }).stdout));
    console.log(REDIS_CLUSTER_NODES.split(',').length);
    process.exitCode = 7;`;
  const options =
    '--cluster --primaries 2 --tls --password=a@b --clock manual --config hz=20 --modules bloom --compat valkey-9'.split(
      ' ',
    );
  const running = exec(...options, '--', process.execPath, '-e', script, CLI_PATH);
  expect({ code: await running.ended, out: running.out }).toEqual({ code: 7, out: 'OK\nOK\n600\nhz\n20\n1\n\n2\n' });
});

/** Runs a command that prints its environment and waits. `finish` ends it and returns stderr. */
async function execWaiting(...options: string[]) {
  const script = 'console.log(JSON.stringify(process.env), "ready"); process.stdin.resume()';
  const running = exec(...options, '--', process.execPath, '-e', script);
  const finish = async (): Promise<string> => {
    running.child.stdin!.end();
    await running.ended;
    return running.err;
  };
  onTestFinished(async () => void (await finish()));
  await running.waitForOutput('} ready');
  return { env: JSON.parse(running.out.replace(/ ready\s*$/, '')), finish };
}

async function call(target, line: string) {
  const client = new Redis(target);
  const [name, ...args] = line.split(' ');
  const reply = await client.call(name, ...args).catch(({ message }) => message);
  client.disconnect();
  return reply;
}

test('exec starts a server, a cluster and a Sentinel group, shows each hint once and writes the log file', {
  timeout: 60_000,
}, async () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-log-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const [logFile, password] = [join(dir, 'all é.log'), 'a @b'];
  const options = '--sentinel --cluster --standalone --primaries 1 --replicas 1 --config bf-error-rate=0.1'.split(' ');
  const { env, finish } = await execWaiting(...options, '--password', password, '--config', `logfile=${logFile}`);
  const sentinels = env.REDIS_SENTINEL_NODES.split(',').map((node) => ({
    host: '127.0.0.1',
    port: node.split(':')[1],
  }));
  const group = { sentinels, name: env.REDIS_SENTINEL_NAME, password, sentinelPassword: password };
  for (const target of [env.REDIS_URL, env.REDIS_CLUSTER_URL, group]) {
    expect([await call(target, 'INCR n'), await call(target, 'SEXTET ADVANCE 1')]).toEqual([1, 'OK']);
    for (const line of ['HEXPIRE k', 'JSON.SET k']) expect(await call(target, line)).toContain('unknown command');
  }
  expect(await call(env.REDIS_SENTINEL_PRIMARY_URL, 'INCR n')).toBe(2);
  expect(env.SEXTET_EXEC_URLS.split(' ')).toEqual([
    env.REDIS_URL,
    env.REDIS_CLUSTER_URL,
    `redis+sentinel://default:a%20%40b@${env.REDIS_SENTINEL_NODES}/mymaster?sentinel-password=a%20%40b`,
  ]);
  expect((await finish()).trim().split('\n')).toEqual([
    expect.stringMatching(/^sextet: The directive 'bf-error-rate' .* --compat redis-8/),
    expect.stringMatching(
      /^sextet: The command 'hexpire' .* --compat valkey-9 or --compat redis-8\..* --like redis:8 /,
    ),
    expect.stringMatching(/^sextet: The command 'json.set' .* --modules json or --modules all\.$/i),
  ]);
  const log = readFileSync(logFile, 'utf8');
  expect(log).toContain(` # [${env.REDIS_PORT}] The command 'hexpire'`);
  for (const role of 'SX') expect(log).toMatch(new RegExp(`^\\d+:${role} `, 'm'));
});

test('with --proxy alone, REDIS_URL is the proxy', { timeout: 60_000 }, async () => {
  const { env, finish } = await execWaiting('--proxy', '--primaries', '2', '--modules', 'all');
  expect(env.REDIS_URL).toBe(env.REDIS_PROXY_URL);
  const replies = [];
  for (const line of ['MSET a 1 b 2', 'JSON.SET j $ 1', 'BF.ADD f x', 'SEXTET RESTORE', 'DBSIZE'])
    replies.push(await call(env.REDIS_URL, line));
  expect(replies).toEqual(['OK', 'OK', 1, 'OK', 0]);
  expect(await call(env.REDIS_URL, 'SEXTET STARTOUTAGE')).toContain('Name one node');
  expect(await call(env.REDIS_URL, 'HEXPIRE k')).toContain('unknown command');
  expect(await finish()).toMatch(/^sextet: The command 'hexpire' .*\n$/);
});

test.skipIf(isWindows)('exec forwards SIGTERM, and reports a signal as a shell does', async () => {
  const running = exec('sh', '-c', 'echo "password:$REDIS_PASSWORD."; exec sleep 600');
  await running.waitForOutput('password:.');
  running.child.kill('SIGTERM');
  expect(await running.ended).toBe(143);
});

test('exec exits with 127 if the command does not exist', async () => {
  const running = exec('sextet-no-such-program');
  expect(await running.ended).toBe(127);
  expect(running.err).toContain('Cannot run sextet-no-such-program: command not found');
});

test('a nested sextet does not advise the command of the Python wheel that started exec', async () => {
  const args = [CLI_PATH, 'exec', '--', process.execPath, CLI_PATH, 'unknown'];
  const running = new RunningProcess(process.execPath, args, {
    env: { ...ENVIRONMENT, SEXTET_INVOCATION: 'venv/bin/sextet' },
  });
  expect(await running.ended).toBe(2);
  expect(running.err).toMatch(/Run "(?!venv).* --help"/);
});

test.each([
  ['--standalone', true],
  ['--no-warm-up', false],
])('with exec %s, Lua is ready before the first script: %s', async (flag, isReady) => {
  const { env } = await execWaiting(flag);
  expect(/used_memory_lua:[1-9]/.test(await call(env.REDIS_URL, 'INFO memory'))).toBe(isReady);
});
