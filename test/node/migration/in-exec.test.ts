/**
 * MIGRATE inside EXEC: the transaction is suspended and no client sees it half done. Replies and propagation match
 * redis-server 7.0.15, as checked by a conformance runner in test/conformance/replication/.
 */
import { describe, expect, test } from 'vitest';
import { expectSame, pair as copies } from '../../support/replication.js';
import type { TestConnection } from '../../support/test-node.js';
import { sixNodes } from '../../support/six-nodes.js';
import { linesOf } from '../../support/stream-text.js';
import { Pair } from './pair.js';

const CONNECTING = '-IOERR error or timeout connecting to the client';
const READING = '-IOERR error or timeout reading to target instance';
const MOVE = 'MIGRATE 127.0.0.1 7001';

/** Sends MULTI, the commands and EXEC in one write. */
function exec(client: TestConnection, ...queued: readonly string[]): void {
  const lines = ['MULTI', ...queued, 'EXEC', ''];
  client.send(Buffer.from(lines.join('\r\n')));
}

/** Returns the received replies without those to MULTI and the queued commands. */
function repliesOf(client: TestConnection): string {
  return client
    .take()
    .replaceAll('\r\n', ' ')
    .replace(/^\+OK (\+QUEUED )+/, '')
    .trim();
}

/** Records the source's replication stream from now on, as one string per command. */
function streamOf(pair: Pair): () => string[] {
  const propagated: Buffer[] = [];
  pair.source.node.dispatcher.propagation.setSink('stream', {
    append: (bytes, from, to) => void propagated.push(Buffer.from(bytes.subarray(from, to))),
  });
  return () => linesOf(Buffer.concat(propagated), 0);
}

test('the wait for the target counts in INFO commandstats, the slow log and LATENCY', () => {
  const pair = new Pair();
  const { network, a } = pair;
  network.silent.add('10.0.0.9');
  a.cmd('CONFIG SET latency-monitor-threshold 100');
  a.cmd('SET a here');
  exec(a, 'MIGRATE 10.0.0.9 1 a 0 200');
  pair.pass(1000);
  exec(a, `${MOVE} missing 0 200`);
  for (const name of ['migrate', 'exec'])
    expect(a.cmd('INFO commandstats')).toMatch(new RegExp(`cmdstat_${name}:calls=2,usec=2\\d{5},`));
  expect(a.cmd('SLOWLOG LEN')).toBe(':1\r\n');
  expect(a.cmd('LATENCY LATEST')).toContain('command');
});

describe('MIGRATE inside EXEC gives the expected reply and leaves the expected keys on each server', () => {
  /** Columns: title, initial keys, queued commands, and `reply | keys on the source | keys on the target`. */
  test.each<[string, string, string[], string]>([
    ['a key written by the transaction', 'a', ['SET a new', `${MOVE} a 0 1000`, 'GET a'], '*3 +OK +OK $-1 |  | a'],
    ['a missing key', '', ['INCR n', `${MOVE} a 0 1000`, 'INCR n'], '*3 :1 +NOKEY :2 | n | '],
    [
      'two MIGRATE commands',
      'a b',
      [`${MOVE} a 0 1000`, 'SET a 9', `${MOVE} b 0 1000`, 'GET a'],
      '*4 +OK +OK +OK $1 9 | a | a b',
    ],
    ['COPY', 'a', [`${MOVE} a 0 1000 COPY`, 'EXISTS a'], '*2 +OK :1 | a | a'],
    [
      'an unresponsive target',
      'a',
      ['INCR n', 'MIGRATE 10.0.0.9 1 a 0 200', 'INCR n'],
      `*3 :1 ${CONNECTING} :2 | a n | `,
    ],
    [
      'an out-of-range port',
      'a',
      ['INCR n', 'MIGRATE 127.0.0.1 70000 a 0 200', 'INCR n'],
      `*3 :1 ${CONNECTING} :2 | a n | `,
    ],
    [
      'the source as the target',
      'a',
      ['INCR n', 'MIGRATE 127.0.0.1 7000 a 0 200', 'INCR n'],
      `*3 :1 ${READING} :2 | a n | `,
    ],
    ['an unknown option', 'a', [`${MOVE} a 0 1000 NOW`, 'EXISTS a'], '*2 -ERR syntax error :1 | a | '],
  ])('%s', (_, keys, queued, expected) => {
    const pair = new Pair();
    pair.network.silent.add('10.0.0.9');
    for (const key of keys.split(' ').filter((each) => each !== '')) pair.a.cmd(`SET ${key} here`);
    exec(pair.a, ...queued);
    pair.pass(500);
    expect(`${repliesOf(pair.a)} | ${pair.keys()}`).toBe(expected);
  });

  test('earlier replies are sent immediately, and later requests wait for the EXEC reply', () => {
    const pair = new Pair();
    pair.a.cmd('SET a here');
    pair.a.send(Buffer.from(`PING\r\nMULTI\r\nGET a\r\n${MOVE} a 0 1000\r\nGET a\r\nEXEC\r\nEXISTS a\r\n`));
    expect(pair.a.take()).toBe('+PONG\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n');
    pair.a.send(Buffer.from('ECHO more\r\n'));
    expect(pair.a.take()).toBe('');
    pair.pass(20);
    expect(pair.a.take()).toBe('*3\r\n$4\r\nhere\r\n+OK\r\n$-1\r\n:0\r\n$4\r\nmore\r\n');
  });

  test('no key expires while the transaction waits for the target', () => {
    const pair = new Pair();
    pair.network.silent.add('10.0.0.9');
    pair.a.cmd('SET a here');
    exec(pair.a, 'SET k 5 PX 30', 'MIGRATE 10.0.0.9 1 a 0 200', 'INCR k');
    pair.pass(500);
    expect(repliesOf(pair.a)).toBe(`*3 +OK ${CONNECTING} :6`);
  });

  test('CLIENT REPLY OFF suppresses the whole reply', () => {
    const pair = new Pair();
    pair.a.cmd('SET a here');
    pair.a.cmd('CLIENT REPLY OFF');
    exec(pair.a, 'INCR n', `${MOVE} a 0 1000`, 'INCR n');
    pair.pass(20);
    expect(pair.a.cmd('CLIENT REPLY ON') + pair.keys()).toBe('+OK\r\nn | a');
  });

  test('the statistics count each command once', () => {
    const pair = new Pair();
    pair.a.cmd('SET a here');
    const processed = (): number => Number(/total_commands_processed:(\d+)/.exec(pair.a.cmd('INFO stats'))?.[1]);
    const before = processed();
    exec(pair.a, 'INCR n', `${MOVE} a 0 1000`, 'INCR n');
    pair.pass(20);
    pair.a.take();
    expect(processed() - before).toBe(6); // INFO, MULTI, three queued commands, EXEC
    const stats = pair.a.cmd('INFO commandstats').match(/cmdstat_(exec|migrate|incr):calls=\d+/g);
    expect(stats?.sort()).toEqual(['cmdstat_exec:calls=1', 'cmdstat_incr:calls=2', 'cmdstat_migrate:calls=1']);
  });
});

describe('propagation of a transaction that contains MIGRATE', () => {
  test.each<[string, string[], string[]]>([
    [
      'the writes are wrapped in one MULTI',
      ['SET c 1', `${MOVE} a 0 1000`, 'INCR n'],
      ['MULTI', 'SET c 1', 'DEL a', 'INCR n', 'EXEC'],
    ],
    ['a single DEL needs no MULTI', [`${MOVE} "" 0 1000 KEYS a b`], ['DEL a b']],
    ['COPY propagates nothing', [`${MOVE} a 0 1000 COPY`, 'GET a'], []],
    [
      'SELECT is propagated',
      ['SELECT 2', 'SET x 1', `${MOVE} x 0 1000`, 'SELECT 0', `${MOVE} a 0 1000`],
      ['MULTI', 'SET x 1', 'DEL x', 'SELECT 0', 'DEL a', 'EXEC'],
    ],
  ])('%s', (_, queued, expected) => {
    const pair = new Pair();
    for (const key of ['a', 'b']) pair.a.cmd(`SET ${key} here`);
    const propagated = streamOf(pair);
    exec(pair.a, ...queued);
    expect(propagated()).toEqual([]);
    pair.pass(50);
    expect(propagated().filter((line, i) => i > 0 || !line.startsWith('SELECT'))).toEqual(expected);
  });
});

describe('while EXEC is suspended in MIGRATE', () => {
  /** Suspends an EXEC in a MIGRATE that times out after five seconds. */
  function waiting(...hereConf: readonly string[]): Pair {
    const pair = new Pair([], hereConf);
    pair.a.cmd('SET a here');
    pair.network.dropsReplies = true;
    exec(pair.a, 'SET b new', 'RPUSH q 1', `${MOVE} a 0 5000`, 'SET b newer');
    pair.a.take();
    return pair;
  }

  test('other clients wait and are served in arrival order afterwards', () => {
    const pair = waiting();
    const others = ['GET b', 'SET b last', 'GET b'].map((line) => {
      const other = pair.source.connect();
      other.send(Buffer.from(`${line}\r\n`));
      return other;
    });
    pair.pass(4900);
    expect(others.map((other) => other.take()).join('')).toBe('');
    pair.pass(200);
    expect(others.map((other) => other.take())).toEqual(['$5\r\nnewer\r\n', '+OK\r\n', '$4\r\nlast\r\n']);
    expect(repliesOf(pair.a)).toBe(`*4 +OK :1 ${READING} +OK`);
  });

  test('a second MIGRATE keeps other clients waiting', () => {
    const pair = new Pair();
    for (const key of ['a', 'b']) pair.a.cmd(`SET ${key} here`);
    pair.network.dropsReplies = true;
    exec(pair.a, `${MOVE} a 0 100`, 'INCR n', `${MOVE} b 0 100`, 'INCR n');
    const other = pair.source.connect();
    other.send(Buffer.from('INCR n\r\n'));
    pair.pass(150);
    expect(other.take()).toBe('');
    pair.pass(100);
    expect(other.take()).toBe(':3\r\n');
  });

  test('monitors and replicas wait too, and blocked clients are served after the EXEC', () => {
    const pair = new Pair();
    const [popper, monitor, replica] = [pair.source.connect(), pair.source.connect(), pair.source.connect()];
    popper.send(Buffer.from('BLPOP q 0\r\n'));
    monitor.cmd('MONITOR');
    replica.cmd('SYNC');
    pair.pass(6000);
    replica.take();
    pair.a.cmd('SET a here');
    monitor.take();
    pair.network.dropsReplies = true;
    exec(pair.a, 'RPUSH q 1', `${MOVE} a 0 5000`, 'LLEN q');
    for (const client of [monitor, replica]) client.send(Buffer.from('PING\r\n'));
    pair.pass(3000);
    expect(monitor.take()).toMatch(/^.*"MULTI"\r\n.*"RPUSH".*\r\n$/);
    expect(popper.take()).toBe('');
    pair.pass(3000);
    expect(popper.take()).toBe('*2\r\n$1\r\nq\r\n$1\r\n1\r\n');
    expect(repliesOf(pair.a)).toBe(`*3 :1 ${READING} :1`);
    expect(monitor.take()).toMatch(/^.*"MIGRATE".*\r\n.*"LLEN".*\r\n.*"EXEC".*\r\n\+PONG/);
  });

  test('neither a save nor a full sync starts', () => {
    const pair = waiting('save 1 1', 'repl-diskless-sync-delay 0');
    const replica = pair.source.connect();
    replica.send(Buffer.from('SYNC\r\n'));
    pair.pass(4900);
    expect(pair.source.host.pages.has('dump.rdb')).toBe(false);
    expect(replica.take()).toBe('');
    pair.pass(3000);
    expect(pair.source.host.pages.has('dump.rdb')).toBe(true);
    expect(replica.take()).toContain('newer');
  });

  test('SIGTERM takes effect only after the EXEC', () => {
    const pair = waiting();
    const ends: number[] = [];
    pair.source.node.machine = { block() {}, crash() {}, cleanUp() {}, exit: (code) => void ends.push(code) };
    pair.source.node.server.shutdown.signal('SIGTERM');
    pair.pass(4900);
    expect(ends).toEqual([]);
    pair.pass(250);
    expect(repliesOf(pair.a)).toBe(`*4 +OK :1 ${READING} +OK`);
    expect(ends[0]).toBe(0);
  });

  test('if the client disconnects, the remaining commands run and the client is cleaned up', () => {
    const pair = new Pair();
    pair.a.cmd('SET a here');
    pair.network.dropsReplies = true;
    exec(pair.a, `${MOVE} a 0 100`, 'SUBSCRIBE news', 'INCR n');
    pair.a.close();
    const other = pair.source.connect();
    pair.pass(200);
    expect(other.cmd('GET n') + other.cmd('PUBSUB NUMSUB news')).toBe('$1\r\n1\r\n*2\r\n$4\r\nnews\r\n:0\r\n');
    expect(pair.source.node.clients.all.size).toBe(1);
  });

  test('transactions that watch a written or migrated key are aborted', () => {
    const pair = new Pair();
    for (const key of ['a', 'b']) pair.a.cmd(`SET ${key} here`);
    const watchers = ['a', 'b', 'c'].map((key) => {
      const watcher = pair.source.connect();
      watcher.cmd(`WATCH ${key}`);
      watcher.cmd('MULTI');
      return watcher;
    });
    exec(pair.a, 'SET b new', `${MOVE} a 0 1000`);
    for (const watcher of watchers) watcher.send(Buffer.from('EXEC\r\n'));
    pair.pass(20);
    expect(watchers.map((watcher) => watcher.take())).toEqual(['*-1\r\n', '*-1\r\n', '*0\r\n']);
  });
});

describe('an EXEC that is suspended in MIGRATE finishes immediately', () => {
  function moving(): { pair: Pair; propagated: () => string[] } {
    const pair = new Pair();
    for (const key of ['a', 'b']) pair.a.cmd(`SET ${key} here`);
    const propagated = streamOf(pair);
    pair.network.dropsReplies = true;
    exec(pair.a, 'SET foo 1', `${MOVE} a 0 5000`, 'INCR n', `${MOVE} b 0 5000`, 'INCR n');
    pair.pass(10);
    expect(propagated()).toEqual([]);
    return { pair, propagated };
  }
  const UNIT = ['SELECT 0', 'MULTI', 'SET foo 1', 'INCR n', 'INCR n', 'EXEC'];
  const ENDED = `*5 +OK ${READING} :1 ${READING} :2`;

  test('on a manual failover, which needs the final replication offset', () => {
    const { pair, propagated } = moving();
    pair.source.node.writesPaused(1000);
    expect(propagated()).toEqual(UNIT);
    pair.pass(5);
    expect(repliesOf(pair.a)).toBe(ENDED);
  });

  test('when the node loses a slot that the transaction wrote to', () => {
    const { pair, propagated } = moving();
    pair.source.node.slotsLost([12182]);
    expect(propagated()).toEqual([...UNIT, 'DEL foo']);
    pair.pass(5);
    expect(repliesOf(pair.a)).toBe(ENDED);
  });

  test('when the whole keyspace is discarded', () => {
    const { pair, propagated } = moving();
    pair.source.node.keysOutdated();
    expect(propagated().slice(0, UNIT.length)).toEqual(UNIT);
    pair.pass(5);
    expect(repliesOf(pair.a)).toBe(ENDED);
    expect(pair.a.cmd('DBSIZE')).toBe(':0\r\n');
  });
});

test('two nodes that migrate keys to each other inside EXEC both time out and keep serving clients', () => {
  const pair = new Pair();
  pair.a.cmd('SET a 1');
  pair.b.cmd('SET b 2');
  exec(pair.a, 'INCR n', 'MIGRATE 127.0.0.1 7001 a 0 300', 'INCR n');
  exec(pair.b, 'INCR n', 'MIGRATE 127.0.0.1 7000 b 0 300', 'INCR n');
  pair.pass(290);
  expect(repliesOf(pair.a) + repliesOf(pair.b)).toBe('');
  pair.pass(50);
  for (const client of [pair.a, pair.b]) {
    expect(repliesOf(client)).toBe(`*3 :1 ${READING} :2`);
    expect(client.cmd('GET n')).toBe('$1\r\n2\r\n');
  }
});

describe('MIGRATE inside EXEC on a replica', () => {
  test('the replication stream waits for a suspended EXEC on a writable replica', () => {
    const { all, primary, replica } = copies('replica-read-only no');
    const client = replica.connect();
    client.cmd('SET own 1');
    exec(client, 'EXISTS x', `MIGRATE 127.0.0.1 ${primary.port} own 0 1000`, 'EXISTS x');
    primary.run('SET', 'x', '1');
    all.advance(50);
    expect(repliesOf(client)).toBe('*3 :0 +OK :0');
    expect(client.cmd('GET x')).toBe('$1\r\n1\r\n');
    expect(primary.run('EXISTS', 'own')).toBe(':1\r\n');
    primary.run('SET', 'y', '1');
    all.advance(50);
    expect(client.cmd('EXISTS x y')).toBe(':2\r\n');
  });

  test('MIGRATE in a transaction from the primary is rejected, because it would block the replication stream', () => {
    const { all, primary, replica } = copies();
    for (const args of [['MULTI'], ['MIGRATE', '127.0.0.1', '1', 'k', '0', '100'], ['EXEC']])
      primary.run('DEBUG', 'REPLICATE', ...args);
    primary.run('SET', 'x', '1');
    all.advance(20);
    expect(replica.run('GET', 'x')).toBe('$1\r\n1\r\n');
    expect(replica.log.join('\n')).toContain(
      "This replica is sending an error to its master: 'Command not allowed inside a transaction'",
    );
  });

  test('a full sync that completes while EXEC is suspended overwrites the writes of the transaction', () => {
    const conf = ['replica-read-only no', 'repl-diskless-load swapdb', 'repl-backlog-size 16kb', 'key-load-delay 500'];
    const { all, primary, replica } = copies(...conf);
    all.breakLinks();
    for (let i = 0; i < 3000; i++) primary.run('SET', `key:${i}`, 'x'.repeat(50));
    for (let i = 0; replica.node.replication.loading === null && i < 3000; i++) all.advance(1);
    expect(replica.node.replication.loading?.isAsync).toBe(true);
    const client = replica.connect();
    exec(client, 'SET own 1', `MIGRATE 127.0.0.1 ${replica.port} k 0 60000`, 'INCR n');
    all.advance(2000);
    expect(repliesOf(client)).toBe(`*3 +OK ${READING} :1`);
    expectSame(primary, replica);
  });
});

test('MIGRATE inside EXEC moves a key of a migrating slot, and the deletion is replicated', () => {
  const sim = sixNodes(3);
  const [source, target, replica] = [sim.node(2), sim.node(0), sim.node(5)];
  source.run('SET', 'foo', 'old');
  target.run('CLUSTER', 'SETSLOT', '12182', 'IMPORTING', source.text('CLUSTER', 'MYID'));
  source.run('CLUSTER', 'SETSLOT', '12182', 'MIGRATING', target.text('CLUSTER', 'MYID'));
  const client = source.connect();
  exec(client, 'SET foo new', `MIGRATE 127.0.0.1 ${target.port} foo 0 1000`, 'EXISTS foo');
  sim.advance(50);
  expect(repliesOf(client)).toBe('*3 +OK +OK :0');
  expect(client.cmd('GET foo')).toBe(`-ASK 12182 127.0.0.1:${target.port}\r\n`);
  target.run('ASKING');
  expect(target.run('GET', 'foo')).toBe('$3\r\nnew\r\n');
  expect(replica.run('DBSIZE')).toBe(':0\r\n');
  exec(client, 'GET foo', `MIGRATE 127.0.0.1 ${target.port} foo 0 1000`);
  expect(client.take()).toContain(`-EXECABORT`);
});

test('a manual cluster failover loses no write of a suspended EXEC', () => {
  const sim = sixNodes(3);
  const [primary, replica] = [sim.node(0), sim.node(3)];
  const client = primary.connect();
  client.cmd('SET {b}a here');
  exec(client, 'SET {b}b 1', 'MIGRATE 127.0.0.1 7000 {b}a 0 60000', 'INCR {b}b');
  sim.advance(100);
  expect(replica.run('CLUSTER', 'FAILOVER')).toBe('+OK\r\n');
  sim.advance(3000);
  expect(repliesOf(client)).toBe(`*3 +OK ${READING} :2`);
  expect(replica.run('GET', '{b}b')).toBe('$1\r\n2\r\n');
  expect(replica.run('ROLE')).toContain('master');
});
