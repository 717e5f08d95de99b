import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fetchPackages, NPM_CALL } from '../../../scripts/fetch-packages.mjs';
import { PROJECT } from '../../support/programs.mjs';

const PACKAGES = join(PROJECT, 'build/packages/relay');

export function fetchApplicationPackages() {
  const pins = ['package.json', 'package-lock.json'].map((file) => join(import.meta.dirname, file));
  fetchPackages(PACKAGES, pins, `${NPM_CALL} --omit=optional`);
  return PACKAGES;
}

export function load(name) {
  return createRequire(join(fetchApplicationPackages(), 'package.json'))(name);
}
