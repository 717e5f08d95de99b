/**
 * One node cannot tell a dead peer from a broken link, so failure detection has two steps.
 *
 *   reachable ── no PONG for a node timeout ──▶ PFAIL ── a majority agrees ──▶ FAIL
 *
 * PFAIL is an opinion and spreads by gossip. FAIL is broadcast and allows a failover.
 */
import { now } from './cluster.mjs';

/** @import { Cluster, GossipEntry, Member } from './cluster.mjs' */

/** @param {Cluster} cluster */
export function detectFailures(cluster) {
  for (const peer of cluster.peers) {
    const isOverdue = peer.waitingSince !== null && now() - peer.waitingSince > cluster.nodeTimeoutMs;
    if (isOverdue && peer.isReachable) peer.flags.add('pfail');
    failIfAgreed(cluster, peer);
  }
}

/** @type {(cluster: Cluster, sender: Member, gossip: GossipEntry[]) => void} */
export function recordReports(cluster, sender, gossip) {
  for (const { id, flags } of gossip) {
    const subject = cluster.find(id);
    if (subject === undefined) continue;
    if (flags.has('pfail') || flags.has('fail')) subject.reports.set(sender, now());
    else subject.reports.delete(sender);
    failIfAgreed(cluster, subject);
  }
}

/** @type {(cluster: Cluster, id: string) => void} */
export function onFail(cluster, id) {
  const member = cluster.find(id);
  if (member === undefined || member === cluster.myself || member.flags.has('fail')) return;
  member.flags.delete('pfail');
  member.flags.add('fail');
  member.failedAt = now();
  console.log(`Marked ${member.port} as FAIL`);
}

/** @type {(cluster: Cluster, sender: Member) => void} */
export function onPong(cluster, sender) {
  sender.waitingSince = null;
  sender.flags.delete('pfail');
  // A primary with slots stays failed for a while, so that an election in progress can finish.
  if (!sender.isVoter || now() - sender.failedAt > 2 * cluster.nodeTimeoutMs) sender.flags.delete('fail');
}

/**
 * Reports expire, or unrelated hiccups would add up to a majority. Redis: `markNodeAsFailingIfNeeded`.
 * @type {(cluster: Cluster, suspect: Member) => void}
 */
function failIfAgreed(cluster, suspect) {
  if (!suspect.flags.has('pfail')) return;
  const hasReported = (voter) => now() - (suspect.reports.get(voter) ?? -Infinity) <= 2 * cluster.nodeTimeoutMs;
  if (!cluster.hasMajority((voter) => voter === cluster.myself || hasReported(voter))) return;
  onFail(cluster, suspect.id);
  cluster.broadcast('FAIL', { failedId: suspect.id });
}
