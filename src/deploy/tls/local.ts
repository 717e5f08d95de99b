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
import { isDirectory, isMissing, removeDurably, writeFiles } from '../../system/durable-files.js';
import { hasService, defaultOf, isSecure, type Setting, valueIn } from '../redis-conf.js';
import { takenError } from '../directory/own-files.js';
import { withFile } from '../../system/user-error.js';
import { certify, makeAuthority } from './certificates.js';
import { HOST_NAME, NAMED_NODES } from '../host-name.js';
import { tlsSettings } from '../conf.js';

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

function certificateIn(path: string): X509Certificate | null {
  try {
    return new X509Certificate(readFileSync(path));
  } catch {
    return null;
  }
}

function isGenerated(path: string): boolean {
  return certificateIn(path)?.issuer.includes(ISSUER) === true;
}

/** Returns the user's file or folder that new certificates would replace or join, or null if there is none. */
export function foreignTlsPath(clusterDir: string): string | null {
  const dir = join(clusterDir, 'tls');
  if (!isDirectory(dir)) return existsSync(dir) ? dir : null;
  const certificates = ['ca.crt', 'node.crt'].map((name) => join(dir, name));
  if (certificates.some(isGenerated))
    return certificates.find((path) => !isMissing(path) && !isGenerated(path)) ?? null;
  const isLeftover = (name: string) => FILES.includes(name.replace(/\.new$/, '')) && isMissing(join(dir, name));
  return withFile(dir, () => readdirSync(dir)).every(isLeftover) ? null : dir;
}

/** Throws unless `tls/` is free, or has a whole set of certificates that the nodes can use. */
export function requireRoomForCertificates(clusterDir: string): void {
  const foreign = foreignTlsPath(clusterDir);
  const isComplete = () => !lacksCertificates(clusterDir) && certificateIn(join(clusterDir, 'tls', 'node.crt'));
  if (foreign !== null && !isComplete()) throw takenError(foreign);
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
  const present = lacksCertificates(clusterDir) ? null : certificateIn(certificate);
  const isOtherKind = isGenerated(certificate) && present?.subjectAltName?.includes('IP Address:') === isNamed(config);
  if (present !== null && !isOtherKind && Date.parse(present.validTo) > nowMs + MONTH_MS) return false;
  const foreign = foreignTlsPath(clusterDir);
  if (foreign !== null) throw takenError(foreign);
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
  const [authority, key, certificate] = FILES.map((name) => join(dir, name)) as [string, string, string];
  if (!isGenerated(authority) && !isGenerated(certificate)) return;
  const isOwn = (path: string) => isMissing(path) || isGenerated(path);
  if (isOwn(certificate)) for (const path of [key, certificate]) removeDurably(path);
  if (isOwn(authority)) removeDurably(authority);
  if (readdirSync(dir).length === 0) removeDurably(dir);
}

/** True if a node's configuration names only the generated files. */
export function usesGeneratedCertificates(config: string): boolean {
  return WITH_TLS.every(([name, value]) => !name.endsWith('-file') || valueIn(config, name) === value);
}
