/**
 * The table of all doctor checks: access and stopped nodes first, then the cluster, then individual servers. A restart
 * cures many of the later findings without their riskier fixes. Identical findings on several servers are merged.
 */
import { mergeViews } from '../../parsers/topology.js';
import {
  announcedAsLoopback,
  busPort,
  passwordsThatDiffer,
  passwordWithoutMasterauth,
  inaccessibleServers,
  passwordNotRequired,
  uncheckedParts,
} from './access.js';
import { addressOfAnother, outdatedOwnAddress, withoutAddress, withoutHostname } from './addresses.js';
import { changeInProgress, usersThatDiffer, withoutRoom } from './changes.js';
import { clocks, directives, libraries, versions } from './consistency.js';
import {
  farBehind,
  noPersistence,
  lateAcks,
  linkDown,
  sameHost,
  tooFewForWrites,
  withoutCandidate,
  withoutReplica,
} from './replication.js';
import { copyNotOnDisk, outOfSync, tooFewVoters, waitingShard } from './durability.js';
import { openToOthers, usersWithoutPassword } from './exposed.js';
import type { Finding, Rule, ClusterReport } from './finding.js';
import {
  failoverQuorum,
  epochsThatDiffer,
  failedNodes,
  handshakes,
  notInCluster,
  stateFail,
  viewsThatDiffer,
} from './members.js';
import type { ServerReport } from './server-report.js';
import { openSlots, primaryWithoutSlots, staleOpenSlots, twoOwners, withoutOwner } from './slots.js';
import { certificate, failedAppend, failedSave, rejectedConnections, loading, memory } from './resources.js';

// biome-ignore format: a table
const RULES: readonly Rule[] = [
  inaccessibleServers, failedNodes,
  passwordNotRequired, passwordWithoutMasterauth, passwordsThatDiffer, announcedAsLoopback,
  uncheckedParts, openToOthers, usersWithoutPassword,
  waitingShard, outOfSync, tooFewVoters, copyNotOnDisk,
  withoutOwner, twoOwners, openSlots, staleOpenSlots,
  withoutAddress, addressOfAnother, outdatedOwnAddress, withoutHostname, handshakes, notInCluster, viewsThatDiffer,
  epochsThatDiffer, stateFail, busPort,
  linkDown, farBehind, lateAcks, tooFewForWrites, withoutReplica, withoutCandidate, sameHost,
  certificate, failedSave, failedAppend, memory, loading, rejectedConnections,
  usersThatDiffer, libraries, changeInProgress, withoutRoom,
  clocks, versions, directives, failoverQuorum, primaryWithoutSlots, noPersistence,
];

/**
 * The rules for failures that need only INFO, CLUSTER INFO, CLUSTER NODES and `FAILURE_SETTINGS`, which are cheap
 * enough to be read several times a second.
 */
// biome-ignore format: a table
export const FAILURE_RULES: readonly Rule[] = [
  failedNodes, waitingShard, withoutOwner, twoOwners, stateFail, linkDown, failedSave, failedAppend, clocks,
];
export const FAILURE_SETTINGS = ['cluster-require-full-coverage', 'stop-writes-on-bgsave-error', 'save', 'dir'];

/** Applies the rules and returns their findings and `others`, with problems (rank `wrong`) before hints. */
export function diagnose(servers: readonly ServerReport[], others: readonly Finding[] = [], rules = RULES): Finding[] {
  const report = buildReport(servers);
  const findings = mergeIdentical([...others, ...rules.flatMap((rule) => rule(report))]);
  return [...findings.filter(({ rank }) => rank === 'wrong'), ...findings.filter(({ rank }) => rank === 'hint')];
}

function buildReport(servers: readonly ServerReport[]): ClusterReport {
  const open = servers.filter(({ access }) => access.kind === 'open');
  return { servers, open, topology: mergeViews(open.flatMap(({ view }) => (view ? [view] : []))) };
}

function mergeIdentical(findings: readonly Finding[]): Finding[] {
  const merged = new Map<string, Finding>();
  for (const finding of findings) {
    const key = `${finding.rank} ${finding.what} ${finding.remedy}`;
    const before = merged.get(key);
    merged.set(key, before ? { ...before, at: [...new Set([...before.at, ...finding.at])] } : finding);
  }
  return [...merged.values()];
}
