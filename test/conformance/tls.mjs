/**
 * `--tls` of the proofs: all servers speak TLS with each other, on the bus, for replication and for MIGRATE. Clients
 * come in without it as well, so that the same checks hold; those at the other port are in `test/e2e/tls`.
 *
 *   port          clients, as ever                tls-port    another one, which nodes tell each other
 *   port + 10000  the bus, as redis-cli expects it, though it belongs to the tls-port by itself
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tsImport } from 'tsx/esm/api';
import { addSharedConfig, freePort } from '../support/launcher.mjs';

/** Options by which redis-cli speaks TLS, once `encryptAll` was called. */
export const clientOptions = [];

/** Makes a certificate that goes with this process: the directives of a server that has it, and a client's options. */
export async function makeCredentials() {
  const { certify, makeAuthority } = await tsImport('../../src/tools/tls/certificates.ts', import.meta.url);
  const authority = makeAuthority('proof', Date.now(), 2);
  const { certificate, key } = certify(authority, 'node', ['127.0.0.1'], Date.now(), 2);
  const folder = mkdtempSync(join(tmpdir(), 'sextet-tls-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const files = { 'ca-cert-file': authority.certificate, 'cert-file': certificate, 'key-file': key };
  const named = Object.entries(files).map(([name, text]) => {
    writeFileSync(join(folder, name), text, { mode: 0o600 });
    return [`tls-${name}`, join(folder, name)];
  });
  return {
    directives: { ...Object.fromEntries(named), 'tls-auth-clients': 'no' },
    options: ['--tls', '--cacert', join(folder, 'ca-cert-file')],
  };
}

/** From now on each server has TLS. */
export async function encryptAll() {
  const { directives, options } = await makeCredentials();
  clientOptions.push(...options);
  const secondPorts = new Map(); // who comes back is found where it was
  addSharedConfig(async (port) => {
    if (!secondPorts.has(port)) secondPorts.set(port, await freePort());
    return {
      ...directives,
      'tls-port': String(secondPorts.get(port)),
      'tls-cluster': 'yes',
      'tls-replication': 'yes',
      'cluster-port': String(port + 10_000),
    };
  });
}
