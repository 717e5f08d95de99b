/** Tests TLS for clients: authentication, changes at run time and configuration errors. */
import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer as createPlainServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type ConnectionOptions, createServer, type TLSSocket } from 'node:tls';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { Config, Server } from '../../src/embed/public.js';
import { startServer } from '../../src/package/start.js';
import { certify, type Identity, makeAuthority } from '../../src/deploy/tls/certificates.js';
import type { Connection } from '../../src/node/connections/base-client.js';
import { Arrivals } from '../../src/server/net/arrivals.js';
import { KeepAlive } from '../../src/server/net/keep-alive.js';
import type { ConnectionHandlers } from '../../src/server/net/connection.js';
import { admit } from '../../src/server/net/sockets.js';
import { freePort } from '../support/ports.mjs';

const HOSTS = ['localhost', '127.0.0.1'];
const DAYS = 2;
const SOON = { timeout: 10_000 };
const ours = makeAuthority('ours', Date.now(), DAYS);
const others = makeAuthority('others', Date.now(), DAYS);
const known = certify(ours, 'known', HOSTS, Date.now(), DAYS);
const untrusted = certify(others, 'stranger', HOSTS, Date.now(), DAYS);
const expired = certify(ours, 'outdated', HOSTS, 0, DAYS);

/** The 1,536-bit group of RFC 3526. */
const SHORT_PARAMETERS = `-----BEGIN DH PARAMETERS-----
MIHHAoHBAP//////////yQ/aoiFowjTExmKLgNwc0SkCTgiKZ8x0Agu+pjsTmyJR
Sgh5jjQE3e+VGbPNOkMbMCsKbfJfFDdP4TVtbVHCReSFtXZiXn7G9ExC6aY37WsL
/1y29Aa37e44a/taiZ+lrp8kEXxLH+ZJKGZR7ORbPcIAfLihY78FmNpINhxV05pp
Fj+o/STPX4NlXSPco62WHGLzViCFUrue1SkHcJaWbWcMNU5KvJgE8XRsCMojcyf/
/////////wIBAg==
-----END DH PARAMETERS-----
`;

let dir = '';
const servers: Server[] = [];
const sockets: TLSSocket[] = [];

beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'sextet-tls-'));
  write('node', certify(ours, 'node', HOSTS, Date.now(), DAYS));
  write('new', certify(ours, 'new', HOSTS, Date.now(), DAYS));
  writeFileSync(file('ca.crt'), ours.certificate);
  writeFileSync(file('half.crt'), ours.certificate + others.certificate.slice(0, 300)); // the second is truncated
  writeFileSync(file('joined.crt'), ours.certificate.trimEnd() + others.certificate);
  writeFileSync(file('short.pem'), SHORT_PARAMETERS);
  writeFileSync(
    file('ed25519.key'),
    generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }),
  );
});

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const server of servers.splice(0)) await server.close();
});

afterAll(() => rmSync(dir, { recursive: true }));

const file = (name: string): string => join(dir, name);

function write(name: string, { certificate, key }: Identity): void {
  writeFileSync(file(`${name}.crt`), certificate);
  writeFileSync(file(`${name}.key`), key);
}

async function start(config: Config = {}): Promise<{ server: Server; port: number }> {
  const port = await freePort();
  const places = { cert: file('node.crt'), key: file('node.key'), 'ca-cert': file('ca.crt') };
  const files = Object.fromEntries(Object.entries(places).map(([name, path]) => [`tls-${name}-file`, path]));
  const server = await startServer({ config: { 'tls-port': port, ...files, ...config } });
  servers.push(server);
  return { server, port };
}

/** Sends lines right after the handshake. Returns the first reply, or '' if the connection is rejected. */
function send(port: number, lines: string, options: ConnectionOptions = {}): Promise<string> {
  const socket = connect({ port, host: '127.0.0.1', ca: ours.certificate, ...options });
  sockets.push(socket);
  socket.write(lines);
  socket.on('error', () => {}); // 'close' follows
  return new Promise((resolve) => {
    socket.once('data', (bytes) => resolve(String(bytes)));
    socket.once('close', () => resolve(''));
  });
}

const tlsOptionsOf = ({ certificate, key }: Identity): ConnectionOptions => ({ cert: certificate, key });

test.each([
  ['yes', ['', '+PONG\r\n', '']],
  ['optional', ['+PONG\r\n', '+PONG\r\n', '']],
  ['no', ['+PONG\r\n', '+PONG\r\n', '+PONG\r\n']],
])(
  'tls-auth-clients %s accepts or rejects clients with missing, trusted and untrusted certificates as configured',
  async (asks, received) => {
    const { port } = await start({ 'tls-auth-clients': asks });
    const answers = [{}, tlsOptionsOf(known), tlsOptionsOf(untrusted)].map((tlsOptions) =>
      send(port, 'PING\r\n', tlsOptions),
    );
    expect(await Promise.all(answers)).toEqual(received);
  },
);

test.each([
  ['with a TLS alert if the client sends no certificate', {}, ['ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED']],
  ['without an alert if the client certificate is from an unknown CA', tlsOptionsOf(untrusted), []],
  ['without an alert if the client certificate has expired', tlsOptionsOf(expired), []],
])('the server closes the connection %s', async (_, tlsOptions, alerts) => {
  const { port } = await start();
  const socket = connect({ port, host: '127.0.0.1', ca: ours.certificate, ...tlsOptions });
  sockets.push(socket);
  const received: string[] = [];
  socket.on('error', (error: NodeJS.ErrnoException) => received.push(error.code ?? ''));
  await new Promise((resolve) => socket.resume().once('close', resolve));
  expect(received.filter((code) => code.includes('ALERT'))).toEqual(alerts);
});

test('a client can connect over TLSv1.2, and a client that does not trust the CA of the server cannot connect', async () => {
  const { port } = await start({ 'tls-auth-clients': 'no' });
  expect(await send(port, 'PING\r\n', { ca: others.certificate })).toBe('');
  expect(await send(port, 'PING\r\n', { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' })).toBe('+PONG\r\n');
});

test('queuedBytes() of a TLS connection excludes data that the OS has already accepted', async () => {
  const waiting: number[] = [];
  const handlers: ConnectionHandlers<Connection> = {
    shared: Buffer.alloc(64 * 1024),
    accept: (link) => link,
    received(link) {
      link.write(Buffer.from('+OK\r\n'));
      waiting.push(link.queuedBytes());
    },
    ended: () => {},
    gone: () => {},
  };
  const keepAlive = new KeepAlive(() => 0);
  const context = { handlers, arrivals: new Arrivals(handlers.shared), keepAlive, unixPath: '' };
  const credentials = { cert: readFileSync(file('node.crt')), key: readFileSync(file('node.key')) };
  const server = createServer(credentials, (socket) => admit(socket, context));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  expect(await send((server.address() as AddressInfo).port, 'PING\r\n')).toBe('+OK\r\n');
  expect(waiting).toEqual([0]);
  server.close();
});

test('CONFIG SET tls-cert-file applies to new connections and leaves existing connections open', async () => {
  const { server, port } = await start({ 'tls-auth-clients': 'no' });
  expect(await send(port, 'SET k 1\r\n')).toBe('+OK\r\n');
  const [first] = sockets;
  const change = ['tls-cert-file', file('new.crt'), 'tls-key-file', file('new.key')];
  expect(await server.command('CONFIG', 'SET', ...change)).toBe('OK');
  expect(await send(port, 'INCR k\r\n')).toBe(':2\r\n');
  first!.write('INCR k\r\n');
  expect(String(await once(first!, 'data'))).toBe(':3\r\n');
  expect(sockets.map((socket) => socket.getPeerCertificate().subject.CN)).toEqual(['node', 'new']);
});

test.each([
  ['yes', true],
  ['no', false],
])('with "tls-session-caching %s", a TLS session can be resumed: %s', async (caching, isKnown) => {
  const { port } = await start({ 'tls-auth-clients': 'no', 'tls-session-caching': caching });
  const options = { port, host: '127.0.0.1', ca: ours.certificate, maxVersion: 'TLSv1.2' } as const;
  const first = connect(options);
  sockets.push(first);
  await once(first, 'secureConnect');
  const session = first.getSession();
  const again = connect({ ...options, ...(session === undefined ? {} : { session }) });
  sockets.push(again);
  await once(again, 'secureConnect');
  expect(again.isSessionReused()).toBe(isKnown);
});

test.each([
  ['tls-cert-file', '/nowhere', 'Failed to load certificate: /nowhere: No such file or directory'],
  ['tls-key-file', 'new.key', 'key values mismatch'],
  ['tls-ca-cert-file', 'node.key', "Can't load the trusted CAs: no certificate or crl found"],
  ['tls-ca-cert-file', 'half.crt', "Can't load the trusted CAs: bad end line"],
  ['tls-key-file', 'ed25519.key', 'ed25519.key: key values mismatch'],
  ['tls-ca-cert-file', 'joined.crt', "Can't load the trusted CAs: bad end line"],
  ['tls-ca-cert-file', 'gone.crt', 'gone.crt)'],
  ['tls-ciphers', 'TLS_AES_128_GCM_SHA256', 'Failed to configure ciphers: TLS_AES_128_GCM_SHA256'],
  ['tls-ciphers', 'DEFAULT:@SECLEVEL=5', 'node.crt: ee key too small'],
  ['tls-ciphersuites', 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256', 'Failed to configure ciphersuites'],
  ['tls-ciphersuites', 'HIGH', 'Failed to configure ciphersuites: HIGH'],
  ['tls-protocols', 'TLSv1', 'OpenSSL 3 needs @SECLEVEL=0'],
  ['tls-ciphers', 'NONE', 'Failed to configure ciphers: NONE'],
  ['tls-ciphersuites', 'TLS_NONE', 'Failed to configure ciphersuites: TLS_NONE'],
  ['tls-protocols', 'SSLv3', 'tls-protocols names an unknown version'],
  ['tls-dh-params-file', '/nowhere', 'Failed to load /nowhere: No such file or directory'],
  ['tls-dh-params-file', 'ca.crt', 'ca.crt: failed to read DH params.'],
  ['tls-dh-params-file', 'short.pem', 'short.pem: dh key too small'],
])('CONFIG SET %s %s is rejected, logs the reason and keeps the old configuration', async (name, value, reason) => {
  const { server, port } = await start({ 'tls-auth-clients': 'no' });
  const wrong = value.includes('.') ? file(value) : value;
  await expect(server.command('CONFIG', 'SET', name, wrong)).rejects.toThrow('Unable to update TLS configuration');
  expect(server.log.join('\n')).toContain(reason);
  expect(await send(port, 'PING\r\n')).toBe('+PONG\r\n');
});

test('a CA added to tls-ca-cert-dir is trusted after the directive is set again', async () => {
  const authorities = file('authorities');
  mkdirSync(authorities);
  writeFileSync(join(authorities, '00000000.0'), others.certificate);
  const { server, port } = await start({ 'tls-ca-cert-file': '', 'tls-ca-cert-dir': authorities });
  writeFileSync(join(authorities, '0a1b2c3d.0'), ours.certificate);
  expect(await send(port, 'PING\r\n', tlsOptionsOf(known))).toBe('');
  expect(await server.command('CONFIG', 'SET', 'tls-ca-cert-dir', authorities)).toBe('OK');
  expect(await send(port, 'PING\r\n', tlsOptionsOf(known))).toBe('+PONG\r\n');
});

test.skipIf(process.platform === 'win32')('a dangling link in tls-ca-cert-dir is logged and skipped', async () => {
  const authorities = file('with-link');
  mkdirSync(authorities);
  symlinkSync('removed.crt', join(authorities, '00000000.0'));
  const config = { 'tls-ca-cert-file': '', 'tls-ca-cert-dir': authorities };
  await expect(start(config)).rejects.toThrow(`run "openssl rehash" on the directory (${authorities})`);
  writeFileSync(join(authorities, '0a1b2c3d.0'), ours.certificate);
  const { server, port } = await start(config);
  expect(await send(port, 'PING\r\n', tlsOptionsOf(known))).toBe('+PONG\r\n');
  expect(server.log.join('\n')).toContain('00000000.0 of tls-ca-cert-dir: No such file or directory');
});

test.each(['TLSv1.2', 'TLSv1.3'] as const)('%s works if tls-ciphers has an IANA cipher name', async (maxVersion) => {
  const ciphers = 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256:ECDHE-ECDSA-AES256-GCM-SHA384';
  const { port } = await start({ 'tls-ciphers': ciphers });
  expect(await send(port, 'PING\r\n', { ...tlsOptionsOf(known), maxVersion })).toBe('+PONG\r\n');
});

test('with only TLSv1.2 enabled, the server starts only if tls-ciphers has a cipher for the key type of the certificate', async () => {
  const config = { 'tls-protocols': 'TLSv1.2', 'tls-ciphers': 'ECDHE-RSA-AES256-GCM-SHA384' };
  await expect(start(config)).rejects.toThrow(/node\.crt .* no cipher for its EC key/);
  const { port } = await start({ ...config, 'tls-ciphers': 'ECDHE-ECDSA-AES256-GCM-SHA384' });
  expect(await send(port, 'PING\r\n', tlsOptionsOf(known))).toBe('+PONG\r\n');
});

test('a client can connect over TLSv1.1 if tls-ciphers sets @SECLEVEL=0', async () => {
  const ciphers = 'DEFAULT:@SECLEVEL=0';
  const { port } = await start({ 'tls-protocols': 'TLSv1.1', 'tls-ciphers': ciphers });
  expect(await send(port, 'PING\r\n', { ...tlsOptionsOf(known), ciphers, minVersion: 'TLSv1.1' })).toBe('+PONG\r\n');
});

test('tls-key-file and tls-key-file-pass may contain non-ASCII characters', async () => {
  const key = createPrivateKey(readFileSync(file('node.key')));
  writeFileSync(
    file('clé.key'),
    key.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'clé' }),
  );
  const { port } = await start({ 'tls-key-file': file('clé.key'), 'tls-key-file-pass': 'clé' });
  expect(await send(port, 'PING\r\n', tlsOptionsOf(known))).toBe('+PONG\r\n');
});

test('a TLS connection that exceeds maxclients is closed before its handshake', async () => {
  const { server, port } = await start({ 'tls-auth-clients': 'no', maxclients: 2 });
  expect(await server.command('PING')).toBe('PONG'); // stays connected
  expect(await send(port, 'PING\r\n')).toBe('+PONG\r\n');
  expect(await send(port, 'PING\r\n')).toBe('');
  expect(await server.command('INFO', 'stats')).toContain('rejected_connections:1\r\n');
});

test.each([
  [{ 'tls-cert-file': '' }, 'No tls-cert-file configured!'],
  [{ 'tls-ca-cert-file': '' }, 'tls-auth-clients, tls-cluster and tls-replication verify peers'],
])('the server does not start with %j', async (config, reason) => {
  await expect(start(config)).rejects.toThrow(reason);
});

test('CONFIG SET tls-port closes and reopens the TLS port', async () => {
  const { server, port } = await start({ 'tls-auth-clients': 'no' });
  expect(await server.command('CONFIG', 'SET', 'tls-port', 0)).toBe('OK');
  await expect.poll(() => send(port, 'PING\r\n'), SOON).toBe('');
  // Poll, because a child process that is being spawned briefly holds copies of this process's sockets.
  await expect.poll(() => server.command('CONFIG', 'SET', 'tls-port', port).catch(String), SOON).toBe('OK');
  await expect.poll(() => send(port, 'PING\r\n'), SOON).toBe('+PONG\r\n');
});

test('CLUSTER NODES shows the TLS port to TLS clients and the plaintext port to other clients, regardless of tls-cluster', async () => {
  const { server, port } = await start({ 'tls-auth-clients': 'no', 'cluster-enabled': 'yes', 'tls-cluster': 'yes' });
  for (const value of ['yes', 'no']) {
    expect(await server.command('CONFIG', 'SET', 'tls-cluster', value)).toBe('OK');
    expect(await server.command('CLUSTER', 'NODES')).toContain(`:${server.port}@`);
    expect(await send(port, 'CLUSTER NODES\r\n')).toContain(`:${port}@`);
  }
});

test('a failed CONFIG SET tls-port or bind logs the reason and keeps the listener', async () => {
  const { server, port } = await start({ 'tls-auth-clients': 'no' });
  const other = createPlainServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  const taken = (other.address() as AddressInfo).port;
  const opening = 'Warning: Could not create server TCP listening socket';
  await expect(server.command('CONFIG', 'SET', 'tls-port', taken)).rejects.toThrow('Unable to listen on this port');
  expect(server.log.join('\n')).toContain(`${opening} 127.0.0.1:${taken}: bind: Address already in use`);
  await expect(server.command('CONFIG', 'SET', 'bind', '192.0.2.1')).rejects.toThrow('Failed to bind');
  expect(server.log.join('\n')).toContain(`${opening} 192.0.2.1:${server.port}: bind: Cannot assign requested address`);
  expect(await send(port, 'PING\r\n')).toBe('+PONG\r\n');
  other.close();
});
