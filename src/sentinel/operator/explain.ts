/** SENTINEL EXPLAIN: why a failover does or does not happen, and the verdict on each replica and sentinel. */
import { countDownReports, describeLink, healthOf } from '../down.js';
import { hasAnswered, tally } from '../failover/election.js';
import { needsElection, nextElectionAt } from '../failover/failover.js';
import { describeVerdict, judgeReplica, rankReplicas } from '../failover/selection.js';
import { type Failover, type Instance, majorityOf, type Peer, type Primary } from '../model.js';
import { describeRefusals } from '../refusals.js';
import type { State } from '../state.js';

const ms = (duration: number): string => `${Math.floor(duration)} ms`;

export function explain(state: State, primary: Primary): string {
  const { lastAbort } = primary;
  const [best] = rankReplicas(state, primary);
  const lines = [
    `primary ${primary.name} ${state.endpointOf(primary.address)}: ${describeHealth(state, primary)}${refusalsOf(primary)}`,
    `failover: ${describeFailover(state, primary)}`,
    ...obstaclesOf(state, primary).map((text) => `obstacle: ${text}`),
    ...(lastAbort === null ? [] : [`last attempt: aborted ${ms(state.now - lastAbort.at)} ago: ${lastAbort.reason}`]),
    ...primary.replicas.map((replica) => {
      const verdict = describeVerdict(replica, judgeReplica(state, replica));
      return `replica ${state.nameOf(replica)}: ${verdict}${replica === best ? '; first choice' : ''}${refusalsOf(replica)}`;
    }),
    ...primary.peers.map(
      (peer) =>
        `sentinel ${state.endpointOf(peer.address)} ${peer.runId}: ${describePeer(state, peer)}${refusalsOf(peer)}`,
    ),
  ];
  return lines.map((line) => `${line.replace(/[\r\n]/g, ' ')}\n`).join('');
}

function refusalsOf(instance: Instance): string {
  return describeRefusals(instance)
    .map((text) => `; ${text}`)
    .join('');
}

function describeHealth(state: State, instance: Instance): string {
  const health = healthOf(state, instance);
  const link = describeLink(instance);
  const cause = link === '' ? '' : ` (${link})`;
  if (!health.isDown) {
    const limit = ms(instance.primary.options['down-after-milliseconds']);
    return link === '' ? 'up' : `no valid reply for ${ms(health.silentMs)}, down after ${limit}${cause}`;
  }
  if (health.why === 'silent') return `down, no valid reply for ${ms(health.forMs)}${cause}`;
  if (health.why === 'rebooted') return `down, still loading ${ms(health.forMs)} after a restart`;
  return `down, it has reported the role of a replica for ${ms(health.forMs)}`;
}

function describePeer(state: State, peer: Peer): string {
  const parts = [describeHealth(state, peer)];
  if (peer.primary.downAt !== null && peer.downAt === null && !refusesToVote(peer)) {
    const answer = peer.seesPrimaryDown ? 'sees the primary down' : 'does not see the primary down';
    parts.push(hasAnswered(state, peer) ? answer : 'has not said whether the primary is down');
  }
  if (peer.leader !== null) parts.push(`voted for ${peer.leader} in epoch ${peer.leaderEpoch}`);
  return parts.join('; ');
}

function refusesToVote({ link }: Peer): boolean {
  return link.refusals.has('SENTINEL');
}

function describeFailover(state: State, primary: Primary): string {
  if (state.tilt !== null) return 'none, because this sentinel is in TILT mode';
  if (primary.failover !== null) return describeProgress(state, primary, primary.failover);
  if (primary.downAt === null) return 'none, because the primary is not down';
  if (primary.objectivelyDownAt === null)
    return `none, because ${countDownReports(primary)} of the ${primary.quorum} required sentinels see the primary down`;
  const { leader, epoch } = primary.vote;
  const cause = leader === state.myId ? 'its last attempt failed' : `it voted for ${leader} in epoch ${epoch}`;
  return `this sentinel waits ${ms(Math.max(0, nextElectionAt(primary) - state.now))} more, because ${cause}`;
}

function describeProgress(state: State, primary: Primary, failover: Failover): string {
  const { promoted, handover, epoch } = failover;
  const head = `in progress (${failover.mode}, epoch ${epoch})`;
  if (failover.state === 'wait_start' && needsElection(failover)) {
    const { votes, needed } = tally(primary, state.myId, epoch);
    return `${head}, with ${votes} of the ${needed} required votes`;
  }
  if (promoted === null) return `${head}, selecting a replica`;
  const name = state.nameOf(promoted);
  if (failover.state === 'reconf_slaves') return `${head}, pointing the other replicas at ${name}`;
  if (handover === null) return `${head}, waiting for ${name} to become a primary`;
  return `${head}, handing over to ${name}${handover.refusal === '' ? '' : `; the primary replies ${handover.refusal}`}`;
}

/** Returns what would prevent a failover if the primary failed now. */
function obstaclesOf(state: State, primary: Primary): string[] {
  const { tilt, saveFailure, now, periods } = state;
  const usable = countUsable(primary);
  const known = primary.peers.length + 1;
  const obstacles: string[] = [];
  if (tilt !== null) {
    const left = ms(Math.max(0, tilt.since + periods['tilt-period'] - now));
    obstacles.push(`TILT mode lasts ${left} more, because the process did not run for ${ms(tilt.stalledMs)}`);
  }
  if (saveFailure !== null)
    obstacles.push(`this sentinel cannot vote, because saving its file failed: ${saveFailure.error}`);
  if (usable < primary.quorum)
    obstacles.push(`the quorum is ${primary.quorum}, but the number of usable sentinels is ${usable}`);
  if (usable < majorityOf(primary))
    obstacles.push(
      `a leader needs ${majorityOf(primary)} votes of the ${known} known sentinels, but the number of usable ones is ` +
        `${usable}; if the others were removed, run SENTINEL RESET ${primary.name}`,
    );
  for (const peer of primary.peers.filter(refusesToVote))
    obstacles.push(
      `${state.endpointOf(peer.address)} refused the last SENTINEL IS-MASTER-DOWN-BY-ADDR, which asks for its ` +
        'opinion and its vote; check sentinel-user and sentinel-pass',
    );
  if (rankReplicas(state, primary).length === 0)
    obstacles.push(primary.replicas.length === 0 ? 'no replica is known' : 'no replica is eligible');
  return obstacles;
}

/** Counts the sentinels that are not down, including this one. */
export function countUsable(primary: Primary): number {
  return 1 + primary.peers.filter((peer) => peer.downAt === null).length;
}
