/** CLIENT: golden replies from Redis, and interactions between several connections. */
import { describe, expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';
import { playOnNode } from '../../support/play-on-node.js';

playOnNode('client');

/** The CLIENT LIST fields of Redis 7.0.15, plus two from 7.2. */
const FIELDS =
  'id addr laddr fd name age idle flags db sub psub ssub multi qbuf qbuf-free argv-mem multi-mem rbs rbp obl oll omem ' +
  'tot-mem events cmd user redir resp lib-name lib-ver';

const CONFIRMED = '*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n';

/** Parses a CLIENT LIST reply into one map of fields per line. */
function linesOf(reply: string): Map<string, string>[] {
  const lines = reply.split('\r\n')[1]?.split('\n').slice(0, -1) ?? [];
  return lines.map((line) => new Map(line.split(' ').map((field) => splitOnce(field))));
}

function splitOnce(field: string): [string, string] {
  const at = field.indexOf('=');
  return [field.slice(0, at), field.slice(at + 1)];
}

describe('subcommands from Redis 7.2', () => {
  test('CLIENT SETINFO sets the library name and version, and RESET keeps them', () => {
    const client = new TestNode().connect();
    const input = (line: string) => {
      const reply = client.cmd(line);
      return [reply, / (lib-name=.*)\n/.exec(client.cmd('CLIENT INFO'))?.[1]];
    };
    expect(input('CLIENT SETINFO LIB-NAME redis-py')).toEqual(['+OK\r\n', 'lib-name=redis-py lib-ver=']);
    expect(input('CLIENT SETINFO lib-ver 1.2.3')).toEqual(['+OK\r\n', 'lib-name=redis-py lib-ver=1.2.3']);
    expect(input('RESET')).toEqual(['+RESET\r\n', 'lib-name=redis-py lib-ver=1.2.3']);
    expect(client.run('CLIENT', 'SETINFO', 'lib-name', '')).toBe('+OK\r\n');
    expect(input('PING')).toEqual(['+PONG\r\n', 'lib-name= lib-ver=1.2.3']);
    expect(client.run('CLIENT', 'SETINFO', 'Lib-Name', 'a b')).toBe(
      '-ERR Lib-Name cannot contain spaces, newlines or special characters.\r\n',
    );
    expect(client.cmd('CLIENT SETINFO badger x')).toBe("-ERR Unrecognized option 'badger'\r\n");
    expect(client.cmd('CLIENT SETINFO lib-ver')).toMatch(/^-ERR wrong number of arguments for 'client\|setinfo'/);
  });

  test.each(['allkeys-lru', 'allkeys-lfu'])(
    "under %s, CLIENT NO-TOUCH stops commands other than TOUCH from updating a key's LRU or LFU data",
    (policy) => {
      const server = new TestNode(`maxmemory-policy ${policy}`, 'lfu-log-factor 0');
      const [quiet, other] = [server.connect(), server.connect()];
      const age = () => other.cmd(policy.endsWith('lru') ? 'OBJECT IDLETIME k' : 'OBJECT FREQ k');
      quiet.cmd('SET k v');
      server.advance(5000);
      const before = age();
      expect([quiet.cmd('CLIENT NO-TOUCH maybe'), quiet.cmd('CLIENT NO-TOUCH on')]).toEqual([
        '-ERR syntax error\r\n',
        '+OK\r\n',
      ]);
      expect(quiet.cmd('CLIENT INFO')).toContain(' flags=T ');
      quiet.cmd('GET k');
      expect(age()).toBe(before);
      quiet.cmd('TOUCH k');
      const touched = age();
      expect(touched).not.toBe(before);
      quiet.cmd('GET k');
      expect(age()).toBe(touched);
      server.advance(5000);
      quiet.cmd('CLIENT NO-TOUCH off');
      quiet.cmd('GET k');
      expect(age()).toBe(policy.endsWith('lru') ? ':0\r\n' : ':7\r\n');
    },
  );
});

describe('CLIENT LIST', () => {
  test('reports the fields of Redis 7.0.15 in order, followed by lib-name and lib-ver', () => {
    const client = new TestNode().connect();
    const [line] = linesOf(client.cmd('CLIENT LIST'));
    expect([...(line?.keys() ?? [])].join(' ')).toBe(FIELDS);
    expect(Object.fromEntries(line ?? [])).toMatchObject({
      id: '1',
      addr: '127.0.0.1:50000',
      laddr: '127.0.0.1:6379',
      name: '',
      flags: 'N',
      multi: '-1',
      qbuf: '26',
      'argv-mem': '10',
      events: 'r',
      cmd: 'client|list',
      user: 'default',
      resp: '2',
    });
  });

  test('lists clients in connection order, or in argument order with the ID option', () => {
    const server = new TestNode();
    const clients = [server.connect(), server.connect(), server.connect()];
    const ids = (line: string): (string | undefined)[] => linesOf(clients[0]?.cmd(line) ?? '').map((l) => l.get('id'));
    expect(ids('CLIENT LIST')).toEqual(['1', '2', '3']);
    expect(ids('CLIENT LIST TYPE normal')).toEqual(['1', '2', '3']);
    expect(ids('CLIENT LIST ID 3 99 1')).toEqual(['3', '1']);
  });

  test("reports each client's name, age, database, transaction and protocol", () => {
    const server = new TestNode();
    const [watcher, other] = [server.connect(), server.connect()];
    for (const line of ['HELLO 3 SETNAME me', 'SELECT 4', 'WATCH k', 'MULTI', 'PING']) watcher.cmd(line);
    server.advance(3500);
    const [line] = linesOf(other.cmd('CLIENT LIST ID 1'));
    expect(Object.fromEntries(line ?? [])).toMatchObject({
      name: 'me',
      age: '3',
      idle: '3',
      db: '4',
      flags: 'x',
      multi: '1',
      resp: '3',
    });
  });

  test('shows a client as inside MULTI until its EXEC has finished', () => {
    const client = new TestNode().connect();
    for (const line of ['WATCH k', 'MULTI', 'SET k v', 'CLIENT INFO']) client.cmd(line);
    expect(client.cmd('EXEC')).toMatch(/ flags=x .* multi=2 .* cmd=exec /);
    expect(client.cmd('CLIENT INFO')).toMatch(/ flags=N .* multi=-1 .* multi-mem=0 /);
  });

  // biome-ignore format: a table
  test.each<[said: string[], flags: string]>([
    [[],                                   'N'],
    [['MULTI'],                            'x'],
    [['CLIENT NO-EVICT on'],               'e'],
    [['CLIENT NO-EVICT on', 'CLIENT NO-EVICT off'], 'N'],
    [['CLIENT PAUSE 1000', 'PING'],        'b'],
  ])('after the commands %j, reports the client flags %s', (input, flags) => {
    const server = new TestNode();
    const client = server.connect();
    for (const line of input) client.cmd(line);
    const { node } = server;
    const request = { totalBytes: () => 0 };
    expect(node.clientsApi.lineOf(client.client!, request as never)).toContain(` flags=${flags} `);
  });
});

describe('CLIENT KILL', () => {
  test('replies to a client that kills itself', () => {
    const client = new TestNode().connect();
    expect(client.cmd('CLIENT KILL 127.0.0.1:50000')).toBe('+OK\r\n');
    expect(client.open).toBe(false);
  });

  test('does not kill the calling client unless SKIPME no is given', () => {
    const server = new TestNode();
    const [me, ...others] = [server.connect(), server.connect(), server.connect()] as const;
    expect(me.cmd('CLIENT KILL TYPE normal')).toBe(':2\r\n');
    expect([me, ...others].map(({ open }) => open)).toEqual([true, false, false]);
    expect(linesOf(me.cmd('CLIENT LIST'))).toHaveLength(1);
    server.connect();
    expect(me.cmd('CLIENT KILL SKIPME no')).toBe(':2\r\n');
    expect(me.open).toBe(false);
  });

  // biome-ignore format: a table
  test.each<[filter: string, count: number]>([
    ['ID 2',                                       1],
    ['ID 9',                                       0],
    ['ADDR 127.0.0.1:50001',                       1],
    ['ADDR 127.0.0.1:50001 ID 3',                  0],
    ['LADDR 127.0.0.1:6379',                       2],
    ['USER default',                               2],
    ['ID 1',                                       0],
    ['ID 1 SKIPME no',                             1],
    ['ID 2 ID 3',                                  1],
  ])('with the filter "%s", kills %i client(s)', (filter, count) => {
    const server = new TestNode();
    const [me] = [server.connect(), server.connect(), server.connect()];
    expect(me?.cmd(`CLIENT KILL ${filter}`)).toBe(`:${count}\r\n`);
  });

  test('unwatches the keys of the killed client', () => {
    const server = new TestNode();
    const [me, other] = [server.connect(), server.connect()];
    other.cmd('WATCH k');
    me.cmd('CLIENT KILL ID 2');
    expect(server.node.watchedKeys.isEmpty).toBe(true);
  });
});

describe('CLIENT REPLY', () => {
  test('OFF suppresses all replies until ON', () => {
    const client = new TestNode().connect();
    expect(client.cmd('CLIENT REPLY OFF') + client.cmd('PING') + client.cmd('NOSUCH')).toBe('');
    expect(client.cmd('CLIENT REPLY SKIP') + client.cmd('PING')).toBe('');
    expect(client.cmd('CLIENT REPLY ON')).toBe('+OK\r\n');
    expect(client.cmd('PING')).toBe('+PONG\r\n');
  });

  test('SKIP suppresses the next reply only', () => {
    const client = new TestNode().connect();
    expect(client.cmd('CLIENT REPLY SKIP') + client.cmd('PING')).toBe('');
    expect(client.cmd('PING')).toBe('+PONG\r\n');
    expect(client.cmd('CLIENT REPLY SKIP')).toBe('');
    expect(client.cmd('CLIENT REPLY ON')).toBe('+OK\r\n');
    expect(client.cmd('PING')).toBe('+PONG\r\n');
  });

  // As in Redis 7.0.15, the array header and each element follow the reply mode in effect when they are written.
  test.each<[string, string[], string[], string]>([
    ['OFF in MULTI', [], ['PING 1', 'CLIENT REPLY OFF', 'PING 2'], '*3\r\n$1\r\n1\r\n'],
    ['SKIP in MULTI', [], ['PING 1', 'CLIENT REPLY SKIP', 'PING 2'], '*3\r\n$1\r\n1\r\n$1\r\n2\r\n'],
    ['ON in MULTI', ['CLIENT REPLY OFF'], ['PING 1', 'CLIENT REPLY ON', 'PING 2'], '+OK\r\n$1\r\n2\r\n+PONG\r\n'],
    ['SKIP and ON in MULTI', [], ['CLIENT REPLY SKIP', 'CLIENT REPLY ON'], '*2\r\n+OK\r\n'],
    ['SKIP and SUBSCRIBE in MULTI', [], ['CLIENT REPLY SKIP', 'SUBSCRIBE c'], `*2\r\n${CONFIRMED}`],
    ['OFF and ON in MULTI', [], ['CLIENT REPLY OFF', 'PING 1', 'CLIENT REPLY ON'], '*3\r\n+OK\r\n+PONG\r\n'],
  ])('using %s suppresses the same replies as in Redis', (_, before, queued, received) => {
    const client = new TestNode().connect();
    for (const input of [...before, 'MULTI', ...queued]) client.cmd(input);
    expect(client.cmd('EXEC') + client.cmd('PING')).toBe(received);
  });
});

describe('CLIENT PAUSE', () => {
  test('postpones all commands and runs them in order when the pause ends', () => {
    const server = new TestNode();
    const [a, b] = [server.connect(), server.connect()];
    a.cmd('CLIENT PAUSE 500');
    expect(b.cmd('SET k b') + a.cmd('SET k a') + b.cmd('GET k')).toBe('');
    server.advance(400);
    expect(b.take()).toBe('');
    server.advance(200);
    expect(b.take()).toBe('+OK\r\n$1\r\nb\r\n');
    expect(a.take()).toBe('+OK\r\n');
  });

  test('in WRITE mode, allows reads and postpones writes until CLIENT UNPAUSE', () => {
    const server = new TestNode();
    const [a, b] = [server.connect(), server.connect()];
    a.cmd('CLIENT PAUSE 100000 WRITE');
    expect(b.cmd('GET k')).toBe('$-1\r\n');
    expect(b.cmd('SET k')).toContain('wrong number of arguments');
    expect(b.cmd('SET k v')).toBe('');
    expect(a.cmd('CLIENT UNPAUSE')).toBe('+OK\r\n');
    expect(b.take()).toBe('+OK\r\n');
  });

  test('CLIENT UNPAUSE in a pipeline sends each reply to the right client', () => {
    const server = new TestNode();
    const [a, b] = [server.connect(), server.connect()];
    a.cmd('CLIENT PAUSE 100000 WRITE');
    b.cmd('SET k v');
    a.send(Buffer.from('PING one\r\nCLIENT UNPAUSE\r\nPING two\r\n'));
    expect(a.take()).toBe('$3\r\none\r\n+OK\r\n$3\r\ntwo\r\n');
    expect(b.take()).toBe('+OK\r\n');
  });

  test('in WRITE mode, postpones the EXEC of a transaction that contains a write', () => {
    const server = new TestNode();
    const [a, b, c] = [server.connect(), server.connect(), server.connect()];
    for (const line of ['MULTI', 'SET k v']) b.cmd(line);
    for (const line of ['MULTI', 'GET k']) c.cmd(line);
    a.cmd('CLIENT PAUSE 100000 WRITE');
    expect(c.cmd('EXEC')).toBe('*1\r\n$-1\r\n');
    expect(b.cmd('EXEC')).toBe('');
    a.cmd('CLIENT UNPAUSE');
    expect(b.take()).toBe('*1\r\n+OK\r\n');
  });

  test('a later, shorter pause does not shorten the current one', () => {
    const server = new TestNode();
    const [a, b] = [server.connect(), server.connect()];
    a.cmd('CLIENT PAUSE 500 WRITE');
    a.cmd('CLIENT PAUSE 100 WRITE');
    server.advance(300);
    expect(b.cmd('SET k v')).toBe('');
    server.advance(300);
    expect(b.take()).toBe('+OK\r\n');
  });

  test('CLIENT UNPAUSE does not end a write pause that was started by a failover', () => {
    const server = new TestNode();
    const [a, b] = [server.connect(), server.connect()];
    server.node.writesPaused(1000);
    a.cmd('CLIENT PAUSE 5000 WRITE');
    b.cmd('SET k v');
    a.cmd('CLIENT UNPAUSE');
    expect(b.take()).toBe('');
    server.node.writesResumed();
    expect(b.take()).toBe('');
    server.host.finishIteration();
    expect(b.take()).toBe('+OK\r\n');
  });

  test('prevents the deletion of expired keys', () => {
    const server = new TestNode();
    const client = server.connect();
    client.cmd('SET k v PX 50');
    client.cmd('CLIENT PAUSE 1000 WRITE');
    server.advance(200);
    expect(client.cmd('GET k')).toBe('$-1\r\n');
    expect(client.cmd('DBSIZE')).toBe(':1\r\n');
    client.cmd('CLIENT UNPAUSE');
    expect(client.cmd('GET k')).toBe('$-1\r\n');
    expect(client.cmd('DBSIZE')).toBe(':0\r\n');
  });

  test('removes a postponed client from the waiting list when the client disconnects', () => {
    const server = new TestNode();
    const [a, b] = [server.connect(), server.connect()];
    a.cmd('CLIENT PAUSE 1000 WRITE');
    b.cmd('SET k v');
    expect(server.node.checks.waitingCount).toBe(1);
    b.close();
    server.host.finishIteration();
    expect(server.node.checks.waitingCount).toBe(0);
  });
});
