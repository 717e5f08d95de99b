/** Runs `sextet race` beside other tests, whose Redis servers it must not take for the user's. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { PROJECT } from './programs.mjs';

const PRELOAD = join(import.meta.dirname, 'hide-other-servers.cjs');

/**
 * @param {string[]} args the arguments after `race`
 * @param {{ cwd: string, env: object, redisPid?: number, interruptsAt?: RegExp }} options `redisPid` is the server that
 *   stands for the user's own. The command gets SIGINT once its stderr matches `interruptsAt`.
 */
export function runRace(args, { cwd, env, redisPid = 0, interruptsAt }) {
  const all = ['--require', PRELOAD, join(PROJECT, 'bin/sextet.js'), 'race', ...args];
  const options = { cwd, env: { ...env, VISIBLE_REDIS_PID: String(redisPid) } };
  return new Promise((resolve) => {
    const child = execFile(process.execPath, all, options, (_, stdout, stderr) =>
      resolve({ code: child.exitCode, stdout, stderr, output: stdout + stderr }),
    );
    child.stderr.on('data', (text) => interruptsAt?.test(text) && child.kill('SIGINT'));
  });
}
