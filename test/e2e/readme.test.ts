/**
 * Executes the shell commands of README.md in the project directory. Only the ports and the data directory differ from
 * what a reader would get.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { startAnywhere } from '../../src/tools/up/ports.js';
import { readmeCommands } from '../lint/readme-commands.js';
import { freePort } from '../support/launcher.mjs';
import { ENVIRONMENT, isWindows, ROOT, RunningProcess } from './cli/cli-runner.js';

const tempDir = mkdtempSync(join(tmpdir(), 'sextet-readme-'));
const env = {
  ...ENVIRONMENT,
  SEXTET_DIR: join(tempDir, 'data'),
  SEXTET_PORT: String(startAnywhere(Math.random())),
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
    const result = spawnSync(command.replace('--dir sextet-data', '--dir "$SEXTET_DIR"'), {
      shell: true,
      cwd: ROOT,
      env,
      encoding: 'utf8',
    });
    expect(result.status, `${command}\n${result.stdout}${result.stderr}`).toBe(0);
  }
});

onPosix('npm start runs a cluster until Ctrl-C', async () => {
  expect(readmeCommands()).toContain('npm start');
  const start = new RunningProcess('npm', ['start'], { cwd: ROOT, env, detached: true });
  await start.waitForOutput('stops all nodes');
  process.kill(-start.child.pid!, 'SIGINT'); // a terminal signals the whole foreground process group
  await start.ended; // npm dies from the signal, so it has no exit code to check
  expect(start.err).toContain('Stopping 6 nodes');
  const status = spawnSync('npx', ['sextet', 'status'], { cwd: ROOT, env, encoding: 'utf8' });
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
