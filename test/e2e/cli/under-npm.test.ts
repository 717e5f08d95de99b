/** Which exits stop a foreground `up` that npm has started. bash stands for the `sh` of macOS. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isAlive } from '../../../src/deploy/up/launch.js';
import { until } from '../../support/until.mjs';
import { CLI_PATH, CliRunner, ENVIRONMENT, RunningProcess } from './cli-runner.js';

const cli = new CliRunner();
/** Loaded into `up`: prints a line whenever it has checked its ancestors, so that the test need not sleep. */
const PRELOAD = `const real = setInterval;
  globalThis.setInterval = (run, ms, ...args) =>
    real(String(run).includes('process.ppid') ? () => (run(), console.log('checked')) : run, ms, ...args);`;

test.runIf(existsSync('/bin/bash')).each([
  ['a shell that replaces itself', 'UP'],
  ['a shell that stays', 'UP; true'],
  ['two wrappers', `sh -c 'sh -c "UP; true"; true'; true`],
])('`npm start &` outlives its script, and stops with npm: %s', async (name, command) => {
  const project = join(cli.dir, '..', name);
  mkdirSync(project);
  const start = command.replace('UP', 'node -r ./preload.cjs $CLI up --standalone --port 0 --dir data');
  writeFileSync(join(project, 'package.json'), JSON.stringify({ scripts: { start } }));
  writeFileSync(join(project, 'preload.cjs'), PRELOAD);
  writeFileSync(join(project, 'start.sh'), '#!/bin/sh\nnpm start &\necho $! > npm.pid\nread line\n', { mode: 0o755 });
  const env = {
    ...ENVIRONMENT,
    CLI: CLI_PATH,
    npm_config_script_shell: '/bin/bash',
    npm_config_update_notifier: 'false',
  };
  const script = new RunningProcess('./start.sh', [], { cwd: project, env });
  await script.waitForOutput('stops all nodes');
  const npm = Number(readFileSync(join(project, 'npm.pid'), 'utf8'));
  const { pid } = cli.status('--dir', cli.newDir(join(name, 'data'))).nodes[0]!;
  script.child.stdin!.end();
  await until(() => script.child.exitCode !== null);
  script.out = '';
  // The first line may have been on its way, and a check that stops the nodes is the last.
  await until(() => script.out.split('checked').length > 3 || !isAlive(pid!));
  expect(isAlive(pid!)).toBe(true);
  process.kill(npm, 'SIGKILL');
  await until(() => !isAlive(pid!));
});
