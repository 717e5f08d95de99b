import { expect, test } from 'vitest';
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
