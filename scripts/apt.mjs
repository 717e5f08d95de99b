/**
 * Installs the Debian packages that the conformance checks need: the Redis binaries, tclsh, and the source package with
 * the official test suite. Building, unit-testing and running sextet need none of them.
 *
 * As root on Debian or Ubuntu, missing packages are installed. Elsewhere the caller gets a `Missing` error that says
 * what to install. A check that cannot run must fail, so nothing is ever skipped.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { exclusively } from './exclusive.mjs';

/** A prerequisite is missing and cannot be installed automatically. The message says what to do. */
export class Missing extends Error {}

/** The Debian package that provides each program. */
const PACKAGE_OF = {
  'redis-server': 'redis-server',
  'redis-cli': 'redis-tools',
  'redis-benchmark': 'redis-tools',
  tclsh: 'tcl',
  'dpkg-source': 'dpkg-dev',
  go: 'golang-go',
  pip3: 'python3-pip',
};

/** The deb-src entries go into a separate file. Removing that file undoes the change. */
const SOURCE_LISTS = '/etc/apt/sources.list.d';
const OUR_SOURCE_LIST = join(SOURCE_LISTS, 'sextet-deb-src.sources');

const APT_LIMIT_MS = 300_000;

/** Ensures that `programs` are on the PATH, and installs their packages if possible. */
export function needPrograms(...programs) {
  const missing = () => programs.filter((program) => pathOf(program) === null);
  need(missing, (program) => PACKAGE_OF[program] ?? program);
}

/** Ensures that a file exists, and installs its package if possible. */
export function needFile(path, packageName) {
  need(
    () => (existsSync(path) ? [] : [path]),
    () => packageName,
  );
}

/**
 * Returns the path of a program from a package that would start a service if it were installed. Unless the program is
 * on the PATH, the package is unpacked into `dir`, without its dependencies.
 */
export function unpackProgram(program, packageName, dir) {
  const path = pathOf(program) ?? join(dir, 'usr', 'bin', program);
  if (existsSync(path)) return path;
  if (pathOf('apt-get') === null) throw new Missing(`not found: ${program}. Install ${packageName}.`);
  mkdirSync(dir, { recursive: true });
  if (canInstall()) apt('update', '-qq');
  run('apt-get', ['download', '-qq', packageName], dir);
  const archive = readdirSync(dir).find((name) => name.startsWith(`${packageName}_`));
  run('dpkg-deb', ['-x', archive, '.'], dir);
  return path;
}

function need(findMissing, packageOf) {
  const missing = findMissing();
  if (missing.length === 0) return;
  const packages = [...new Set(missing.map(packageOf))];
  if (!canInstall()) throw new Missing(`not found: ${missing.join(', ')}. ${advice(packages)}`);
  console.log(`installing ${packages.join(' ')}`);
  apt('update', '-qq');
  apt('install', '-y', '-qq', '--no-install-recommends', ...packages);
  const still = findMissing();
  if (still.length > 0) throw new Missing(`not found even after installing ${packages.join(' ')}: ${still.join(', ')}`);
}

/** Unpacks the source package `name` into `dir` and returns the name of the unpacked directory. */
export function fetchSource(name, dir) {
  needPrograms('dpkg-source');
  mkdirSync(dir, { recursive: true });
  if (!sourceIsListed(name)) {
    if (!canInstall())
      throw new Missing(`apt cannot find the source package ${name}. Add a deb-src entry and run apt-get update.`);
    writeFileSync(OUR_SOURCE_LIST, sourceEntries());
    apt('update', '-qq');
  }
  run('apt-get', ['source', '-qq', name], dir);
  const unpacked = readdirSync(dir, { withFileTypes: true }).find((e) => e.isDirectory() && e.name.startsWith(name));
  if (!unpacked) throw new Missing(`apt-get source ${name} created no directory in ${dir}`);
  return unpacked.name;
}

/** Returns the full path of a program on the PATH, or null. */
export function pathOf(program) {
  const dirs = (process.env.PATH ?? '').split(delimiter);
  return dirs.map((dir) => join(dir, program)).find((path) => existsSync(path)) ?? null;
}

function canInstall() {
  return process.getuid?.() === 0 && pathOf('apt-get') !== null;
}

function advice(packages) {
  const how = pathOf('apt-get')
    ? `sudo apt-get install ${packages.join(' ')}`
    : `install ${packages.join(', ')} (7.0.x)`;
  return `This check compares sextet with real Redis and cannot run without these packages: ${how}`;
}

function sourceIsListed(name) {
  try {
    return run('apt-cache', ['showsrc', name]).includes('Package: ');
  } catch {
    return false;
  }
}

/** Converts the machine's `deb` entries to `deb-src` entries with the same mirror and keys. */
function sourceEntries() {
  const entries = [];
  for (const name of existsSync(SOURCE_LISTS) ? readdirSync(SOURCE_LISTS) : []) {
    if (!name.endsWith('.sources')) continue;
    for (const entry of readFileSync(join(SOURCE_LISTS, name), 'utf8').split(/\n\s*\n/)) {
      if (isOfDistribution(entry)) entries.push(entry.trim().replace(/^Types:.*$/m, 'Types: deb-src'));
    }
  }
  if (entries.length > 0) return `${entries.join('\n\n')}\n`;
  const oldList = existsSync('/etc/apt/sources.list') ? readFileSync('/etc/apt/sources.list', 'utf8') : '';
  const lines = [...oldList.matchAll(/^deb\s+(?:\[[^\]]*\]\s+)?(\S+)\s+(\S+)\s+.*\bmain\b/gm)];
  if (lines.length === 0)
    throw new Missing('Cannot create a `deb-src` entry: the apt sources have no `deb` entry to copy');
  return lines.map(([, uri, suite]) => `Types: deb-src\nURIs: ${uri}\nSuites: ${suite}\nComponents: main\n`).join('\n');
}

/** Accepts only Debian's and Ubuntu's repositories. Other vendors publish no sources, which would fail the update. */
function isOfDistribution(entry) {
  return /^Types:(?:.*\s)?deb(?:\s|$)/m.test(entry) && /^URIs:.*\/(?:debian|ubuntu)/m.test(entry);
}

/** apt-get fails instead of waiting if another one is running. */
function apt(...args) {
  exclusively(join(import.meta.dirname, '..', 'build', 'apt'), () => run('apt-get', args));
}

function run(program, args, cwd = process.cwd()) {
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  try {
    return execFileSync(program, args, { cwd, env, encoding: 'utf8', stdio: 'pipe', timeout: APT_LIMIT_MS });
  } catch (failure) {
    const text = `${failure.stdout ?? ''}${failure.stderr ?? ''}`.trim().split('\n').slice(-5).join('\n');
    throw new Missing(`${program} ${args.join(' ')} failed:\n${text || failure.message}`);
  }
}
