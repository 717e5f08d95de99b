/** Tests the doctor's TLS diagnoses. The tests generate certificates with openssl and are skipped without it. */
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer, type Server, type TlsOptions } from 'node:tls';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import type { Address } from '../../../src/parsers/address.js';
import { diagnose } from '../../../src/admin/doctor/diagnose.js';
import type { Access } from '../../../src/client/access.js';
import { inspectAll } from '../../../src/admin/doctor/inspect.js';
import { certify, makeAuthority } from '../../../src/deploy/tls/certificates.js';
import { type TlsClientOptions, tlsOf } from '../../../src/client/tls.js';
import { closeServers, serve } from '../../support/mock-server.js';

const hasOpenssl = spawnSync('openssl', ['version']).status === 0;
const servers: Server[] = [];
let dir = '';

const file = (name: string) => join(dir, name);

beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'sextet-tls-'));
  if (!hasOpenssl) return;
  for (const name of ['ours', 'other']) {
    const made = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=${name}`;
    const index = ['-keyout', file(`${name}.key`), '-out', file(`${name}.crt`)];
    execFileSync('openssl', [...made.split(' '), ...index], { stdio: 'ignore' });
  }
});

beforeEach((context) => {
  if (!hasOpenssl) context.skip('there is no openssl to make a certificate');
});

afterAll(() => {
  for (const server of servers) server.close();
  closeServers();
  rmSync(dir, { recursive: true });
});

/** Starts a TLS server that replies like a standalone primary. */
async function serveSecurely(options: TlsOptions): Promise<Address> {
  const ours = { cert: readFileSync(file('ours.crt')), key: readFileSync(file('ours.key')) };
  const server = createServer({ ...ours, ...options }, (socket) => {
    socket.on('data', (bytes) => socket.write(bytes.includes('INFO') ? '$13\r\nrole:master\r\n\r\n' : '*0\r\n'));
    socket.on('error', () => {});
  });
  servers.push(server.listen(0, '127.0.0.1'));
  await once(server, 'listening');
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
}

async function accessTo(address: Address, options: Partial<TlsClientOptions> | null): Promise<Access | undefined> {
  const tls = options && tlsOf({ cacert: null, cert: null, key: null, insecure: false, ...options });
  const [report] = await inspectAll([{ address, key: { user: null, password: null, tls } }]);
  return report?.access;
}

test('a TLS server is accessible only with its CA or with --insecure', async () => {
  const address = await serveSecurely({});
  expect(await accessTo(address, null)).toEqual({ kind: 'insecure', why: 'asks for TLS' });
  expect(await accessTo(address, {})).toEqual({ kind: 'insecure', why: 'untrusted' });
  expect(await accessTo(address, { cacert: file('other.crt') })).toEqual({ kind: 'insecure', why: 'untrusted' });
  expect(await accessTo(address, { cacert: file('ours.crt') })).toEqual({ kind: 'open' });
  expect(await accessTo(address, { insecure: true })).toEqual({ kind: 'open' });
});

test.each(['TLSv1.2', 'TLSv1.3'] as const)(
  'a %s server that requires a client certificate is accessible only when the doctor presents one',
  async (version) => {
    const ca = readFileSync(file('ours.crt'));
    const versions = { minVersion: version, maxVersion: version };
    const address = await serveSecurely({ requestCert: true, rejectUnauthorized: true, ca, ...versions });
    const cacert = file('ours.crt');
    expect(await accessTo(address, { cacert, cert: file('ours.crt'), key: file('ours.key') })).toEqual({
      kind: 'open',
    });
    expect((await accessTo(address, { cacert }))?.kind).not.toBe('open');
  },
);

test('a connection that is closed without a reply after the handshake is reported as a rejected client certificate', async () => {
  const address = await serveSecurely({
    requestCert: true,
    rejectUnauthorized: true,
    ca: readFileSync(file('ours.crt')),
  });
  const files = { cacert: file('ours.crt'), cert: file('other.crt'), key: file('other.key') };
  expect(await accessTo(address, files)).toEqual({ kind: 'insecure', why: 'refuses the certificate' });
});

const DAY_MS = 86_400_000;
const RENEW =
  'install a new certificate at its tls-cert-file, then CONFIG SET tls-cert-file and tls-key-file; clients stay connected';

test.each([
  ['valid for a year', 365, []],
  ['valid for 30 days', 30, [{ rank: 'hint', what: 'has a certificate that expires in 30 days', remedy: RENEW }]],
  [
    'that has expired',
    -1,
    [{ rank: 'wrong', what: 'has an expired certificate, which new connections will reject', remedy: RENEW }],
  ],
])('reports the expiry status of a certificate %s', async (_, days, found) => {
  const authority = makeAuthority('an authority', Date.now(), 2);
  const shown = certify(authority, 'a server', ['127.0.0.1'], Date.now() + (days - 2) * DAY_MS, 2);
  const address = await serveSecurely({ cert: shown.certificate, key: shown.key });
  const tls = tlsOf({ cacert: null, cert: null, key: null, insecure: true });
  const findings = diagnose(await inspectAll([{ address, key: { user: null, password: null, tls } }]));
  const at = [`127.0.0.1:${address.port}`];
  expect(findings.filter(({ what }) => what.includes('certificate'))).toEqual(found.map((one) => ({ ...one, at })));
});

test('reports an expiring cluster bus certificate even if clients do not use TLS', async () => {
  const authority = makeAuthority('an authority', Date.now(), 2);
  const { certificate, key } = certify(authority, 'a node', ['127.0.0.1'], Date.now(), 1);
  const bus = await serveSecurely({ cert: certificate, key, requestCert: true, rejectUnauthorized: true });
  const address = await serve((request) => answerOfNode(request, bus.port));
  const findings = diagnose(await inspectAll([{ address, key: { user: null, password: null, tls: null } }]));
  const [finding] = findings.filter(({ what }) => what.includes('certificate'));
  expect(finding?.what).toBe('has a certificate that expires in 1 day');
  expect(finding?.remedy).toContain('/data/tls/node.crt');
});

/** Replies as a single-node cluster that uses TLS only on the bus. */
function answerOfNode(request: string, busPort: number): string {
  const settings = ['dir', '/data/node-1', 'tls-cluster', 'yes', 'tls-cert-file', '../tls/node.crt'];
  if (request.includes('CONFIG')) return `*${settings.length}\r\n${settings.map(bulk).join('')}`;
  if (request.includes('NODES'))
    return bulk(`${'a'.repeat(40)} 127.0.0.1:7000@${busPort} myself,master - 0 0 1 connected 0-16383\n`);
  return bulk('role:master\r\ncluster_enabled:1\r\ncluster_state:ok\r\n');
}

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

test('distinguishes a server without TLS from an unreachable one', async () => {
  const address = await serve((request) => (request.includes('PING') ? '+PONG\r\n' : null));
  expect(await accessTo(address, {})).toEqual({ kind: 'insecure', why: 'speaks no TLS' });
  closeServers();
  expect(await accessTo(address, {})).toMatchObject({ kind: 'unreachable' });
});

test('tlsOf() throws an error that names both files if the certificate and the key do not match', () => {
  const options = { cacert: null, cert: file('ours.crt'), key: file('other.key'), insecure: false };
  expect(() => tlsOf(options)).toThrow(/Cannot load the TLS certificates and key from \S*ours\.crt, \S*other\.key: /);
});
