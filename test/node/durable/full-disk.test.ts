import { expect, test, vi } from 'vitest';
import { FileError } from '../../../src/base/host.js';
import { DiskFiles } from '../../../src/sim/simulation/disk.js';
import { ALWAYS, durableCluster, info, text } from './cluster.js';

const NO_SPACE = 'No space left on device';
const ONE = '$1\r\n1\r\n';

/** One shard of three nodes that has acknowledged `SET b 1`. */
function shard(...lines: string[]) {
  const cluster = durableCluster([...ALWAYS, ...lines], { primaries: 1, replicasEach: 2 });
  const logs = ['', '', ''];
  cluster.sim.watchers.push({ logged: ({ index }, _level, line) => (logs[index] += `${line}\n`) });
  expect(cluster.call(cluster.primary, 'SET', 'b', '1')).toBe('+OK\r\n');
  return { ...cluster, logs };
}

/** Fails the matching disk operations until the process ends. */
function fail(machine, steps: RegExp) {
  return vi.spyOn(machine.instance, 'ioStep').mockImplementation((what, path) => {
    if (steps.test(`${what} ${path}`)) throw new FileError('ENOSPC', NO_SPACE);
  });
}

test.each([
  ['the primary', [0], ''],
  ['a replica', [1], '+OK\r\n'],
  ['a majority', [1, 2], ''],
])('a full disk on %s is logged, and loses no acknowledged write', (_, indexes, reply) => {
  const { sim, machines, primary, send, call, until, logs } = shard();
  for (const i of indexes) machines[i].disk.freeBytes = 10;
  const write = send(primary, ['SET', 'c', '1']);
  sim.pass(1500);
  expect(write.read()).toBe(reply);
  for (const i of indexes) {
    expect(logs[i]).toMatch(/The AOF took only|No space left/);
    machines[i].disk.freeBytes = null;
  }
  for (const machine of machines) machine.losePower();
  for (const machine of machines) machine.boot();
  until(() => machines.some((machine) => call(machine, 'GET', reply === '' ? 'b' : 'c') === ONE));
});

test('a node takes a new copy ID if it cannot remove the bytes of a failed fsync', () => {
  const { primary, send } = shard();
  const { copy } = primary.node.durable.state;
  fail(primary, /^(sync|truncate) .*incr/);
  send(primary, ['SET', 'b', '2']);
  primary.boot();
  expect([copy, null]).not.toContain(primary.node.durable.state.copy);
});

test('a replica that ignores disk errors does not stay in sync without fsyncs', () => {
  const { primary, replica, call, logs } = shard('replica-ignore-disk-write-errors yes');
  fail(replica, /^sync .*appendonly/);
  expect(text(replica, 'BGREWRITEAOF')).toMatch(/^-ERR/);
  expect(call(primary, 'SET', 'b', '2')).toBe('+OK\r\n');
  expect(info(primary, 'in_sync_replicas')).toBe('1');
  expect(logs[1]).toContain(`${NO_SPACE}. Exiting`);
});

test('a node that cannot log a shard record exits and leaves nodes.conf intact', () => {
  const { sim, machines, replica, until, healed, logs } = shard();
  sim.pass(500);
  fail(replica, /^(append|overwrite) .*nodes.conf/);
  const bugReport = vi.spyOn(replica.node, 'fatal');
  machines[2].command('CLUSTER', 'FAILOVER');
  const before = replica.disk.inode('nodes.conf').bytes;
  until(() => !replica.isRunning);
  expect(logs[1]).toContain(`can't update cluster config file: ${NO_SPACE}`);
  expect(bugReport).not.toHaveBeenCalled();
  expect(replica.disk.inode('nodes.conf').bytes).toEqual(before);
  replica.boot();
  healed();
});

test.each([['appendonly no'], ['appendfsync everysec']])(
  'with %s, a node waits for space in its log instead of an overwrite that could tear nodes.conf',
  (line) => {
    const { sim, machines, replica, call, until } = shard(line);
    const files = () => machines.map(({ disk }) => Buffer.from(disk.inode('nodes.conf').bytes).toString());
    sim.pass(1500);
    const before = files();
    for (const { disk } of machines) disk.freeBytes = 0;
    replica.command('CLUSTER', 'FAILOVER', 'FORCE');
    sim.pass(3000);
    expect(files()).toEqual(before);
    expect(machines.map(({ isRunning }) => isRunning)).toEqual([true, true, true]);
    for (const { disk } of machines) disk.freeBytes = null;
    until(() => machines.some((machine) => call(machine, 'GET', 'b') === ONE));
  },
);

test('a node without an AOF overwrites nodes.conf if it would otherwise exit and lose its data', () => {
  const { primary, call } = durableCluster(['appendonly no'], { primaries: 1, replicasEach: 0 });
  expect(call(primary, 'SET', 'b', '1')).toBe('+OK\r\n');
  primary.disk.freeBytes = 0;
  expect(call(primary, 'CLUSTER', 'DELSLOTS', '0')).toBe('+OK\r\n');
  expect(Buffer.from(primary.disk.inode('nodes.conf').bytes).toString()).toContain('connected 1-16383');
  expect(call(primary, 'CLUSTER', 'ADDSLOTS', '0')).toBe('+OK\r\n');
  expect(call(primary, 'GET', 'b')).toBe(ONE);
});

test.each([['appendonly no'], ['appendfsync everysec']])(
  'with %s, nodes that cannot save a vote keep their data and withhold the vote until there is space',
  (line) => {
    const { sim, machines, primary, replica, call, until, logs } = shard(line);
    sim.pass(1500);
    const faults = [primary, machines[2]].map((machine) => fail(machine, /^(append|overwrite|write) .*nodes.conf/));
    replica.command('CLUSTER', 'FAILOVER', 'FORCE');
    sim.pass(5000);
    expect(machines.map(({ isRunning }) => isRunning)).toEqual([true, true, true]);
    expect(logs[0]).toContain(`Cannot save the cluster state: ${NO_SPACE}`);
    expect(logs[2]).toContain('Voted for');
    expect(logs[1]).not.toContain('Election won');
    for (const fault of faults) fault.mockRestore();
    until(() => machines.some((machine) => call(machine, 'GET', 'b') === ONE));
    until(() => info(primary, 'in_sync_replicas') === '2');
  },
);

test('a node that cannot sync its AOF directory at startup exits and keeps its copy ID', () => {
  const { replica, logs, healed } = shard();
  const { copy } = replica.node.durable.state;
  replica.kill('killed');
  const sync = vi.spyOn(DiskFiles.prototype, 'syncDirectory').mockImplementation((path) => {
    if (path === 'appendonlydir') throw new FileError('ENOSPC', NO_SPACE);
  });
  replica.boot();
  sync.mockRestore();
  expect(replica.isRunning).toBe(false);
  expect(logs[1]).toContain(`Cannot sync the directory of appendonlydir/appendonly.aof.copy-id: ${NO_SPACE}`);
  replica.boot();
  healed();
  expect(replica.node.durable.state.copy).toBe(copy);
});

test('a replica that cannot store a full sync backs off', () => {
  const { sim, replica, logs } = shard();
  replica.kill('killed');
  replica.boot();
  fail(replica, /^(write|append).*temp-.*rdb/);
  logs[1] = '';
  sim.pass(10_000);
  expect(logs[1]).toContain('Next full sync in 2 s');
  expect(logs[1].match(/Full resync from/g).length).toBeLessThan(10);
});

/** A shard whose replica has had a full sync, and cannot write the AOF base file that must follow it. */
function shardWithFailingRewrite() {
  const cluster = shard('repl-diskless-load swapdb', 'enable-debug-command yes');
  const { primary, replica, until, logs } = cluster;
  const rewrites = () => logs[1].match(/The AOF rewrite failed/g)?.length ?? 0;
  replica.kill('killed');
  until(() => info(primary, 'in_sync_replicas') === '1');
  replica.boot();
  const fault = fail(replica, /^(write|append).*temp-rewriteaof/);
  until(() => rewrites() > 0);
  return { ...cluster, fault, rewrites };
}

test('a replica whose AOF rewrite fails after a full sync is in sync soon after there is space', () => {
  const { sim, primary, until, fault } = shardWithFailingRewrite();
  sim.pass(2000);
  expect(info(primary, 'in_sync_replicas')).toBe('1');
  fault.mockRestore();
  until(() => info(primary, 'in_sync_replicas') === '2', 3000);
});

test('a replica retries the AOF rewrite after a full sync with back-off, at least once a minute', () => {
  const { sim, primary, until, fault, rewrites } = shardWithFailingRewrite();
  sim.pass(190_000);
  expect(rewrites()).toBeLessThan(12);
  fault.mockRestore();
  until(() => info(primary, 'in_sync_replicas') === '2', 61_000);
});

test('a new full sync does not inherit the delay of earlier failed AOF rewrites', () => {
  const { sim, primary, replica, until, fault, rewrites } = shardWithFailingRewrite();
  sim.pass(20_000);
  const before = rewrites();
  expect(text(primary, 'DEBUG', 'CHANGE-REPL-ID')).toBe('+OK\r\n');
  replica.command('CLIENT', 'KILL', 'TYPE', 'master');
  until(() => rewrites() > before, 3000);
  fault.mockRestore();
  until(() => info(primary, 'in_sync_replicas') === '2', 3000);
});
