/** Runs the programs of a release in the project's directory. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { exitWithUsageError } from '../command-line.mjs';

export const ROOT = join(import.meta.dirname, '../..');

/** A failure whose message is enough for the person who releases. */
export class ReleaseError extends Error {}

/** The program shares the terminal, so that npm and twine can ask for a password. Returns its output if it is piped. */
export function run(program, args, options = {}) {
  const { status, signal, error, stdout } = spawnSync(program, args, { cwd: ROOT, stdio: 'inherit', ...options });
  const outcome = error?.message ?? (signal === null ? `exit code ${status}` : signal);
  // Later arguments can be URLs with passwords.
  if (status !== 0) throw new ReleaseError(`"${[program, ...args.slice(0, 2)].join(' ')}" has failed (${outcome}).`);
  return stdout?.toString().trim();
}

export const git = (...args) => run('git', args, { stdio: ['ignore', 'pipe', 'inherit'] });

/** A machine has ports for twelve jobs of the official suites. */
export const MAX_JOBS = 12;

export function checkJobs(jobs = '1') {
  if (!/^[1-9]\d*$/.test(jobs) || Number(jobs) > MAX_JOBS)
    exitWithUsageError(`--jobs must be a whole number from 1 to ${MAX_JOBS}`);
}

export function checkClean() {
  const changes = git('status', '--porcelain');
  if (changes !== '') throw new ReleaseError(`the tree has changes. Commit or remove them:\n${changes}`);
}
