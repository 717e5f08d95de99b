/**
 * Tests the doctor's cluster checks. Each row changes the captured output of six healthy servers and lists the prefixes
 * of the expected findings.
 */
import { expect, test } from 'vitest';
import { diagnose } from '../../../src/admin/doctor/diagnose.js';
import { CapturedCluster, refuses, type Row, testRows } from './captured-cluster.js';

const ID_27100 = '297a0841b26ec2ee9b6e286ef079d79cee366650';
const GHOST = `${'f'.repeat(40)} 127.0.0.1:6382@16382`;

/** Rewrites each node's host in all CLUSTER NODES outputs. */
function hosts(cluster: CapturedCluster, hostOf: (port: number) => string): void {
  for (const one of cluster.all) {
    one.change('nodes', /127\.0\.0\.1:(\d+)@/g, '%$1@');
    for (const { port } of cluster.all) one.change('nodes', `%${port}@`, `${hostOf(port)}:${port}@`);
  }
}

const ROWS: readonly Row[] = [
  ['a healthy cluster has no findings', () => {}],

  [
    'reports a shard whose replicas never fail over',
    (w) => w.at(27104).change('nodes', 'myself,slave', 'myself,slave,nofailover'),
    'wrong 27102: will not be replaced if it fails',
  ],

  // access
  [
    'names what it could not check',
    (w) => {
      w.at(27104).change('info', /^used_memory:.*$/m, '');
      w.at(27104).rest = { settings: new Map() };
    },
    'hint 27104: was checked only in part, because it does not answer INFO memory, CONFIG GET',
  ],
  [
    'reports an unreachable server',
    (w) => (w.at(27104).rest = { access: { kind: 'unreachable', reason: 'connection timed out' } }),
    'wrong 27104: is unreachable (connection timed out)',
  ],
  ['reports a missing password', refuses(27104, 'NOAUTH Authentication required.'), 'wrong 27104: requires a password'],
  [
    'reports a wrong password',
    refuses(27104, 'WRONGPASS invalid username-password pair or user is disabled.'),
    'wrong 27104: rejected the username or password',
  ],
  [
    'reports a server in protected mode',
    refuses(27104, 'DENIED Redis is running in protected mode because'),
    'wrong 27104: is in protected mode',
  ],
  [
    'reports a user without the required permissions',
    refuses(27104, "NOPERM this user has no permissions to run the 'info' command"),
    'wrong 27104: denies this user the commands that doctor needs',
  ],
  [
    'reports any other error reply',
    refuses(27104, 'ERR max number of clients reached'),
    'wrong 27104: denied access: ERR max number of clients reached',
  ],
  [
    'reports one server that requires no password',
    (w) => {
      w.at(27104).rest = { isUnlocked: true };
      w.at(27104).set('settings', 'requirepass', '');
    },
    'wrong 27104: requires no password, unlike the other servers',
  ],
  [
    'hints at an unnecessary password',
    (w) => {
      for (const one of w.all) {
        one.rest = { isUnlocked: true };
        one.set('settings', 'requirepass', '');
      }
    },
    'hint 27100 27101 27102 27103 27104 27105: requires no password, but one was given',
  ],

  // passwords
  [
    'reports requirepass without masterauth',
    (w) => {
      for (const one of w.all) one.set('settings', 'masterauth', '');
    },
    'wrong 27100 27101 27102 27103 27104 27105: has requirepass but no masterauth',
  ],
  [
    'reports a wrong masterauth',
    (w) => w.at(27104).set('settings', 'masterauth', 'wrong'),
    'wrong 27104: its masterauth does not match the requirepass of 127.0.0.1:27100, 127.0.0.1:27101, 127.0.0.1:27102',
  ],
  [
    'reports a different requirepass on one node',
    (w) => w.at(27104).set('settings', 'requirepass', 'other'),
    'wrong 27100 27101 27102 27103 27105: its masterauth does not match the requirepass of 127.0.0.1:27104',
  ],

  // slots
  [
    'reports unassigned slots',
    (w) => w.everywhere(/ 5461-10922/, ' 5461-10000'),
    'wrong : slots 10001-10922 have no owner; no slots are served',
  ],
  [
    'reports unassigned slots without required full coverage',
    (w) => {
      w.everywhere(/ 5461-10922/, ' 5461-10000');
      for (const one of w.all) one.set('settings', 'cluster-require-full-coverage', 'no');
    },
    'wrong : slots 10001-10922 have no owner; the other slots are still served',
  ],
  [
    'reports a failed primary that no replica has replaced',
    (w) => {
      w.dead(27105);
      w.dead(27100);
    },
    'wrong 27100 27105: is unreachable and is marked as failed by 4 of 4 nodes',
    'wrong 27100: has failed, and no replica has taken over its slots 0-5460; no slots are served',
  ],
  [
    'reports a slot with two owners',
    (w) => w.at(27101).change('nodes', / 5461-10922/, ' 5460-10922'),
    'wrong 27100 27101: both claim slots 5460',
    'wrong 27100 27102 27103 27104 27105: has outdated slots for 127.0.0.1:27101',
  ],
  [
    'reports migrating and importing slots',
    (w) =>
      w
        .at(27100)
        .change(
          'nodes',
          / 0-5460/,
          ` 0-5460 [7->-${GHOST.slice(0, 40)}] [9->-${GHOST.slice(0, 40)}] [9000-<-${GHOST.slice(0, 40)}]`,
        ),
    'wrong 27100: has open slots: 7 9 migrating, 9000 importing',
  ],
  [
    'hints at a primary without slots',
    (w) => w.everywhere(/slave 297a\w+/, 'master -'),
    'wrong 27100: has no replica',
    'hint 27105: is a primary without slots',
  ],

  // members
  [
    'reports a failed replica',
    (w) => w.dead(27105),
    'wrong 27105: is unreachable and is marked as failed by 5 of 5 nodes',
    'wrong 27100: has no replica to take over its slots if it fails',
  ],
  [
    'reports a reachable node that is marked as failed',
    (w) => {
      for (const port of [27101, 27102]) w.at(port).change('nodes', /(:27100@\d+) master/, '$1 master,fail');
    },
    'wrong 27100: is marked as failed by 2 of 6 nodes, but is reachable from this host',
  ],
  [
    'reports a failed node that also denies access',
    (w) => {
      w.everywhere(/(:27104@\d+) (myself,)?slave/, '$1 $2slave,fail');
      refuses(27104, 'NOAUTH Authentication required.')(w);
    },
    'wrong 27104: requires a password',
    'wrong 27104: is marked as failed by 5 of 5 nodes, but is reachable from this host',
    'wrong 27102: has no replica',
  ],
  [
    'reports a node that is flagged PFAIL',
    (w) => w.at(27101).change('nodes', /(:27100@\d+) master/, '$1 master,fail?'),
    'wrong 27100: is marked as possibly failing (PFAIL) by 1 of 6 nodes, but is reachable from this host',
  ],
  [
    'reports a node without an address',
    (w) => w.at(27101).change('nodes', /$/, `${GHOST.slice(0, 40)} :0@0 master,noaddr - 0 0 0 disconnected\n`),
    'wrong : node ffffffff has no known address',
  ],
  [
    'reports the slots of a primary without an address',
    (w) => {
      w.all.shift();
      w.everywhere(/127\.0\.0\.1:27100@\d+ master/, ':0@0 master,noaddr');
    },
    'wrong 297a0841: has lost its address to another node, as after a restart without its files, so its slots 0-5460',
  ],
  [
    'reports a node that keeps its former address',
    (w) => w.at(27101).change('nodes', '127.0.0.1:27101@', '127.0.0.9:27101@'),
    'wrong 27101: gives clients 127.0.0.9 as its own address, but the other nodes reach it at 127.0.0.1',
  ],
  [
    'reports an address that leads to another node',
    (w) => w.at(27101).change('nodes', ':27102@', ':27103@'),
    'wrong 27103: is listed as the address of node',
  ],
  [
    'reports redirections to unknown host names',
    (w) => w.at(27101).set('settings', 'cluster-preferred-endpoint-type', 'hostname'),
    'wrong 27101: redirects clients to the host "?"',
  ],
  [
    'reports a slot that is open only on a replica',
    (w) => w.at(27104).change('nodes', /(myself.*)/, `$1 [5->-${ID_27100}]`),
    'wrong 27104: has missed the end of a migration, so a failover would open slots 5 again',
  ],
  [
    'reports the nodes whose ACL users differ from those of the others',
    (w) => {
      for (const one of w.all) one.rest = { users: ['user shop on #1 ~* +@all'] };
      w.at(27103).rest = { users: ['user shop on #2 ~* +@all'] };
      w.at(27104).rest = { users: ['user shop on #1 ~cart:* +@all'] };
      w.at(27105).rest = { users: ['user other off'] };
    },
    'wrong 27103: rejects a login of the ACL user "shop", unlike 127.0.0.1:27100',
    'wrong 27105: lacks the ACL user "shop"',
    'hint 27104: gives the ACL user "shop" fewer permissions',
  ],
  [
    'names the command that has opened a slot',
    (w) => {
      w.at(27101).change('nodes', /(myself.*)/, `$1 [6000->-${ID_27100}]`);
      w.at(27101).rest = { holders: [{ lease: 'lease', operation: 'rebalance', address: '10.0.0.9:50000' }] };
    },
    'hint : a command is changing the cluster: rebalance, connected from 10.0.0.9:50000',
  ],
  [
    'hints at a primary that has no room for slots',
    (w) => {
      w.at(27101).set('info', 'maxmemory', '1000000');
      w.at(27101).set('info', 'maxmemory_policy', 'allkeys-lru');
    },
    'hint 27101: has no room for more slots',
  ],
  [
    'compares the function libraries of the primaries',
    (w) => {
      const codes = [['a', 'a'], ['a', 'b'], ['a'], []];
      for (const [i, own] of codes.entries())
        w.all[i]!.rest = { libraries: new Map(own.map((code, j) => [`lib${j}`, Buffer.from(code)])) };
    },
    'wrong : the function library "lib1" differs: variant 1 (127.0.0.1:27100), variant 2 (127.0.0.1:27101), missing (127.0.0.1:27102)',
  ],
  [
    'reports an unanswered handshake',
    (w) => w.at(27101).change('nodes', /$/, `${GHOST} handshake - 0 0 0 disconnected\n`),
    'wrong 27101: is waiting for a handshake reply from 127.0.0.1:6382 (bus 16382)',
  ],
  [
    'reports a node missing from a view',
    (w) => w.at(27101).change('nodes', /^.*:27104@.*\n/m, ''),
    'wrong 27101: does not know 127.0.0.1:27104',
  ],
  [
    'reports a disconnected cluster bus link',
    (w) => w.at(27101).change('nodes', /^(.*:27104@.*) connected/m, '$1 disconnected'),
    'wrong 27101: has no link to 127.0.0.1:27104',
  ],
  [
    'reports a node that has an outdated role for another node',
    (w) => w.at(27101).change('nodes', /^(.*:27104@\d+) slave \w+/m, `$1 slave ${ID_27100}`),
    'wrong 27101: has an outdated role for 127.0.0.1:27104',
  ],
  [
    'reports an outdated config epoch',
    (w) => w.at(27101).change('nodes', /^(.*:27100@.*) 1 connected/m, '$1 8 connected'),
    'wrong 27100: has config epoch 1, but 1 of the other nodes recorded 8',
  ],
  [
    'reports a config epoch collision',
    (w) => w.everywhere(/^(.*:2710[14]@.*) 2 connected/m, '$1 1 connected'),
    'wrong 27100 27101: have the same config epoch 1',
  ],
  [
    'reports a server with cluster mode disabled',
    (w) => {
      const one = w.at(27104);
      one.set('info', 'cluster_enabled', '0');
      one.change('nodes', /.*/s, '');
    },
    'wrong 27104: is listed as the address of node',
    'wrong 27104: is not in cluster mode',
  ],
  [
    'reports a node without peers or slots',
    (w) => {
      w.all.splice(1);
      const [one] = w.all;
      one?.change('nodes', /.*/s, `${ID_27100} :27100@37100 myself,master - 0 0 0 connected\n`);
      one?.set('cluster', 'cluster_slots_assigned', '0');
    },
    'wrong 27100: is a cluster node with no peers and no slots',
  ],
  [
    'hints at a single-node cluster',
    (w) => {
      w.all.splice(1);
      w.all[0]?.change('nodes', /.*/s, `${ID_27100} 127.0.0.1:27100@37100 myself,master - 0 0 1 connected 0-16383\n`);
    },
    'hint 27100: is a single-node cluster',
    'hint : no primary has a replica',
  ],
  [
    'reports a node on the minority side of a partition',
    (w) => w.at(27104).set('cluster', 'cluster_state', 'fail'),
    'wrong 27104: reports cluster_state:fail although all slots are assigned',
  ],
  [
    'reports an unreachable cluster bus port',
    (w) => (w.at(27104).rest = { isBusReachable: false }),
    'wrong 27104: its cluster bus port 37104 is unreachable from this host',
  ],
  [
    'hints that two primaries are too few for a failover',
    (w) => {
      w.everywhere(/ 5461-10922/, '');
      w.everywhere(/ 0-5460/, ' 0-10922');
    },
    'hint : only 2 primaries serve slots: if one fails, no majority remains',
    'hint 27101: is a primary without slots',
  ],

  // hosts
  [
    'reports a loopback address announced to remote nodes',
    (w) => hosts(w, (port) => (port === 27104 ? '127.0.0.1' : `10.0.0.${port % 100}`)),
    'wrong 27104: announces the address 127.0.0.1',
  ],
  ['loopback addresses count as one host', (w) => hosts(w, (port) => (port === 27100 ? '127.0.0.2' : '127.0.0.1'))],
  ['nodes on six hosts have no findings', (w) => hosts(w, (port) => `10.0.0.${port % 100}`)],
  [
    'hints at a cluster on a single host',
    (w) => hosts(w, () => '10.0.0.1'),
    'hint : all nodes are on 10.0.0.1, a single point of failure',
  ],
  [
    'reports a replica on the host of its primary',
    (w) => hosts(w, (port) => `10.0.0.${port === 27105 ? 0 : port % 100}`),
    'wrong 27105: is on the same host as its primary 127.0.0.1:27100',
  ],
  [
    'hints at a majority of primaries on one host',
    (w) => hosts(w, (port) => (port < 27102 ? '10.0.0.1' : `10.0.0.${port}`)),
    'hint : 2 of 3 primaries are on 10.0.0.1: if that host fails, no majority remains',
  ],
];

testRows(ROWS);

test('the remedies for a slot with two owners warn of lost keys', () => {
  const cluster = new CapturedCluster();
  cluster.at(27101).change('nodes', / 5461-10922/, ' 5460-10922');
  expect(diagnose(cluster.reports).map(({ remedy }) => remedy)).toEqual([
    expect.stringMatching(/deletes its keys.*MIGRATE.*SETSLOT/),
    expect.stringContaining('are lost'),
  ]);
});

test('the first advice is to restart a node that is only stopped', () => {
  const withoutReplica = new CapturedCluster();
  withoutReplica.dead(27105);
  const remedies = diagnose(withoutReplica.reports).map(({ remedy }) => remedy);
  expect(remedies).toEqual([
    expect.stringMatching(/^restart it/),
    expect.stringMatching(/^restart 127.0.0.1:27105 first/),
  ]);
  withoutReplica.dead(27100);
  expect(diagnose(withoutReplica.reports)[0]?.what).toMatch(/^is unreachable/);
});
