/**
 * Generates the certificates for `sextet up --tls` in the data directory.
 *
 *    sextet-data/tls/   ca.crt               the CA certificate for clients
 *                       node.crt, node.key   shared by all nodes, also to authenticate each other
 *
 * The CA key is discarded after signing, so no further certificates can be issued.
 */
import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { Setting } from '../up/redis-conf.js';
import { certify, makeAuthority } from './certificates.js';

const DAYS = 3650;
const MONTH_MS = 30 * 86_400_000;
const HOSTS = ['localhost', '127.0.0.1', '::1'];

/**
 * The TLS directives for each node. Paths are relative to the node's directory, and client certificates are not
 * required.
 */
// biome-ignore format: a table
export const WITH_TLS: readonly Setting[] = [
  ['tls-cert-file', '../tls/node.crt'],
  ['tls-key-file', '../tls/node.key'],
  ['tls-ca-cert-file', '../tls/ca.crt'],
  ['tls-auth-clients', 'no'],
  ['tls-replication', 'yes'],
  ['tls-cluster', 'yes'],
];

export function authorityIn(clusterDir: string): string {
  return join(clusterDir, 'tls', 'ca.crt');
}

/** Generates the certificates, unless they already exist and remain valid for at least another month. */
export function provideCertificates(clusterDir: string, nowMs: number, moreHosts: readonly string[] = []): void {
  const dir = join(clusterDir, 'tls');
  const certificate = join(dir, 'node.crt');
  if (existsSync(certificate) && expiryOf(certificate) > nowMs + MONTH_MS) return;
  mkdirSync(dir, { recursive: true });
  const authority = makeAuthority(`sextet on ${hostname()}`, nowMs, DAYS);
  const node = certify(authority, 'sextet node', [...new Set([...HOSTS, hostname(), ...moreHosts])], nowMs, DAYS);
  writeFileSync(join(dir, 'ca.crt'), authority.certificate);
  writeFileSync(join(dir, 'node.key'), node.key, { mode: 0o600 });
  writeFileSync(certificate, node.certificate);
}

function expiryOf(certificate: string): number {
  return Date.parse(new X509Certificate(readFileSync(certificate)).validTo);
}
