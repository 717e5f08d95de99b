/**
 * The table of all doctor checks: access first, then the cluster, then individual servers. Identical findings on
 * several servers are merged.
 */
import { mergeViews } from '../topology.js';
import {
  announcedAsLoopback,
  busPort,
  passwordsThatDiffer,
  passwordWithoutMasterauth,
  whoDoesNotTalk,
  whoIsUnlocked,
} from './access.js';
import { clocks, directives, versions } from './alike.js';
import { farBehind, keepsNothing, lateAcks, linkDown, sameHost, tooFewForWrites, withoutReplica } from './copies.js';
import { openToOthers, usersWithoutPassword } from './exposed.js';
import type { Finding, Rule, Ward } from './finding.js';
import {
  enoughToDecide,
  epochsThatDiffer,
  failedNodes,
  handshakes,
  notOfTheCluster,
  stateFail,
  viewsThatDiffer,
  withoutAddress,
} from './members.js';
import type { Patient } from './patient.js';
import { openSlots, servesNothing, twoOwners, withoutOwner } from './slots.js';
import { certificate, failedAppend, failedSave, fullOfClients, loading, memory } from './upkeep.js';

// biome-ignore format: a table
const RULES: readonly Rule[] = [
  whoDoesNotTalk, whoIsUnlocked, passwordWithoutMasterauth, passwordsThatDiffer, announcedAsLoopback,
  openToOthers, usersWithoutPassword,
  withoutOwner, twoOwners, openSlots, failedNodes, withoutAddress, handshakes, notOfTheCluster, viewsThatDiffer,
  epochsThatDiffer, stateFail, busPort,
  linkDown, farBehind, lateAcks, tooFewForWrites, withoutReplica, sameHost,
  certificate, failedSave, failedAppend, memory, loading, fullOfClients,
  clocks, versions, directives, enoughToDecide, servesNothing, keepsNothing,
];

/** Applies all rules. Findings of rank `wrong` come first, then the hints. */
export function diagnose(patients: readonly Patient[]): Finding[] {
  const ward = wardOf(patients);
  const findings = inOne(RULES.flatMap((rule) => rule(ward)));
  return [...findings.filter(({ rank }) => rank === 'wrong'), ...findings.filter(({ rank }) => rank === 'hint')];
}

function wardOf(patients: readonly Patient[]): Ward {
  const open = patients.filter(({ access }) => access.kind === 'open');
  return { patients, open, topology: mergeViews(open.flatMap(({ view }) => (view ? [view] : []))) };
}

function inOne(findings: readonly Finding[]): Finding[] {
  const merged = new Map<string, Finding>();
  for (const finding of findings) {
    const key = `${finding.rank} ${finding.what} ${finding.remedy}`;
    const before = merged.get(key);
    merged.set(key, before ? { ...before, at: [...new Set([...before.at, ...finding.at])] } : finding);
  }
  return [...merged.values()];
}
