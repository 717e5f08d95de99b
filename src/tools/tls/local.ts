/**
 * Generates the certificates for `sextet up --tls` in the data directory.
 *
 *    sextet-data/tls/   ca.crt               the CA certificate for clients
 *                       node.crt, node.key   shared by all nodes, also to authenticate each other
 *
 * The CA key is discarded after signing, so no further certificates can be issued.
 */
import { X509Certificate } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { isMissing, removeDurably, writeFiles } from '../durable-files.js';
import { hasService, defaultOf, isSecure, type Setting, valueIn } from '../../deploy/redis-conf.js';
import { withFile } from '../user-error.js';
import { certify, makeAuthority } from './certificates.js';
import { HOST_NAME, NAMED_NODES } from '../../deploy/host-name.js';
import { tlsSettings } from '../../deploy/conf.js';

const DAYS = 3650;
const MONTH_MS = 30 * 86_400_000;
const ISSUER = 'sextet on ';
const FILES = ['ca.crt', 'node.key', 'node.crt'];
const HOSTS = ['localhost', '127.0.0.1', '::1'];

/**
 * The TLS directives for each node. Paths are relative to the node's directory, and client certificates are not
 * required.
 */
export const WITH_TLS: readonly Setting[] = tlsSettings('../tls/node.crt', '../tls/node.key', '../tls/ca.crt');

function authorityIn(clusterDir: string): string {
  return join(clusterDir, 'tls', 'ca.crt');
}

/** True if a node with this redis.conf has a certificate without IP addresses. See host-name.ts. */
export function isNamed(config: string): boolean {
  return (
    hasService(config) &&
    isSecure(config) &&
    usesGeneratedCertificates(config) &&
    !valueIn(config, 'cluster-announce-rules')
  );
}

/** Returns the directives that start or stop announcing the certificate's name when a redis.conf changes. */
export function namingSettings(before: string, after: string): readonly Setting[] {
  if (isNamed(before) === isNamed(after)) return [];
  return isNamed(after) ? NAMED_NODES : NAMED_NODES.map(([name]) => defaultOf(name));
}

/**
 * Generates the certificates for nodes with the redis.conf `config`, unless they already exist, are of the right kind
 * and remain valid for at least another month. Returns true if it has replaced those of the other kind.
 */
export async function provideCertificates(
  clusterDir: string,
  nowMs: number,
  moreHosts: readonly string[] = [],
  config = '',
): Promise<boolean> {
  const dir = join(clusterDir, 'tls');
  const certificate = join(dir, 'node.crt');
  const present = lacksCertificates(clusterDir) ? null : new X509Certificate(readFileSync(certificate));
  const isGenerated = present?.issuer.includes(ISSUER) === true;
  const isOtherKind = isGenerated && present.subjectAltName?.includes('IP Address:') === isNamed(config);
  if (present !== null && !isOtherKind && Date.parse(present.validTo) > nowMs + MONTH_MS) return false;
  const hosts = isNamed(config)
    ? [HOST_NAME, valueIn(config, 'cluster-announce-hostname') || HOST_NAME]
    : [...HOSTS, hostname(), ...moreHosts];
  const authority = makeAuthority(ISSUER + hostname(), nowMs, DAYS);
  const node = certify(authority, 'sextet node', [...new Set(hosts)], nowMs, DAYS);
  // The certificate goes first and returns last, so that a power failure cannot leave it beside another key.
  withFile(certificate, () => removeDurably(certificate));
  await writeFiles([
    { path: join(dir, 'ca.crt'), content: authority.certificate, mode: 0o666 },
    { path: join(dir, 'node.key'), content: node.key },
  ]);
  await writeFiles([{ path: certificate, content: node.certificate, mode: 0o666 }]);
  return isOtherKind;
}

export function lacksCertificates(clusterDir: string): boolean {
  return FILES.some((name) => isMissing(join(clusterDir, 'tls', name)));
}

/** Removes the generated certificates. With `--dir .`, the folder may be the user's. */
export function removeCertificates(clusterDir: string): void {
  const dir = join(clusterDir, 'tls');
  if (!existsSync(dir)) return;
  try {
    if (!new X509Certificate(readFileSync(authorityIn(clusterDir))).issuer.includes(ISSUER)) return;
  } catch {
    return;
  }
  for (const name of FILES) removeDurably(join(dir, name));
  if (readdirSync(dir).length === 0) removeDurably(dir);
}

/** True if a node's configuration names only the generated files. */
export function usesGeneratedCertificates(config: string): boolean {
  return WITH_TLS.every(([name, value]) => !name.endsWith('-file') || valueIn(config, name) === value);
}
