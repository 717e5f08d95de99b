/** A replica that missed the deletion of the last key must tell it from a primary that has lost its data. */
import { expect, test } from 'vitest';
import { addMachines, formCluster } from '../../../src/sim/simulation/formation.js';
import { Simulation } from '../../../src/sim/simulation/simulation.js';

const AOF = ['appendonly yes', 'appendfsync always'];

/** One shard that has the key `b`. It cannot elect, so a replica that refuses the sync stays as it is. */
function shard(lines: string[]) {
  const sim = new Simulation(1);
  const conf = ['cluster-node-timeout 2000', 'repl-diskless-sync-delay 0', ...lines];
  const shape = { primaries: 1, replicasEach: 1, firstPort: 7000, conf };
  const machines = addMachines(sim, shape);
  expect(formCluster(sim, machines, shape)).toBe(true);
  const [primary, replica] = machines;
  primary.command('SET', 'b', '1');
  expect(sim.passUntil(() => replica.node.engine.size === 1, 5000)).toBe(true);
  sim.pass(1500);
  const outcome = (): string => {
    const isDecided = () =>
      replica.node.replication.isConnected || replica.node.membership.cluster.view.rescue !== null;
    expect(sim.passUntil(isDecided, 10_000)).toBe(true);
    return replica.node.engine.size === 0 ? 'synced' : 'refused';
  };
  return { sim, primary, replica, outcome };
}

function restart(machine): void {
  machine.kill('test');
  machine.boot();
}

test.each<[string, string[], (cluster: ReturnType<typeof shard>) => void]>([
  ['keeps running', AOF, () => {}],
  ['keeps running, with a diskless load', [...AOF, 'repl-diskless-load swapdb'], () => {}],
  ['restarts from its AOF', AOF, ({ primary }) => restart(primary)],
  [
    'restarts from a rewritten AOF',
    AOF,
    ({ sim, primary }) => {
      primary.command('BGREWRITEAOF');
      sim.pass(500);
      restart(primary);
    },
  ],
  ['frees its backlog', ['repl-backlog-ttl 1'], ({ sim }) => sim.pass(4000)],
  [
    'restarts from its dump file',
    [],
    ({ primary }) => {
      primary.command('SAVE');
      restart(primary);
    },
  ],
])('a restarted replica syncs with a primary that deletes its last key and %s', (_, conf, then) => {
  const cluster = shard(conf);
  const { primary, replica, outcome } = cluster;
  replica.command('SAVE');
  replica.kill('test');
  primary.command('DEL', 'b');
  then(cluster);
  replica.boot();
  expect(outcome()).toBe('synced');
});

test('a restarted replica refuses a primary that has lost its AOF, also after another restart', () => {
  const { sim, primary, replica, outcome } = shard(AOF);
  for (const machine of [primary, replica]) machine.kill('test');
  for (const path of primary.disk.paths()) if (path.includes('appendonly')) primary.disk.remove(path);
  primary.boot();
  sim.pass(500);
  restart(primary);
  replica.boot();
  expect(outcome()).toBe('refused');
});

test('a replica refuses a primary that restarts from a dump file that is older than its keys', () => {
  const { sim, primary, replica, outcome } = shard([]);
  for (const args of [['DEL', 'b'], ['SAVE'], ['SET', 'b', '2']]) primary.command(...args);
  sim.pass(500);
  restart(primary);
  sim.passUntil(() => !replica.node.replication.isConnected, 5000);
  expect(outcome()).toBe('refused');
});
