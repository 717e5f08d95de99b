/** A cluster node serves the bus while it loads its files, but must not act on the keys that it has loaded so far. */
import { describe, expect, test } from 'vitest';
import type { Machine } from '../../src/sim/simulation/machine.js';
import { run, smallCluster } from './small-cluster.js';

/** One millisecond per key or command, and small steps. */
const SLOW_LOAD = ['key-load-delay 1000', 'loading-process-events-interval-bytes 1024'];
const AOF = ['appendonly yes', 'appendfsync always'];

const repeat = (machine: Machine, count: number, line: (i: number) => string) =>
  machine.commands(...Array.from({ length: count }, (_, i) => line(i).split(' ')));
const isLoading = ({ node }: Machine) => node?.loading.progress != null;

describe('the source of an import', () => {
  // The source also delays the handoff, so the final key counts alone do not show an export that started too early.
  const exportsOf = ({ node }: Machine) => node!.clusterApi!.migrations.records();

  test('exports a slot only after it has loaded all keys', () => {
    const { machines, until } = smallCluster(0, 'compat redis-8', ...SLOW_LOAD);
    const [source, target] = machines;
    repeat(source, 4000, (i) => `SET {b}${i} v`);
    expect(run(source, 'SAVE')).toBe('+OK');
    source.kill('a fault');
    run(target, 'CLUSTER MIGRATION IMPORT 3300 3300');
    source.boot();
    until(() => exportsOf(source).length > 0);
    expect(isLoading(source)).toBe(false);
    until(() => run(target, 'CLUSTER MIGRATION STATUS ALL').includes('state completed') && !isLoading(source));
    expect([source.node!.engine.size, target.node!.engine.size]).toEqual([0, 4000]);
  });

  test('does not export a slot right after a restart without its data, which its replica still has', () => {
    const { sim, machines, until } = smallCluster(1, 'compat redis-8');
    const [source, target] = machines;
    repeat(source, 100, (i) => `SET {b}${i} v`);
    sim.pass(100);
    source.kill('a fault');
    source.boot();
    until(() => source.node!.membership!.cluster.view.secret === target.node!.membership!.cluster.view.secret);
    run(target, 'CLUSTER MIGRATION IMPORT 3300 3300');
    until(() => run(target, 'CLUSTER MIGRATION STATUS ALL').includes('state completed'));
    expect(target.node!.engine.size).toBe(100);
    expect(exportsOf(source)).toEqual([]);
  });
});

describe.each(['redis-7.0', 'valkey-9', 'redis-8'])('%s: a slot that is lost during the load', (profile) => {
  /** Restarts the first primary after the second has taken slot 3300. */
  function loseSlot({ machines: [first, second], until }: ReturnType<typeof smallCluster>): void {
    first.kill('a fault');
    second.commands(['CLUSTER', 'DELSLOTS', '3300'], ['CLUSTER', 'ADDSLOTS', '3300']);
    first.boot();
    until(() => !first.isRunning || !first.node!.clusterApi!.slots.isMine(3300));
    expect(first.isRunning && isLoading(first)).toBe(true);
    until(() => !isLoading(first));
    expect(first.isRunning).toBe(true);
  }

  test('is deleted after the replay of the AOF, and from the AOF', () => {
    const cluster = smallCluster(0, `compat ${profile}`, ...SLOW_LOAD, ...AOF, 'loadmodule rejson.so');
    const [first] = cluster.machines;
    run(first, 'SET {f}kept v');
    expect(run(first, 'JSON.SET {b}k $ []')).toBe('+OK');
    repeat(first, 3000, (i) => `JSON.ARRAPPEND {b}k $ ${i}`);
    loseSlot(cluster);
    expect(run(first, 'KEYS *')).toBe('*1 {f}kept');
    cluster.sim.pass(100);
    first.kill('a fault');
    first.boot();
    cluster.until(() => first.node!.loading.progress === null);
    expect(run(first, 'KEYS *')).toBe('*1 {f}kept');
    expect(first.node!.membership!.cluster.moves.isEmpty).toBe(true);
  });

  test('is deleted after the load of the RDB file, and from the replica', () => {
    const cluster = smallCluster(1, `compat ${profile}`, ...SLOW_LOAD);
    const [first, , , replica] = cluster.machines;
    run(first, 'SET {f}kept v');
    repeat(first, 3000, (i) => `SET {b}${i} v`);
    run(first, 'SAVE');
    cluster.until(() => replica.node!.engine.size === 3001);
    loseSlot(cluster);
    cluster.until(() => replica.node!.replication.isConnected);
    cluster.sim.pass(100);
    expect([first, replica].map((machine) => run(machine, 'DBSIZE'))).toEqual([':1', ':1']);
  });
});

test('CLUSTER EXPLAIN answers while the node loads its files', () => {
  const [first] = smallCluster(0, ...SLOW_LOAD).machines;
  repeat(first, 3000, (i) => `SET {b}${i} v`);
  run(first, 'SAVE');
  first.kill('a fault');
  first.boot();
  first.sim.pass(100);
  for (const subject of ['', ' 3300']) expect(run(first, `CLUSTER EXPLAIN${subject}`)).not.toMatch(/^-/);
  expect(isLoading(first)).toBe(true);
});

test('a primary that is demoted during its load gets the keys back that it has dropped as expired', () => {
  const { sim, machines, until } = smallCluster(1, ...SLOW_LOAD);
  const [first, , , replica] = machines;
  // Keys are saved in the order of their slots, so the volatile key is loaded after the demotion.
  repeat(first, 3000, (i) => `SET {f}${i} v`);
  run(first, 'SET {b}session v EX 20');
  run(first, 'SAVE');
  sim.pass(100);
  first.kill('a fault');
  until(() => run(replica, 'PERSIST {b}session') === ':1');
  sim.pass(20_000);
  first.boot();
  until(() => first.node!.isReplica);
  expect(isLoading(first)).toBe(true);
  until(() => first.node!.replication.isConnected);
  sim.pass(100);
  expect(run(first, 'DBSIZE')).toBe(':3001');
});

describe('a replica that is loading the snapshot of its primary is promoted only with all keys', () => {
  function duringSync(...conf: string[]) {
    const { sim, machines, until } = smallCluster(1, ...SLOW_LOAD, ...conf);
    const [primary, , , replica] = machines;
    replica.kill('a fault');
    repeat(primary, 3000, (i) => `SET {b}${i} v`);
    sim.pass(100);
    replica.boot();
    const keysAsPrimary = (): number => {
      until(() => !replica.node!.isReplica);
      return replica.node!.engine.size;
    };
    return { primary, replica, until, keysAsPrimary, isSyncing: () => replica.node!.replication.loading !== null };
  }

  test.each([0, 10])('if the primary fails, with cluster-replica-validity-factor %i', (factor) => {
    const { primary, until, isSyncing, keysAsPrimary } = duringSync(`cluster-replica-validity-factor ${factor}`);
    until(isSyncing);
    primary.kill('a fault');
    expect(keysAsPrimary()).toBe(3000);
  });

  test('and says in its log and in CLUSTER EXPLAIN why the election waits', () => {
    const { primary, replica, until, isSyncing } = duringSync('key-load-delay 10000');
    const lines: string[] = [];
    replica.sim.watchers.push({ logged: (machine, _level, text) => void (machine === replica && lines.push(text)) });
    until(isSyncing);
    primary.kill('a fault');
    until(() => lines.some((line) => line.startsWith('Currently unable')));
    expect(lines.at(-1)).toBe(
      'Currently unable to failover: Waiting for the snapshot from the primary to finish loading.',
    );
    expect(run(replica, 'CLUSTER EXPLAIN')).toContain('reason loading-snapshot');
  });

  test('if the votes for CLUSTER FAILOVER FORCE arrive during the load', () => {
    const { replica, until, keysAsPrimary } = duringSync('cluster-node-timeout 5000');
    const { sim } = replica;
    sim.watchers.push({
      logged(machine, _level, text) {
        if (machine === replica && text.startsWith('Full resync from'))
          replica.submit(['CLUSTER', 'FAILOVER', 'FORCE']);
      },
    });
    for (const { name } of sim.machines) if (name !== '7001') sim.network.delay(name, replica.name, 300);
    until(() => replica.node!.membership!.cluster.view.election !== null);
    expect(keysAsPrimary()).toBe(3000);
  });
});

test('a replica whose swapdb transfer hangs is elected with its old keys', () => {
  const { sim, machines, until } = smallCluster(1, 'repl-diskless-load swapdb', 'repl-timeout 60');
  const [primary, , , replica] = machines;
  repeat(primary, 300, (i) => `SET {b}${i} ${String(Math.sin(i)).repeat(50)}`);
  sim.pass(100);
  run(primary, 'CONFIG SET rdb-key-save-delay 10000 rdbcompression no');
  primary.node!.replication.history.renew();
  run(primary, 'CLIENT KILL TYPE replica');
  until(() => replica.node!.replication.loading !== null);
  primary.pause(100_000);
  until(() => !replica.node!.isReplica);
  expect(replica.node!.engine.size).toBe(300);
});
