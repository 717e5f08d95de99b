/**
 * Installs third-party packages for the conformance checks and benchmarks into a directory under `build/`. Their
 * versions are pinned next to the script that needs them. They are reinstalled only when a pin changes.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Missing } from './apt.mjs';
import { exclusively } from './exclusive.mjs';

const FETCH_LIMIT_MS = 600_000;

/** The install command for a package.json with a lock file. */
export const NPM_CALL = 'npm ci --ignore-scripts --no-audit --no-fund';

/** `pins` are the paths of the pin files. Their contents are recorded last, so a match means the install completed. */
export function fetchPackages(dir, pins, command) {
  exclusively(dir, () => install(dir, pins, command));
}

function install(dir, pins, command) {
  const stamp = join(dir, 'fetched.txt');
  const pinned = pins.map((path) => readFileSync(path, 'utf8')).join('');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === pinned) return;
  console.log(`fetching packages: ${command}`);
  rmSync(dir, { recursive: true, force: true });
  mkdirSync(dir, { recursive: true });
  for (const path of pins) cpSync(path, join(dir, basename(path)));
  const [program, ...args] = command.split(' ');
  try {
    execFileSync(program, args, { cwd: dir, timeout: FETCH_LIMIT_MS, stdio: 'pipe', encoding: 'utf8' });
  } catch (error) {
    throw new Missing(`${command}: ${error.message}\n${error.stdout}`);
  }
  writeFileSync(stamp, pinned);
}
