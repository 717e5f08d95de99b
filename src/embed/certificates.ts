/**
 * The certificate files for the `tls` option.
 *
 * With `tls: true`, all servers of a process share one generated CA, so that the nodes of a cluster trust each other.
 * A server reads certificates only from files, so they are in a temporary directory while any server uses them.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { realWallMs } from '../server/real-timers.js';
import { certify, makeAuthority } from '../deploy/tls/certificates.js';
import { HOST_NAME } from '../deploy/host-name.js';
import { readInputFile } from './input-files.js';
import { HOST } from './ports.js';
import type { TlsFiles } from './public.js';

const VALID_DAYS = 365;

/** The `named` certificate has no IP address. */
type Generated = Readonly<Record<'ca' | 'cert' | 'key' | 'named-cert' | 'named-key', string>>;

export interface Certificates {
  /** Absolute paths. */
  readonly files: TlsFiles;
  /** The CA certificate in PEM format. */
  readonly ca: string;
  release(): void;
}

/** The PEM text of each generated file. It outlives the directory, so that a restarted server keeps its identity. */
let generated: Generated | null = null;
let directory = '';
let users = 0;

export function acquireCertificates(option: true | TlsFiles, host: string = HOST): Certificates {
  if (option !== true) {
    const files = { cert: resolve(option.cert), key: resolve(option.key), ca: resolve(option.ca) };
    return { files, ca: readInputFile(files.ca, 'tls.ca').toString(), release: () => {} };
  }
  generated ??= generate();
  const pathOf = (name: string): string => join(directory, `${name}.pem`);
  if (users === 0) {
    directory = mkdtempSync(join(tmpdir(), 'sextet-tls-'));
    process.once('exit', removeDirectory);
    for (const [name, pem] of Object.entries(generated)) writeFileSync(pathOf(name), pem, { mode: 0o600 });
  }
  users++;
  const prefix = host === HOST_NAME ? 'named-' : '';
  const files = { cert: pathOf(`${prefix}cert`), key: pathOf(`${prefix}key`), ca: pathOf('ca') };
  return { files, ca: generated.ca, release };
}

function generate(): Generated {
  const authority = makeAuthority('sextet test CA', realWallMs(), VALID_DAYS);
  const { certificate, key } = certify(authority, 'sextet', [HOST_NAME, HOST], realWallMs(), VALID_DAYS);
  const named = certify(authority, 'sextet', [HOST_NAME], realWallMs(), VALID_DAYS);
  return { ca: authority.certificate, cert: certificate, key, 'named-cert': named.certificate, 'named-key': named.key };
}

function release(): void {
  if (--users > 0) return;
  process.off('exit', removeDirectory);
  removeDirectory();
}

function removeDirectory(): void {
  rmSync(directory, { recursive: true, force: true });
}
