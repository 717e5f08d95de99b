/** Tests real sockets: long pipelines, large values, misbehaving clients, Unix sockets and client limits. */
import { existsSync, statSync } from 'node:fs';
import { connect as connectTo } from 'node:net';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { Client } from '../support/client.mjs';
import { type Server, SEXTET_SERVER, startServer } from '../support/launcher.mjs';
import { LONG, tries } from '../support/tries.js';
import { until } from '../support/until.mjs';

const MIB = 1024 * 1024;

let server: Server;
let clients: Client[] = [];

beforeAll(async () => {
  server = await startServer({
    config: { loglevel: 'verbose', unixsocketperm: 700 },
    args: process.platform === 'win32' ? [] : ['--unixsocket', '{dir}/s'],
  });
});

afterEach(() => {
  for (const client of clients) client.close();
  clients = [];
});

afterAll(() => server.stop());

function connect(where: { port: number; host?: string } | { path: string } = { port: server.port }): Client {
  const client = new Client(where);
  clients.push(client);
  return client;
}

async function isAlive(): Promise<boolean> {
  return (await connect().call('PING')) === 'PONG';
}

describe('pipelining', () => {
  test('10,000 commands sent in one write are answered in order', async () => {
    const client = connect();
    const numbers = Array.from({ length: 10_000 }, (_, i) => String(i));
    const replies = Buffer.from(numbers.map((n) => `$${n.length}\r\n${n}\r\n`).join(''));
    void client.write(numbers.map((n) => `*2\r\n$4\r\nECHO\r\n$${n.length}\r\n${n}\r\n`).join(''));
    expect((await client.readBytes(replies.length)).equals(replies)).toBe(true);
  });

  test('replies stay in order when a client sends 64 MiB of requests before reading any reply', async () => {
    const client = connect();
    client.socket.pause();
    const value = Buffer.alloc(1000, 'v');
    const one = (i: number): Buffer => Buffer.concat([Buffer.from(`$1010\r\n${String(i).padStart(10, '0')}`), value]);
    const count = Math.ceil((64 * MIB) / 1040);
    const requests: Buffer[] = [];
    for (let i = 0; i < count; i++) requests.push(Buffer.from('*2\r\n$4\r\nECHO\r\n'), one(i), Buffer.from('\r\n'));
    await client.write(Buffer.concat(requests));
    client.socket.resume();
    const size = one(0).length + 2;
    const replies = await client.readBytes(count * size);
    let wrong = 0;
    for (let i = 0; i < count; i++) if (!replies.subarray(i * size, i * size + size - 2).equals(one(i))) wrong++;
    expect(wrong).toBe(0);
  });
});

describe('big values', () => {
  test.runIf(LONG)('a 512 MiB value can be set and read, but a value one byte longer is rejected', async () => {
    const client = connect();
    const value = Buffer.alloc(512 * MIB, 'abcdefg');
    void client.write(`*3\r\n$3\r\nSET\r\n$3\r\nbig\r\n$${value.length}\r\n`);
    void client.write(value);
    void client.write('\r\n');
    expect(await client.read()).toBe('OK');
    void client.write('GET big\r\n');
    expect((await client.readBytes(12)).toString()).toBe('$536870912\r\n');
    expect((await client.readBytes(value.length)).equals(value)).toBe(true);
    expect((await client.readBytes(2)).toString()).toBe('\r\n');
    await expect(client.call('APPEND', 'big', 'x')).rejects.toThrow(/^ERR/);
    expect(await connect().call('DEL', 'big')).toBe(1);
    const greedy = connect();
    void greedy.write('*3\r\n$3\r\nSET\r\n$3\r\nbig\r\n$536870913\r\n');
    expect((await greedy.readToEnd()).toString()).toBe('-ERR Protocol error: invalid bulk length\r\n');
  });
});

describe('clients that misbehave', () => {
  test('100 clients that never read do not block other clients', async () => {
    await connect().call('SET', 'page', 'p'.repeat(60_000));
    const nonReading = Array.from({ length: 100 }, () => connect());
    for (const client of nonReading) client.socket.pause();
    for (const client of nonReading) void client.write('GET page\r\n'.repeat(50));
    const other = connect();
    for (let i = 0; i < 200; i++) expect(await other.call('INCR', 'counter')).toBe(i + 1);
    for (const client of nonReading) client.close();
    expect(await isAlive()).toBe(true);
  });

  test('a client that disconnects in any state is cleaned up without a crash', async () => {
    // biome-ignore format: a list
    const inputs = [
      '', '*', '*2\r\n$4\r\nECHO\r\n$1000000\r\nabc', 'PING\r\n', 'GET page\r\n'.repeat(300), 'MULTI\r\nSET a b\r\n',
      'WATCH a\r\nMULTI\r\n', 'CLIENT REPLY OFF\r\nPING\r\n', 'MONITOR\r\n', 'QUIT\r\n', 'POST /\r\n', '*x\r\n',
    ];
    for (const ending of ['close', 'reset', 'end'] as const)
      for (const input of inputs) {
        const client = connect();
        if (input !== '') await client.write(input);
        if (ending === 'reset') client.socket.resetAndDestroy();
        else if (ending === 'end') client.socket.end();
        else client.close();
      }
    const watcher = connect();
    await until(async () => (await watcher.call('INFO', 'clients')).includes('connected_clients:1\r\n'));
    expect(server.process.exitCode).toBe(null);
  });

  test('a half-closed connection still gets its replies', async () => {
    const client = connect();
    client.socket.end('PING\r\nECHO bye\r\n');
    expect((await client.readToEnd()).toString()).toBe('+PONG\r\n$3\r\nbye\r\n');
  });

  test('an HTTP request closes the connection and logs a warning', async () => {
    const client = connect();
    void client.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
    expect((await client.readToEnd()).toString()).toBe('');
    expect(server.log()).toContain('# Closed a connection that sent an HTTP request');
  });
});

describe('listeners and client limits', () => {
  test.skipIf(process.platform === 'win32')(
    'a Unix socket serves clients and has the mode of unixsocketperm',
    async () => {
      const path = join(server.dir, 's');
      expect(statSync(path).mode & 0o777).toBe(0o700);
      const client = connect({ path });
      expect(await client.call('PING')).toBe('PONG');
      await client.write('CLIENT INFO\r\n');
      expect(await client.read()).toContain(` addr=${path}:0 laddr=${path}:0 `);
      expect(server.log()).toContain(`Accepted connection to ${path}`);
    },
  );

  test.runIf(existsSync('/proc/self/limits'))('maxclients is lowered to fit the open-file limit', async () => {
    const limited = ['sh', '-c', 'ulimit -n 40; exec "$@"', 'sh', process.execPath, SEXTET_SERVER, '{conf}'];
    const small = await startServer({ command: limited });
    const all = Array.from({ length: 12 }, () => connect({ port: small.port }));
    const received = await Promise.all(all.map(async (client) => String(await client.callRaw('PING')).charAt(0)));
    expect(received.sort()).toEqual([...Array(8).fill('+'), ...Array(4).fill('-')]);
    expect(small.log()).toContain('# The process may open 40 files. maxclients is now 8.');
    for (const client of all) client.close();
    const last = await until(async () => {
      const client = connect({ port: small.port });
      return (await client.call('PING').catch(() => null)) === 'PONG' ? client : null;
    });
    const refusal =
      "-ERR CONFIG SET failed (possibly related to argument 'maxclients') - The operating system is not able";
    expect(String(await last.callRaw('CONFIG', 'SET', 'maxclients', 9))).toContain(refusal);
    await small.stop();
  });

  test('a client that exceeds maxclients gets an error, and can connect after another client leaves', async () => {
    const small = await startServer({ config: { maxclients: 3 } });
    const three = Array.from({ length: 3 }, () => connect({ port: small.port }));
    for (const client of three) expect(await client.call('PING')).toBe('PONG');
    const fourth = connect({ port: small.port });
    expect((await fourth.readToEnd()).toString()).toBe('-ERR max number of clients reached\r\n');
    three[0]?.socket.end();
    await three[0]?.readToEnd();
    const fifth = connect({ port: small.port });
    expect(await fifth.call('PING')).toBe('PONG');
    await small.stop();
  });
});

test('the port is already closed when SHUTDOWN disconnects a client', async () => {
  const outcomes: string[] = [];
  for (let i = 0; i < tries(8); i++) {
    const leaving = await startServer();
    const last = connect({ port: leaving.port });
    await last.call('PING');
    void last.write('SHUTDOWN NOSAVE\r\n');
    await last.readBytes(1);
    outcomes.push(await connectionOutcome(leaving.port));
    await leaving.stop();
  }
  expect(outcomes).toEqual(outcomes.map(() => 'ECONNREFUSED'));
});

function connectionOutcome(port: number): Promise<string> {
  return new Promise((resolve) => {
    const socket = connectTo(port, '127.0.0.1');
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? ''));
    socket.on('close', () => resolve('let in'));
    socket.on('connect', () => resolve('let in'));
  });
}
