/** Opens the archives of a release, and checks that they have the notices and none of the owner's paths. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, expectSame } from '../../support/checks.mjs';
import { run } from '../../integration/installed.mjs';

const INTERFACE = ['Salvatore Sanfilippo', 'Valkey contributors', 'Redistributions in binary form'];
const STEMMERS = ['Martin Porter', 'Jakob Demler', 'Alex Crichton', 'The Rust Project', 'Unicode, Inc.'];

function fileIn(dir, pattern) {
  const name = readdirSync(dir).find((each) => pattern.test(each));
  expect(name !== undefined, `${dir} has no file that matches ${pattern}`);
  return join(dir, name);
}

/** The project is in a temporary directory, whose random name also reveals a relative path. */
function expectNoPath(project, dir) {
  for (const entry of readdirSync(dir, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    expect(!entry.isFile() || !readFileSync(path).includes(basename(dirname(project))), `${path} has the owner's path`);
  }
}

async function unpack(project, pattern) {
  const archive = fileIn(join(project, 'build/release'), pattern);
  const dir = join(project, 'build/unpacked', basename(archive));
  await run(project, 'python3', ['-m', archive.endsWith('.whl') ? 'zipfile' : 'tarfile', '-e', archive, dir]);
  expectNoPath(project, dir);
  return dir;
}

function expectTexts(path, texts) {
  const content = readFileSync(path, 'utf8');
  for (const text of texts) expect(content.includes(text), `${path} lacks "${text}"`);
}

function expectPythonNotices(project, metadata, dir) {
  const field = (name) => readFileSync(metadata, 'utf8').match(new RegExp(`(?<=^${name}: ).*`, 'gm')) ?? [];
  const notices = {
    'notices/LICENSE': ['MIT License'],
    'notices/LICENSES-lab.txt': INTERFACE,
    'notices/LICENSES-server.txt': [...INTERFACE, ...STEMMERS],
  };
  expectSame(field('License-File').sort().join(), Object.keys(notices).join(), 'License-File');
  for (const [name, texts] of Object.entries(notices)) expectTexts(join(dir, name), texts);
  const bills = ['dist', 'dist/lab'].map((path) => readFileSync(join(project, path, 'sbom.cdx.json'), 'utf8'));
  const licences = [...new Set(bills.join().match(/(?<="expression": ")[^"]+/g))];
  expectSame(field('License-Expression')[0].split(' AND ').sort().join(), licences.sort().join(), 'the licences');
}

export async function checkPackages(checks, project) {
  await checks.check('the tarball has the notices, also of each crate in snowball.wasm, and no path', async () => {
    const dist = join(await unpack(project, /\.tgz$/), 'package/dist');
    const crates = readFileSync(join(dist, 'snowball.wasm'), 'latin1').match(/(?<=\/)[\w-]+(?=-[\d.]+\/src\/)/g);
    expectTexts(join(dist, 'LICENSES.txt'), [...INTERFACE, ...STEMMERS, ...crates.map((name) => `\n${name}: `)]);
    expectTexts(join(dist, 'lab/LICENSES.txt'), INTERFACE);
  });
  await checks.check('the wheel has its licence files, and no path', async () => {
    const info = fileIn(await unpack(project, /\.whl$/), /\.dist-info$/);
    expectPythonNotices(project, join(info, 'METADATA'), join(info, 'licenses'));
  });
  await checks.check('the sdist has its licence files, and no path', async () => {
    const top = fileIn(await unpack(project, /^(?!sextet-site).*\.tar\.gz$/), /./);
    expectPythonNotices(project, join(top, 'PKG-INFO'), top);
  });
}

/** `storage` is the directory in which the npm registry keeps the package's tarball and metadata. */
export function checkUpload(checks, project, storage) {
  return checks.check("the registry has the same tarball, and metadata without the owner's path", () => {
    const [sent, built] = [storage, join(project, 'build/release')].map((dir) => readFileSync(fileIn(dir, /\.tgz$/)));
    expect(sent.equals(built), 'the tarballs differ');
    expectNoPath(project, storage);
  });
}

export function checkSite(checks, project) {
  return checks.check('the site links to the notices, and has no path or login name', async () => {
    const site = join(await unpack(project, /^sextet-site/), 'site');
    expectTexts(join(site, 'index.html'), ['href="./lab/LICENSES.txt"']);
    expectTexts(join(site, 'lab/LICENSES.txt'), INTERFACE);
    expectTexts(join(site, 'LICENSES.txt'), ['\nvitepress ', '\n@vue/runtime-core ', '\nminisearch ']);
    const listing = await run(project, 'tar', ['-tvf', fileIn(join(project, 'build/release'), /^sextet-site/)]);
    expect(/^\S+ \d+\/\d+ /.test(listing), listing.split('\n')[0]);
  });
}
