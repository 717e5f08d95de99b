/**
 * What the doctor says of servers that anybody may use: one of six healthy servers has other users, or listens
 * elsewhere. The lines are those of ACL LIST.
 */
import { type Change, type Row, testRows } from './ward.js';

const OPEN = 'user default on nopass ~* &* +@all';
const LOCKED = `user default on #${'0'.repeat(64)} ~* &* +@all`;
const EVERYWHERE = { bind: '* -::*', 'protected-mode': 'no' };

function has(users: readonly string[], settings: Readonly<Record<string, string>>, version = '7.0.15'): Change {
  return (ward) => {
    const one = ward.at(27102);
    one.rest = { users };
    one.set('info', 'redis_version', version);
    for (const [name, value] of Object.entries(settings)) one.set('settings', name, value);
  };
}

const LISTENS = 'wrong 27102: accepts remote clients without a password';
const ANYBODY = 'wrong 27102: allows full access without a password as ';
const OLDER = 'hint : servers run different versions';

const ROWS: readonly Row[] = [
  ['no password, and every address', has([OPEN], EVERYWHERE), LISTENS],
  ['one address of the network', has([OPEN], { ...EVERYWHERE, bind: '127.0.0.1 10.0.0.1' }), LISTENS],
  ['no dangerous commands', has([`${OPEN} -@dangerous`], EVERYWHERE), LISTENS],
  ['this machine alone', has([OPEN], { ...EVERYWHERE, bind: '127.0.0.1 -::1' })],
  ['protected mode', has([OPEN], { ...EVERYWHERE, 'protected-mode': 'yes' })],
  ['a password', has([LOCKED], EVERYWHERE)],
  ['a default that is off', has(['user default off nopass ~* &* +@all'], EVERYWHERE)],
  ['a default that may do little', has(['user default on nopass resetchannels -@all +ping'], EVERYWHERE)],
  ['no address at all', has([OPEN], { ...EVERYWHERE, bind: '' })],
  ['no address before 7.0 means all', has([OPEN], { ...EVERYWHERE, bind: '' }, '6.2.14'), LISTENS, OLDER],
  ['nothing told of users or addresses', has([], {})],

  ['another user without one', has([LOCKED, 'user al on nopass ~* &* +@all'], {}), `${ANYBODY}al`],
  ['by a selector', has([LOCKED, 'user al on nopass resetchannels -@all (~* &* +@all)'], {}), `${ANYBODY}al`],
  ['two halves of all', has([LOCKED, 'user al on nopass ~* resetchannels -@all (~a &* +@all)'], {})],
  [
    'one that is off, and one with a password',
    has([LOCKED, 'user on off nopass ~* +@all', 'user al on #1 ~* +@all'], {}),
  ],
];

testRows(ROWS);
