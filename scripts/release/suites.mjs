/** The step of a release that runs every official suite whole. CI runs only a share of them per commit. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PARTS } from '../../test/parts.mjs';
import { git, ROOT, run } from './run.mjs';

/** The suites take hours, so a part that has passed with the same files is not run again. The tree must be clean. */
export function runOfficialSuites() {
  const passed = join(ROOT, 'build/passed-suites', git('rev-parse', 'HEAD^{tree}'));
  mkdirSync(passed, { recursive: true });
  for (const { name } of PARTS.filter((part) => /^(profile-)?official-/.test(part.name))) {
    if (existsSync(join(passed, name))) console.log(`${name} has already passed with these files.`);
    else run(process.execPath, ['scripts/run-parts.mjs', name]);
    writeFileSync(join(passed, name), '');
  }
}
