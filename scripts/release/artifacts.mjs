/** Builds the files of a release, and verifies those of an earlier run. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fetchPackages } from '../fetch-packages.mjs';
import { ReleaseError, ROOT, run } from './run.mjs';

export const OUT = join(ROOT, 'build', 'release');
const PYTHON_TOOLS = join(ROOT, 'build', 'release-tools');
export const CHECKSUMS = 'SHA256SUMS';
/** Matches the wheel and the sdist. */
export const PYTHON_PACKAGES = /\.whl$|^(?!sextet-site-).*\.tar\.gz$/;
/** Has the commit, the skipped steps and the hunt's length. It is written last, and marks a complete build. */
const RECORD = 'release.json';
/** npm lists a new version only after a malware scan. That usually takes five minutes, and can take an hour. */
const SCAN = { limitMs: 3_600_000, pollMs: 5_000 };

/** Runs a module of build, hatchling or twine, which the first call installs. */
export function runPythonTool(args) {
  const install = 'python3 -m pip install --quiet --target . --requirement requirements.txt';
  fetchPackages(PYTHON_TOOLS, [join(import.meta.dirname, 'requirements.txt')], install);
  run('python3', ['-m', ...args], { env: { ...process.env, PYTHONPATH: PYTHON_TOOLS } });
}

/** The published manifest has no scripts, so npm runs nothing and warns about nothing when it is installed. */
export function buildTarball({ npm }) {
  const { scripts, devDependencies, publishAs, ...manifest } = JSON.parse(readFileSync(join(ROOT, 'package.json')));
  const source = mkdtempSync(join(tmpdir(), 'sextet-release-'));
  try {
    for (const name of manifest.files) cpSync(join(ROOT, name), join(source, name), { recursive: true });
    const text = JSON.stringify({ ...manifest, name: npm ?? manifest.name }, null, 2);
    writeFileSync(join(source, 'package.json'), `${text}\n`);
    run('npm', ['pack', '--loglevel', 'warn', '--pack-destination', OUT], { cwd: source });
  } finally {
    rmSync(source, { recursive: true, force: true });
  }
}

/** `build` makes the wheel from the sdist, which shows that the sdist is complete. */
export function buildPythonPackages() {
  runPythonTool(['build', '--no-isolation', '--outdir', OUT, 'python']);
  runPythonTool(['twine', 'check', '--strict', ...pathsOf(PYTHON_PACKAGES)]);
}

export function buildSite({ version }) {
  run('npm', ['run', 'site']);
  // These settings leave out the owner's login name, and the extended attributes that macOS would add.
  const [flags, env] = [['--numeric-owner', '--format=ustar'], { ...process.env, COPYFILE_DISABLE: '1' }];
  run('tar', ['-czf', join(OUT, `sextet-site-${version}.tar.gz`), ...flags, '-C', 'build', 'site'], { env });
}

/**
 * npm refuses every second upload of a version, so a release that resumes must ask what the registry has. If the
 * lookup fails, as it does for a new version, `npm publish` decides. The function returns only when the registry lists
 * the version, because npm can still block an accepted upload, and nothing else should be public then.
 *
 * @param {string} spec The package's name and version.
 * @param {string[]} flags
 */
export function publishTarball(spec, flags) {
  const [tarball] = pathsOf(/\.tgz$/);
  const published = integrityOf(spec, flags);
  if (published === `sha512-${createHash('sha512').update(readFileSync(tarball)).digest('base64')}`)
    return console.log(`The registry already has this tarball of ${spec}.`);
  if (published !== '')
    throw new ReleaseError(`the registry has a different tarball of ${spec}. Release a new version.`);
  // npm publishes the tarball's path as `_resolved` and `_from`, so it gets a copy. TMPDIR can name the owner too.
  const dir = mkdtempSync(join(existsSync('/tmp') ? '/tmp' : tmpdir(), 'package-'));
  try {
    const copy = join(dir, 'package.tgz');
    cpSync(tarball, copy);
    run('npm', ['publish', copy, '--access', 'public', '--loglevel', 'warn', ...flags]);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
  waitUntilListed(spec, flags);
}

/** Returns the checksum of a published version, or '' if the lookup fails. */
function integrityOf(spec, flags) {
  const view = spawnSync('npm', ['view', spec, 'dist.integrity', ...flags], { cwd: ROOT, encoding: 'utf8' });
  return view.status === 0 ? view.stdout.trim() : '';
}

function waitUntilListed(spec, flags) {
  console.log(`Waiting for the registry to list ${spec}. npm scans a new version first.`);
  const endsAt = Date.now() + SCAN.limitMs;
  while (integrityOf(spec, flags) === '') {
    if (Date.now() > endsAt)
      throw new ReleaseError(
        `the registry has accepted ${spec}, but does not list it. Wait until "npm view" shows it.`,
      );
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, SCAN.pollMs);
  }
}

function artifacts() {
  return readdirSync(OUT, { withFileTypes: true })
    .flatMap((entry) => (entry.isFile() ? entry.name : []))
    .filter((name) => name !== CHECKSUMS && name !== RECORD)
    .sort();
}

export const pathsOf = (pattern) => artifacts().flatMap((name) => (pattern.test(name) ? join(OUT, name) : []));

/** In the format of `sha256sum`. */
function checksums() {
  const digestOf = (name) =>
    createHash('sha256')
      .update(readFileSync(join(OUT, name)))
      .digest('hex');
  return artifacts()
    .map((name) => `${digestOf(name)}  ${name}\n`)
    .join('');
}

export function finishBuild(record) {
  writeFileSync(join(OUT, CHECKSUMS), checksums());
  writeFileSync(join(OUT, RECORD), `${JSON.stringify(record)}\n`);
}

/** Returns the record of a complete build, or null. */
export function findBuild() {
  if (![RECORD, CHECKSUMS].every((name) => existsSync(join(OUT, name)))) return null;
  return JSON.parse(readFileSync(join(OUT, RECORD), 'utf8'));
}

/** Returns the names of the files that were changed, added or removed after a complete build. */
export function changedFiles() {
  const [before, now] = [readFileSync(join(OUT, CHECKSUMS), 'utf8'), checksums()].map((text) => text.split('\n'));
  const lines = [...before, ...now].filter((line) => before.includes(line) !== now.includes(line));
  return [...new Set(lines.map((line) => line.replace(/^\w+ +/, '')))];
}
