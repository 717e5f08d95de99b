/** The doctor's checks for sentinels: one healthy deployment, and the effect of each single change. */
import { expect, test } from 'vitest';
import { diagnoseSentinels } from '../../../src/admin/doctor/sentinels.js';
import type { SentinelReport } from '../../../src/deploy/running/sentinel-views.js';

type Fields = Record<string, string>;
interface Change {
  info?: Fields;
  primary?: Fields;
  replica?: Fields;
  peers?: Fields[];
}

function report(port: number, { info, primary, replica, peers = [{}, {}] }: Change = {}): SentinelReport {
  const at = (host: number, own: Fields, change: Fields = {}) =>
    new Map(Object.entries({ ip: `10.0.0.${host}`, port: '1', ...own, ...change }));
  const view = {
    primary: at(1, { name: 'm', flags: 'master', quorum: '2', 'num-slaves': '1' }, primary),
    replicas: [at(2, { flags: 'slave', 'slave-priority': '100', 'role-reported': 'slave' }, replica)],
    sentinels: peers.map((peer, i) => at(3 + i, { flags: 'sentinel' }, peer)),
  };
  return {
    address: { host: '10.0.0.9', port },
    failure: null,
    info: new Map(Object.entries(info ?? {})),
    views: [view],
  };
}

const DOWN = { flags: 's_down,sentinel' };

test.each<[string, Change, RegExp[]]>([
  ['a healthy deployment', {}, []],
  ['TILT mode', { info: { sentinel_tilt: '1' } }, [/^wrong: is in TILT mode/]],
  ['a primary that is down', { primary: { flags: 's_down,master' } }, [/primary of m at 10.0.0.1:1 down/]],
  ['a wrong password', { primary: { flags: 'master,disconnected' } }, [/has no connection to the primary/]],
  ['a replica with priority 0', { replica: { 'slave-priority': '0' } }, [/no replica of m that it could promote/]],
  ['a dead replica', { replica: { flags: 's_down,slave' } }, [/no replica/, /stale entry for the replica 10.0.0.2:1/]],
  ['a second primary', { replica: { 'role-reported': 'master' } }, [/acts as a second primary/]],
  ['a dead sentinel', { peers: [{}, DOWN] }, [/stale entry for the sentinel 10.0.0.4:1/]],
  ['no majority', { peers: [{}, DOWN, DOWN] }, [/needs 3 sentinels, and 2 of the 4/, /stale/, /stale/]],
  ['an unreachable quorum', { primary: { quorum: '4' } }, [/needs 4 sentinels/]],
  ['two sentinels', { peers: [{}] }, [/^hint: knows only 2 sentinels/]],
  ['another primary', { primary: { port: '2' } }, [/different primaries for m: 10.0.0.1:2 and 10.0.0.1:1/]],
])('%s', (_, change, expected) => {
  const findings = diagnoseSentinels([report(1, change), report(2)]).map(({ rank, what }) => `${rank}: ${what}`);
  expect(findings).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});
