/** What the runners of `./runtest-cluster` and `./runtest-sentinel` share: both use the harness `instances.tcl`. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Missing } from '../../../scripts/apt.mjs';
import { readReasons } from './baseline.mjs';
import * as newer from './profiles/suites.mjs';
import { installWrapper, WRAPPERS } from './server-wrapper.mjs';
import { getSuite, makeWorkDir, replaceOnce } from './suite.mjs';

export const DEFAULT_PROFILE = 'redis-7.0';

/** The first word of the programs' names and of the harness' variables. */
export const familyOf = (profile) => newer.SUITES[profile]?.name ?? 'redis';

/** `kinds` are the values of the options that choose between sextet and the real server. */
export function getSuiteOf(profile, kinds) {
  const known = profile === DEFAULT_PROFILE ? WRAPPERS : ['ours', 'real'];
  if (kinds.some((kind) => !known.includes(kind))) throw new Missing(`a server is one of ${known.join(', ')}`);
  if (profile === DEFAULT_PROFILE) return getSuite();
  if (!Object.hasOwn(newer.SUITES, profile)) throw new Missing('--profile must be redis-7.0, valkey-9 or redis-8');
  return newer.getSuite(profile);
}

/** The units of the `cluster` or `sentinel` suite whose file starts with one of the comma-separated prefixes. */
export function selectUnits(tests, suite, prefixes) {
  return readdirSync(join(tests, suite, 'tests'))
    .filter((name) => name.endsWith('.tcl') && prefixes.split(',').some((prefix) => name.startsWith(prefix)))
    .map((name) => `${suite}/${name.slice(0, -'.tcl'.length)}`)
    .sort();
}

export const profileListPath = (profile, name) => join(import.meta.dirname, 'profiles', profile, `${name}.txt`);

/** The lists that excuse a failure. */
export function readExcuses(profile) {
  return profile === DEFAULT_PROFILE ? {} : { reasons: readReasons(profileListPath(profile, 'missing')) };
}

/** The harness allows five seconds for a start, which a busy machine can exceed. */
export function allowSlowStarts(path) {
  writeFileSync(path, readFileSync(path, 'utf8').replaceAll('$port 100]', '$port 1200]'));
}

/** Recreates a worker's directory with a private copy of the suite, because its ports are set in the harness. */
export async function makeInstancesDir({ profile, server }, tests, { number, basePort, portCount }, suite) {
  let workDir;
  if (profile === DEFAULT_PROFILE) {
    workDir = makeWorkDir(tests, number);
    installWrapper(workDir, server);
    for (const name of [suite, 'instances.tcl']) {
      rmSync(join(workDir, 'tests', name));
      cpSync(join(tests, name), join(workDir, 'tests', name), { recursive: true });
    }
  } else workDir = await newer.makeWorkDir(profile, tests, number, server === 'ours');
  const harness = join(workDir, 'tests/instances.tcl');
  replaceOnce(harness, '_base_port 30000', `_base_port ${basePort}`);
  replaceOnce(harness, 'sentinel_base_port 20000', `sentinel_base_port ${basePort + portCount / 2}`);
  replaceOnce(harness, '_port_count 1024', `_port_count ${portCount / 2}`);
  replaceOnce(harness, 'set ::global_config {}', 'set ::global_config {bind {127.0.0.1 -::1}}');
  allowSlowStarts(harness);
  return workDir;
}
