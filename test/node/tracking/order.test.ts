/** A writer gets its reply only after the invalidations that it caused have been sent. */
import { describe, expect, test } from 'vitest';
import { type TestConnection, TestNode } from '../../support/test-node.js';

describe.each(['redis-7.0', 'valkey-9', 'redis-8'])('%s', (profile) => {
  function start(tracking: string, warmUps = 0) {
    const server = new TestNode(`compat ${profile}`);
    const [reader, writer, listener] = [server.connect(), server.connect(), server.connect()];
    const names = new Map<TestConnection, string>();
    listener.cmd('SUBSCRIBE __redis__:invalidate');
    reader.cmd('HELLO 3');
    reader.cmd(`CLIENT TRACKING ON ${tracking.replace('ID', String(listener.client?.id))}`.trim());
    reader.cmd('GET k');
    for (let i = 0; i < warmUps; i++) writer.cmd('PING');
    names.set(reader, 'reader').set(writer, 'writer').set(listener, 'listener');

    /** Runs the requests in one event-loop iteration, and returns the recipients in the order of the writes. */
    function orderOf(...requests: [TestConnection, string][]): string {
      const order: string[] = [];
      for (const [client, name] of names)
        client.write = (bytes) => void order.push(bytes.includes('invalidate') ? `${name}!` : name);
      for (const [client, lines] of requests) {
        const { requestHandler } = server.node;
        requestHandler.received(client.client!, requestHandler.readBuffer.write(`${lines}\r\n`));
      }
      server.host.finishIteration();
      return order.join(' ');
    }
    return { reader, writer, orderOf };
  }

  // After 20 requests in a row, the queue sends a lone client's replies at once.
  test.each([
    ['', 'SET k v', 0],
    ['', 'SET k v', 20],
    ['', 'FLUSHALL', 0],
    ['BCAST', 'SET k v', 0],
    ['BCAST', 'SET k v', 20],
  ])('tracking %j: the invalidation precedes the reply to %s (%i)', (tracking, command, warmUps) => {
    const { writer, orderOf } = start(tracking, warmUps);
    expect(orderOf([writer, command])).toBe('reader! writer');
  });

  test('an invalidation follows the value that it invalidates', () => {
    const { reader, writer, orderOf } = start('');
    expect(orderOf([reader, 'GET j'], [writer, 'SET j v'])).toBe('reader reader! writer');
  });

  test('a redirected invalidation follows the value that it invalidates', () => {
    const { reader, writer, orderOf } = start('REDIRECT ID');
    expect(orderOf([reader, 'GET j'], [writer, 'SET j v'])).toBe('reader listener! writer');
  });

  test("an invalidation that joins the reader's next reply precedes the writer's reply", () => {
    const { reader, writer, orderOf } = start('');
    expect(orderOf([writer, 'SET k v'], [reader, 'PING'])).toBe('reader! writer');
  });

  test("a writer that caches the key itself gets its reply after the other reader's invalidation", () => {
    const { writer, orderOf } = start('');
    for (const command of ['HELLO 3', 'CLIENT TRACKING ON', 'GET k']) writer.cmd(command);
    expect(orderOf([writer, 'SET k v'])).toBe('reader! writer!');
  });
});
