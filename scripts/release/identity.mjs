/**
 * The version and the published names have one source, package.json. This file derives every other mention from it.
 *
 * The checkout's package is always called `sextet`, so that its tarball installs under that name. `publishAs` has the
 * names on npm and PyPI, or null while a package is not published. The manual installs a published npm package under
 * the alias `sextet`, so that `import 'sextet'` and `npx sextet` work whatever its name is.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listPages } from '../manual.mjs';

const REGION = /^(<!-- install (npm|pypi) -->)$.*?^(<!-- \/install -->)$/gms;
/** What follows `npm install` and its options, in either form. */
const NPM_SPECIFIER = /(sextet@file:)?(\.\/|\.\.\/sextet\/)sextet-[\w.-]+\.tgz|sextet@npm:[\w@./-]*\w/g;
const WHEEL = /\.\.\/sextet\/\w+-[\w.]+-py3-none-any\.whl|(?<=pip install -r requirements\.txt )[\w.-]+(?=$|\s)/gm;

/** @returns {{ version: string, npm: string | null, pypi: string | null }} */
export function readIdentity(root) {
  const { version, publishAs } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  return { version, ...publishAs };
}

/** Returns why the identity cannot be published, or null. */
export function problemWith({ version, npm, pypi }) {
  // Python spells the suffixes of prereleases differently, so the two packages could not share one.
  if (!/^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}$/.test(version)) return `"${version}" is not a version such as 1.2.3`;
  if (npm === 'sextet') return 'the name "sextet" on npm belongs to another project';
  if (npm !== null && !/^(?=.{1,214}$)(@[a-z\d][a-z\d._-]*\/)?[a-z\d]([a-z\d._-]*[a-z\d])?$/.test(npm))
    return `"${npm}" is not an npm package name such as @acme/sextet`;
  if (pypi !== null && !/^[a-z\d]+(-[a-z\d]+)*$/.test(pypi))
    return `"${pypi}" is not a normalized Python project name such as pytest-sextet`;
  return null;
}

const pythonName = ({ pypi }) => pypi ?? 'pytest-sextet';
const wheelOf = (identity) => `${pythonName(identity).replaceAll('-', '_')}-${identity.version}-py3-none-any.whl`;
const shell = (...lines) => ['```sh', ...lines, '```'].join('\n');

function npmInstructions({ version, npm }) {
  if (npm !== null)
    return [
      'The name `sextet` on npm belongs to another project. Install this one under that name as an alias:',
      shell(`npm install --save-dev sextet@npm:${npm}`),
    ];
  return [
    'sextet is not published on npm, and a package of that name there is not this project. Install a tarball instead:',
    shell(
      `npm ci && npm pack    # in a clone of the repository; writes sextet-${version}.tgz`,
      `npm install --save-dev ../sextet/sextet-${version}.tgz    # in your project`,
    ),
  ];
}

function pypiInstructions(identity) {
  if (identity.pypi !== null) return [shell(`pip install '${identity.pypi}[nodejs]'`)];
  return [
    'It is not published on PyPI, and a package of that name there is not this project. Build the wheel once:',
    shell(
      'npm ci && pip wheel --no-deps ./python    # in a clone of the repository',
      `pip install '../sextet/${wheelOf(identity)}[nodejs]'    # in your project`,
    ),
  ];
}

function renderPage(text, identity) {
  const { version, npm, pypi } = identity;
  const instructions = { npm: npmInstructions, pypi: pypiInstructions };
  const specifier = (_, prefix = '', dir = './') =>
    npm === null ? `${prefix}${dir}sextet-${version}.tgz` : `sextet@npm:${npm}`;
  return text
    .replace(REGION, (_, start, kind, end) => [start, ...instructions[kind](identity), end].join('\n\n'))
    .replace(NPM_SPECIFIER, specifier)
    .replace(WHEEL, () => pypi ?? `../sextet/${wheelOf(identity)}`);
}

function renderLockFile(text, { version }) {
  const lock = JSON.parse(text);
  lock.version = lock.packages[''].version = version;
  return `${JSON.stringify(lock, null, 2)}\n`;
}

const RENDERERS = {
  'package.json': (text, { version, npm, pypi }) =>
    text
      .replace(/"version": ".*"/, `"version": "${version}"`)
      .replace(
        /"publishAs": \{[^}]*\}/,
        `"publishAs": { "npm": ${JSON.stringify(npm)}, "pypi": ${JSON.stringify(pypi)} }`,
      ),
  'package-lock.json': renderLockFile,
  'src/base/version.ts': (text, { version }) => text.replace(/(?<=SEXTET_VERSION = ').*(?=')/, version),
  'python/pyproject.toml': (text, identity) => text.replace(/^name = ".*"$/m, `name = "${pythonName(identity)}"`),
  'README.md': renderPage,
};

/** Returns `[path, text]` for each file whose text does not match the identity. */
export function outdatedFiles(root, identity) {
  const renderers = [...Object.entries(RENDERERS), ...listPages(root).map((path) => [path, renderPage])];
  return renderers.flatMap(([path, render]) => {
    const text = readFileSync(join(root, path), 'utf8');
    const rendered = render(text, identity);
    return rendered === text ? [] : [[path, rendered]];
  });
}

/** Returns the title of the changelog's first section, which a release must have given its version. */
export function newestChange(root) {
  return /^## (.*)$/m.exec(readFileSync(join(root, 'CHANGELOG.md'), 'utf8'))[1];
}
