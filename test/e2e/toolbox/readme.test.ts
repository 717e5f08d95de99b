/**
 * The command lines of README.md as people type them, in the folder of the project, by a shell. Only ports and files
 * are others than there: the environment says where the cluster is.
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { startAnywhere } from '../../../src/tools/ports.js';
import { commandsOfReadme, waysOf } from '../../lint/readme-commands.js';
import { ENVIRONMENT, isWindows, ROOT, RunningProcess } from '../cli/cli-runner.js';

const above = mkdtempSync(join(tmpdir(), 'sextet-readme-'));
const port = startAnywhere(Math.random());
const env = {
  ...ENVIRONMENT,
  SEXTET_DIR: join(above, 'data'),
  SEXTET_PORT: String(port),
  npm_config_ignore_scripts: 'true', // npx may run `prepare`, which would rebuild dist/ under the other tests
};
const onPosix = test.skipIf(isWindows);

/** What is run to its end, in this order: the cluster must be there before somebody looks at it. */
const CHEAP = [
  /^npx sextet up --detach$/,
  /^npx sextet status( --json)?$/,
  /^redis-cli /,
  /^npx sextet (check-rdb|rdb) FILE/,
  /^npx sextet down$/,
];

afterAll(() => {
  spawnSync('npx', ['sextet', 'down'], { cwd: ROOT, env });
  rmSync(above, { recursive: true });
});

/** The first port that is really taken, for the one of the text. */
function asHere(command: string): string {
  return command.replace('-p 700', `-p ${port / 10}`).replace('FILE', join(above, 'dump.rdb'));
}

onPosix('what ends by itself ends well', () => {
  const hasRedis = spawnSync('redis-cli', ['--version']).status === 0;
  const commands = commandsOfReadme().flatMap(waysOf);
  const cheap = CHEAP.flatMap((kind) => commands.filter((command) => kind.test(command)));
  expect(cheap.length).toBeGreaterThanOrEqual(8);
  for (const command of cheap.filter((one) => hasRedis || !one.startsWith('redis-cli'))) {
    const ran = spawnSync(asHere(command), { shell: true, cwd: ROOT, env, encoding: 'utf8' });
    expect(`${command}: ${ran.status} ${ran.status === 0 ? '' : ran.stderr}`).toBe(`${command}: 0 `);
    const dump = join(above, 'data', 'node-2', 'dump.rdb');
    if (command.startsWith('redis-cli') && !existsSync(join(above, 'dump.rdb'))) {
      spawnSync('redis-cli', ['-p', String(port + 1), 'save']);
      copyFileSync(dump, join(above, 'dump.rdb'));
    }
  }
});

onPosix('npm start, and Ctrl-C', async () => {
  expect(commandsOfReadme()).toContain('npm start');
  const start = new RunningProcess('npm', ['start'], { cwd: ROOT, env, detached: true });
  await start.waitForOutput('stops all nodes');
  process.kill(-start.child.pid!, 'SIGINT'); // as the terminal does, to all that are in front
  await start.ended; // npm ends by the signal itself
  expect(start.err).toContain('Stopping 6 nodes');
  const after = spawnSync('npx', ['sextet', 'status'], { cwd: ROOT, env, encoding: 'utf8' });
  expect(after.stdout).toContain('is down. Run "npx sextet up');
});

onPosix('a node by itself, with a redis.conf', async () => {
  const command = 'npx sextet-server ./7000/redis.conf --port 7000';
  expect(commandsOfReadme()).toContain(command);
  mkdirSync(join(above, '7000'));
  writeFileSync(join(above, '7000', 'redis.conf'), 'save ""\n');
  const words = command
    .replace('./7000', join(above, '7000'))
    .replace('port 7000', `port ${port + 50}`)
    .split(' ');
  const server = new RunningProcess(words[0]!, words.slice(1), { cwd: ROOT, env, detached: true });
  await server.waitForOutput('Ready to accept connections');
  process.kill(-server.child.pid!, 'SIGINT');
  await server.ended;
});
