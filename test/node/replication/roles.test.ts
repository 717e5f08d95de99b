/** Roles and role changes: promotion, FAILOVER, SHUTDOWN, and what each role accepts and reports. */
import { describe, expect, test } from 'vitest';
import { ERRORS } from '../../../src/base/errors.js';
import { expectSame, field, follow, primaryWithReplicas, standaloneNodes } from '../../support/replication.js';
import type { PeerNode, TestNetwork } from '../../support/test-network.js';
import { TestNode } from '../../support/test-node.js';

describe('after REPLICAOF NO ONE on a replica', () => {
  test('the old primary and the other replicas perform a partial resync with the new primary', () => {
    const { all, nodes } = primaryWithReplicas(3);
    const [old, fresh, other] = nodes as [PeerNode, PeerNode, PeerNode];
    const former = field(old, 'master_replid');
    const offset = Number(field(fresh, 'master_repl_offset'));
    fresh.run('REPLICAOF', 'NO', 'ONE');
    fresh.run('SET', 'new', 'age');
    follow(other, fresh);
    follow(old, fresh);
    all.advance(1200);
    expectSame(fresh, other);
    expectSame(fresh, old);
    expect(field(fresh, 'master_replid2')).toBe(former);
    expect(field(other, 'master_replid2')).toBe(former);
    expect(field(fresh, 'sync_full')).toBe('0');
    expect(field(fresh, 'sync_partial_ok')).toBe('2');
    const lines = fresh.log.slice(fresh.log.findIndex((line) => line.includes('Connection with master lost.')));
    expect(lines.slice(0, 5).map((line) => line.replace(/'id=.*/, '').replaceAll(/[0-9a-f]{40}/g, 'ID'))).toEqual([
      'warning: Connection with master lost.',
      'notice: Keeping the replication offset for the next connection.',
      'notice: Forgetting the position in the previous replication stream.',
      `warning: Replicas can resume history ID until offset ${offset + 1}. Later writes belong to ID`,
      'notice: MASTER MODE enabled (user request from ',
    ]);
    const lost = 'warning: Connection with replica 127.0.0.1:7001 lost.';
    expect(old.log).toContain(lost);
  });

  test('the old primary needs a full sync if it accepted writes after the promotion', () => {
    const { all, nodes } = primaryWithReplicas(2);
    const [old, fresh] = nodes as [PeerNode, PeerNode];
    fresh.run('REPLICAOF', 'NO', 'ONE');
    old.run('SET', 'lost', 'x');
    follow(old, fresh);
    all.advance(50);
    expect(old.run('GET', 'lost')).toBe('$-1\r\n');
    expect(field(fresh, 'sync_full')).toBe('1');
    expectSame(fresh, old);
  });

  test('a node that is primary for the second time selects its database in the stream again', () => {
    const { all, nodes } = primaryWithReplicas(2);
    const [first, second] = nodes as [PeerNode, PeerNode];
    first.run('SELECT', '3');
    first.run('SET', 'k', 'before');
    all.advance(10);
    for (const [primary, replica] of [
      [second, first],
      [first, second],
    ]) {
      primary.run('REPLICAOF', 'NO', 'ONE');
      follow(replica, primary);
      primary.run('SET', 'k', String(primary.port));
      all.advance(1200);
      expectSame(primary, replica);
    }
  });

  test('sub-replicas of the promoted replica need no full sync', () => {
    const all = standaloneNodes(3);
    const [top, middle, bottom] = all.nodes as [PeerNode, PeerNode, PeerNode];
    top.run('SET', 'k', 'v');
    follow(middle, top);
    all.advance(50);
    follow(bottom, middle);
    all.advance(50);
    middle.run('REPLICAOF', 'NO', 'ONE');
    middle.run('SET', 'k', 'w');
    all.advance(1200);
    expectSame(middle, bottom);
    expect(field(middle, 'sync_full')).toBe('1');
  });
});

describe('a replica', () => {
  test('rejects client writes with READONLY', () => {
    const { nodes } = primaryWithReplicas(2);
    expect(nodes[1]?.run('SET', 'k', 'x')).toBe("-READONLY You can't write against a read only replica.\r\n");
    nodes[1]?.run('MULTI');
    expect(nodes[1]?.run('SET', 'k', 'x')).toMatch(/^-READONLY/);
    expect(nodes[1]?.run('EXEC')).toBe('-EXECABORT Transaction discarded because of previous errors.\r\n');
    expect(nodes[1]?.run('GET', 'k')).toBe('$1\r\nv\r\n');
  });

  test('accepts client writes with replica-read-only no', () => {
    const { nodes } = primaryWithReplicas(2, 'replica-read-only no');
    expect(nodes[1]?.run('SET', 'mine', 'x')).toBe('+OK\r\n');
    expect(nodes[0]?.run('GET', 'mine')).toBe('$-1\r\n');
  });

  test('reports its primary and offset in ROLE and INFO', () => {
    const { all, nodes } = primaryWithReplicas(2);
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    all.advance(2000);
    const offset = field(primary, 'master_repl_offset');
    expect(replica.run('ROLE')).toBe(
      `*5\r\n$5\r\nslave\r\n$9\r\n127.0.0.1\r\n:7000\r\n$9\r\nconnected\r\n:${offset}\r\n`,
    );
    expect(primary.run('ROLE')).toBe(
      `*3\r\n$6\r\nmaster\r\n:${offset}\r\n*1\r\n*3\r\n$9\r\n127.0.0.1\r\n$4\r\n7001\r\n$${offset.length}\r\n${offset}\r\n`,
    );
    expect(field(primary, 'slave0')).toMatch(/^ip=127\.0\.0\.1,port=7001,state=online,offset=\d+,lag=[01]$/);
    expect(primary.text('CLIENT', 'LIST', 'TYPE', 'replica')).toMatch(/ flags=S /);
    expect(replica.text('CLIENT', 'LIST', 'TYPE', 'master')).toMatch(/ flags=M /);
  });

  test('shows its primary in CONFIG GET replicaof until it is promoted', () => {
    const { nodes } = primaryWithReplicas(2);
    const replica = nodes[1] as PeerNode;
    expect(replica.run('CONFIG', 'GET', 'replicaof')).toContain('127.0.0.1 7000');
    replica.run('REPLICAOF', 'NO', 'ONE');
    expect(replica.run('CONFIG', 'GET', 'replicaof')).toBe('*2\r\n$9\r\nreplicaof\r\n$0\r\n\r\n');
  });

  test('serves stale data while the link is down, unless replica-serve-stale-data is no', () => {
    const { all, nodes } = primaryWithReplicas(2);
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    primary.isUp = false;
    all.breakLinks();
    all.advance(100);
    expect(field(replica, 'master_link_status')).toBe('down');
    expect(replica.run('GET', 'k')).toBe('$1\r\nv\r\n');
    replica.run('CONFIG', 'SET', 'replica-serve-stale-data', 'no');
    expect(replica.run('GET', 'k')).toMatch(/^-MASTERDOWN Link with MASTER is down/);
    expect(replica.run('PING')).toMatch(/^-MASTERDOWN/);
    expect(replica.run('INFO', 'replication')).toMatch(/^\$/);
  });

  test('accepts or rejects a script according to the flags in its shebang line', () => {
    const { all, nodes } = primaryWithReplicas(2);
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    primary.isUp = false;
    all.breakLinks();
    all.advance(100);
    const declarations = ['', ' flags=no-writes', ' flags=no-writes,allow-stale', ' flags=allow-stale'];
    const answers = () => declarations.map((flags) => replica.run('EVAL', `#!lua${flags}\nreturn 1`, '0'));
    const [readOnly, down] = [ERRORS.READ_ONLY_REPLICA, ERRORS.MASTER_DOWN].map((text) => `-${text}\r\n`);
    expect(answers()).toEqual([readOnly, ':1\r\n', ':1\r\n', readOnly]);
    replica.run('CONFIG', 'SET', 'replica-serve-stale-data', 'no');
    expect(answers()).toEqual([readOnly, down, ':1\r\n', readOnly]);
  });

  test('measures master_link_down_since_seconds from CLIENT KILL, not from the later socket close event', () => {
    const { all, nodes } = primaryWithReplicas(2, 'enable-debug-command yes');
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    primary.run('CLIENT', 'PAUSE', '60000');
    replica.node.machine = {
      ...replica.node.machine,
      block: (ms) => {
        replica.host.nowMs += ms;
      },
    };
    replica.run('MULTI');
    replica.run('CLIENT', 'KILL', '127.0.0.1:7000');
    replica.run('DEBUG', 'SLEEP', '20');
    expect(replica.run('EXEC')).toBe('*2\r\n+OK\r\n+OK\r\n');
    all.advance(200);
    expect(field(replica, 'master_link_status')).toBe('down');
    expect(Number(field(replica, 'master_link_down_since_seconds'))).toBeGreaterThanOrEqual(20);
  });

  test('disconnects from a primary that is silent for repl-timeout', () => {
    const { all, nodes } = primaryWithReplicas(2, 'repl-timeout 3', 'repl-ping-replica-period 1');
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    all.advance(10_000);
    expect(field(replica, 'master_link_status')).toBe('up');
    primary.isUp = false;
    all.advance(6000);
    expect(replica.log.join('\n')).toContain('MASTER timeout: the link was silent for longer than repl-timeout.');
  });

  test('hides an expired key until the primary deletes it', () => {
    const { all, nodes } = primaryWithReplicas(2);
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    primary.run('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
    primary.run('SET', 'mortal', 'v', 'PX', '100');
    all.advance(200);
    expect(replica.run('GET', 'mortal')).toBe('$-1\r\n');
    expect(replica.run('DBSIZE')).toBe(':2\r\n');
    primary.run('GET', 'mortal');
    all.advance(10);
    expect(replica.run('DBSIZE')).toBe(':1\r\n');
  });
});

describe('masterauth', () => {
  function guarded(masterauth: string): { all: TestNetwork; primary: PeerNode; replica: PeerNode } {
    const all = standaloneNodes(2);
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    primary.run('CONFIG', 'SET', 'requirepass', 'secret');
    primary.run('AUTH', 'secret');
    replica.run('CONFIG', 'SET', 'masterauth', masterauth);
    follow(replica, primary);
    all.advance(1500);
    return { all, primary, replica };
  }

  test('a replica with the correct masterauth connects', () => {
    expect(field(guarded('secret').replica, 'master_link_status')).toBe('up');
  });

  test('a wrong password is reported in INFO', () => {
    const { all, replica } = guarded('wrong');
    expect(field(replica, 'master_link_error')).toMatch(/^WRONGPASS /);
    expect(replica.log.join('\n')).toContain('warning: Unable to AUTH to MASTER: -WRONGPASS');
    replica.run('CONFIG', 'SET', 'masterauth', 'secret');
    all.advance(2000);
    expect(field(replica, 'master_link_status')).toBe('up');
    expect(field(replica, 'master_link_error')).toBe('');
  });

  test('a missing masterauth is reported in INFO and the log', () => {
    const { replica } = guarded('');
    expect(field(replica, 'master_link_error')).toContain("'masterauth' is not set");
    expect(replica.log.join('\n')).toContain("'masterauth' is not set");
  });

  test.each(['', 'wrong'])('master_link_error stays set during retries with password "%s"', (password) => {
    const { all, replica } = guarded(password);
    const silent: number[] = [];
    for (let ms = 0; ms < 3000; ms++) {
      all.advance(1);
      if (field(replica, 'master_link_error') === '') silent.push(ms);
    }
    expect(silent).toEqual([]);
  });
});

describe('min-replicas-to-write', () => {
  test('rejects writes with NOREPLICAS before any replica has connected, including inside MULTI', () => {
    const server = standaloneNodes(1, 'min-replicas-to-write 1').nodes[0] as PeerNode;
    expect(server.run('SET', 'k', 'x')).toBe('-NOREPLICAS Not enough good replicas to write.\r\n');
    server.run('MULTI');
    expect(server.run('SET', 'k', 'x')).toMatch(/^-NOREPLICAS/);
    expect(server.run('EXEC')).toMatch(/^-EXECABORT/);
    expect(server.run('CONFIG', 'SET', 'min-replicas-to-write', '0')).toBe('+OK\r\n');
    expect(server.run('SET', 'k', 'x')).toBe('+OK\r\n');
  });

  test('rejects writes while too few replicas are within the maximum lag', () => {
    const { all, nodes } = primaryWithReplicas(2);
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    primary.run('CONFIG', 'SET', 'min-replicas-to-write', '1');
    primary.run('CONFIG', 'SET', 'min-replicas-max-lag', '2');
    all.advance(1100);
    expect(primary.run('SET', 'k', 'x')).toBe('+OK\r\n');
    expect(field(primary, 'min_slaves_good_slaves')).toBe('1');
    replica.isUp = false;
    all.advance(4000);
    expect(primary.run('SET', 'k', 'x')).toBe('-NOREPLICAS Not enough good replicas to write.\r\n');
    expect(primary.run('GET', 'k')).toBe('$1\r\nx\r\n');
  });
});

test('INFO lists an IPv6 replica without brackets, so that Sentinel can connect to it', () => {
  const server = new TestNode('protected-mode no');
  server.connect('[fd00::2]:50000').run('PSYNC', '?', '-1');
  expect(server.connect().run('INFO', 'replication')).toContain('slave0:ip=fd00::2,');
});

describe('FAILOVER', () => {
  test('swaps roles with the target without a full sync', () => {
    const { all, nodes } = primaryWithReplicas(3);
    const [old, fresh, other] = nodes as [PeerNode, PeerNode, PeerNode];
    all.advance(1100);
    expect(old.run('FAILOVER', 'TO', '127.0.0.1', '7001')).toBe('+OK\r\n');
    old.connect().run('SET', 'late', 'x');
    all.advance(1500);
    expect(field(old, 'role')).toBe('slave');
    expect(field(fresh, 'role')).toBe('master');
    expect(field(old, 'master_failover_state')).toBe('no-failover');
    expect(fresh.run('GET', 'late')).toBe('$-1\r\n');
    expectSame(fresh, old);
    expect(field(fresh, 'sync_full')).toBe('0');
    expect(field(other, 'role')).toBe('slave');
  });

  test.each<[string, string[], string]>([
    ['an unknown target', ['TO', '127.0.0.1', '9'], 'FAILOVER target HOST and PORT is not a replica.'],
    ['FORCE without a target', ['FORCE'], 'FAILOVER with force option requires both a timeout and target HOST and IP.'],
    ['a timeout of 0', ['TIMEOUT', '0'], 'FAILOVER timeout must be greater than 0'],
    ['ABORT with no failover in progress', ['ABORT'], 'No failover in progress.'],
    ['an unknown option', ['NOW'], 'syntax error'],
  ])('replies with an error to invalid arguments: %s', (_, args, text) => {
    expect(primaryWithReplicas(2).nodes[0]?.run('FAILOVER', ...args)).toBe(`-ERR ${text}\r\n`);
  });

  test('never hands over to a tool that reads the stream without announcing a port', () => {
    const all = standaloneNodes(2);
    const [old, replica] = all.nodes as [PeerNode, PeerNode];
    const tool = old.connect();
    tool.run('PSYNC', '?', '-1');
    all.advance(200);
    expect(old.run('FAILOVER')).toBe('-ERR FAILOVER requires connected replicas.\r\n');
    follow(replica, old);
    all.advance(1100);
    tool.run('REPLCONF', 'ACK', field(old, 'master_repl_offset'));
    expect(old.run('FAILOVER')).toBe('+OK\r\n');
    all.advance(1500);
    expect([field(old, 'master_port'), field(replica, 'role')]).toEqual([String(replica.port), 'master']);
  });

  test.each([
    ['127.0.0.1', '7001'],
    ['127.0.0.2', '7002'],
  ])('waits for the target even if another replica at %s:%s is caught up', (ip, port) => {
    const all = standaloneNodes(3);
    const [old, other, target] = all.nodes as [PeerNode, PeerNode, PeerNode];
    other.run('CONFIG', 'SET', 'replica-announce-ip', ip, 'replica-announce-port', port);
    for (const replica of [other, target]) follow(replica, old);
    all.advance(1100);
    target.isUp = false;
    old.run('SET', 'k', 'x');
    expect(old.run('FAILOVER', 'TO', '127.0.0.1', '7002')).toBe('+OK\r\n');
    all.advance(1500);
    expect([field(old, 'master_failover_state'), field(other, 'role')]).toEqual(['waiting-for-sync', 'slave']);
    target.isUp = true;
    all.advance(2500);
    expect([field(other, 'role'), field(target, 'role')]).toEqual(['slave', 'master']);
  });

  test('is aborted if the target refuses PSYNC', () => {
    const { all, nodes } = primaryWithReplicas(2);
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    replica.run('ACL', 'SETUSER', 'default', '-psync');
    expect(primary.run('FAILOVER')).toBe('+OK\r\n');
    all.advance(2500);
    expect(primary.log.join('\n')).toContain('aborted: Failover target rejected psync request');
    expect(primary.run('SET', 'k', 'y')).toBe('+OK\r\n');
  });

  test('is aborted if the target does not catch up before the timeout', () => {
    const { all, nodes } = primaryWithReplicas(2);
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    all.advance(1100);
    replica.isUp = false;
    primary.run('SET', 'k', 'x');
    primary.run('FAILOVER', 'TO', '127.0.0.1', '7001', 'TIMEOUT', '300');
    expect(field(primary, 'master_failover_state')).toBe('waiting-for-sync');
    all.advance(1000);
    expect(field(primary, 'master_failover_state')).toBe('no-failover');
    expect(primary.log.join('\n')).toContain('aborted: Replica never caught up before timeout');
    expect(primary.run('SET', 'k', 'y')).toBe('+OK\r\n');
  });
});

describe('SHUTDOWN', () => {
  function ending(): { all: TestNetwork; primary: PeerNode; replica: PeerNode; ends: number[] } {
    const { all, nodes } = primaryWithReplicas(2);
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    const ends: number[] = [];
    primary.node.machine = { block: () => {}, crash: () => {}, cleanUp: () => {}, exit: (code) => ends.push(code) };
    replica.isUp = false;
    primary.run('SET', 'k', 'x');
    expect(primary.connect().run('SHUTDOWN')).toBe('');
    all.advance(500);
    expect(ends).toEqual([]);
    return { all, primary, replica, ends };
  }

  test('waits for lagging replicas', () => {
    const { all, primary, replica, ends } = ending();
    expect(Number(field(primary, 'shutdown_in_milliseconds'))).toBeGreaterThan(9000);
    replica.isUp = true;
    all.advance(1500); // the first ACK does not cover the GETACK command, so wait for the next
    expect(ends[0]).toBe(0);
    expect(primary.log.join('\n')).toContain('1 of 1 replicas are in sync when shutting down.');
  });

  test('stops waiting after shutdown-timeout', () => {
    const { all, primary, ends } = ending();
    all.advance(11_000);
    expect(ends[0]).toBe(0);
    const log = primary.log.join('\n');
    expect(log).toMatch(/Lagging replica 127\.0\.0\.1:7001 misses \d+ bytes of the stream, lag=\d+, state=online\./);
    expect(log).toContain('0 of 1 replicas are in sync when shutting down.');
  });

  test('SHUTDOWN ABORT cancels the wait for replicas and resumes writes', () => {
    const { primary, ends } = ending();
    expect(primary.run('SHUTDOWN', 'ABORT')).toBe('+OK\r\n');
    expect(primary.run('SET', 'k', 'y')).toBe('+OK\r\n');
    expect(ends).toEqual([]);
  });
});

describe('a lagging replica', () => {
  /** Blocks the replica's socket and writes `bytes` bytes on the primary. */
  function lagging(limit: string, bytes: number): { all: TestNetwork; primary: PeerNode } {
    const { all, nodes } = primaryWithReplicas(2);
    const [primary, replica] = nodes as [PeerNode, PeerNode];
    primary.run('CONFIG', 'SET', 'client-output-buffer-limit', limit);
    for (const { link, replicaState } of primary.node.clients.all.values())
      if (replicaState !== null) Object.assign(link, { queuedBytes: () => 2 ** 21 });
    replica.isUp = false;
    for (let sent = 0; sent < bytes; sent += 100_000) primary.run('SET', 'big', 'x'.repeat(100_000));
    all.advance(10);
    return { all, primary };
  }

  test('is disconnected when it exceeds its output buffer limit', () => {
    const { primary } = lagging('replica 3mb 0 0', 4_000_000);
    expect(field(primary, 'connected_slaves')).toBe('0');
    expect(primary.log.join('\n')).toContain('scheduled to be closed ASAP for overcoming of output buffer limits.');
  });

  test('stays connected while its lag is within repl-backlog-size', () => {
    const { primary } = lagging('replica 100kb 0 0', 0);
    primary.run('CONFIG', 'SET', 'repl-backlog-size', '10mb');
    for (let i = 0; i < 20; i++) primary.run('SET', 'big', 'x'.repeat(100_000));
    expect(field(primary, 'connected_slaves')).toBe('1');
  });

  test('uses memory only in the shared backlog, not in a separate output buffer', () => {
    const { primary } = lagging('replica 0 0 0', 4_000_000);
    expect(Number(field(primary, 'repl_backlog_histlen'))).toBeGreaterThan(4_000_000);
    expect(Number(field(primary, 'mem_total_replication_buffers'))).toBeLessThan(5_500_000);
  });

  test('does not add its queued socket bytes to used_memory, because the backlog already counts them', () => {
    const { primary } = lagging('replica 0 0 0', 0);
    const buffers = Number(field(primary, 'mem_total_replication_buffers'));
    expect(Number(field(primary, 'used_memory')) - buffers).toBeLessThan(2 ** 21);
  });
});
