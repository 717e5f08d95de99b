/** The name `sextet` on npm belongs to another project, so no instruction may fetch it from a registry. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const ROOT = new URL('../../', import.meta.url);

/** Matches one of the commands, then any flags, then the bare name of a package or program of this project. */
const withName = (commands: string): RegExp =>
  new RegExp(`\\b(?:${commands})(?: -\\S+)* (?:pytest-)?sextet(?:-server|-sentinel)?(?![\\w/-]|@file:|@npm:)`, 'g');
const FETCHES_IF_MISSING = withName('npx(?! --no-install )|bunx|npm exec');
const ALWAYS_FETCHES = withName('(?:npm|pnpm|yarn|bun|pip|uv) (?:install|i|add|dlx)');
const LOCAL_INSTALL = /project that depends on sextet|npm install (--save-dev |-D )?(\S+\.tgz|sextet@npm:)/;

/** Readers arrive by links and by search, so each section must state the local install itself. */
function unsafeCommands(page: string): string[] {
  const sections = page.split(/^##+ /m).map((section) => section.replace(/\s+/g, ' '));
  return sections.flatMap((section) => [
    ...(section.match(ALWAYS_FETCHES) ?? []),
    ...(LOCAL_INSTALL.test(section) ? [] : (section.match(FETCHES_IF_MISSING) ?? [])),
  ]);
}

test.each([
  ['After `setup-node`, run `npx sextet exec`.', ['npx sextet']],
  ['npx --no-install sextet up', []],
  ['npx -y\nsextet-server', ['npx -y sextet-server']],
  ['In a project that depends on sextet: npx sextet up', []],
  ['In a project that depends on sextet.\n## Python\nnpx sextet up', ['npx sextet']],
  ['In a project that depends on sextet: pnpm dlx sextet', ['pnpm dlx sextet']],
  ['npm install -D sextet@latest', ['npm install -D sextet']],
  ['npm install sextet-0.1.0.tgz && npx sextet up', []],
  ['npm install -D sextet@npm:@acme/sextet && npx sextet up', []],
])('%j has the unsafe commands %j', (page, commands) => expect(unsafeCommands(page)).toEqual(commands));

test.runIf(existsSync(new URL('.git', ROOT)))('no page runs npx sextet without a local install', () => {
  const paths = execFileSync('git', ['ls-files', '*.md', '*.yml', '*.yaml'], { cwd: ROOT, encoding: 'utf8' });
  const unsafe = paths
    .trim()
    .split('\n')
    .flatMap((path) => unsafeCommands(readFileSync(new URL(path, ROOT), 'utf8')).map((found) => `${path}: ${found}`));
  expect(unsafe, 'Write "sextet", or say "in a project that depends on sextet" in the same section').toEqual([]);
});
