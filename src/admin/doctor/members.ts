/**
 * Checks cluster membership: failed nodes, nodes that do not know each other, and the quorum for failover. What each
 * node reports about itself in CLUSTER NODES is compared with what the other nodes report about it.
 */
import { SERVICE_VALUES } from '../../base/services/names.js';
import { SERVICE_FIELD } from '../../base/services/own-connection.js';
import { serviceOf } from '../../base/services/table.js';
import { isShardWaiting } from '../../parsers/durability.js';
import { counted } from '../../system/user-error.js';
import { formatAddress, isLoopback } from '../../parsers/address.js';
import { field } from '../../parsers/info.js';
import { PRIMARIES_FOR_FAILOVER, SLOT_COUNT } from '../../slots/role-plan.js';
import { describeDispute, type Difference, type Dispute } from '../../parsers/topology.js';
import {
  type Finding,
  forEach,
  hasNoAddress,
  hint,
  isClustered,
  linesAbout,
  primariesOf,
  type Rule,
  shownAt,
  some,
  hasQuorumDurability,
  type ClusterReport,
  wrong,
} from './finding.js';

/** Reports nodes that other nodes flag as FAIL or PFAIL, whether or not they are reachable from this host. */
export const failedNodes: Rule = (report) => {
  const findings: Finding[] = [];
  const known = new Map([
    ...report.topology.members,
    ...report.topology.unqueried.map((line) => [line.id, line] as const),
  ]);
  for (const line of known.values()) {
    const seen = linesAbout(line.id, report);
    const failed = seen.filter(({ flags }) => flags.includes('fail')).length;
    const suspected = seen.filter(({ flags }) => flags.includes('fail?')).length;
    if (failed + suspected === 0 || (hasNoAddress(line) && !report.topology.members.has(line.id))) continue;
    const status = failed > 0 ? 'is marked as failed' : 'is marked as possibly failing (PFAIL)';
    const what = `${status} by ${failed || suspected} of ${report.open.length} nodes`;
    const location = shownAt(line, report);
    findings.push({ ...wrong(...remedyOf(what, isReachableAt(location, report), line.busPort)), at: [location] });
  }
  return findings;
};

/** True if the server is reachable from this host, even if it denies access. */
function isReachableAt(location: string, { servers }: ClusterReport): boolean {
  return servers.some(({ address, access }) => formatAddress(address) === location && access.kind !== 'unreachable');
}

function remedyOf(what: string, isReachable: boolean, busPort: number): readonly [string, string] {
  if (isReachable)
    return [
      `${what}, but is reachable from this host`,
      `check that the other nodes can reach its bus port ${busPort}, and that it can reach theirs`,
    ];
  return [
    `is unreachable and ${what}`,
    'restart it, or remove it permanently with "sextet remove-node <node-id> --url <live-host:port>"',
  ];
}

/** Reports handshakes that have not yet received a reply on the cluster bus. */
export const handshakes: Rule = forEach(({ view }, report) => {
  const met = [...(view?.lines.values() ?? [])].filter(({ flags }) => flags.includes('handshake'));
  if (met.length === 0) return null;
  const addresses = some(met.map((line) => `${shownAt(line, report)} (bus ${line.busPort})`));
  return wrong(
    `is waiting for a handshake reply from ${addresses}`,
    'check that a cluster node is running there and that its bus port is open; the handshake expires after the node timeout',
  );
});

// biome-ignore format: a table
const DISPUTE_REMEDIES: Partial<Record<Difference, string>> = {
  unknown:  'connect the two nodes with CLUSTER MEET; to remove the node instead, run CLUSTER FORGET on all nodes within a minute',
  unlinked: 'check that it can reach the bus port of the other node (client port + 10000, or cluster-port)',
  role:     'gossip should resolve this within seconds; if not, check CLUSTER LINKS on both nodes',
  slots:    'gossip should resolve this within seconds; if not, run "sextet cli <host:port> CLUSTER SETSLOT <slot> NODE <owner-id>" for each primary; name the node that has the keys (CLUSTER COUNTKEYSINSLOT), because those on other nodes are lost',
};

/**
 * Reports disagreements between the CLUSTER NODES outputs of different nodes. Failure flags and handshakes are reported
 * by separate rules.
 */
export const viewsThatDiffer: Rule = (report) =>
  report.topology.disputes.flatMap((dispute) => {
    const remedy = DISPUTE_REMEDIES[dispute.what];
    return remedy === undefined
      ? []
      : [{ ...wrong(describeWithoutViewer(dispute), remedy), at: [formatAddress(dispute.viewer)] }];
  });

/** Describes a disagreement without the reporting node, which the finding already names. */
function describeWithoutViewer(dispute: Dispute): string {
  return describeDispute(dispute).replace(/^\S+ /, '');
}

/**
 * Reports a config epoch that the nodes disagree on, or that two primaries share. This matters because the higher
 * config epoch wins when two primaries claim the same slot.
 */
export const epochsThatDiffer: Rule = (report) => {
  if (hasQuorumDurability(report)) return []; // shard records decide instead
  const findings = primariesOf(report).flatMap((self): Finding[] => {
    const others = linesAbout(self.id, report).filter(({ configEpoch }) => configEpoch !== self.configEpoch);
    if (others.length === 0) return [];
    const seen = `${others.length} of the other nodes recorded ${others[0]?.configEpoch}`;
    const what = `has config epoch ${self.configEpoch}, but ${seen}`;
    return [
      {
        ...wrong(what, 'gossip should resolve this within seconds; if not, check CLUSTER LINKS'),
        at: [shownAt(self, report)],
      },
    ];
  });
  const serving = primariesOf(report).filter(({ slots }) => slots.length > 0);
  for (const epoch of new Set(serving.map(({ configEpoch }) => configEpoch))) {
    const same = serving.filter(({ configEpoch }) => configEpoch === epoch);
    if (same.length < 2) continue;
    const what = `have the same config epoch ${epoch}, so a slot that both claim has no clear owner`;
    findings.push({
      ...wrong(what, 'run CLUSTER BUMPEPOCH on one of these nodes'),
      at: same.map((line) => shownAt(line, report)),
    });
  }
  return findings;
};

/** Reports servers that have cluster mode disabled or know no other node. */
export const notInCluster: Rule = (report) => {
  const clustered = report.open.filter(isClustered);
  if (clustered.length === 0) return [];
  return forEach((server) => {
    if (!isClustered(server))
      return wrong('is not in cluster mode', 'set cluster-enabled yes in its redis.conf and restart it');
    if (server.view?.lines.size !== 1) return null;
    const slots = field(server.cluster, 'cluster_slots_assigned');
    return slots === '0' || slots === ''
      ? wrong(
          'is a cluster node with no peers and no slots',
          'join a cluster with "sextet add-node <host:port> --url <existing-host:port>", or start one with "sextet cli <host:port> CLUSTER ADDSLOTSRANGE 0 16383"',
        )
      : hint(
          'is a single-node cluster, so failover is impossible',
          'add nodes with "sextet add-node" for a local cluster, or else "sextet add-node <new-host:port> --url <host:port>"',
        );
  })(report);
};

/** A service with a single shard cannot have more primaries, and its replica is only a port for reads. */
export function hasFixedShape({ open }: ClusterReport): boolean {
  const services = open.map(({ info }) => field(info, SERVICE_FIELD));
  return services.some((service) => SERVICE_VALUES.includes(service) && serviceOf(service).isSingleShard);
}

export const failoverQuorum: Rule = (report) => {
  const serving = primariesOf(report).filter(({ slots }) => slots.length > 0);
  const size = report.topology.members.size;
  if (size < 2 || serving.length === 0 || hasQuorumDurability(report) || hasFixedShape(report)) return [];
  if (serving.length < PRIMARIES_FOR_FAILOVER && report.topology.unqueried.length === 0) {
    const what = `only ${counted(serving.length, 'primary serves', 'primaries serve')} slots: if one fails, no majority remains for a failover`;
    return [{ ...hint(what, 'use at least three primaries'), at: [] }];
  }
  const hosts = groupSizes(serving.map(({ host }) => host));
  for (const [host, here] of hosts) {
    if (hosts.size === 1 || isLoopback(host) || here * 2 <= serving.length) continue;
    const what = `${here} of ${serving.length} primaries are on ${host}: if that host fails, no majority remains`;
    return [{ ...hint(what, 'run CLUSTER FAILOVER on a replica on another host'), at: [] }];
  }
  return [];
};

function groupSizes(names: readonly string[]): Map<string, number> {
  const sizes = new Map<string, number>();
  for (const name of names) sizes.set(name, (sizes.get(name) ?? 0) + 1);
  return sizes;
}

/**
 * Reports a node with `cluster_state:fail` although all slots are served. This usually means that the node is on the
 * minority side of a partition or has just joined.
 */
export const stateFail: Rule = forEach((server, report) => {
  if (field(server.cluster, 'cluster_state') !== 'fail' || isShardWaiting(server.info)) return null;
  const served = report.topology.slotsCovered;
  const owned = Number(field(server.cluster, 'cluster_slots_assigned'));
  if (served < SLOT_COUNT || owned < SLOT_COUNT) return null; // reported by the slot checks
  const voters = hasQuorumDurability(report) ? 'all nodes' : 'the primaries';
  return wrong(
    `reports cluster_state:fail although all slots are assigned: it cannot reach a majority of ${voters}`,
    'check the failed and disconnected nodes above; on a sextet node, run CLUSTER EXPLAIN for details',
  );
});
