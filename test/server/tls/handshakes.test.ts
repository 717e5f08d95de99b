/**
 * Tests each outcome of a TLS handshake on a listener that allows only one handshake at a time. After any outcome,
 * exactly one new handshake must be allowed.
 */
import { once } from 'node:events';
import { type AddressInfo, connect as connectPlainly, type Socket } from 'node:net';
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls';
import { afterEach, expect, test } from 'vitest';
import { certify, type Identity, makeAuthority } from '../../../src/deploy/tls/certificates.js';
import { SocketLink } from '../../../src/server/net/bus-links.js';
import { createTlsServer } from '../../../src/server/net/sockets.js';
import { TlsAcceptor } from '../../../src/server/tls/tls.js';

const HOSTS = ['127.0.0.1'];
const DAYS = 2;
const ours = makeAuthority('ours', Date.now(), DAYS);
const others = makeAuthority('others', Date.now(), DAYS);
const node = certify(ours, 'node', HOSTS, Date.now(), DAYS);
const known = tlsOptionsOf(certify(ours, 'known', HOSTS, Date.now(), DAYS));
const untrusted = tlsOptionsOf(certify(others, 'stranger', HOSTS, Date.now(), DAYS));

const open: { destroy(): unknown }[] = [];
const ends: (() => void)[] = [];

afterEach(() => {
  for (const socket of open.splice(0)) socket.destroy();
  for (const end of ends.splice(0)) end();
});

function tlsOptionsOf({ certificate, key }: Identity): ConnectionOptions {
  return { cert: certificate, key, ca: ours.certificate };
}

interface TestListener {
  readonly port: number;
  /** Resolves after the next successful handshake. */
  welcomed(): Promise<void>;
  /** Resolves with the reason for the next failed handshake. */
  refused(): Promise<string>;
  /** Resolves on the next TCP connection. */
  came(): Promise<unknown>;
}

async function openListener(timeoutMs: number): Promise<TestListener> {
  const waiting: { welcome: () => void; failed: (reason: string) => void } = { welcome: () => {}, failed: () => {} };
  const credentials = {
    server: { cert: node.certificate, key: node.key, ca: ours.certificate },
    client: {},
    certificates: { server: null, client: null, ca: null },
  };
  const greeter = new TlsAcceptor(
    { credentials },
    {
      clientAuth: () => 'yes',
      admits: (underWay) => underWay < 1,
      timeoutMs,
      onSecure(socket) {
        open.push(socket.on('error', () => {}));
        waiting.welcome();
      },
      failed: (reason) => waiting.failed(reason),
    },
  );
  const server = createTlsServer((socket) => greeter.accept(socket));
  ends.push(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    welcomed: () => new Promise((resolve) => (waiting.welcome = resolve)),
    refused: () => new Promise((resolve) => (waiting.failed = resolve)),
    came: () => once(server, 'connection'),
  };
}

function followed<Kind extends Socket>(socket: Kind): Kind {
  open.push(socket);
  return socket.on('error', () => {}); // 'close' follows
}

const plainly = (port: number): Socket => followed(connectPlainly(port, '127.0.0.1'));
const securely = (port: number, options: ConnectionOptions): TLSSocket =>
  followed(connect({ port, host: '127.0.0.1', ...options }));

/** Avoids `once`, which rejects on an 'error' event. */
const closed = (socket: Socket): Promise<void> =>
  new Promise((resolve) => socket.resume().once('close', () => resolve()));

const LONG_MS = 60_000;

test.each<[string, (port: number) => Socket, string]>([
  ['disconnects immediately', (port) => plainly(port).end(), 'unexpected eof while reading'],
  ['speaks no TLS', (port) => plainly(port).end('PING\r\n'), 'wrong version number'],
  ['has no certificate', (port) => securely(port, { ca: ours.certificate }), 'peer did not return a certificate'],
  ['has an untrusted certificate', (port) => securely(port, { ...untrusted }), 'certificate verify failed'],
  ['does not trust the server', (port) => securely(port, { ...known, ca: others.certificate }), 'unexpected eof'],
])(
  'after a client that %s, the failure is reported and exactly one new handshake is allowed',
  async (_, come, reason) => {
    const listener = await openListener(LONG_MS);
    const refused = listener.refused();
    const gone = closed(come(listener.port));
    expect(await refused).toContain(reason);
    await gone;

    const welcomed = listener.welcomed();
    securely(listener.port, known);
    await welcomed;

    const came = listener.came();
    plainly(listener.port);
    await came;
    await closed(plainly(listener.port)); // only one slot is free
  },
);

test('a client that sends nothing is disconnected after the handshake timeout', async () => {
  const listener = await openListener(1);
  const refused = listener.refused();
  const gone = closed(plainly(listener.port));
  expect(await refused).toBe('TLS handshake timeout');
  await gone;
});

test('a connection reset during the handshake is reported as a failed handshake', async () => {
  const listener = await openListener(LONG_MS);
  const came = listener.came();
  const socket = plainly(listener.port);
  await came;
  const refused = listener.refused();
  socket.resetAndDestroy();
  expect(await refused).toBe('Connection reset by peer');
});

/** Resolves with the reason that an outbound link reports when it closes. */
function endOf(socket: Socket): Promise<string> {
  return new Promise((onDown) => new SocketLink(socket, { onUp: () => {}, onBytes: () => {}, onDown }));
}

test.each<[string, ConnectionOptions, string]>([
  ['the peer is not trusted', { ...known, ca: others.certificate }, 'certificate verify failed'],
  ['the peer requires a certificate', { ca: ours.certificate }, 'tlsv13 alert certificate required'],
])('an outbound link reports a one-line reason if %s', async (_, options, reason) => {
  const { port } = await openListener(LONG_MS);
  expect(await endOf(securely(port, options))).toBe(reason);
});
