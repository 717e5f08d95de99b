/** With one replica, "some replica" and "every replica" are the same. Here one of two misses the last write. */
import { describe, expect, test } from 'vitest';
import { field, primaryWithReplicas } from '../../support/replication.js';

describe.each([1, 2])('while replica %i of two lags', (number) => {
  function shard(...conf) {
    const { all, nodes } = primaryWithReplicas(3, ...conf);
    const [primary, lagging, current] = [nodes[0], nodes[number], nodes[3 - number]];
    const exits = [];
    primary.node.machine = { block: () => {}, crash: () => {}, cleanUp: () => {}, exit: (code) => exits.push(code) };
    all.advance(1500);
    lagging.isUp = false;
    expect(primary.run('SET', 'k', 'last')).toBe('+OK\r\n');
    all.advance(3000);
    return { all, primary, lagging, current, exits };
  }

  test('SHUTDOWN pauses writes, and waits for both', () => {
    const { all, primary, lagging, exits } = shard();
    primary.connect().run('SHUTDOWN');
    all.advance(2000);
    expect([exits, primary.run('SET', 'k', 'lost')]).toEqual([[], '']);
    lagging.isUp = true;
    all.advance(1500);
    expect([exits[0], lagging.text('GET', 'k')]).toEqual([0, 'last']);
  });

  test.each([
    ['SHUTDOWN NOW', 10],
    ['SHUTDOWN', 0],
  ])('%s with shutdown-timeout %i exits at once, and names that replica', (command, seconds) => {
    const { primary, lagging, exits } = shard(`shutdown-timeout ${seconds}`);
    primary.run(...command.split(' '));
    expect(exits).toEqual([0]);
    expect(primary.log.join('\n')).toMatch(new RegExp(`Lagging replica \\S+:${lagging.port} .*\\n.*1 of 2 replicas`));
  });

  test.each([
    ['WAIT', ':1\r\n', ':2\r\n'],
    ['WAITAOF 0', '*2\r\n:1\r\n:1\r\n', '*2\r\n:1\r\n:2\r\n'],
  ])('%s counts it only after it has caught up', (command, one, both) => {
    const { all, primary, lagging } = shard('compat valkey-9', 'appendonly yes', 'appendfsync always');
    expect(primary.run(...command.split(' '), '1', '0')).toBe(one);
    primary.run(...command.split(' '), '2', '0');
    all.advance(1500);
    expect(primary.take()).toBe('');
    lagging.isUp = true;
    all.advance(1500);
    expect(primary.take()).toBe(both);
  });

  test.each([
    ['1', '2', '+OK'],
    ['2', '2', '-NOREPLICAS'],
    ['2', '10', '+OK'],
    ['2', '0', '+OK'],
  ])('min-replicas-to-write %s and min-replicas-max-lag %s give %s', (count, lag, reply) => {
    const { primary } = shard();
    primary.run('CONFIG', 'SET', 'min-replicas-to-write', count, 'min-replicas-max-lag', lag);
    expect(primary.run('SET', 'k', 'v')).toContain(reply);
  });

  test('FAILOVER chooses the other one', () => {
    const { all, primary, current } = shard();
    primary.run('FAILOVER');
    all.advance(500);
    expect([field(primary, 'master_port'), field(current, 'role')]).toEqual([String(current.port), 'master']);
  });

  test('FAILOVER FORCE to it waits for the timeout, and ABORT makes the node a primary again', () => {
    const { all, primary, lagging } = shard();
    const failover = (words) => primary.run('FAILOVER', ...words.split(' '));
    const target = `TO 127.0.0.1 ${lagging.port}`;
    for (const words of [`${target} FORCE`, 'TIMEOUT 1000 FORCE', `TO 127.0.0.2 ${lagging.port}`])
      expect(failover(words)).toMatch(/^-ERR/);
    expect(failover(`${target} TIMEOUT 1000 FORCE`)).toBe('+OK\r\n');
    expect(failover(target)).toContain('already in progress');
    for (const role of ['master', 'slave']) {
      all.advance(600);
      expect(field(primary, 'role')).toBe(role);
    }
    failover('ABORT');
    expect(field(primary, 'role')).toBe('master');
  });

  test('repl-timeout disconnects only that one, and the other still gets writes', () => {
    const { all, primary, current } = shard('repl-timeout 5', 'repl-ping-replica-period 1');
    expect(field(primary, 'connected_slaves')).toBe('2');
    all.advance(4000);
    primary.run('SET', 'k', 'later');
    all.advance(5);
    expect([field(primary, 'connected_slaves'), field(primary, 'sync_partial_ok')]).toEqual(['1', '0']);
    expect(current.text('GET', 'k')).toBe('later');
  });

  test("a replica's link cannot write keys, also after another replica has left", () => {
    const { all, primary } = shard();
    const third = primary.connect();
    third.run('SYNC');
    primary.node.drop([...primary.node.replication.replicas.clients][number - 1]);
    all.advance(5);
    third.run('SET', 'k', 'from a replica');
    expect(primary.text('GET', 'k')).toBe('last');
  });

  test('the backlog keeps what it still needs', () => {
    const { all, primary, lagging } = shard('repl-backlog-size 16kb');
    const { link } = [...primary.node.replication.replicas.clients][number - 1];
    link.queuedBytes = () => 2 ** 20;
    for (let i = 0; i < 30; i++) primary.run('APPEND', 'large', String(i % 10).repeat(100_000));
    all.advance(5);
    link.queuedBytes = () => 0;
    lagging.isUp = true;
    all.advance(50);
    expect([lagging.run('DEBUG', 'DIGEST'), field(primary, 'sync_full')]).toEqual([
      primary.run('DEBUG', 'DIGEST'),
      '2',
    ]);
  });
});
