/**
 * Fetches the official test suites of Valkey 9.1 and Redis 8.6 from Debian's source packages, and creates work
 * directories for them. Only the tests are unpacked. They are not part of this repository.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Missing, needPrograms } from '../../../../scripts/apt.mjs';
import { exclusively } from '../../../../scripts/exclusive.mjs';
import { fetchDebianFile, hasChecksum } from '../../../support/debian-snapshot.mjs';
import { PROJECT, serverCommand } from '../../../support/programs.mjs';
import { setupFixesOf } from '../setup-fixes.mjs';
import { HARNESS_CHANGES, isIncluded, replaceOnce } from '../suite.mjs';

const ROOT = join(PROJECT, '.suite');

/** `variable` names an environment variable with the path of the source archive, which spares the download. */
export const SUITES = {
  'valkey-9': {
    name: 'valkey',
    version: '9.1.2',
    distribution: 'sid',
    sha1: 'f9faa46df0782fe6237dd977b3074c5316df3558',
    sha256: '8e8557da7426a51b4e0fb514a65ef6241dc7c85cb408243af389070abf379cec',
    variable: 'SEXTET_VALKEY_SOURCE',
    server: 'valkey',
  },
  'redis-8': {
    name: 'redis',
    version: '8.6.3',
    distribution: 'experimental',
    sha1: '6187b6b0e62284c4d8109cd133cd5b4c2082aeb0',
    sha256: '58d0d1eb49a1ea6c2179659707fec171b1e2e2b8d5157ed2ec59d1d66ad5a654',
    variable: 'SEXTET_REDIS8_SOURCE',
    server: 'redis86',
  },
};

/** Returns the path of the verified source archive of a row of SUITES. */
export function getArchive(suite) {
  const { name, version, variable, sha256 } = suite;
  const given = process.env[variable];
  if (given && !hasChecksum(given, sha256))
    throw new Missing(`${given} is not the source archive of ${name}-${version}`);
  if (given) return given;
  const state = join(ROOT, `apt-${name}`);
  const archive = join(state, `${name}_${version}.orig.tar.gz`);
  exclusively(state, () => fetchDebianFile(archive, suite, () => download(suite, state)));
  return archive;
}

/** Returns the test directory of a profile's suite. */
export function getSuite(profile) {
  needPrograms('tclsh');
  // Parts run side by side.
  return exclusively(join(ROOT, profile), () => unpack(profile));
}

function unpack(profile) {
  const suite = SUITES[profile];
  const directory = `${suite.name}-${suite.version}`;
  const tests = join(ROOT, directory, 'tests');
  const done = join(ROOT, directory, '.ready');
  const patches = [...HARNESS_CHANGES, ...setupFixesOf(profile)];
  const changes = JSON.stringify(patches);
  if (existsSync(done) && readFileSync(done, 'utf8') === changes) return tests;
  const archive = getArchive(suite);
  mkdirSync(join(ROOT, directory), { recursive: true });
  const members = [
    '--strip-components=1',
    '--wildcards',
    '--no-wildcards-match-slash',
    '*/tests',
    `*/${suite.name}.conf`,
  ];
  execFileSync('tar', ['-xzf', archive, '-C', join(ROOT, directory), ...members]);
  for (const { file, from, to } of patches) replaceOnce(join(tests, file), from, to);
  writeFileSync(done, changes);
  return tests;
}

/** Downloads a source archive with a private apt state, so that the machine's package sources stay as they are. */
function download({ name, distribution }, state) {
  mkdirSync(join(state, 'lists/partial'), { recursive: true });
  const keyring = '[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]';
  writeFileSync(join(state, 'sources.list'), `deb-src ${keyring} http://deb.debian.org/debian ${distribution} main\n`);
  const settings = [`Etc::SourceList=${state}/sources.list`, 'Etc::SourceParts=-', `State::Lists=${state}/lists`];
  const options = [...settings, `Cache=${state}`].flatMap((setting) => ['-o', `Dir::${setting}`]);
  for (const action of [['update'], ['source', '--download-only', name]])
    execFileSync('apt-get', ['-qq', ...options, ...action], { cwd: state, stdio: 'pipe' });
}

export function unitsIn(tests, directories) {
  return directories.flatMap((directory) =>
    readdirSync(join(tests, directory))
      .filter((file) => file.endsWith('.tcl') && isIncluded(file))
      .map((file) => `${directory}/${file.slice(0, -'.tcl'.length)}`),
  );
}

/**
 * Recreates a work directory. Its `src` has the real tools, and as the server either the real one or a script that
 * starts a copy of the build with the profile. Returns the directory.
 */
export async function makeWorkDir(profile, tests, number, isOurs) {
  const suite = SUITES[profile];
  const workDir = join(ROOT, `profile-worker-${number}`);
  rmSync(workDir, { recursive: true, force: true });
  cpSync(tests, join(workDir, 'tests'), { recursive: true }); // Valkey's harness cannot find units behind symlinks
  mkdirSync(join(workDir, 'tests/tmp'), { recursive: true });
  mkdirSync(join(workDir, 'src'));
  symlinkSync(join(tests, '..', `${suite.name}.conf`), join(workDir, `${suite.name}.conf`));
  const [real] = await serverCommand(suite.server);
  for (const tool of ['cli', 'benchmark', 'check-aof', 'check-rdb'])
    symlinkSync(join(dirname(real), `${suite.name}-${tool}`), join(workDir, 'src', `${suite.name}-${tool}`));
  for (const name of ['bin', 'dist', 'package.json'])
    cpSync(join(PROJECT, name), join(workDir, 'product', name), { recursive: true });
  const server = join(workDir, 'src', `${suite.name}-server`);
  if (!isOurs) {
    symlinkSync(real, server);
    return workDir;
  }
  const program = `'${process.execPath}' '${join(workDir, 'product/bin/sextet-server.js')}'`;
  // The option must follow the file, must not become the value of a last option that a test left without one, and must
  // not take the words of a first directive without dashes as further values.
  const script = [
    '#!/bin/sh',
    `case "$1" in -h|--help) exec ${program} "$@" ;; -*|'') exec ${program} --compat ${profile} "$@" ;; esac`,
    'file="$1"; shift',
    `case "$1" in [!-]*) exec ${program} "$file" "$@" --compat ${profile} ;; esac`,
    `exec ${program} "$file" --compat ${profile} "$@"`,
  ];
  writeFileSync(server, `${script.join('\n')}\n`, { mode: 0o755 });
  return workDir;
}
