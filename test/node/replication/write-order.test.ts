/** A write is sent to the replicas before the client gets its reply, as in Redis 7.0. */
import { expect, test } from 'vitest';
import { TestNode, type TestConnection } from '../../support/test-node.js';

/** Creates a primary with one online replica, and records the order in which the primary writes to its connections. */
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

test('a write is sent to the replica before the reply to the client, even with only one client', () => {
  const { connect, writes } = primaryWithReplica();
  const client = connect('client');
  for (let i = 0; i < 100; i++) {
    writes.length = 0;
    expect(client.cmd('INCR n')).toBe(`:${i + 1}\r\n`);
    expect(writes).toEqual(['replica', 'client']);
  }
});

test('a write is sent to the replica before its keyspace notification is sent to subscribers', () => {
  const { connect, writes } = primaryWithReplica();
  const [client, subscriber] = [connect('client'), connect('subscriber')];
  client.cmd('CONFIG SET notify-keyspace-events KEA');
  subscriber.cmd('SUBSCRIBE __keyspace@0__:k');
  writes.length = 0;
  client.cmd('SET k v');
  expect(writes).toEqual(['replica', 'client', 'subscriber']);
});

test('in a partial resync, the +CONTINUE reply is sent before the replication stream', () => {
  const { server, connect } = primaryWithReplica();
  const { id, offset } = server.node.replication.history;
  connect('client').cmd('SET k v');
  expect(connect('second').cmd(`PSYNC ${id} ${offset + 1}`)).toMatch(/^\+CONTINUE\r\n\*2\r\n\$6\r\nSELECT/);
});
