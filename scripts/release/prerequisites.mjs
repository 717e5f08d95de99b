/** Finds what a machine lacks for the steps of a release. It installs nothing and does not use the network. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathOf } from '../apt.mjs';
import { ROOT } from './run.mjs';

const PROBE_LIMIT_MS = 30_000;
/** The steps that compare sextet with real servers. `suites` needs the same as `tests`, and never runs alone. */
const COMPARISONS = ['tests', 'hunt'];
const PYTHON_STEPS = ['tests', 'hunt', 'wheel and sdist', 'pypi'];

/** Returns '' if the program is missing or fails. */
function outputOf(program, args, input = '') {
  const { status, stdout } = spawnSync(program, args, { input, encoding: 'utf8', timeout: PROBE_LIMIT_MS });
  return status === 0 ? stdout : '';
}

function isAtLeast(text, minimum) {
  return (/\d+\.\d+/.exec(text)?.[0] ?? '0').localeCompare(minimum, 'en', { numeric: true }) >= 0;
}

const install = (debian, homebrew = debian) =>
  `Run "${process.platform === 'darwin' ? `brew install ${homebrew}` : `sudo apt-get install ${debian}`}".`;
const program = (name, steps, remedy = install(name)) => ({ name, steps, remedy, isMet: () => pathOf(name) !== null });

const PLATFORMS = [
  {
    name: 'Linux or macOS',
    steps: ['install'],
    remedy: 'On Windows, use WSL.',
    isMet: () => process.platform !== 'win32',
  },
  {
    name: 'Debian 12',
    steps: ['tests'],
    remedy: "The suites come from Debian's source packages.",
    isMet: () => process.platform === 'linux' && pathOf('apt-get') !== null,
  },
  {
    name: 'Linux on x86-64',
    steps: COMPARISONS,
    remedy: 'The real modules that the fuzzers load are built for it.',
    isMet: () => process.platform === 'linux' && process.arch === 'x64',
  },
];

const TOOLS = [
  {
    name: 'Node.js 20.19 or later',
    steps: ['install'],
    remedy: 'Install it from https://nodejs.org.',
    isMet: () => isAtLeast(process.version, '20.19'),
  },
  program('npm', ['install'], 'Install Node.js from https://nodejs.org.'),
  program('git', ['install']),
  program('tar', ['tests', 'site']),
  {
    // The minimum of the tools in requirements.txt. macOS comes with 3.9.
    name: 'Python 3.10 or later as python3',
    steps: PYTHON_STEPS,
    remedy: install('python3', 'python'),
    isMet: () => isAtLeast(outputOf('python3', ['--version']), '3.10'),
  },
  {
    name: 'pip',
    steps: PYTHON_STEPS,
    remedy: install('python3-pip', 'python'),
    isMet: () => outputOf('python3', ['-c', 'import pip; print(pip.__version__)']) !== '',
  },
  {
    name: 'redis-server 7.0.15',
    steps: COMPARISONS,
    remedy: `Debian 12 has this version. ${install('redis-server')}`,
    isMet: () => outputOf(process.env.SEXTET_REDIS_SERVER || 'redis-server', ['--version']).includes('v=7.0.15 '),
  },
  program('redis-cli', COMPARISONS, install('redis-tools')),
  program('redis-benchmark', ['tests'], install('redis-tools')),
  program('micromamba', COMPARISONS, 'Install it as https://mamba.readthedocs.io describes.'),
  program('tclsh', ['tests'], install('tcl')),
  {
    name: "Tcl's TLS package",
    steps: ['tests'],
    remedy: install('tcl-tls'),
    isMet: () => outputOf('tclsh', [], 'puts [package require tls]\n') !== '',
  },
  program('openssl', ['tests']),
  program('chromium', ['tests']),
  program('go', ['tests'], install('golang-go')),
  program('psql', ['tests'], install('postgresql')),
  program('mariadb', ['tests'], install('mariadb-server-core mariadb-client-core')),
  program('pgrep', ['tests'], install('procps')),
  program('dpkg-source', ['tests'], install('dpkg-dev')),
  {
    name: "Debian's archive keys",
    steps: ['tests'],
    remedy: install('debian-archive-keyring'),
    isMet: () => existsSync('/usr/share/keyrings/debian-archive-keyring.gpg'),
  },
  {
    name: 'the source package of Redis 7.0.15',
    steps: ['tests'],
    remedy: 'Add a deb-src entry to the sources of apt, and run "sudo apt-get update".',
    // For root, the runner adds the entry.
    isMet: () =>
      process.getuid() === 0 ||
      existsSync(join(ROOT, '.suite/redis-7.0.15')) ||
      outputOf('apt-cache', ['showsrc', 'redis']).includes('7.0.15'),
  },
];

/** Returns a line for each missing prerequisite. The tools of a step that this platform cannot run are left out. */
export function findMissing(steps) {
  const unmet = (rows, wanted) =>
    rows
      .map((row) => ({ ...row, steps: row.steps.filter((step) => wanted.includes(step)) }))
      .filter((row) => row.steps.length > 0 && !row.isMet());
  const platforms = unmet(PLATFORMS, steps);
  const possible = steps.filter((step) => !platforms.some((row) => row.steps.includes(step)));
  return [...platforms, ...unmet(TOOLS, possible)].map(
    (row) => `  ${row.name} (${row.steps.join(', ')}). ${row.remedy}`,
  );
}
