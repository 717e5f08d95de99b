/**
 * Tests the doctor's checks for access without a password. Each row changes the ACL LIST output and the bind settings
 * of one of six healthy servers.
 */
import { type Change, type Row, testRows } from './captured-cluster.js';

const OPEN = 'user default on nopass ~* &* +@all';
const LOCKED = `user default on #${'0'.repeat(64)} ~* &* +@all`;
const EVERYWHERE = { bind: '* -::*', 'protected-mode': 'no' };

function has(users: readonly string[], settings: Readonly<Record<string, string>>, version = '7.0.15'): Change {
  return (cluster) => {
    const one = cluster.at(27102);
    one.rest = { users };
    one.set('info', 'redis_version', version);
    for (const [name, value] of Object.entries(settings)) one.set('settings', name, value);
  };
}

const LISTENS = 'wrong 27102: accepts remote clients without a password';
const OPEN_USER = 'wrong 27102: allows full access without a password as ';
const OLDER = 'hint : servers run different versions';

const ROWS: readonly Row[] = [
  ['reports a wildcard bind without a password', has([OPEN], EVERYWHERE), LISTENS],
  [
    'reports a non-loopback bind without a password',
    has([OPEN], { ...EVERYWHERE, bind: '127.0.0.1 10.0.0.1' }),
    LISTENS,
  ],
  ['reports an open default user even with -@dangerous', has([`${OPEN} -@dangerous`], EVERYWHERE), LISTENS],
  ['accepts a loopback-only bind', has([OPEN], { ...EVERYWHERE, bind: '127.0.0.1 -::1' })],
  ['protected mode', has([OPEN], { ...EVERYWHERE, 'protected-mode': 'yes' })],
  ['accepts a default user with a password', has([LOCKED], EVERYWHERE)],
  ['accepts a disabled default user', has(['user default off nopass ~* &* +@all'], EVERYWHERE)],
  ['accepts a restricted default user', has(['user default on nopass resetchannels -@all +ping'], EVERYWHERE)],
  ['accepts an empty bind', has([OPEN], { ...EVERYWHERE, bind: '' })],
  ['reports an empty bind before Redis 7.0', has([OPEN], { ...EVERYWHERE, bind: '' }, '6.2.14'), LISTENS, OLDER],
  ['reports nothing without ACL LIST output', has([], {})],

  ['reports another user without a password', has([LOCKED, 'user al on nopass ~* &* +@all'], {}), `${OPEN_USER}al`],
  [
    'reports full access through a selector',
    has([LOCKED, 'user al on nopass resetchannels -@all (~* &* +@all)'], {}),
    `${OPEN_USER}al`,
  ],
  [
    'accepts permissions split across selectors',
    has([LOCKED, 'user al on nopass ~* resetchannels -@all (~a &* +@all)'], {}),
  ],
  [
    'accepts a disabled user and a user with a password',
    has([LOCKED, 'user on off nopass ~* +@all', 'user al on #1 ~* +@all'], {}),
  ],
];

testRows(ROWS);
