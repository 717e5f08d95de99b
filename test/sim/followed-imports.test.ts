/** The target of an import dies after its claim, and before it has told its replicas that the import has ended. */
import { expect, test } from 'vitest';
import { idOf, run, smallCluster } from './small-cluster.js';

test.each(['redis-8', 'valkey-9'])(
  '%s: a replica that resumes the stream of its successor shows the keys',
  (profile) => {
    const { sim, machines, until } = smallCluster(2, `compat ${profile}`);
    const [source, target, , , promoted, , , sibling] = machines;
    run(source, 'SET {b}key v');
    sibling.pause(100_000);
    until(() => target.node.membership.cluster.node(idOf(sibling)).health === 'failed');
    sim.network.cut(target.name, sibling.name);
    sim.watchers.push({
      logged(machine, _level, text) {
        if (machine === target && text.startsWith('New configEpoch set')) sim.network.cut(target.name, promoted.name);
      },
    });
    if (profile === 'redis-8') run(target, 'CLUSTER MIGRATION IMPORT 3300 3300');
    else run(source, `CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE ${idOf(target)}`);
    until(() => !source.node.clusterApi.slots.isMine(3300));
    target.kill('a fault');
    until(() => run(promoted, 'KEYS *') === '*0');
    expect(run(promoted, 'CLIENT KILL TYPE master')).toBe(':1');
    until(() => run(promoted, 'KEYS *') === '*1 {b}key');
    expect(promoted.node.isReplica).toBe(true);

    until(() => !promoted.node.isReplica);
    sibling.resume();
    until(() => run(promoted, 'INFO stats').includes('sync_partial_ok:1'));
    sim.pass(1000);
    expect(run(sibling, 'KEYS *')).toBe('*1 {b}key');
  },
);
