/**
 * Builds LICENSES.txt for the third-party material in `dist/`: the bundled packages, the code inside their WebAssembly
 * binaries, and the interface text of Redis and Valkey. A package's licence is read from the installed package, so it
 * matches what was built.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const LUA_PACKAGE = 'wasmoon-lua5.1';

const mit = (name, role, copyright) => ({ name, role, license: 'MIT', copyright });
/** `file` is the project's own licence file, unchanged, in notices/. */
const notice = (name, role, license, file) => ({ name, role, license, file });

/**
 * The code inside the binary of each package, whose licences the package does not include. A Rust binary names its
 * crates in its panic messages, and a test compares them with this table.
 */
export const IN_BINARY = {
  [LUA_PACKAGE]: [
    { ...mit('Lua', 'version 5.1', '1994-2012 Lua.org, PUC-Rio.'), version: '5.1' },
    mit('musl', 'the C library of Lua', '2005-2020 Rich Felker, et al.'),
    mit('Emscripten', 'the compiler of Lua', '2010-2014 Emscripten authors, see AUTHORS file.'),
  ],
  'multilingual-stemmer': [
    notice('Snowball', 'the algorithms in snowball.wasm', 'BSD-3-Clause', 'snowball.txt'),
    mit('rust-stemmers', 'the base of snowball.wasm', '2017 Jakob Demler'),
    mit('wasm-bindgen', 'the bindings in snowball.wasm', '2014 Alex Crichton'),
    mit('dlmalloc', 'the allocator in snowball.wasm', '2014 Alex Crichton'),
    mit('Rust', 'the standard library in snowball.wasm', 'The Rust Project Developers'),
    notice('Unicode', "the character tables of Rust's standard library", 'Unicode-3.0', 'unicode.txt'),
  ],
};

const INTERFACE_ROLE = 'error replies, field names and other text that programs match';
const INTERFACE_TEXT = [
  notice('Redis 7.0', INTERFACE_ROLE, 'BSD-3-Clause', 'redis.txt'),
  notice('Valkey', INTERFACE_ROLE, 'BSD-3-Clause', 'valkey.txt'),
];

const HEADER = `sextet includes third-party software and text under the following licences:
`;

const PACKAGE = /^.*node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/;

/**
 * Returns the manifest and directory of each bundled package.
 * @param inputs the paths of the bundled files
 * @param root the project directory
 */
export function bundledPackages(inputs, root) {
  return packagesOf([...inputs, `node_modules/${LUA_PACKAGE}/`], root);
}

function packagesOf(inputs, root) {
  const dirs = inputs.map((input) => PACKAGE.exec(input)?.[0]).filter((dir) => dir !== undefined);
  return [...new Set(dirs)]
    .sort()
    .map((dir) => ({ ...JSON.parse(readFileSync(join(root, dir, 'package.json'), 'utf8')), dir: join(root, dir) }));
}

export function licencesOf(inputs, root) {
  const packages = bundledPackages(inputs, root);
  const others = [...packages.flatMap(({ name }) => IN_BINARY[name] ?? []), ...INTERFACE_TEXT];
  return format([
    ...packages.map(sectionOf),
    ...others.map((row) => [`${row.name}: ${row.role}`, noticeOf(row, root)]),
  ]);
}

/** For a bundle that has no server in it. */
export function packageLicencesOf(inputs, root) {
  return format(packagesOf(inputs, root).map(sectionOf));
}

function sectionOf({ name, version, dir }) {
  return [`${name} ${version}`, licenceTextIn(dir)];
}

function format(sections) {
  return [HEADER, ...sections.map(([title, text]) => `${'='.repeat(80)}\n${title}\n\n${text.trim()}\n`)].join('\n');
}

function noticeOf({ file, copyright }, root) {
  if (file !== undefined) return readFileSync(join(import.meta.dirname, 'notices', file), 'utf8');
  return `Copyright (C) ${copyright}\n\n${mitTerms(root)}`;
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
