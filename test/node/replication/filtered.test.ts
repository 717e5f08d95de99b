/** Clients that request only the RDB or a filtered one: redis-cli --rdb and --functions-rdb. */
import { describe, expect, test } from 'vitest';
import { libraryOf } from '../../persistence/functions/samples.js';
import { TestNode, type TestConnection } from '../../support/test-node.js';

/** Returns everything that the client receives after SYNC. */
function snapshot(...options: readonly (readonly [name: string, value: string])[]): {
  text: string;
  client: TestConnection;
  server: TestNode;
} {
  const server = new TestNode('repl-diskless-sync-delay 0', 'rdbcompression no');
  const client = server.connect();
  client.cmd('SET wanted v');
  client.take();
  server.node.storage.libraries.load(libraryOf('mine'), 'append');
  for (const option of options) expect(client.run('REPLCONF', ...option)).toBe('+OK\r\n');
  const text = client.cmd('SYNC');
  server.advance(20);
  return { text: text + client.take(), client, server };
}

describe('REPLCONF', () => {
  test('rdb-only sends the RDB and closes the connection', () => {
    const { text, client, server } = snapshot(['capa', 'eof'], ['rdb-only', '1']);
    expect(text).toMatch(/^\$EOF:[0-9a-f]{40}\r\nREDIS0010/);
    expect(text).toContain('wanted');
    expect(text).toContain('#!lua name=mine');
    server.advance(20);
    expect(client.open).toBe(false);
    expect(server.log.join('\n')).toMatch(/Replica .* wanted only the snapshot/);
  });

  test('a replica cannot attach to an rdb-only snapshot, because the writes after it are not retained', () => {
    const conf = ['repl-diskless-sync no', 'repl-backlog-size 16kb', 'rdb-key-save-delay 20000'];
    const server = new TestNode(...conf);
    const [writer, dumper, replica] = [server.connect(), server.connect(), server.connect()];
    for (let i = 0; i < 100; i++) writer.run('SET', `key:${i}`, 'v');
    dumper.run('REPLCONF', 'rdb-only', '1');
    dumper.cmd('PSYNC ? -1');
    server.advance(20);
    for (let i = 0; i < 100; i++) writer.run('SET', 'big', 'x'.repeat(2000));
    replica.sendCommand(['PSYNC', '?', '-1']);
    server.advance(3000);
    expect(dumper.open).toBe(false);
    writer.run('CONFIG', 'SET', 'rdb-key-save-delay', '0');
    server.advance(1000);
    expect(replica.take()).toMatch(/\+FULLRESYNC[\s\S]*REDIS0010/);
    expect(server.log.filter((line) => line.includes('Starting BGSAVE for SYNC'))).toHaveLength(2);
  });

  test.each(['functions', ''])('rdb-filter-only %j sends an RDB without keys', (filter) => {
    const { text } = snapshot(['capa', 'eof'], ['rdb-only', '1'], ['rdb-filter-only', filter]);
    expect(text).toMatch(/^\$EOF:[0-9a-f]{40}\r\nREDIS0010/);
    expect(text).toContain('redis-ver');
    expect(text).not.toContain('wanted');
    expect(text.includes('#!lua name=mine')).toBe(filter === 'functions');
  });

  test('rdb-filter-only rejects an unknown filter', () => {
    const client = new TestNode().connect();
    const ask = (filter: string): string => client.run('REPLCONF', 'rdb-filter-only', filter);
    expect(ask('functions keys')).toBe('-ERR Unsupported rdb-filter-only option: keys\r\n');
    expect(ask("'")).toBe('-ERR Missing rdb-filter-only values\r\n');
  });

  test('rdb-filter-only requires the EOF capability', () => {
    const client = new TestNode().connect();
    client.cmd('REPLCONF rdb-filter-only functions');
    client.take();
    expect(client.cmd('SYNC')).toMatch(/^-ERR Filtered replica requires EOF capability/);
  });
});
