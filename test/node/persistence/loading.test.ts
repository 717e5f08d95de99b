/** What clients can do to a node that is loading, and the module records that a load skips. */
import { describe, expect, test, vi } from 'vitest';
import { peek } from '../../../src/persistence/rdb-peek.js';
import { feedAll, fileOfUnknownModule, startLoading } from '../../persistence/files.js';
import { connectedReplica } from '../../support/one-link.js';
import { TestConnection } from '../../support/test-node.js';
import { ServerWithFiles } from './server-with-files.js';

const LOADING = '-LOADING Redis is loading the dataset in memory\r\n';

function filesWith(keys: number, ...conf: string[]) {
  const server = new ServerWithFiles(new Map(), { conf });
  const client = server.connect();
  for (let i = 0; i < keys; i++) client.run('SET', `key:${i}`, 'v');
  client.run('SAVE');
  return server.pages;
}

/** A replica whose primary has announced a full sync with this file, and one of its clients. */
function syncing(file: Uint8Array, ...conf: string[]) {
  const { host, node } = connectedReplica(...conf);
  host.receive('+PONG\r\n');
  host.receive('+OK\r\n+OK\r\n');
  host.receive(`+FULLRESYNC ${'a'.repeat(40)} 0\r\n$${file.length}\r\n`);
  const connect = () => {
    const client = new TestConnection({ node, host }, '127.0.0.1:50000', 0);
    client.client = node.accept(client);
    return client;
  };
  return { host, node, connect };
}

describe.each([
  ['an RDB file', 'appendonly no'],
  ['an AOF', 'appendonly yes'],
])('during the load of %s', (_, persistence) => {
  const conf = [persistence, 'key-load-delay 1000', 'loading-process-events-interval-bytes 1024'];

  test.each([
    ['no key is evicted', 'CONFIG SET maxmemory-policy allkeys-random maxmemory 1', '+OK\r\n'],
    ['DEBUG RELOAD is refused', 'DEBUG RELOAD', LOADING],
    ['DEBUG LOADAOF is refused', 'DEBUG LOADAOF', LOADING],
  ])('%s', (_, command, reply) => {
    const server = new ServerWithFiles(filesWith(500, persistence), { conf });
    server.pass(200);
    expect(server.cmd(command)).toBe(reply);
    expect(server.field('loading')).toBe('1');
    server.cmd('CONFIG SET maxmemory 0');
    server.pass(1000);
    expect([server.cmd('DBSIZE'), server.exits]).toEqual([':500\r\n', []]);
  });
});

describe('a small RDB', () => {
  const pages = filesWith(15_000);
  const file = pages.get('dump.rdb')!;

  test('makes the clients of a replica wait for a full sync, except for commands that can run during a load', () => {
    const { host, node, connect } = syncing(file);
    host.clockReadMicros = 10_000; // every chunk uses up a time slice
    host.hasManualIterations = true;
    host.events?.onBytes(file);
    host.advance(20);
    expect(node.replication.loading).not.toBeNull();
    const [client, other] = [connect(), connect()];
    client.sendCommand(['DBSIZE']);
    other.sendCommand(['ECHO', 'a']);
    host.endIteration();
    expect([client.take(), other.take()]).toEqual(['', '$1\r\na\r\n']);
    for (let i = 0; i < 20; i++) host.endIteration();
    expect(client.take()).toBe(':15000\r\n');
  });

  test.each([['CONFIG SET repl-diskless-load swapdb'], ['DEBUG RELOAD']])(
    'holds %s, which would answer LOADING by itself',
    (line) => {
      const { host, node, connect } = syncing(file, 'enable-debug-command yes');
      host.clockReadMicros = 10_000;
      host.hasManualIterations = true;
      host.events?.onBytes(file);
      host.advance(20);
      expect(node.replication.loading).not.toBeNull();
      const client = connect();
      client.sendCommand(line.split(' '));
      for (let i = 0; i < 20; i++) host.endIteration();
      expect(client.take()).toBe('+OK\r\n');
    },
  );

  test('makes clients wait at startup', () => {
    const server = new ServerWithFiles(new Map());
    server.host.pages.set('dump.rdb', file);
    server.host.clockReadMicros = 10_000;
    server.node.loading.begin(() => {});
    expect(server.node.loading.progress).not.toBeNull();
    expect(server.cmd('DBSIZE')).toBe(':15000\r\n');
  });

  test('makes clients wait however slow the machine is', () => {
    const server = new ServerWithFiles(new Map());
    server.host.pages.set('dump.rdb', file);
    const { host } = server;
    host.clockReadMicros = 10_000;
    const slow = vi.spyOn(host, 'endOfIteration').mockImplementation((run) => void host.after(5000, run));
    server.node.loading.begin(() => {});
    slow.mockRestore();
    const client = server.connect();
    client.sendCommand(['DBSIZE']);
    host.advance(4000);
    expect(client.take()).toBe('');
    host.advance(2000);
    expect(client.take()).toBe(':15000\r\n');
  });

  test('does not hold clients forever if its transfer stops', () => {
    const { host, connect } = syncing(file, 'repl-diskless-load on-empty-db');
    host.events?.onBytes(file.subarray(0, 100));
    const client = connect();
    expect(client.cmd('DBSIZE')).toBe('');
    host.advance(2000);
    expect(client.take()).toBe(LOADING);
  });

  test('is one of at most loading-process-events-interval-bytes', () => {
    const conf = ['repl-diskless-load on-empty-db', 'loading-process-events-interval-bytes 1024'];
    const { host, connect } = syncing(file, ...conf);
    host.events?.onBytes(file.subarray(0, 100));
    expect(connect().cmd('DBSIZE')).toBe(LOADING);
  });
});

describe('the aux records of an unknown module', () => {
  const bytes = fileOfUnknownModule();
  const warning = expect.stringMatching(/^warning: Module data that belongs to no key.*: 'tcdtype00', 'gt_index0'$/);

  test.each([1, 7, 1000])('are skipped in chunks of %i bytes', (size) => {
    const { server, loader } = startLoading();
    expect(feedAll(loader, bytes, size).kind).toBe('done');
    expect([[...loader.skippedModules], server.engine.size]).toEqual([['tcdtype00', 'gt_index0'], 1]);
  });

  test.each([
    ['dump.rdb', 'appendonly no'],
    ['appendonly.aof', 'appendonly yes'],
  ])('are skipped with a warning in %s', (name, conf) => {
    const server = new ServerWithFiles(new Map([[name, bytes]]), { conf: [conf] });
    server.pass(10);
    expect(server.cmd('GET greeting')).toBe('$5\r\nhello\r\n');
    expect(server.log).toContainEqual(warning);
  });

  test.each(['disabled', 'swapdb'])('are skipped with a warning in a full sync with repl-diskless-load %s', (mode) => {
    const { host, connect } = syncing(bytes, `repl-diskless-load ${mode}`);
    host.events?.onBytes(bytes);
    host.advance(100);
    expect(connect().cmd('GET greeting')).toBe('$5\r\nhello\r\n');
    expect(host.lines).toContainEqual(warning);
  });

  test('do not make an empty dataset look like one with keys', () => {
    const records = bytes.subarray(0, bytes.indexOf(254));
    expect(peek(records.subarray(0, -1)).content).toBe('not-known-yet');
    expect(peek(Buffer.concat([records, Buffer.of(255)])).content).toBe('none');
    expect(peek(bytes).content).toBe('keys');
  });
});
