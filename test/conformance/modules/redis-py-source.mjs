/** Downloads redis-py's source package, which has its tests, and the packages that they need. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { needPrograms } from '../../../scripts/apt.mjs';
import { exclusively } from '../../../scripts/exclusive.mjs';
import { fetchPackages } from '../../../scripts/fetch-packages.mjs';
import { PROJECT } from '../../support/launcher.mjs';

const PACKAGES = join(PROJECT, 'build/modules/python');
const DOWNLOADS = join(PROJECT, 'build/modules/redis-py');
const RELEASE = 'redis-8.2.1';

/** Returns the working directory and the environment for pytest. */
export function fetchRedisPy() {
  needPrograms('python3', 'pip3');
  const pin = (name) => [join(import.meta.dirname, name)];
  fetchPackages(PACKAGES, pin('requirements.txt'), 'python3 -m pip install -q --target . -r requirements.txt');
  const download = 'python3 -m pip download -q --no-deps --no-binary redis -r redis-py-source.txt';
  fetchPackages(DOWNLOADS, pin('redis-py-source.txt'), download);
  const cwd = join(DOWNLOADS, RELEASE);
  exclusively(cwd, () => existsSync(cwd) || execFileSync('tar', ['xzf', `${RELEASE}.tar.gz`], { cwd: DOWNLOADS }));
  return { cwd, env: { ...process.env, PYTHONPATH: [cwd, PACKAGES].join(delimiter) } };
}
