/** A write is sent to the replicas before the client gets its reply, as in Redis 7.0. */
import { expect, test } from 'vitest';
import { TestNode, type TestConnection } from '../../support/test-node.js';

/** A primary with one online replica, and the order in which it writes to the connections. */
function primaryWithReplica() {
  const server = new TestNode('repl-diskless-sync no');
  const writes: string[] = [];
  const connect = (name: string): TestConnection => {
    const connection = server.connect();
    const write = connection.write.bind(connection);
    connection.write = (bytes) => {
      writes.push(name);
      write(bytes);
    };
    return connection;
  };
  const replica = connect('replica');
  replica.cmd('PSYNC ? -1');
  server.host.advance(200);
  replica.take();
  return { server, connect, writes };
}

test('the stream is written before the reply, even when a single client gets an immediate reply', () => {
  const { connect, writes } = primaryWithReplica();
  const client = connect('client');
  for (let i = 0; i < 100; i++) {
    writes.length = 0;
    expect(client.cmd('INCR n')).toBe(`:${i + 1}\r\n`);
    expect(writes).toEqual(['replica', 'client']);
  }
});

test('the stream is written before a Pub/Sub message about the change', () => {
  const { connect, writes } = primaryWithReplica();
  const [client, subscriber] = [connect('client'), connect('subscriber')];
  client.cmd('CONFIG SET notify-keyspace-events KEA');
  subscriber.cmd('SUBSCRIBE __keyspace@0__:k');
  writes.length = 0;
  client.cmd('SET k v');
  expect(writes).toEqual(['replica', 'client', 'subscriber']);
});

test('+CONTINUE precedes the stream', () => {
  const { server, connect } = primaryWithReplica();
  const { id, offset } = server.node.replication.history;
  connect('client').cmd('SET k v');
  expect(connect('second').cmd(`PSYNC ${id} ${offset + 1}`)).toMatch(/^\+CONTINUE\r\n\*2\r\n\$6\r\nSELECT/);
});
