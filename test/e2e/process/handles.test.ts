/** Tests that clients are served the same way with bare libuv handles and with the net.Socket fallback. */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { Client } from '../../support/client.mjs';
import { type Server, SEXTET_SERVER, startServer } from '../../support/launcher.mjs';

/** Makes the server log each client that is accepted as a net.Socket. */
const TELLING = `(await import('node:diagnostics_channel')).subscribe('net.server.socket', () => console.log('a socket'))`;
const LACKING =
  'const all = process.binding; process.binding = function binding(name) { return { ...all(name), WriteWrap: undefined } }';
const first = (code: string): string => `--import=data:text/javascript,${encodeURIComponent(code)}`;
const hasHandles = process.platform !== 'win32' && Number.parseInt(process.versions.node, 10) <= 26;

const BIG = 16 * 1024 * 1024;
const BIG_REPLY = Buffer.concat([Buffer.from(`$${BIG}\r\n`), Buffer.alloc(BIG - 1), Buffer.from('x\r\n')]);
const POLLING = { timeout: 60_000 };

describe.each([
  ['with default options', [], !hasHandles],
  ['without process.binding', [first('delete process.binding')], true],
  ['with an incomplete process.binding', [first(LACKING)], true],
  ['with --pending-deprecation', ['--pending-deprecation'], true],
])('client connections on Node.js %s', (_, options, hasSockets) => {
  let server: Server;
  let other: Client;

  async function clients(): Promise<string> {
    return other.call('CLIENT', 'LIST');
  }

  /** Returns a client that does not read, with a large reply queued in the server. */
  async function slowClient(): Promise<Client> {
    const client = new Client(server.port);
    client.socket.pause();
    await client.write('GET big\r\n');
    await vi.waitFor(async () => expect(await clients()).toMatch(/omem=[1-9].* cmd=get/), POLLING);
    return client;
  }

  const untilAlone = () => vi.waitFor(async () => expect((await clients()).match(/^id=/gm)).toHaveLength(1), POLLING);

  beforeAll(async () => {
    server = await startServer({ command: [process.execPath, first(TELLING), ...options, SEXTET_SERVER, '{conf}'] });
    other = new Client(server.port);
    await other.call('SETRANGE', 'big', BIG - 1, 'x');
  });

  afterAll(() => server.stop());

  test('CLIENT LIST shows the remote and local addresses', async () => {
    expect(await clients()).toMatch(
      new RegExp(`addr=127.0.0.1:${other.socket.localPort} laddr=127.0.0.1:${server.port} `),
    );
  });

  test('later replies stay in order after a queued large reply', async () => {
    const client = await slowClient();
    await client.write('PING\r\n');
    client.socket.resume();
    expect((await client.readBytes(BIG_REPLY.length)).equals(BIG_REPLY)).toBe(true);
    expect(String(await client.inline('ECHO a'))).toBe('+PONG\r\n$1\r\na\r\n');
    client.close();
    await untilAlone();
  });

  test('short replies stay in order when the socket buffer is full', async () => {
    const client = new Client(server.port);
    client.socket.pause();
    let expected = '';
    /** Each request gets its own event-loop iteration, because the other client is served in between. */
    const ask = async (n: number): Promise<string> => {
      const word = `${n}.`.repeat(4000);
      expected += `$${word.length}\r\n${word}\r\n`;
      await client.write(`ECHO ${word}\r\n`);
      return clients();
    };
    let n = 0;
    while (!/omem=[1-9].* cmd=echo/.test(await ask(n++)));
    for (const last = n + 5; n < last; ) await ask(n++);
    client.socket.resume();
    expect(String(await client.readBytes(expected.length)) === expected).toBe(true);
    expect(await client.call('PING')).toBe('PONG');
    client.close();
    await untilAlone();
  });

  test('a half-closed client receives its complete reply', async () => {
    const client = await slowClient();
    client.socket.end().resume();
    expect((await client.readToEnd()).equals(BIG_REPLY)).toBe(true);
    await untilAlone();
  });

  test('a connection that the client resets is removed, whether or not a reply is queued', async () => {
    const [slow, quick] = [await slowClient(), new Client(server.port)];
    await quick.call('PING');
    for (const { socket } of [slow, quick]) socket.resetAndDestroy();
    await untilAlone();
  });

  test('a client with a reused file descriptor never receives the previous client’s reply', async () => {
    const visit = async (n: number): Promise<void> => {
      const client = new Client(server.port);
      await client.write(`ECHO ${n}\r\nQUIT\r\n`);
      if (n % 2 === 0) client.socket.resetAndDestroy();
      else expect(String(await client.readToEnd())).toBe(`$3\r\n${n}\r\n+OK\r\n`);
    };
    for (let n = 100; n < 300; n += 20) await Promise.all(Array.from({ length: 20 }, (_, i) => visit(n + i)));
    await untilAlone();
  });

  test('net.Socket is used only as the fallback, without a deprecation warning', () => {
    expect(server.log().includes('a socket')).toBe(hasSockets);
    expect(server.log()).not.toContain('DeprecationWarning');
  });
});
