/**
 * A replica of a failed primary opens a new epoch and asks for votes. Each voter has one vote per epoch, so an epoch
 * has at most one winner. The winner takes that epoch as its config epoch, and its claim beats all earlier ones.
 */
import { newerOwner } from './claims.mjs';
import { now } from './cluster.mjs';

/** @import { Cluster, Link, Member, Packet } from './cluster.mjs' */

/**
 * The voter's side. A refusal is not sent. Redis: `clusterSendFailoverAuthIfNeeded`.
 * @type {(cluster: Cluster, candidate: Member, request: Packet, link: Link) => void}
 */
export function onVoteRequest(cluster, candidate, request, link) {
  if (!cluster.myself.isVoter) return;
  const primary = cluster.find(candidate.primaryId);
  const refusal = refusalOf(cluster, primary, request);
  console.log(`Vote for ${candidate.port} in epoch ${request.currentEpoch}: ${refusal ?? 'granted'}`);
  if (refusal !== null) return;
  primary.votedAt = now();
  cluster.lastVoteEpoch = request.currentEpoch;
  cluster.save();
  link.send(cluster.packet('FAILOVER_AUTH_ACK'));
}

/** @type {(cluster: Cluster, primary: Member | undefined, request: Packet) => string | null} */
function refusalOf(cluster, primary, request) {
  if (request.currentEpoch < cluster.currentEpoch) return 'the epoch is over';
  if (request.currentEpoch <= cluster.lastVoteEpoch) return 'already voted';
  if (!primary?.flags.has('fail')) return 'its primary has not failed';
  if (newerOwner(cluster, request.sender)) return 'its slots have a newer owner';
  // The previous candidate may have won, and needs time to say so.
  if (now() - primary.votedAt < 2 * cluster.nodeTimeoutMs) return 'voted for this shard recently';
  return null;
}

/**
 * The candidate's side. Redis: `clusterHandleSlaveFailover`.
 * @param {Cluster} cluster
 */
export function runElection(cluster) {
  const { election } = cluster;
  if (!isCandidate(cluster)) cluster.election = null;
  else if (election === null || now() - election.startsAt > 4 * cluster.nodeTimeoutMs)
    cluster.election = { startsAt: now() + delayMs(cluster), epoch: null, votes: new Set() };
  else if (election.epoch === null && now() >= election.startsAt) {
    election.epoch = ++cluster.currentEpoch;
    cluster.save();
    cluster.broadcast('FAILOVER_AUTH_REQUEST');
  }
}

/** @type {(cluster: Cluster, voter: Member, epoch: number) => void} */
export function onVote(cluster, voter, epoch) {
  const { election, myself, primary } = cluster;
  if (!isCandidate(cluster) || !election?.epoch || epoch < election.epoch) return;
  election.votes.add(voter);
  if (!cluster.hasMajority((each) => election.votes.has(each))) return;
  myself.configEpoch = election.epoch;
  for (const slot of [...primary.slots]) cluster.assign(slot, myself);
  cluster.setPrimary(null);
}

/** @param {Cluster} cluster */
function isCandidate({ primary, replication }) {
  return primary?.isVoter && primary.flags.has('fail') && replication.hasSynced;
}

/**
 * The fixed part lets FAIL reach the voters, the random part avoids a split vote, and the rank lets the replica with
 * the most data go first.
 * @param {Cluster} cluster
 */
function delayMs({ peers, primary, replication }) {
  const rank = peers.filter((peer) => peer.primaryId === primary.id && peer.replOffset > replication.offset).length;
  return 500 + Math.random() * 500 + rank * 1000;
}
