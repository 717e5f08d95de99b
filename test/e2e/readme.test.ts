/**
 * Executes the shell commands of README.md in the project directory. Only the ports and the data directory differ from
 * what a reader would get.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { readmeCommands } from '../lint/readme-commands.js';
import { freePort } from '../support/launcher.mjs';
import { ENVIRONMENT, isWindows, ROOT, RunningProcess } from './cli/cli-runner.js';

const tempDir = mkdtempSync(join(tmpdir(), 'sextet-readme-'));
const env = {
  ...ENVIRONMENT,
  SEXTET_DIR: join(tempDir, 'data'),
  SEXTET_PORT: '0', // `doctor` would check a fixed port even after `up` has found it in use and taken another
  npm_config_ignore_scripts: 'true', // npx may run `prepare`, which would rebuild dist/ under the other tests
};
const onPosix = test.skipIf(isWindows);

afterAll(() => {
  spawnSync('npx', ['sextet', 'down'], { cwd: ROOT, env });
  rmSync(tempDir, { recursive: true });
});

onPosix('the README commands (up, cli, status, doctor and down) succeed when run in order', () => {
  const commands = readmeCommands().filter((line) => /^npx sextet (up|cli|status|doctor|down)/.test(line));
  expect(commands).toHaveLength(5);
  for (const command of commands) {
    const result = spawnSync(command, {
      shell: true,
      cwd: ROOT,
      env,
      encoding: 'utf8',
    });
    expect(result.status, `${command}\n${result.stdout}${result.stderr}`).toBe(0);
  }
});

/** Removes what differs between runs: the time, IDs, pids, the first port and the widths of the columns. */
function normalized(output: string): string {
  const firstPort = Number(/-p (\d+)/.exec(output)?.[1]);
  return output
    .slice(output.indexOf('The cluster is ready'))
    .replace(/took [\d.]+ m?s/, 'took TIME')
    .replace(/[\da-f]{8} +\d+$/gm, 'ID PID')
    .replace(/(?<=\.1:|-p |port: )\d+/g, (port) => `PORT+${Number(port) - firstPort}`)
    .replace(/ +/g, ' ')
    .trim();
}

onPosix('npm start prints what the README shows, and runs a cluster until Ctrl-C', async () => {
  expect(readmeCommands()).toContain('npm start');
  const fresh = { ...env, SEXTET_DIR: join(tempDir, 'fresh') };
  const start = new RunningProcess('npm', ['start'], { cwd: ROOT, env: fresh, detached: true });
  await start.waitForOutput('stops all nodes.');
  const printed = start.out.replace(/\S+\/fresh\b/, 'sextet-data');
  process.kill(-start.child.pid!, 'SIGINT'); // a terminal signals the whole foreground process group
  await start.ended; // npm dies from the signal, so it has no exit code to check
  expect(start.err).toContain('Stopping 6 nodes');
  const [, shown = ''] = /```text\n(.*?)```/s.exec(readFileSync(join(ROOT, 'README.md'), 'utf8'))!;
  expect(normalized(printed)).toBe(normalized(shown));
  const status = spawnSync('npx', ['sextet', 'status'], { cwd: ROOT, env: fresh, encoding: 'utf8' });
  expect(status.stdout).toContain('is down. Run "npx sextet up');
});

onPosix('sextet-server starts a single node', async () => {
  const command = 'npx sextet-server --port 6379';
  expect(readmeCommands()).toContain(command);
  const [program = '', ...args] = [...command.replace('6379', await freePort()).split(' '), '--dir', tempDir];
  const server = new RunningProcess(program, args, { cwd: ROOT, env, detached: true });
  await server.waitForOutput('Ready to accept connections');
  process.kill(-server.child.pid!, 'SIGINT');
  await server.ended;
});
