/** WATCH and expired keys. Unless a test says otherwise, Redis 7.0.15, Valkey 9.1 and Redis 8.8 give these answers. */
import { describe, expect, test } from 'vitest';
import { keySlot } from '../../src/slots/key-slot.js';
import { pair } from '../support/replication.js';
import { type TestConnection, TestNode } from '../support/test-node.js';

const RUNS = '*0\r\n';
const FAILS = '*-1\r\n';

const EXPIRED = ['SET k v PX 1', 'wait'];
const EXPIRING = ['SET k v PX 50'];
const inDatabase1 = (steps: string[]): string[] => ['SELECT 1', ...steps, 'SELECT 0'];

function exec(client: TestConnection): string {
  client.cmd('MULTI');
  return client.cmd('EXEC');
}

/** The number of stored keys in databases 0 and 1. */
function sizesOf({ node }: Pick<TestNode, 'node'>): number[] {
  return [0, 1].map((index) => node.engine.database(index).size);
}

describe('on a primary', () => {
  function started(): { server: TestNode; client: TestConnection; run: (steps: string[]) => void } {
    const server = new TestNode('save ""', 'enable-debug-command yes');
    const [client, other] = [server.connect(), server.connect()];
    expect(other.cmd('DEBUG SET-ACTIVE-EXPIRE 0')).toBe('+OK\r\n');
    const run = (steps: string[]): void => {
      for (const step of steps) {
        if (step === 'wait') server.advance(100);
        else (step.startsWith('WATCH') ? client : other).cmd(step);
      }
    };
    return { server, client, run };
  }

  test.each<[string[], string[], string, number[]]>([
    [EXPIRED, [], RUNS, [1, 0]],
    [EXPIRED, ['GET k'], RUNS, [0, 0]],
    [EXPIRED, ['DEL k'], RUNS, [0, 0]],
    [EXPIRED, ['FLUSHDB'], RUNS, [0, 0]],
    [EXPIRED, ['FLUSHALL'], RUNS, [0, 0]],
    [EXPIRED, ['SET k w'], FAILS, [1, 0]],
    [EXPIRED, ['SET k w PX 1', 'wait'], FAILS, [1, 0]],
    [EXPIRED, ['DEL k', 'SET k w', 'DEL k'], FAILS, [0, 0]],
    [EXPIRED, ['FLUSHDB', 'SET k w'], FAILS, [1, 0]],
    [EXPIRED, ['SWAPDB 0 1'], RUNS, [0, 1]],
    [EXPIRED, ['SWAPDB 0 1', 'SWAPDB 0 1', 'GET k'], RUNS, [0, 0]],
    [inDatabase1(EXPIRED), ['SWAPDB 0 1'], RUNS, [1, 0]],
    [inDatabase1(EXPIRED), ['SWAPDB 0 1', 'GET k'], RUNS, [0, 0]],
    [[...EXPIRED, ...inDatabase1(EXPIRED)], ['SWAPDB 0 1'], RUNS, [1, 1]],
    [[...EXPIRED, ...inDatabase1(['SET k v'])], ['SWAPDB 0 1'], FAILS, [1, 1]],
    [['SET k v', ...inDatabase1(EXPIRED)], ['SWAPDB 0 1'], FAILS, [1, 1]],
    [EXPIRING, ['wait'], FAILS, [1, 0]],
    [EXPIRING, ['wait', 'WATCH k'], FAILS, [1, 0]],
    [EXPIRING, ['wait', 'FLUSHDB'], FAILS, [0, 0]],
    [EXPIRING, ['wait', 'SWAPDB 0 1'], FAILS, [0, 1]],
    [inDatabase1(EXPIRING), ['wait', 'SWAPDB 0 1'], RUNS, [1, 0]],
  ])('%j, WATCH, %j: EXEC replies %j and leaves %j keys', (before, after, reply, sizes) => {
    const { server, client, run } = started();
    run([...before, 'WATCH k', ...after]);
    expect(exec(client)).toBe(reply);
    expect(sizesOf(server)).toEqual(sizes);
  });

  // The remaining tests of a primary apply the same rule, and are not recorded.
  test('the deletion of an expired key aborts EXEC only for a client that watched it before it expired', () => {
    const { server, client, run } = started();
    const early = server.connect();
    run(EXPIRING);
    early.cmd('WATCH k');
    run(['wait', 'WATCH k', 'GET k']);
    expect([exec(early), exec(client)]).toEqual([FAILS, RUNS]);
  });

  test.each<[string, (server: TestNode) => void]>([
    ['active expiry', (server) => server.connect().cmd('DEBUG SET-ACTIVE-EXPIRE 1')],
    ['the loss of its slot', (server) => server.node.engine.dropSlot(keySlot(Buffer.from('k'), 0, 1))],
  ])('EXEC runs if a key that had expired at WATCH is deleted by %s', (_, remove) => {
    const { server, client, run } = started();
    run([...EXPIRED, 'WATCH k']);
    remove(server);
    server.advance(1000);
    expect(sizesOf(server)).toEqual([0, 0]);
    expect(exec(client)).toBe(RUNS);
  });
});

describe('on a replica', () => {
  test.each<[string[], string, number[]]>([
    [[], RUNS, [1, 0]],
    [['GET k'], RUNS, [0, 0]],
    [['FLUSHDB'], RUNS, [0, 0]],
    [['SWAPDB 0 1'], RUNS, [0, 1]],
    [['SWAPDB 0 1', 'SWAPDB 0 1'], RUNS, [1, 0]],
    [['SET k w'], FAILS, [1, 0]],
    [['DEBUG CHANGE-REPL-ID', 'CLIENT KILL TYPE replica'], FAILS, [1, 0]], // a full sync that brings the key again
  ])('WATCH of an expired key, %j on the primary: EXEC replies %j and leaves %j keys', (lines, reply, sizes) => {
    const { all, primary, replica } = pair('repl-diskless-load swapdb');
    const [writer, client] = [primary.connect(), replica.connect()];
    for (const line of ['DEBUG SET-ACTIVE-EXPIRE 0', ...EXPIRING]) writer.cmd(line);
    all.advance(100);
    client.cmd('WATCH k');
    for (const line of lines) writer.cmd(line);
    all.advance(2000);
    expect(exec(client)).toBe(reply);
    expect(sizesOf(replica)).toEqual(sizes);
  });

  // The real servers run the transaction, although the client has seen no key and would now see one.
  test.each(['PERSIST k', 'SET k w'])('EXEC fails if the primary revives an expired key with %s', (line) => {
    const { all, primary, replica } = pair();
    const [writer, client] = [primary.connect(), replica.connect()];
    writer.cmd('SET k v PX 5000');
    all.advance(100);
    replica.host.advance(6000); // the replica's clock is ahead
    client.cmd('WATCH k');
    expect(client.cmd('GET k')).toBe('$-1\r\n');
    writer.cmd(line);
    all.advance(100);
    expect(client.cmd('EXISTS k')).toBe(':1\r\n');
    expect(exec(client)).toBe(FAILS);
  });
});
