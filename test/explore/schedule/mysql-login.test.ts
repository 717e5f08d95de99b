/**
 * The first login to MySQL through a relay. The golden file has the packets of MySQL 9.6 and its own client for the
 * password `secret`, and what that client then encrypted with the server's key.
 */
import { generateKeyPairSync, privateDecrypt } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { parseTarget } from '../../../src/embed/relay/target.js';
import recorded from '../../golden/mysql-login.json';
import { until } from '../../support/until.mjs';
import { newServer } from './helpers.js';

const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 1024 });
const KEY = `\x01${publicKey.export({ type: 'spki', format: 'pem' })}`;
const OK = '\0\0\0\x02\0\0\0';
const DENIED = '\xff\x15\x04#28000Access denied';

const packet = (sequence: number, payload: string) =>
  Buffer.concat([Buffer.of(payload.length, payload.length >> 8, 0, sequence), Buffer.from(payload, 'latin1')]);

async function read(socket: Socket): Promise<Buffer> {
  const header = await until(() => socket.read(4));
  return header.readUInt16LE() === 0
    ? header
    : Buffer.concat([header, await until(() => socket.read(header.readUInt16LE()))]);
}

/** Plays both sides, until the server asks for the password with the sequence number `n`. */
async function play({ untilFullAuthentication }, password: string) {
  const database = createServer().listen(0, '127.0.0.1');
  await once(database, 'listening');
  const probed = once(database, 'connection');
  const address = await (await newServer()).relay({ host: '127.0.0.1', port: database.address().port, password });
  await probed;
  const client = connect(address);
  const [server] = await once(database, 'connection');
  onTestFinished(() => {
    client.destroy();
    database.close();
  });
  const n = untilFullAuthentication.length - 1;
  for (const [i, text] of untilFullAuthentication.entries()) {
    (i % 2 === 0 ? server : client).write(text, 'base64');
    if (i < n) await read(i % 2 === 0 ? client : server);
  }
  return { client, server, n };
}

describe.each(Object.entries(recorded))('with %s', (_, login) => {
  test.each([
    ['success', OK, ['\x01\x03', OK]],
    ['a refusal', DENIED, [DENIED]],
  ])('the relay sends the password, and the client sees %s', async (_, verdict, seen) => {
    const { client, server, n } = await play(login, 'secret');
    expect(await read(server)).toEqual(packet(n + 1, '\x02'));
    server.write(packet(n + 2, KEY));
    const sent = await read(server);
    expect([sent[3], privateDecrypt(privateKey, sent.subarray(4)).toString('base64')]).toEqual([
      n + 3,
      login.maskedPassword,
    ]);
    server.write(packet(n + 4, verdict));
    for (const [i, payload] of seen.entries()) expect(await read(client)).toEqual(packet(n + i, payload));
    server.write(packet(1, '\x01'));
    expect(await read(client)).toEqual(packet(1, '\x01'));
  });
});

test('no password is sent for an invalid key', async () => {
  const { server, n } = await play(recorded['the default plugin'], 'secret');
  await read(server);
  server.write(packet(n + 2, '\x01no key'));
  expect(await read(server)).toEqual(packet(n + 3, ''));
});

test('a client with another password is not logged in, and gets advice if it gives up', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const { client, server, n } = await play(recorded['the default plugin'], 'other');
  expect(await read(client)).toEqual(packet(n, '\x01\x04'));
  client.write(packet(n + 1, '\x02'));
  await read(server);
  server.write(packet(n + 2, KEY));
  expect(await read(client)).toEqual(packet(n + 2, KEY));
  client.end();
  expect(await server.toArray()).toEqual([]);
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('log in once without the relay'), 'SextetWarning');
});

test.each([
  ['mysql+pymysql://a:p%40:@ss%@db/x', 'p@:@ss%'],
  ['jdbc:mysql://db:3306/x?user=a&password=%C3%A9&b=c', 'é'],
  ['mysql://a@db:3306/x', ''],
])('the password of %s is "%s"', (url, password) => {
  expect(parseTarget(url).password).toBe(password);
});
