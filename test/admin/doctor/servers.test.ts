/** Tests the doctor's checks of replication, disk, memory and clocks. The rows work as in doctor.test.ts. */
import { expect, test } from 'vitest';
import { diagnose } from '../../../src/admin/doctor/diagnose.js';
import { type Row, withValues, testRows, CapturedCluster } from './captured-cluster.js';

const ROWS: readonly Row[] = [
  // replicas
  [
    'reports a replication link that is down, with its error',
    withValues(27104, {
      info: { master_link_status: 'down', master_link_error: '-NOAUTH Authentication required.' },
    }),
    'wrong 27104: cannot replicate from its primary 127.0.0.1:27102: -NOAUTH Authentication required.',
  ],
  [
    'reports a replica that cannot apply a write',
    withValues(27104, {
      info: {
        master_link_status: 'down',
        slave_halted_command: 'hsetex',
        slave_halted_error: "ERR unknown command 'HSETEX'",
        slave_halted_offset: '70',
      },
    }),
    "wrong 27104: stopped replicating from its primary 127.0.0.1:27102 at offset 70 and will not fail over: it cannot apply 'hsetex'",
  ],
  [
    'reports how long a replication link has been down',
    withValues(27104, { info: { master_link_status: 'down', master_link_down_since_seconds: '70' } }),
    'wrong 27104: cannot replicate from its primary 127.0.0.1:27102 (link down for 70 s)',
  ],
  [
    'hints at a full sync in progress',
    withValues(27104, {
      info: { master_link_status: 'down', master_sync_in_progress: '1', master_sync_perc: '42.00' },
    }),
    'hint 27104: is doing a full sync from its primary 127.0.0.1:27102 (42.00 %)',
  ],
  [
    'reports a replica that lags by more than the backlog size',
    withValues(27102, { info: { master_repl_offset: '9000014' } }),
    'wrong 27104: is 8.6 MiB behind its primary 127.0.0.1:27102, whose backlog is 1.0 MiB',
  ],
  [
    'reports a replica with overdue ACKs',
    (w) => w.at(27102).change('info', /^(slave0:.*),lag=\d+/m, '$1,lag=30'),
    'wrong 27102: has received no recent ACK from its replica 127.0.0.1:27104 (30 s)',
  ],
  [
    'reports a primary with fewer replicas than min-replicas-to-write',
    withValues(27102, { settings: { 'min-replicas-to-write': '2' }, info: { min_slaves_good_slaves: '1' } }),
    'wrong 27102: rejects writes (NOREPLICAS): 1 of 2 required replicas are up to date',
  ],
  [
    'hints at a cluster without replicas',
    (w) => {
      w.all.splice(3);
      w.everywhere(/^.* slave .*\n/gm, '');
    },
    'hint : no primary has a replica',
  ],
  [
    'hints at a primary without persistence',
    withValues(27102, { settings: { save: '' } }),
    'hint 27102: has no persistence',
  ],

  // a single server
  [
    'reports a failed save that blocks writes',
    withValues(27102, { info: { rdb_last_bgsave_status: 'err' } }),
    'wrong 27102: the last save failed, so writes are rejected (MISCONF)',
  ],
  [
    'reports a failed save that does not block writes',
    withValues(27102, { info: { rdb_last_bgsave_status: 'err' }, settings: { 'stop-writes-on-bgsave-error': 'no' } }),
    'wrong 27102: the last save failed',
  ],
  [
    'reports a failed AOF write',
    withValues(27102, { info: { aof_enabled: '1', aof_last_write_status: 'err' } }),
    'wrong 27102: the last AOF write failed, so writes are rejected (MISCONF)',
  ],
  [
    'reports a failed AOF rewrite',
    withValues(27102, { info: { aof_enabled: '1', aof_last_bgrewrite_status: 'err' } }),
    'wrong 27102: the last AOF rewrite failed',
  ],
  [
    'hints at a server that is loading its dataset',
    withValues(27102, { info: { loading: '1', loading_loaded_perc: '12.50' } }),
    'hint 27102: is loading its dataset (12.50 %) and replies with LOADING',
  ],
  [
    'hints at maxmemory without an eviction policy',
    (w) => {
      for (const one of w.all) one.set('info', 'maxmemory', '104857600');
    },
    'hint 27100 27101 27102 27103 27104 27105: has maxmemory 100 MiB and no eviction policy',
  ],
  [
    'reports a server at maxmemory',
    withValues(27102, { info: { maxmemory: '1048576' } }),
    'wrong 27102: has reached maxmemory',
  ],
  [
    'reports a host that is out of memory',
    withValues(27102, { info: { used_memory_rss: '25276510208' } }),
    'wrong 27102: uses 24106 MiB of the 24106 MiB of memory on its host',
  ],
  [
    'hints at rejected connections',
    withValues(27102, { info: { rejected_connections: '3' } }),
    'hint 27102: has rejected 3 connections (maxclients 10000',
  ],

  // consistency
  [
    'reports clock skew between servers',
    (w) => (w.at(27104).rest = { clock: { aheadMs: 2600, errorMs: 50 } }),
    'wrong 27104: its clock is 2.5 s ahead of the clock of 127.0.0.1:27100',
  ],
  [
    'ignores clock skew within the measurement error',
    (w) => (w.at(27104).rest = { clock: { aheadMs: 2600, errorMs: 2000 } }),
  ],
  [
    'hints at different Redis versions',
    withValues(27104, { info: { redis_version: '6.2.14' } }),
    'hint : servers run different versions: Redis 7.0.15 (127.0.0.1:27100, 127.0.0.1:27101, 127.0.0.1:27102 and 2 more)',
  ],
  [
    'names Valkey by its own version',
    withValues(27100, { info: { redis_version: '7.2.4', valkey_version: '9.1.0' } }),
    'hint : servers run different versions: Valkey 9.1.0 (127.0.0.1:27100), Redis 7.0.15',
  ],
  [
    'hints at different sextet versions',
    (w) => {
      w.at(27103).set('info', 'sextet_version', '0.1.0');
      w.at(27104).set('info', 'sextet_version', '0.2.0');
    },
    'hint : nodes run different sextet versions: 0.1.0 (127.0.0.1:27103), 0.2.0 (127.0.0.1:27104)',
  ],
  [
    'hints at different node timeouts',
    withValues(27104, { settings: { 'cluster-node-timeout': '15000' } }),
    'hint : cluster-node-timeout differs: 5000',
  ],
];

testRows(ROWS);

/** Returns a standalone primary and its replica. */
function pair(): CapturedCluster {
  const cluster = new CapturedCluster();
  cluster.all.splice(0, 6, cluster.at(27102), cluster.at(27104));
  for (const one of cluster.all) {
    one.set('info', 'cluster_enabled', '0');
    one.change('nodes', /.*/s, '');
  }
  return cluster;
}

test('a wrong masterauth is reported for a standalone replica', () => {
  expect(diagnose(pair().reports)).toEqual([]);
  const cluster = pair();
  withValues(27104, { settings: { masterauth: 'wrong' }, info: { master_link_status: 'down' } })(cluster);
  expect(diagnose(cluster.reports).map(({ at, what }) => [...at, what])).toEqual([
    ['127.0.0.1:27104', 'its masterauth does not match the requirepass of 127.0.0.1:27102'],
    ['127.0.0.1:27104', expect.stringMatching(/^cannot replicate from its primary 127.0.0.1:27102/)],
  ]);
});

test('a remote replica with master_host 127.0.0.1 is matched with the primary on its own host', () => {
  const cluster = pair();
  for (const one of cluster.all) one.rest = { address: { host: '10.0.0.1', port: one.port } };
  withValues(27104, { settings: { masterauth: 'wrong' } })(cluster);
  expect(diagnose(cluster.reports).map(({ at, what }) => [...at, what])).toEqual([
    ['10.0.0.1:27104', 'its masterauth does not match the requirepass of 10.0.0.1:27102'],
  ]);
});

test('servers without CONFIG GET output produce no false findings', () => {
  const cluster = new CapturedCluster();
  for (const one of cluster.all) one.change('settings', /.*/s, '');
  expect(diagnose(cluster.reports)).toMatchObject([{ rank: 'hint', what: expect.stringContaining('only in part') }]);
});
