/**
 * Runs `sextet race` beside other tests.
 *
 * `race` watches every Redis on the machine, and infers the owner of a closed connection from its timing. It can thus
 * blame the application for the connections of another test, and then advises to try again.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { PROJECT } from './programs.mjs';

const BLAMED_PORT = /(?<=(seems to have connected|permitted the connection) to your own Redis at \S+:)\d+/g;
const MAX_RUNS = 3;

/** True if the output blames the application for a Redis whose port is not in `own`. */
export function blamesForeignRedis(output, own) {
  return (output.match(BLAMED_PORT) ?? []).some((port) => !new RegExp(`\\b${port}\\b`).test(own));
}

/**
 * @param {string[]} args the arguments after `race`
 * @param {{ cwd: string, env: object, own?: string, interruptsAt?: RegExp }} options `own` is any text with the ports
 * of
 *   the test's own servers. The command gets SIGINT once its stderr matches `interruptsAt`.
 */
export async function runRace(args, { cwd, env, own = '', interruptsAt }) {
  const all = [join(PROJECT, 'bin/sextet.js'), 'race', ...args];
  for (let run = 1; ; run++) {
    const result = await new Promise((resolve) => {
      const child = execFile(process.execPath, all, { cwd, env }, (_, stdout, stderr) =>
        resolve({ code: child.exitCode, stdout, stderr, output: stdout + stderr }),
      );
      child.stderr.on('data', (text) => interruptsAt?.test(text) && child.kill('SIGINT'));
    });
    if (run === MAX_RUNS || !blamesForeignRedis(result.output, own)) return result;
  }
}
