/** Packs the package, installs it offline in an empty project and runs it there. */
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readApi } from '../../../scripts/api-docs.mjs';
import { readManual } from '../../../scripts/manual.mjs';
import { Connection } from '../../../src/client/connection.js';
import { LONG } from '../../support/tries.js';
import { freePort } from '../../support/launcher.mjs';
import { projectWithSextet, run } from './installed.js';
import { ROOT, RunningProcess } from '../cli/cli-runner.js';

let parentDir = '';
let installed = '';

beforeAll(() => {
  parentDir = realpathSync(mkdtempSync(join(tmpdir(), 'sextet-package-')));
  installed = join(projectWithSextet(parentDir), 'node_modules', 'sextet');
});

afterAll(() => rmSync(parentDir, { recursive: true, force: true }));

test('the package has no dependencies and contains no paths from the build machine', () => {
  expect(readdirSync(join(installed, '..')).filter((name) => !name.startsWith('.'))).toEqual(['sextet']);
  const pages = ['CHANGELOG.md', 'LICENSE', 'README.md', 'SECURITY.md'];
  expect(readdirSync(installed).sort()).toEqual([...pages, 'bin', 'dist', 'docs', 'lib', 'package.json']);
  for (const entry of readdirSync(installed, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const bytes = readFileSync(join(entry.parentPath, entry.name));
    for (const path of [ROOT, parentDir]) expect(`${entry.name} ${bytes.includes(path)}`).toMatch(/ false$/);
  }
});

test('the package has no test, source or configuration file that a glob such as **/*.test.ts would find', () => {
  const patterns = [
    /[._](test|spec|stories|bench|cy|config)\.\w+$/,
    /(^|\/)(tests?|specs?|__\w+__|\.[^/]+|[jt]sconfig.*|requirements\.txt|go\.mod)$/,
    /(?<!\.d)\.([cm]?ts|[jt]sx|py|go)$/,
    /(?<!^bin)\/package\.json$/,
  ];
  const files = readdirSync(installed, { recursive: true }).map((path) => path.replaceAll('\\', '/'));
  expect(files.filter((path) => patterns.some((pattern) => pattern.test(path)))).toEqual([]);
});

test("the package has every page of the manual except the contributors' pages", () => {
  for (const { title, pages } of readManual())
    for (const { path } of pages) expect(existsSync(join(installed, path)), path).toBe(title !== 'Internals');
});

test('no page in the package links to a file outside it', () => {
  const files = readdirSync(installed, { recursive: true });
  const links = files
    .filter((path) => path.endsWith('.md'))
    .flatMap((page) => {
      const text = readFileSync(join(installed, page), 'utf8');
      const matches = text.matchAll(/(?:\]\(|^\[.+\]: | (?:href|src)=")(?![a-z]+:)([^)"\s#]+)/gm);
      return [...matches].map(([, link]) => ({ page, link }));
    });
  expect(links.length).toBeGreaterThan(100);
  expect(links.filter(({ page, link }) => !files.includes(join(page, '..', link, '.')))).toEqual([]);
});

test('LICENSES.txt and the SBOM cover every bundled package', () => {
  const licences = readFileSync(join(installed, 'dist', 'LICENSES.txt'), 'utf8');
  const bundled = new Set<string>();
  for (const name of ['server.cjs', 'cli.cjs', 'modules/search.cjs']) {
    const text = readFileSync(join(installed, 'dist', name), 'utf8');
    for (const [, one = ''] of text.matchAll(/^\s*\/\/ node_modules\/((?:@[^/]+\/)?[^/\n]+)\//gm)) bundled.add(one);
  }
  expect([...bundled]).toEqual(expect.arrayContaining(['denque', 'pino', 'redis-parser']));
  for (const name of [...bundled, 'wasmoon-lua5.1']) expect(licences).toContain(`\n${name} `);
  const { components } = JSON.parse(readFileSync(join(installed, 'dist', 'sbom.cdx.json'), 'utf8'));
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'));
  for (const name of [...bundled, 'wasmoon-lua5.1', 're2js']) {
    const { version, license } = packages[`node_modules/${name}`];
    expect(components).toContainEqual(expect.objectContaining({ name, version, licenses: [{ expression: license }] }));
  }
  expect(licences).toContain('Copyright (C) 1994-2012 Lua.org, PUC-Rio.\n\nPermission is hereby granted');
});

test('the installed sextet-server starts and executes EVAL', async () => {
  const port = await freePort();
  const program = join(installed, 'bin', 'sextet-server.js');
  const server = new RunningProcess(process.execPath, [program, '--port', String(port), '--save', ''], {
    cwd: parentDir,
  });
  await server.waitForOutput('Ready to accept connections');
  const client = await Connection.open({ host: '127.0.0.1', port }, null);
  expect(await client.ask('EVAL', 'return 1', 0)).toBe(1);
  client.close();
  server.child.kill();
  expect(await server.ended).toBe(0);
});

test('the installed sextet writes the starter of the course project', () => {
  const args = ['project', 'start', 'my-node', '--language', 'python'];
  expect(run(parentDir, 'node', join(installed, 'bin', 'sextet.js'), ...args).code).toBe(0);
  expect(readdirSync(join(parentDir, 'my-node'))).toEqual(expect.arrayContaining(['node.py', 'PROJECT.md']));
});

test('the installed sextet runs a range of seeds on a worker thread', () => {
  const args = ['sim', '--copy', '--seeds', '1', '--from', '4294967291'];
  const { code, out } = run(installed, 'node', join('bin', 'sextet.js'), ...args);
  expect(out).toMatch(/^1 seed, [\d.]+ minutes of virtual time: 1 refusals, .*\n1 passed, 0 failed\n$/);
  expect(code).toBe(0);
});

test.skipIf(process.platform === 'win32')('the installed redis-cli shim finds its bundles', () => {
  run(installed, 'node', join('bin', 'sextet.js'), 'shims', parentDir);
  expect(run(parentDir, join(parentDir, 'redis-cli'), '-v')).toMatchObject({ code: 0, out: 'redis-cli 7.0.15\n' });
});

test('the documented entry points, package.json and the programs are exported, and nothing else', () => {
  const documented = new Set(readApi().flatMap(({ names }) => names));
  const { exports } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'));
  const entries = Object.keys(exports).map((key) => `sextet${key.slice(1)}`);
  expect(entries.sort()).toEqual([...documented, 'sextet/package.json', 'sextet/bin/*'].sort());
  const paths = [...documented, 'sextet/bin/sextet.js', 'sextet/lib/sextet.cjs'];
  const script = `for (const path of ${JSON.stringify(paths)})
    try { require.resolve(path); } catch ({ code }) { console.log(path, code); }`;
  writeFileSync(join(installed, '..', '..', 'paths.cjs'), script);
  expect(run(join(installed, '..', '..'), process.execPath, 'paths.cjs').out).toBe(
    'sextet/lib/sextet.cjs ERR_PACKAGE_PATH_NOT_EXPORTED\n',
  );
});

test.each(['sextet', 'sextet/node-test'])(
  '%s has the declared exports for import, and they are writable for require',
  (name) => {
    const { entries } = readApi().find(({ names }) => names.includes(name))!;
    const names = entries.flatMap((entry) => (entry.isValue ? [entry.name] : [])).sort();
    const script = `
    const descriptors = Object.entries(Object.getOwnPropertyDescriptors(require('${name}')));
    const required = descriptors.map(([key, { writable }]) => writable && key).sort();
    import('${name}').then((imported) => console.log(JSON.stringify({ required, imported: Object.keys(imported) })));`;
    writeFileSync(join(installed, '..', '..', 'exports.cjs'), script);
    const { out } = run(join(installed, '..', '..'), process.execPath, 'exports.cjs');
    expect(JSON.parse(out)).toEqual({ required: names, imported: expect.arrayContaining(names) });
  },
);

/** Follows npm's steps for a git URL: clone, install the build tools, pack. A symlink replaces the second step. */
test.runIf(LONG)('npm pack builds the package in a fresh clone', () => {
  const clone = join(parentDir, 'clone');
  expect(run(parentDir, 'git', 'clone', '--quiet', ROOT, clone)).toMatchObject({ code: 0 });
  symlinkSync(join(ROOT, 'node_modules'), join(clone, 'node_modules'), 'junction');
  const { code, out } = run(clone, 'npm', 'pack', '--json', '--offline');
  expect(code).toBe(0);
  for (const name of ['server.cjs', 'cli.cjs', 'lua51.wasm', 're2js.cjs', 'modules/json.cjs', 'index.d.cts'])
    expect(out).toContain(`"dist/${name}"`);
  for (const name of ['sextet.cjs', 'vitest.mjs', 'jest.d.cts']) expect(out).toContain(`"lib/${name}"`);
});

test('without a build, the programs print one line that explains how to build them', () => {
  const bare = join(parentDir, 'bare');
  for (const dir of ['bin', 'scripts']) cpSync(join(ROOT, dir), join(bare, dir), { recursive: true });
  const started = run(parentDir, process.execPath, join(bare, 'bin', 'sextet.js'), 'up');
  expect(started.err).toBe(`sextet: dist/cli.cjs is missing: run "npm ci --include=dev" in ${bare}\n`);
  expect(started.code).toBe(1);
  cpSync(join(ROOT, 'package.json'), join(bare, 'package.json'));
  const built = run(bare, process.execPath, join(bare, 'scripts', 'build.mjs'));
  expect(built.err).toMatch(/^build: esbuild is not installed, .*: run "npm ci --include=dev" in .*\n$/);
  expect(built.code).toBe(1);
  const packed = run(bare, 'npm', 'pack', '--offline');
  expect(packed).toMatchObject({ code: 1, err: expect.stringContaining('run "npm ci --include=dev"') });
  expect(run(bare, 'npm', 'run', 'prepare').code).toBe(0); // as in `npm ci --omit=dev`
  rmSync(join(bare, 'scripts'), { recursive: true });
  const fromGit = run(parentDir, process.execPath, join(bare, 'bin', 'sextet-server.js'));
  expect(fromGit.err).toMatch(/^sextet: dist\/server.cjs is missing: .* without --ignore-scripts\n$/);
});
