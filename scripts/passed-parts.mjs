/**
 * Remembers the parts that have passed, so that `npm run test:long` resumes. A pass holds only for the same contents of
 * every file that git does not ignore, the same version of Node.js and the same SEXTET_ variables.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns null outside a git checkout. */
function hashInputs(cwd) {
  const { status, stdout } = spawnSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    cwd,
  });
  if (status !== 0 || stdout.length === 0) return null;
  const variables = Object.entries(process.env).filter(([name]) => name.startsWith('SEXTET_'));
  const hash = createHash('sha256').update(JSON.stringify([process.version, variables.sort()]));
  for (const path of String(stdout).split('\0').sort())
    if (statSync(join(cwd, path), { throwIfNoEntry: false })?.isFile())
      hash.update(`\0${path}\0`).update(readFileSync(join(cwd, path)));
  return hash.digest('hex');
}

/**
 * Both methods use the number of passed tests, which is 0 unless the whole part has passed.
 * @param {string} cwd
 * @param {boolean} isRepeating true to ignore earlier passes
 * @returns {{ find(name: string): number, record(name: string, passed: number): void } | undefined}
 */
export function openPassedParts(cwd, isRepeating) {
  const inputs = hashInputs(cwd);
  if (inputs === null) return undefined;
  const dir = join(cwd, '.cache', 'passed-parts', inputs);
  mkdirSync(dir, { recursive: true });
  return {
    find: (name) => (!isRepeating && existsSync(join(dir, name)) ? Number(readFileSync(join(dir, name), 'utf8')) : 0),
    record(name, passed) {
      // After an edit during the run, the result belongs to neither version of the files.
      if (hashInputs(cwd) === inputs) writeFileSync(join(dir, name), String(passed));
    },
  };
}
