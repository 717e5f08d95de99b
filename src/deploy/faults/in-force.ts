/** Reads the faults of a deployment of `sextet up` from its nodes' files, and prepares those files for a start. */
import { statSync } from 'node:fs';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { busPortOf } from '../ports.js';
import { valueIn } from '../redis-conf.js';
import { NO_RUN_FAULTS, type RunFaults } from '../../faults/actions.js';
import { type NetworkFaults, type NetworkMember, NO_NETWORK_FAULTS, withOnly } from '../../faults/network.js';
import { readReport, readRequest, REQUEST_FILE } from '../../server/faults/files.js';
import type { ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { isAlive } from '../up/launch.js';
import { orNull } from '../../system/user-error.js';
import { send } from './channel.js';

const CLIENT_PORTS = ['cluster-announce-port', 'cluster-announce-tls-port', 'replica-announce-port'];
const BUS_PORTS = ['cluster-port', 'cluster-announce-bus-port'];

export function networkMembersOf(dir: ClusterDirectory, members: readonly Member[]): NetworkMember[] {
  return members.map((member) => {
    const config = orNull(() => dir.configOf(member)) ?? '';
    const portsIn = (names: readonly string[]): number[] =>
      names.map((name) => Number(valueIn(config, name))).filter(Boolean);
    const isInCluster = valueIn(config, 'cluster-enabled') === 'yes';
    return {
      name: member.name,
      clientPorts: [member.port, ...portsIn(CLIENT_PORTS)],
      busPorts: isInCluster ? [busPortOf(member), ...portsIn(BUS_PORTS)] : [],
    };
  });
}

/** Every node has a copy. They differ only after an interrupted change, and then the newest one counts. */
export function networkFaultsOf(dir: ClusterDirectory, members: readonly Member[]): NetworkFaults {
  const pids = dir.running()?.pids;
  if (pids === undefined) return NO_NETWORK_FAULTS;
  const changedAt = (member: Member): number =>
    statSync(join(dir.dirOf(member), REQUEST_FILE), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const [newest] = members.filter((member) => dir.hasDirOf(member)).sort((a, b) => changedAt(b) - changedAt(a));
  if (newest === undefined) return NO_NETWORK_FAULTS;
  // The clock of a virtual machine jumps after a sleep, so the time alone is no evidence of a reboot.
  const hasRebooted = changedAt(newest) < Date.now() - uptime() * 1000 && !Object.values(pids).some(isAlive);
  const faults = hasRebooted ? undefined : readRequest(dir.dirOf(newest))?.view.faults;
  const names = members.map(({ name }) => name);
  return withOnly(faults ?? NO_NETWORK_FAULTS, names);
}

/** `pid` is that of the node's present process. The report of an earlier one does not count. */
export function runFaultsOf(dir: ClusterDirectory, member: Member, pid: number | null): RunFaults {
  const report = pid === null ? null : readReport(dir.dirOf(member));
  if (report?.pid !== pid) return NO_RUN_FAULTS;
  const { isUnreachable, hasOutage, disturbed } = report;
  return { isUnreachable, hasOutage, disturbed };
}

export function unreachableNodes(dir: ClusterDirectory, members: readonly Member[]): Member[] {
  const pids = dir.running()?.pids ?? {};
  const isUnreachable = (member: Member, pid = pids[member.name] ?? null): boolean =>
    runFaultsOf(dir, member, pid).isUnreachable && isAlive(pid ?? 0);
  return members.filter((member) => isUnreachable(member));
}

/** True if a fault keeps nodes from hearing each other, so that waiting for their agreement would be in vain. */
export function isSeparated(dir: ClusterDirectory): boolean {
  const members = dir.describe()?.members ?? [];
  const { groups, cuts, slowLinks } = networkFaultsOf(dir, members);
  const slow = slowLinks.filter(({ peer }) => peer !== null);
  return groups.length + cuts.length + slow.length + unreachableNodes(dir, members).length > 0;
}

/** Call it before nodes start. The running ones learn of new members and ports with their next poll. */
export function prepareFaultFiles(dir: ClusterDirectory, keepsFaults: boolean): void {
  const all = dir.describe()?.members ?? [];
  const faults = keepsFaults ? networkFaultsOf(dir, all) : NO_NETWORK_FAULTS;
  const members = networkMembersOf(dir, all);
  for (const member of all.filter((each) => dir.hasDirOf(each)))
    send(dir.dirOf(member), { name: member.name, members, faults });
}
