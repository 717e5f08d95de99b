/**
 * Builds LICENSES.txt for the third-party code in `dist/`: the bundled packages, Lua and its runtime. The licence texts
 * are read from the installed packages, so they match what was built.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The components of `lua51.wasm`. All are MIT-licensed, but the package does not include their licence texts. */
export const IN_LUA = [
  { name: 'Lua', version: '5.1', title: 'Lua 5.1', copyright: '1994-2012 Lua.org, PUC-Rio.' },
  { name: 'musl', title: 'musl, the C library of Lua', copyright: '2005-2020 Rich Felker, et al.' },
  {
    name: 'Emscripten',
    title: 'Emscripten, the compiler of Lua',
    copyright: '2010-2014 Emscripten authors, see AUTHORS file.',
  },
];
export const LUA_PACKAGE = 'wasmoon-lua5.1';

const HEADER = `sextet includes third-party software under the following licences:
`;

const PACKAGE = /^.*node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/;

/**
 * Returns the manifest and directory of each bundled package.
 * @param inputs the paths of the bundled files
 * @param root the project directory
 */
export function bundledPackages(inputs, root) {
  const dirs = inputs.map((input) => PACKAGE.exec(input)?.[0]).filter((dir) => dir !== undefined);
  return [...new Set([...dirs, `node_modules/${LUA_PACKAGE}`])]
    .sort()
    .map((dir) => ({ ...JSON.parse(readFileSync(join(root, dir, 'package.json'), 'utf8')), dir: join(root, dir) }));
}

export function licencesOf(inputs, root) {
  const packages = bundledPackages(inputs, root).map(({ name, version, dir }) => [
    `${name} ${version}`,
    licenceTextIn(dir),
  ]);
  const terms = mitTerms(root);
  const inLua = IN_LUA.map(({ title, copyright }) => [title, `Copyright (C) ${copyright}\n\n${terms}`]);
  // The stemmers' package contains Snowball's code without its licence.
  if (inputs.some((path) => path.includes('multilingual-stemmer')))
    packages.push(['Snowball', readFileSync(join(import.meta.dirname, 'snowball-licence.txt'), 'utf8')]);
  return [
    HEADER,
    ...[...packages, ...inLua].map(([name, text]) => `${'='.repeat(80)}\n${name}\n\n${text.trim()}\n`),
  ].join('\n');
}

function licenceTextIn(dir) {
  const file = readdirSync(dir).find((name) => /^licen[cs]e/i.test(name));
  if (file === undefined) throw new Error(`${dir} has no licence file, so it cannot be bundled`);
  return readFileSync(join(dir, file), 'utf8');
}

/** The MIT licence text without a copyright line, taken from the project's own LICENSE. */
function mitTerms(root) {
  const text = readFileSync(join(root, 'LICENSE'), 'utf8');
  return text.slice(text.indexOf('Permission is hereby granted'));
}
