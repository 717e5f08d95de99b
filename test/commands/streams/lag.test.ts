/** Stream behaviour that Redis 7.0.15 gets wrong: consumer group lag, and blocked reads that wake without entries. */
import { describe, expect, test } from 'vitest';
import { seeded } from '../../golden/seeded.mjs';
import { TestNode, type TestConnection } from '../../support/test-node.js';
import { seeds } from '../../support/tries.js';

/** Returns `entries-read/lag` for the only group of stream s, with `?` for nil. */
function progressOf(client: TestConnection): string {
  const [, read = '?', lag = '?'] =
    /entries-read\r\n(?::(\S+)|\$-1)\r\n\$3\r\nlag\r\n(?::(\S+)|\$-1)/.exec(client.cmd('XINFO GROUPS s')) ?? [];
  return `${read}/${lag}`;
}

const READ = 'XREADGROUP GROUP g c COUNT 1 STREAMS s >';

describe('entries-read and lag in XINFO GROUPS', () => {
  // biome-ignore format: a table
  test.each([
    ['XTRIM of unread entries',      ['XTRIM s MAXLEN 2', READ, READ],               '1/2 4/1 5/0'],
    ['XDEL at the head',             ['XDEL s 2-0 1-0', READ, READ, READ],           '1/3 3/2 4/1 5/0'],
    ['XTRIM of all entries',         ['XTRIM s MAXLEN 0', 'XADD s 6-0 f v', READ],   '1/0 1/1 6/0'],
    ['XDEL of the next entry',       ['XDEL s 2-0', READ, READ, READ],               '1/? ?/? ?/? 5/0'],
    ['XDEL of a later entry',        ['XDEL s 3-0', READ, READ, READ],               '1/? ?/? ?/? 5/0'],
  ])('match Redis 8.8 after %s', (_, commands, expected) => {
    const client = new TestNode().connect();
    for (let i = 1; i <= 5; i++) client.cmd(`XADD s ${i}-0 f v`);
    client.cmd('XGROUP CREATE s g 0');
    client.cmd(READ);
    const seen = commands.map((command) => {
      client.cmd(command);
      return progressOf(client);
    });
    expect(seen.join(' ')).toBe(expected);
  });
});

test.each(seeds(20))(
  "a group's lag equals its number of undelivered entries, also on a node that replays the replication stream (seed %i)",
  (seed) => {
    const random = seeded(seed);
    const below = (n: number): number => Math.floor(random() * n);
    const primary = new TestNode();
    const client = primary.connect();
    const copy = new TestNode().connect();
    primary.node.dispatcher.propagation.setSink('stream', {
      append: (bytes, from, to) => copy.send(Buffer.from(bytes.subarray(from, to))),
    });
    client.cmd('XGROUP CREATE s g 0 MKSTREAM');
    let top = 0;
    const add = (): string => `XADD s ${(top += 2)}-0 f v`;
    const recent = (): number => Math.max(1, top - below(12));
    const makers = [
      ...[add, add, add, add],
      () => READ,
      () => `XREADGROUP GROUP g c COUNT ${1 + below(4)} ${below(2) === 0 ? 'NOACK ' : ''}STREAMS s >`,
      () => `XDEL s ${recent()}-0`,
      () => `XTRIM s MAXLEN ${below(6)}`,
      () => `XCLAIM s g d 0 ${recent()}-0 LASTID ${recent()}-0`,
    ];
    let known = 0;
    for (let step = 0; step < 100; step++) {
      const command = makers[below(makers.length)]!();
      client.cmd(command);
      const last = /last-delivered-id\r\n\S+\r\n(\S+)/.exec(client.cmd('XINFO GROUPS s'))?.[1];
      const undelivered = /^\*(\d+)/.exec(client.cmd(`XRANGE s (${last} +`))?.[1];
      const progress = progressOf(client);
      expect([undelivered, '?'], command).toContain(progress.split('/')[1]);
      copy.take();
      expect(progressOf(copy), command).toBe(progress);
      if (!progress.endsWith('?')) known++;
    }
    expect(known).toBeGreaterThan(30);
  },
);

describe.each(['XREAD BLOCK 0 STREAMS s $', 'XREADGROUP GROUP g c BLOCK 0 STREAMS s >'])('%s', (read) => {
  test.each([
    ['trimmed', ['XADD s MAXLEN 0 1-1 f v']],
    ['deleted', ['MULTI', 'XADD s 1-1 f v', 'XDEL s 1-1', 'EXEC']],
  ])('stays blocked if the new entry is %s before the client is served', (_, commands) => {
    const server = new TestNode();
    const [reader, writer] = [server.connect(), server.connect()];
    writer.cmd('XGROUP CREATE s g $ MKSTREAM');
    reader.cmd(read);
    for (const command of commands) writer.cmd(command);
    expect(reader.take()).toBe('');
    writer.cmd('XADD s 2-1 f v');
    expect(reader.take()).toBe('*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n2-1\r\n*2\r\n$1\r\nf\r\n$1\r\nv\r\n');
  });
});
