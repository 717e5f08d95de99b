/** Packs the tarball and the wheel, and runs the tests of projects outside the checkout that install them. */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fetchPackages, NPM_CALL } from '../../scripts/fetch-packages.mjs';
import { expect } from '../support/checks.mjs';
import { PROJECT } from '../support/launcher.mjs';
import { runGroup } from '../support/harness.mjs';

const RUNNERS = join(PROJECT, 'build/packages/runners');
const WHEELS = join(PROJECT, 'build/packages/pytest-plugin');
const LIMIT_MS = 600_000;

/** Matches the number of passed tests in the summary of each runner. */
const PASSED = /^(?:\s*Tests:?\s+(\d+) passed|[#ℹ] pass (\d+)|\s*(\d+) passing|(\d+) passed)/m;

export async function run(cwd, program, args, { exitCode = 0, variables = {} } = {}) {
  const env = { ...process.env, NO_COLOR: '1', PYTHONPATH: '', SEXTET_NODE: '', ...variables };
  const { text, code, timedOut } = await runGroup(program, args, { cwd, env, limitMs: LIMIT_MS });
  expect(
    code === exitCode && !timedOut,
    `${args.join(' ')} ${timedOut ? 'did not exit' : `exited with ${code}`}\n${text}`,
  );
  return text;
}

/** Checks the number of passed tests, so that a suite that finds no tests fails. */
export function expectPassed(text, count) {
  const passed = Number(PASSED.exec(text)?.slice(1).find(Boolean));
  expect(passed === count, `${passed} tests passed instead of ${count}\n${text}`);
  return `${count} passed`;
}

/** Installs the test runners and the dependencies of the examples, and returns their project's directory. */
export function fetchRunners() {
  const pins = ['package.json', 'package-lock.json'].map((name) => join(import.meta.dirname, 'runners', name));
  fetchPackages(RUNNERS, pins, NPM_CALL);
  return RUNNERS;
}

/** npm 10 runs `prepare` despite `--ignore-scripts`, which would rebuild `dist/` under other parts. */
export async function packTarball(dir) {
  const { scripts: _, ...manifest } = JSON.parse(readFileSync(join(PROJECT, 'package.json'), 'utf8'));
  const source = join(dir, 'source');
  for (const name of manifest.files) cpSync(join(PROJECT, name), join(source, name), { recursive: true });
  writeFileSync(join(source, 'package.json'), JSON.stringify(manifest));
  await run(dir, 'npm', ['pack', '--silent', source]);
  return join(dir, `${manifest.name}-${manifest.version}.tgz`);
}

/** Returns the directory with the wheels that sextet's wheel needs. */
export function pinnedWheels() {
  const download = 'python3 -m pip download --quiet --requirement requirements.txt';
  fetchPackages(WHEELS, [join(import.meta.dirname, 'pytest/requirements.txt')], download);
  return WHEELS;
}

/** Fetches the packages of `pytest/<name>.txt`, which few suites need, and returns their directory. */
export function fetchPinned(name, action) {
  const dir = join(PROJECT, `build/packages/python-${name}`);
  const command = `python3 -m pip ${action} --quiet --no-deps --requirement ${name}.txt`;
  fetchPackages(dir, [join(import.meta.dirname, `pytest/${name}.txt`)], command);
  return dir;
}

/** Returns a function that runs pip in `dir`, with only the pinned packages available. */
export function pinnedPip(dir) {
  pinnedWheels();
  return (...args) => run(dir, 'python3', ['-m', 'pip', ...args, '--no-index', '--find-links', WHEELS]);
}

/** Creates the virtual environment `venv` in `dir`, with the pytest plugin and other pinned packages. */
export async function installWheel(dir, ...others) {
  const pip = pinnedPip(dir);
  await pip('wheel', '--no-deps', join(PROJECT, 'python'));
  const wheel = readdirSync(dir).find((name) => name.endsWith('.whl'));
  await run(dir, 'python3', ['-m', 'venv', '--without-pip', 'venv']);
  await pip('--python', 'venv', 'install', '--no-compile', `./${wheel}`, ...others);
}
