/**
 * The certificate files for the `tls` option.
 *
 * With `tls: true`, all servers of a process share one generated certificate, so that the nodes of a cluster trust each
 * other. A server reads certificates only from files, so they are in a temporary directory while any server uses them.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { realWallMs } from '../server/real-timers.js';
import { certify, makeAuthority } from '../tools/tls/certificates.js';
import { readInputFile } from './input-files.js';
import type { TlsFiles } from './public.js';

const VALID_DAYS = 365;
const NAMES = ['cert', 'key', 'ca'] as const;

export interface Certificates {
  /** Absolute paths. */
  readonly files: TlsFiles;
  /** The CA certificate in PEM format. */
  readonly ca: string;
  release(): void;
}

/** The PEM text of each generated file. It outlives the directory, so that a restarted server keeps its identity. */
let generated: TlsFiles | null = null;
let directory = '';
let users = 0;

export function acquireCertificates(option: true | TlsFiles): Certificates {
  if (option !== true) {
    const files = { cert: resolve(option.cert), key: resolve(option.key), ca: resolve(option.ca) };
    return { files, ca: readInputFile(files.ca, 'tls.ca').toString(), release: () => {} };
  }
  generated ??= generate();
  const pathOf = (name: string): string => join(directory, `${name}.pem`);
  if (users === 0) {
    directory = mkdtempSync(join(tmpdir(), 'sextet-tls-'));
    process.once('exit', removeDirectory);
    for (const name of NAMES) writeFileSync(pathOf(name), generated[name], { mode: 0o600 });
  }
  users++;
  return { files: { cert: pathOf('cert'), key: pathOf('key'), ca: pathOf('ca') }, ca: generated.ca, release };
}

function generate(): TlsFiles {
  const authority = makeAuthority('sextet test CA', realWallMs(), VALID_DAYS);
  const { certificate, key } = certify(authority, 'sextet', ['localhost', '127.0.0.1'], realWallMs(), VALID_DAYS);
  return { cert: certificate, key, ca: authority.certificate };
}

function release(): void {
  if (--users > 0) return;
  process.off('exit', removeDirectory);
  removeDirectory();
}

function removeDirectory(): void {
  rmSync(directory, { recursive: true, force: true });
}
