/** The step of a release that runs every official suite whole. CI runs only a share of them per commit. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PARTS } from '../../test/parts.mjs';
import { checkClean, git, ReleaseError, ROOT, run } from './run.mjs';

/** The suites take hours, so a part that has passed with the same files is not run again. The tree must be clean. */
export function runOfficialSuites() {
  const tree = git('rev-parse', 'HEAD^{tree}');
  const passed = join(ROOT, 'build/passed-suites', tree);
  mkdirSync(passed, { recursive: true });
  for (const { name } of PARTS.filter((part) => /^(profile-)?official-/.test(part.name))) {
    if (existsSync(join(passed, name))) console.log(`${name} has already passed with these files.`);
    else run(process.execPath, ['scripts/run-parts.mjs', name]);
    // A pass with a baseline or a skip list that was edited meanwhile says nothing about this tree.
    checkClean();
    if (git('rev-parse', 'HEAD^{tree}') !== tree)
      throw new ReleaseError(`another commit was checked out during ${name}.`);
    writeFileSync(join(passed, name), '');
  }
}
