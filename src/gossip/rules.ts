/**
 * The differences between the cluster behavior of Redis and Valkey. A profile's `clusterDialect` selects the column.
 * The differences in the log are in text/wording.ts.
 */
import type { Profile } from '../base/profiles.js';

// biome-ignore format: a table
const DIFFERENCES = {
  //                        redis   valkey

  // ── Elections ──
  /** The delays before an election shrink with the node timeout. */
  scalesElectionDelay:      [false, true],
  /** Replicas with equal offsets are ranked by node ID. */
  ranksTiesById:            [false, true],
  /** The best replica skips the delay once all its siblings have seen the failure. */
  bestReplicaStartsAtOnce:  [false, true],
  /** An election whose epoch another primary has taken is retried at once. */
  retriesWhenOutbid:        [false, true],
  /** Simultaneous failovers are ordered by shard ID instead of the primary's node ID. */
  ordersByShardId:          [false, true],
  /** A primary waits two node timeouts before it votes again for the same shard. */
  pausesAfterVote:          [true,  false],

  // ── Membership ──
  /** Only the failure reports of primaries with slots count. */
  onlyVotersReport:         [false, true],
  /** Reports about a node that is already marked FAIL are not recorded. */
  ignoresReportsAfterFail:  [false, true],
  /** A primary that has become a replica can still withdraw its failure report. */
  replicasWithdrawReports:  [false, true],
  /** A node tells all others when it starts to follow a primary. */
  broadcastsNewPrimary:     [false, true],
  /** A demoted primary's heartbeat gives its slots and its replicas to its successor. */
  infersFailover:           [false, true],
  /** A replica that follows its primary into another shard counts as having no data. */
  subReplicaChecksShard:    [false, true],
  /** A replica's outdated heartbeat gets an UPDATE. Otherwise only its vote request does. */
  correctsReplicaClaims:    [true,  false],
  /** A handshake is resumed even if it has timed out on both sides. */
  resumesBothSides:         [false, true],
  /** An inbound link is attributed to a node as soon as that node is known. */
  findsInboundLinks:        [false, true],
  /** At startup, wrong shard IDs in nodes.conf are corrected. */
  repairsNodesConf:         [false, true],

  // ── The bus ──
  /** Headers have the node flags for extensions, light headers and a failed primary. */
  sendsCapabilities:        [false, true],
  /** Pub/sub packets have a 16-byte header for every peer with Valkey's node flag for it. */
  lightHeaders:             [false, true],
  /** Heartbeats carry addresses for clients and the availability zone. */
  clientDetails:            [false, true],
  /** `cluster-announce-ip` is not limited to the characters of a hostname. */
  looseAnnouncedIp:         [false, true],
  /** DEBUG has more switches for the bus, and can drop packets of all types. */
  busSwitches:              [false, true],

  // ── Commands ──
  /** CLUSTER MEET has separate errors for ports that are out of range. */
  meetChecksPorts:          [false, true],
  /** CLUSTER REPLICATE with the current primary does nothing. */
  keepsSamePrimary:         [false, true],
  /** CLUSTER INFO counts failing nodes and bytes, and CONFIG RESETSTAT resets its counters. */
  extendedInfo:             [false, true],
  /** CLUSTER SHARDS has the ID of each shard. */
  listsShardIds:            [false, true],
  /** CLUSTER FLUSHSLOT is propagated as one command. */
  propagatesFlushSlot:      [false, true],
} as const satisfies Record<string, readonly [boolean, boolean]>;

export type ClusterRules = Readonly<Record<keyof typeof DIFFERENCES, boolean>>;

function column(index: number): ClusterRules {
  return Object.fromEntries(Object.entries(DIFFERENCES).map(([row, values]) => [row, values[index]])) as ClusterRules;
}

const RULES = { redis: column(0), valkey: column(1) } as const;

export function clusterRulesOf({ clusterDialect }: Profile): ClusterRules {
  return RULES[clusterDialect];
}
