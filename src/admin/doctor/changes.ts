/** Reports the states in which `add-node`, `remove-node`, `rebalance` and `failover` refuse or wait, by their rules. */
import { formatAddress } from '../../parsers/address.js';
import { count, field } from '../../parsers/info.js';
import { describeHolder } from '../lease.js';
import { freeBytesOf } from '../room.js';
import { describeUserGap, parseUsers, type UserGap, userGaps } from '../users.js';
import {
  type ClusterReport,
  type Finding,
  forEach,
  hint,
  isClustered,
  mib,
  primaryOf,
  type Rule,
  wrong,
} from './finding.js';
import { selfOf, type ServerReport } from './server-report.js';

/** Each node sees the holder at another port, so one node speaks for all. */
export const changeInProgress: Rule = ({ open }) => {
  const holder = open.flatMap(({ holders = [] }) => holders)[0];
  if (holder === undefined) return [];
  const remedy = 'wait until it has ended, as other commands do; if it is suspended or hangs, end its process';
  return [{ ...hint(describeHolder(holder).replace(/^Another/, 'a'), remedy), at: [] }];
};

/** A full cache is normal, so this is only a hint. `memory` reports a server that refuses writes. */
export const withoutRoom: Rule = forEach((server) => {
  const { info } = server;
  const [limit, used] = [count(info, 'maxmemory'), count(info, 'used_memory')];
  const evicts = field(info, 'maxmemory_policy') !== 'noeviction';
  if (selfOf(server)?.role !== 'primary' || freeBytesOf(info) > 0 || (used >= limit && !evicts)) return null;
  return hint(
    `has no room for more slots (${mib(used)} of maxmemory ${mib(limit)}), so rebalance and remove-node refuse to give it any`,
    `raise maxmemory, or delete keys${evicts ? '; to let it evict keys instead, pass --allow-eviction to those commands' : ''}`,
  );
});

/** Users are not replicated, so clients can fail on a node only after a redirection or a failover. */
export const usersThatDiffer: Rule = (report) =>
  report.open.flatMap((server) => {
    const peers = peersOf(server, report).filter(({ users }) => users.length > 0 && server.users.length > 0);
    const gaps = peers.flatMap((peer) => gapsOf(peer, server).map((gap) => ({ gap, peer })));
    return gaps.flatMap(({ gap, peer }): Finding[] => {
      const same = gaps.filter((other) => other.gap.user === gap.user && other.gap.what === gap.what);
      // Of two passwords, the rarer one counts as wrong. `access.ts` compares those of `default`.
      const isOutvoted = gap.what === 'missing' || 2 * same.length >= peers.length;
      if (same[0]?.peer !== peer || !isOutvoted || (gap.user === 'default' && server.settings.has('requirepass')))
        return [];
      const source = formatAddress(peer.address);
      const finding = (gap.what === 'permissions' ? hint : wrong)(
        `${describeUserGap(gap)}, unlike ${source}, so its clients can fail after a redirection or a failover`,
        `run ACL SETUSER <name> reset <the rules that ACL LIST shows on ${source}>, then ACL SAVE or CONFIG REWRITE`,
      );
      return [{ ...finding, at: [formatAddress(server.address)] }];
    });
  });

/** Returns the servers whose clients a server can get. */
function peersOf(server: ServerReport, report: ClusterReport): ServerReport[] {
  return report.open.filter((other) =>
    isClustered(server)
      ? other !== server && server.view?.lines.has(other.view?.viewer ?? '')
      : other === primaryOf(server, report),
  );
}

function gapsOf(wanted: ServerReport, present: ServerReport): UserGap[] {
  const usersOf = ({ users }: ServerReport) => parseUsers(users.map((line) => Buffer.from(line).toString('latin1')));
  return userGaps(usersOf(wanted), usersOf(present), [wanted.info, present.info]);
}
