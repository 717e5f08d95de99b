/**
 * `npm run release:prepare`: sets the version or the published names in package.json, and updates the files that
 * repeat them, including the manual's install lines. Commit the result before `npm run release`.
 *
 *   --version 1.2.3    also renames the changelog's section "Unreleased"
 *   --npm NAME         the name on npm, such as @acme/sextet
 *   --pypi NAME        the name on PyPI, such as pytest-sextet
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { exitWithUsageError, parseCommandLine } from '../command-line.mjs';
import { outdatedFiles, problemWith, readIdentity } from './identity.mjs';

const ROOT = join(import.meta.dirname, '../..');
const text = { type: 'string' };
const { values } = parseCommandLine(import.meta.filename, { options: { version: text, npm: text, pypi: text } });
const identity = { ...readIdentity(ROOT), ...values };
const problem = problemWith(identity);
if (problem !== null) exitWithUsageError(problem[0].toUpperCase() + problem.slice(1));

const files = outdatedFiles(ROOT, identity);
const changelog = readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8');
if (values.version !== undefined && /^## Unreleased$/m.test(changelog)) {
  if (changelog.includes(`\n## ${values.version}\n`))
    exitWithUsageError(`CHANGELOG.md already has a section ${values.version}`);
  files.push(['CHANGELOG.md', changelog.replace(/^## Unreleased$/m, `## ${values.version}`)]);
}
for (const [path, content] of files) writeFileSync(join(ROOT, path), content);
console.log(files.length === 0 ? 'All files are up to date.' : `Updated ${files.map(([path]) => path).join(', ')}.`);
