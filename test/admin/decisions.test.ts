/** Truth tables of the checks that precede a change: one valid case, and the effect of each single difference. */
import { expect, test } from 'vitest';
import { parseClusterNodes } from '../../src/parsers/cluster-nodes.js';
import { decideJoin, decideRemoval, missingDataOf } from '../../src/admin/decisions.js';
import { holdersIn } from '../../src/admin/lease.js';
import { freeBytesOf } from '../../src/admin/room.js';
import { parseUsers, userGaps } from '../../src/admin/users.js';
import { parseView } from '../../src/parsers/topology.js';

const line = (id, flags, primary = '-', slots = '', host = `10.0.0.${id.charCodeAt(0)}`) =>
  `${id} ${host}:6379@16379 ${flags} ${primary} 0 0 1 connected ${slots}`;
const view = (...lines) => parseView(lines.join('\n'));
const fields = (object) => new Map(Object.entries(object).map(([name, value]) => [name, String(value)]));

const MEMBER = line('m', 'myself,master', '-', '0-16383');
const [NEW, PEER] = [line('n', 'myself,master'), line('m', 'master', '-', '0-16383')];
const JOIN = { view: view(NEW), hasKeys: false, memberViews: [view(MEMBER)], primaryId: null, gossipsBans: false };
const STALE_REPLICA = { view: view(line('n', 'myself,slave', 'm'), PEER), hasKeys: true, primaryId: 'm' };
const LISTED = [view(MEMBER, line('n', 'slave', 'm'))];

test.each([
  ['an empty node', {}, { joins: true, needsNewId: false }],
  ['a node with keys', { hasKeys: true }, { why: 'not-empty' }],
  ['a node with slots', { view: view(line('n', 'myself,master', '-', '1')) }, { why: 'not-empty' }],
  ['a member of another cluster', { view: view(NEW, line('x', 'master')) }, { why: 'other-cluster' }],
  ['a handshake with a member', { view: view(NEW, line('r', 'handshake', '-', '', '10.0.0.109')) }, { joins: true }],
  ['a handshake with the same port elsewhere', { view: view(NEW, line('r', 'handshake')) }, { why: 'other-cluster' }],
  ['the only node of the cluster', { memberViews: [] }, { why: 'other-cluster' }],
  ['a replica that is listed', { ...STALE_REPLICA, gossipsBans: true, memberViews: LISTED }, { needsNewId: false }],
  ['a replica that was forgotten', { ...STALE_REPLICA, gossipsBans: true }, { joins: true, needsNewId: true }],
  ['a replica that is to be a primary', { ...STALE_REPLICA, primaryId: null }, { why: 'other-cluster' }],
])('decideJoin() for %s', (_, change, verdict) => expect(decideJoin({ ...JOIN, ...change })).toMatchObject(verdict));

const node = (text, keys = 1, info = '') => ({ line: text && parseClusterNodes(text)[0], info, usage: { keys } });
const [primary, down] = [node(PEER), node(null)];
const [replica, sibling, empty] = [1, 1, 0].map((keys) => node(line('r', 'slave', 'm'), keys));
const durable = node(line('r', 'slave', 'm'), 1, 'durability:quorum');
const REMOVAL = { leaving: primary, primary, replicas: [replica], hasUnservedSlots: false, takers: 1 };

test.each([
  ['a primary', {}, { leaves: true }],
  ['the only primary', { takers: 0 }, { why: 'only-primary' }],
  ['a primary that is down with slots', { leaving: down, hasUnservedSlots: true }, { why: 'unserved-slots' }],
  ['a replica', { leaving: replica, takers: 0 }, { leaves: true }],
  ['the last replica of a lost primary', { leaving: replica, primary: down }, { why: 'only-copy' }],
  ['one of two such replicas', { leaving: replica, primary: down, replicas: [replica, sibling] }, { leaves: true }],
  ['one beside an empty one', { leaving: replica, primary: down, replicas: [replica, empty] }, { why: 'only-copy' }],
  ['one of two durable ones', { leaving: durable, primary: down, replicas: [durable, sibling] }, { why: 'only-copy' }],
  ['a lost primary whose replica has keys', { leaving: down, primary: down }, { why: 'only-copy' }],
  ['a lost primary whose replica has none', { leaving: down, primary: down, replicas: [empty] }, { leaves: true }],
])('decideRemoval() for %s', (_, change, verdict) => {
  expect(decideRemoval({ ...REMOVAL, ...change })).toMatchObject(verdict);
});

const KEYS = { db0: 'keys=5,expires=0' };
const NEVER = { master_link_status: 'down', master_link_down_since_seconds: -1, master_replid: 'own' };
const BEFORE = { ...NEVER, ...KEYS, master_link_down_since_seconds: 10, master_replid: 'shard' };
const PRIMARY = { ...KEYS, master_replid: 'shard', uptime_in_seconds: 100 };

test.each([
  ['is linked', { master_link_status: 'up' }, PRIMARY, null],
  ['has lost its link', BEFORE, PRIMARY, null],
  ['never had a link', NEVER, PRIMARY, 'never-synchronized'],
  ['never had a link to an empty primary', NEVER, { master_replid: 'shard' }, null],
  ['is loading', { ...BEFORE, loading: 1 }, PRIMARY, 'loading'],
  ["has another shard's keys", { ...BEFORE, master_replid: 'other' }, PRIMARY, 'never-synchronized'],
  ['followed a primary that has restarted', BEFORE, { ...KEYS, master_replid: 'new', uptime_in_seconds: 5 }, null],
  ['has lost its link to a primary that is down', BEFORE, null, null],
  ['never had a link to a primary that is down', NEVER, null, 'never-synchronized'],
  ['has loaded its own files, and its primary is down', { ...NEVER, ...KEYS }, null, null],
])('missingDataOf() for a replica that %s', (_, own, other, gap) => {
  expect(missingDataOf(fields(own), other && fields(other))).toBe(gap);
});

const serverOf = (version: string): Map<string, string> =>
  new Map([['redis_version', version], ...(version === '7.2.4' ? [['valkey_version', '9.1.0'] as const] : [])]);
const SERVERS = ['7.0.15', '7.0.15'].map(serverOf);

// biome-ignore format: a table
test.each<[wanted: string, present: string, isCovered: boolean, versions?: string]>([
  ['~app:* +@all',                      '~app* +@all',                                   true],
  ['~app* +@all',                       '~app:* +@all',                                  false],
  ['~a[12]:? +@all',                    '~a1* ~a2* +@all',                               true],
  ['~a[1-3]:? +@all',                   '~a1* ~a2* +@all',                               false],
  ['~app:* +@all',                      '%R~app:* +@all',                                false],
  ['%R~app:* +@all',                    '~app:* +@all',                                  true],
  ['~app:* -@all +get',                 '%R~app:* -@all +get',                           true],
  ['~app:* -@all +incr',                '%R~app* %W~app:* -@all +incr',                  false],
  ['%W~app:* -@all +set',               '%R~app:* -@all +set',                           false],
  ['&news.* -@all +publish',            '&news* -@all +publish',                         true],
  ['&news.* -@all +psubscribe',         '&news* -@all +psubscribe',                      false],
  ['&* +@all',                          'resetchannels +@all',                           false],
  ['~* &* -@all +get',                  '~* resetchannels -@all +get',                   true],
  ['~* alldbs +@all',                   '~* db=0 +@all',                                 false],
  ['~* +@all',                          '~* resetdbs +@all',                             false],
  ['~* db=0 +@all',                     '~* db=0,1 +@all',                               true],
  ['~* db=0,1 +@all',                   '~* db=0 +@all (~* db=1 +@all)',                 true],
  ['~* -@all +get +hget',               '~* -@all +@read',                               true],
  ['~* -@all +@read',                   '~* -@all +get +hget',                           false],
  ['~* -@all +get',                     '~* +@all -@dangerous',                          true],
  ['~* +@all -keys +@read',             '~* +@all +@read -keys',                         false],
  ['-@all +config|get',                 '-@all +config',                                 true],
  ['-@all +config',                     '+@all -config|set',                             false],
  ['-@all +select|0',                   '-@all +select',                                 true],
  ['-@all +select|0',                   '-@all +select|1',                               false],
  ['~* -@all +json.get',                '~* -@all +@json',                               true],
  ['~* -@all +@json',                   '~* -@all +json.get',                            false],
  ['~* -@all +@read',                   '~* +@all -@admin',                              true],
  ['~* -@all +other.get +@other',       '~* -@all +other.get',                           false],
  ['~a -@all +get (~b -@all +set)',     '~a ~b -@all +get +set',                         true],
  ['~a -@all +get (~b -@all +set)',     '~b -@all +get (~a -@all +set)',                 false],
  ['~a ~b -@all +get',                  '~a -@all +get (~b -@all +get)',                 true],
  ['~a ~b -@all +mget',                 '~a -@all +mget (~b -@all +mget)',               false],
  ['~* -@all +@read',                   '~* -@all +get',                                 false, '7.0.15 8.8.0'],
  ['~* -@all +@hyperloglog +@bitmap',   '~* -@all +@bitmap +@hyperloglog',               true,  '8.8.0 7.0.15'],
  ['~* -@all +@read',                   '~* -@all +get',                                 true,  '6.2.14 7.0.15'],
])('userGaps() compares what "%s" and "%s" allow', (wanted, present, isCovered, versions = '7.2.4 7.2.4') => {
  const [a, b] = [wanted, present].map((rules) => parseUsers([`user app on #a ${rules}`]));
  const gaps = userGaps(a, b, versions.split(' ').map(serverOf));
  expect(gaps).toEqual(isCovered ? [] : [{ user: 'app', what: 'permissions' }]);
});

test.each([
  ['the same rules', 'on #a ~app:* resetchannels -@all +get', null],
  ['a second password and wider rules', 'on sanitize-payload #b #a ~* &* +@all', null],
  ['no password', 'on nopass ~* +@all', null],
  ['another password', 'on #b ~app:* -@all +get', 'login'],
  ['a disabled user', 'off #a ~app:* -@all +get', 'login'],
  ['other keys', 'on #a ~other:* -@all +get', 'permissions'],
  ['fewer commands', 'on #a ~app:* -@all', 'permissions'],
  ['a denied command', 'on #a ~* +@all -get', 'permissions'],
])('userGaps() for %s', (_, rules, what) => {
  const wanted = parseUsers(['user app on #a ~app:* resetchannels -@all +get', 'user old off #c -@all']);
  expect(userGaps(wanted, parseUsers([`user app ${rules}`]), SERVERS)).toEqual(what ? [{ user: 'app', what }] : []);
  expect(userGaps(wanted, parseUsers([]), SERVERS)).toEqual([{ user: 'app', what: 'missing' }]);
});

test('userGaps() reports a default user that lacks its password, but not one that needs none anywhere', () => {
  const [guarded, open] = ['#a', 'nopass'].map((login) => parseUsers([`user default on ${login} ~* +@all`]));
  expect(userGaps(guarded, open, SERVERS)).toEqual([{ user: 'default', what: 'password' }]);
  expect(userGaps(open, open, SERVERS)).toEqual([]);
});

test.each([
  ['no limit', { maxmemory: 0 }, Number.POSITIVE_INFINITY],
  ['a limit', {}, 450],
  ['buffers that do not count', { mem_not_counted_for_evict: 100 }, 550],
  ['a full node', { used_memory: 990 }, 0],
  ['a backlog that can grow', { repl_backlog_active: 1, repl_backlog_size: 100, repl_backlog_histlen: 20 }, 370],
  ['a backlog that grows with each key', { repl_backlog_active: 1, repl_backlog_size: 1e6 }, 225],
])('freeBytesOf() with %s', (_, change, bytes) => {
  expect(freeBytesOf(fields({ maxmemory: 1000, used_memory: 500, ...change }))).toBe(bytes);
});

test('holdersIn() ignores a client library that is named like a lease', () => {
  const list = [
    'id=1 addr=10.0.0.1:5 laddr=10.0.0.2:6379 fd=8 name= age=1 lib-name=sextet-change:move:x',
    'id=2 addr=10.0.0.1:6 laddr=10.0.0.2:6379 fd=9 name=sextet-change:add-node:y age=1 lib-name=',
  ];
  expect(holdersIn(list.join('\n'))).toEqual([
    { lease: 'sextet-change:add-node:y', operation: 'add-node', address: '10.0.0.1:6' },
  ]);
});
