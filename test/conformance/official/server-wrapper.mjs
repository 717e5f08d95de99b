/**
 * Lets the official suite start sextet, by replacing `src/redis-server` in its work directory with a wrapper script.
 *
 *    ours        every server is sextet
 *    real        every server is Debian's Redis, to validate the harness
 *    alternate   servers in odd directories (redis_1, redis_3, …) are Redis, which gives a mixed cluster
 *
 * The wrapper uses `exec`, so the harness sees the server's own pid. It runs a copy of the build, so a concurrent
 * rebuild does not affect the run.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathOf } from '../../../scripts/apt.mjs';
import { PROJECT } from '../../support/programs.mjs';

export const WRAPPERS = ['ours', 'real', 'alternate'];

/** Installs the wrapper in place of the symlink to Debian's redis-server. */
export function installWrapper(workDir, kind) {
  const product = join(workDir, 'product');
  mkdirSync(product, { recursive: true });
  for (const name of ['bin', 'dist', 'package.json'])
    cpSync(join(PROJECT, name), join(product, name), { recursive: true });
  const wrapper = join(workDir, 'src/redis-server');
  rmSync(wrapper, { force: true });
  writeFileSync(wrapper, wrapperText(kind, join(product, 'bin/sextet-server.js'), pathOf('redis-server')));
  chmodSync(wrapper, 0o755);
}

/** Generates the certificates for `./runtest --tls`. Predefined DH parameters save the suite's script a minute. */
export function generateCertificates(workDir, tests) {
  const folder = join(workDir, 'tests/tls');
  mkdirSync(folder, { recursive: true });
  const quietly = { cwd: workDir, stdio: 'ignore' };
  const group = ['-algorithm', 'DH', '-pkeyopt', 'group:ffdhe2048', '-out', join(folder, 'redis.dh')];
  execFileSync('openssl', ['genpkey', '-genparam', ...group], quietly);
  execFileSync('bash', [join(tests, '../utils/gen-test-certs.sh')], quietly);
}

function wrapperText(kind, program, real) {
  const ours = `exec '${process.execPath}' '${program}' "$@"`;
  const theirs = `exec '${real}' "$@"`;
  if (kind === 'ours') return `#!/bin/sh\n${ours}\n`;
  if (kind === 'real') return `#!/bin/sh\n${theirs}\n`;
  return `#!/bin/sh\ncase "$1" in redis_*[13579]/*) ${theirs} ;; esac\n${ours}\n`;
}
