/**
 * The `--tls` option of the runners. Servers use TLS for the cluster bus, replication and MIGRATE. They also accept
 * plain clients, so the same checks apply. `test/e2e/deploy/tls.test.ts` covers TLS clients.
 *
 *   port          plain clients                   tls-port    a second port, which nodes announce to each other
 *   port + 10000  the bus, where redis-cli expects it (by default it would follow tls-port)
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { addSharedConfig, freePort } from './launcher.mjs';

/** The TLS options for redis-cli. Empty until `encryptAll` is called. */
export const clientOptions = [];

/** Creates a temporary certificate, and returns the server directives and client options for it. */
export async function makeCredentials() {
  // Imported here, so that `conformance:cli` can load and give its advice in a clone without node_modules.
  const { tsImport } = await import('tsx/esm/api');
  const { certify, makeAuthority } = await tsImport('../../src/deploy/tls/certificates.ts', import.meta.url);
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

/** Enables TLS on every server that starts from now on. */
export async function encryptAll() {
  const { directives, options } = await makeCredentials();
  clientOptions.push(...options);
  const secondPorts = new Map(); // a restarted server keeps its TLS port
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
