/** Runs `sextet cli` and `sextet completion`. The expected output of the client was recorded from redis-cli. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { CASES, GOLDEN_PATH, runCase, SERVER_CONFIG } from '../../golden/cli/cases.mjs';
import { startServer } from '../../support/launcher.mjs';
import { closeServers, serve } from '../../support/mock-server.js';
import { CLI_PATH, isWindows, RunningProcess } from '../cli/cli-runner.js';

afterEach(closeServers);

async function runScript(script: string | Buffer, ...args: (string | number)[]) {
  const running = new RunningProcess(process.execPath, [CLI_PATH, 'cli', ...args.map(String)]);
  running.child.stdin?.end(script);
  return { code: await running.ended, out: running.out, err: running.err };
}

test.skipIf(isWindows)('the output and exit codes are those of redis-cli', { timeout: 120_000 }, async () => {
  const server = await startServer({ config: SERVER_CONFIG });
  onTestFinished(() => server.stop());
  const results = CASES.map((testCase) => runCase([process.execPath, CLI_PATH, 'cli'], server.port, testCase));
  expect(results).toEqual(JSON.parse(readFileSync(GOLDEN_PATH, 'utf8')));
});

test('-c follows MOVED and ASK with the password, but not inside MULTI', async () => {
  const received: string[] = [];
  const node = (name: string, replyToGet: () => string) =>
    serve((request) => {
      const command = request.split('\r\n')[2];
      received.push(`${name} ${command}`);
      return command === 'get' ? replyToGet() : '+OK\r\n';
    });
  const replies = ['$1\r\nv\r\n', '-MOVED 7 127.0.0.1:1\r\n'];
  const c = await node('c', () => replies.shift() ?? '');
  const b = await node('b', () => `-ASK 7 :${c.port}\r\n`);
  const a = await node('a', () => `-MOVED 7 127.0.0.1:${b.port}\r\n`);
  const { out } = await runScript('pw\r\nget k\nmulti\nget k', '-c', '--askpass', '-p', a.port);
  expect(received).toEqual(['a AUTH', 'a get', 'b AUTH', 'b get', 'c AUTH', 'c ASKING', 'c get', 'c multi', 'c get']);
  const redirects = [b, c].map(({ port }) => `-> Redirected to slot [7] located at 127.0.0.1:${port}\n`).join('');
  expect(out).toBe(`${redirects}v\nOK\nMOVED 7 127.0.0.1:1\n\n`);
});

test('a script stops when the connection is lost, and the command is not sent again', async () => {
  const received: string[] = [];
  const { port } = await serve((request) => (received.push(request) === 1 ? '+OK\r\n' : null));
  expect(await runScript('\ufeffping\nincr a\nincr b\n', '-p', port)).toMatchObject({ code: 1, out: 'OK\n' });
  expect(received).toEqual(['*1\r\n$4\r\nping\r\n', '*2\r\n$4\r\nincr\r\n$1\r\na\r\n']);
});

test.runIf(existsSync('/bin/bash'))('the bash script completes subcommands and options', () => {
  const script = `eval "$("$0" "$1" completion bash)"
    try() { COMP_WORDS=(sextet "$@"); COMP_CWORD=$#; _sextet; echo "\${COMPREPLY[*]}"; }
    try reb; try rebalance --dr; try cli --pipe; try check-rdb dump`;
  const { stdout } = spawnSync('/bin/bash', ['-c', script, process.execPath, CLI_PATH], { encoding: 'utf8' });
  expect(stdout).toBe('rebalance\n--dry-run\n--pipe --pipe-timeout\n\n');
});
