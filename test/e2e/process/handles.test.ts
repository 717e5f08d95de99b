/** Clients are served alike with libuv's bare handles, and by a Node that does not give them. */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { Client } from '../../support/client.mjs';
import { type Server, SEXTET_SERVER, startServer } from '../../support/launcher.mjs';

/** Makes a server tell of each client that comes in as a socket of Node. */
const TELLING = `(await import('node:diagnostics_channel')).subscribe('net.server.socket', () => console.log('a socket'))`;
const LACKING =
  'const all = process.binding; process.binding = function binding(name) { return { ...all(name), WriteWrap: undefined } }';
const first = (code: string): string => `--import=data:text/javascript,${encodeURIComponent(code)}`;
const hasHandles = process.platform !== 'win32' && Number.parseInt(process.versions.node, 10) <= 26;

const BIG = 16 * 1024 * 1024;
const BIG_REPLY = Buffer.concat([Buffer.from(`$${BIG}\r\n`), Buffer.alloc(BIG - 1), Buffer.from('x\r\n')]);
const PATIENCE = { timeout: 60_000 };

describe.each([
  ['as it is', [], !hasHandles],
  ['without process.binding', [first('delete process.binding')], true],
  ['whose binding lacks a part', [first(LACKING)], true],
  ['that warns of process.binding', ['--pending-deprecation'], true],
])('a Node %s', (_, options, hasSockets) => {
  let server: Server;
  let other: Client;

  async function clients(): Promise<string> {
    return other.call('CLIENT', 'LIST');
  }

  /** A client that does not read, and whose long reply waits in the server. */
  async function slowClient(): Promise<Client> {
    const client = new Client(server.port);
    client.socket.pause();
    await client.write('GET big\r\n');
    await vi.waitFor(async () => expect(await clients()).toMatch(/omem=[1-9].* cmd=get/), PATIENCE);
    return client;
  }

  const untilAlone = () => vi.waitFor(async () => expect((await clients()).match(/^id=/gm)).toHaveLength(1), PATIENCE);

  beforeAll(async () => {
    server = await startServer({ command: [process.execPath, first(TELLING), ...options, SEXTET_SERVER, '{conf}'] });
    other = new Client(server.port);
    await other.call('SETRANGE', 'big', BIG - 1, 'x');
  });

  afterAll(() => server.stop());

  test('knows both ends of a connection', async () => {
    expect(await clients()).toMatch(
      new RegExp(`addr=127.0.0.1:${other.socket.localPort} laddr=127.0.0.1:${server.port} `),
    );
  });

  test('lets no reply overtake one that waits, and goes on behind it', async () => {
    const client = await slowClient();
    await client.write('PING\r\n');
    client.socket.resume();
    expect((await client.readBytes(BIG_REPLY.length)).equals(BIG_REPLY)).toBe(true);
    expect(String(await client.inline('ECHO a'))).toBe('+PONG\r\n$1\r\na\r\n');
    client.close();
    await untilAlone();
  });

  test('keeps short replies in their order when the system takes no more of them', async () => {
    const client = new Client(server.port);
    client.socket.pause();
    let expected = '';
    /** Each is asked in a turn of its own, since the other client is answered in between. */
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

  test('answers in full a client that has ended its half', async () => {
    const client = await slowClient();
    client.socket.end().resume();
    expect((await client.readToEnd()).equals(BIG_REPLY)).toBe(true);
    await untilAlone();
  });

  test('forgets clients that break off, with a reply that waits and without', async () => {
    const [slow, quick] = [await slowClient(), new Client(server.port)];
    await quick.call('PING');
    for (const { socket } of [slow, quick]) socket.resetAndDestroy();
    await untilAlone();
  });

  test('gives nobody the reply to a client whose descriptor it has got', async () => {
    const visit = async (n: number): Promise<void> => {
      const client = new Client(server.port);
      await client.write(`ECHO ${n}\r\nQUIT\r\n`);
      if (n % 2 === 0) client.socket.resetAndDestroy();
      else expect(String(await client.readToEnd())).toBe(`$3\r\n${n}\r\n+OK\r\n`);
    };
    for (let n = 100; n < 300; n += 20) await Promise.all(Array.from({ length: 20 }, (_, i) => visit(n + i)));
    await untilAlone();
  });

  test('has made sockets only where it had to, and has warned of nothing', () => {
    expect(server.log().includes('a socket')).toBe(hasSockets);
    expect(server.log()).not.toContain('DeprecationWarning');
  });
});
