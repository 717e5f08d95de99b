/** WATCH: dialogues recorded from Redis 7.0.15, and the effect of a rejected EXEC or DISCARD on watched keys. */
import { expect, test } from 'vitest';
import { keySlot } from '../../src/slots/key-slot.js';
import { TestNode } from '../support/test-node.js';
import { playDialogues } from '../support/play-dialogues.js';

playDialogues('watch');

const QUEUED_ONE = '*1\r\n+PONG\r\n';

test.each<[string, string[], string]>([
  ['no other command', [], '*-1\r\n'],
  ['an EXEC with an argument', ['EXEC x'], QUEUED_ONE],
  ['an EXEC without MULTI', ['EXEC'], '*-1\r\n'],
  ['a DISCARD with an argument', ['DISCARD x'], '*-1\r\n'],
  ['an EXEC with an argument inside MULTI', ['MULTI', 'EXEC x'], QUEUED_ONE],
])('EXEC aborts only if the modified key is still watched (WATCH followed by %s)', (_, input, expected) => {
  const server = new TestNode();
  const [client, other] = [server.connect(), server.connect()];
  client.cmd('WATCH k');
  other.cmd('SET k v');
  for (const line of input) client.cmd(line);
  client.cmd('MULTI');
  client.cmd('PING');
  expect(client.cmd('EXEC')).toBe(expected);
});

test('EXEC aborts if a watched key is deleted because its slot is dropped', () => {
  const server = new TestNode();
  const client = server.connect();
  for (const line of ['SET k v', 'WATCH k']) client.cmd(line);
  server.node.engine.dropSlot(keySlot(Buffer.from('k'), 0, 1));
  for (const line of ['MULTI', 'PING']) client.cmd(line);
  expect(client.cmd('EXEC')).toBe('*-1\r\n');
});

test('open transactions keep their commands while others run and reuse memory', () => {
  const server = new TestNode();
  const clients = [server.connect(), server.connect(), server.connect()];
  const expected: string[][] = clients.map(() => []);
  for (const client of clients) client.cmd('MULTI');
  for (let step = 0; step < 3000; step++) {
    const i = (step * step + (step >> 3)) % clients.length;
    const text = `${step}`.repeat(1 + (step % 37) ** 2);
    if (step % 5 > 0) {
      clients[i].cmd(step % 3 === 0 ? `EXISTS${' k'.repeat(step % 40)} k` : `ECHO ${text}`);
      expected[i].push(step % 3 === 0 ? ':0\r\n' : `$${text.length}\r\n${text}\r\n`);
      continue;
    }
    expect(clients[i].cmd('EXEC')).toBe(`*${expected[i].length}\r\n${expected[i].splice(0).join('')}`);
    clients[i].cmd('MULTI');
  }
});
