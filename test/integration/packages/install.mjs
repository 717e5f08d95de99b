/**
 * Installs the packages under test, at the versions pinned in this directory.
 *
 *    package.json, package-lock.json   npm ci        build/packages/node/node_modules
 *    requirements.txt                  pip install   build/packages/python
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { needPrograms } from '../../../scripts/apt.mjs';
import { fetchPackages, NPM_CALL } from '../../../scripts/fetch-packages.mjs';
import { PROJECT } from '../../support/launcher.mjs';

const NODE_DIR = join(PROJECT, 'build/packages/node');

/** Where Python looks for the packages, as PYTHONPATH. */
export const PYTHON_DIR = join(PROJECT, 'build/packages/python');

/** A `require` that resolves from the install directory. */
export const requirePackage = createRequire(join(NODE_DIR, 'package.json'));

const localPath = (name) => join(import.meta.dirname, name);

export function fetchForNode() {
  fetchPackages(NODE_DIR, ['package.json', 'package-lock.json'].map(localPath), NPM_CALL);
}

export function fetchForPython() {
  needPrograms('python3', 'pip3');
  const call = 'python3 -m pip install --quiet --target . --requirement requirements.txt';
  fetchPackages(PYTHON_DIR, [localPath('requirements.txt')], call);
}
