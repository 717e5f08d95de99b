/** An npm registry (Verdaccio) and a Python index (pypiserver) on loopback. Neither forwards to another server. */
import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fetchPackages, NPM_CALL } from '../../../scripts/fetch-packages.mjs';
import { freePort, PROJECT } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

const VERDACCIO = join(PROJECT, 'build/packages/verdaccio');
const PYPISERVER = join(PROJECT, 'build/packages/pypiserver');
const HOST = '127.0.0.1';
const local = (name) => join(import.meta.dirname, name);

const VERDACCIO_CONFIG = `
storage: ./npm-storage
max_body_size: 50mb
web: { enable: false }
packages: { '**': { access: $all, publish: $all } }
log: { type: stdout, level: error }
`;

/** Calls `use` with the URLs of both servers, which accept any login. */
export async function withRegistries(dir, use) {
  fetchPackages(VERDACCIO, ['package.json', 'package-lock.json'].map(local), NPM_CALL);
  const pip = 'python3 -m pip install --quiet --target . --requirement requirements.txt';
  fetchPackages(PYPISERVER, [local('requirements.txt')], pip);
  const [npmPort, pypiPort] = [await freePort(), await freePort()];
  writeFileSync(join(dir, 'verdaccio.yaml'), VERDACCIO_CONFIG);
  mkdirSync(join(dir, 'pypi-storage'));
  const verdaccio = [
    join(VERDACCIO, 'node_modules/.bin/verdaccio'),
    '-c',
    'verdaccio.yaml',
    '-l',
    `${HOST}:${npmPort}`,
  ];
  const pypiserver = `-m pypiserver run -i ${HOST} -p ${pypiPort} -a . -P . --disable-fallback pypi-storage`.split(' ');
  const options = { cwd: dir, env: { ...process.env, PYTHONPATH: PYPISERVER }, stdio: 'ignore' };
  const servers = [spawn(process.execPath, verdaccio, options), spawn('python3', pypiserver, options)];
  const stop = () => servers.map((server) => server.kill('SIGKILL'));
  process.once('exit', stop);
  try {
    const urls = { registry: `http://${HOST}:${npmPort}/`, index: `http://${HOST}:${pypiPort}/` };
    for (const url of Object.values(urls)) {
      const isUp = () => fetch(url).then(Boolean, () => false);
      await until(isUp, { timeoutMs: 120_000, intervalMs: 100, describe: () => `${url} does not answer` });
    }
    return await use(urls);
  } finally {
    stop();
  }
}
