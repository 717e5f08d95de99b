/**
 * The failover state machine of the leading sentinel. The states have the names that SENTINEL MASTER reports.
 *
 *   wait_start ─▶ select_slave ─▶ send_slaveof_noone ─▶ wait_promotion ─▶ reconf_slaves ─▶ +switch-master
 *        └─────────────┴─────────────────┴────────────────────┴─▶ aborted    │
 *                                                                            └ the new config is announced from here on
 *
 * Redis takes one state per timer tick. Here a state ends as soon as the reply that it waits for arrives.
 */
import { raiseEpoch, runReconfigScript, switchPrimary } from '../instances.js';
import { isAwaiting, type RoleChange, sendReplicaOf } from '../links.js';
import { type Failover, type FailoverMode, type Handover, instancesOf, isConnected, NEVER } from '../model.js';
import type { Instance, Primary, Replica } from '../model.js';
import { describeRefusals } from '../refusals.js';
import type { State } from '../state.js';
import { ask, MAX_DESYNC_MS, tally, vote } from './election.js';
import {
  cancelHandover,
  failureOfHandover,
  newHandover,
  obstacleToHandover,
  pauseLimitOf,
  pollHandover,
  saveRole,
  unpauseClients,
} from './handover.js';
import { reconfigureReplicas } from './reconfiguration.js';
import { rankReplicas } from './selection.js';

/** The exit code of SENTINEL SIMULATE-FAILURE. */
const SIMULATED_CRASH = 99;

/** Returns the earliest time at which this sentinel may start an automatic failover. */
export function nextElectionAt(primary: Primary): number {
  return primary.lastElectionAt + primary.options['failover-timeout'] * 2;
}

export function startFailoverIfNeeded(state: State, primary: Primary): void {
  if (primary.objectivelyDownAt === null || primary.failover !== null) return;
  const waitMs = nextElectionAt(primary) - state.now;
  if (waitMs <= 0) return startFailover(state, primary, 'automatic');
  if (primary.loggedElectionAt === primary.lastElectionAt) return;
  primary.loggedElectionAt = primary.lastElectionAt;
  state.log('warning', `The next failover attempt waits until ${ctime(state.wallMs + waitMs)}`);
}

/** Formats a time like C's ctime, such as `Sat Nov  7 07:50:06 2026`. */
function ctime(wallMs: number): string {
  const [weekday, month, day = '', year, time] = new Date(wallMs).toString().split(' ');
  return `${weekday} ${month} ${day.replace(/^0/, ' ')} ${time} ${year}`;
}

export function startFailover(state: State, primary: Primary, mode: FailoverMode): void {
  const { now } = state;
  const epoch = state.currentEpoch + 1n;
  const isHandover = mode === 'coordinated' || mode === 'manual';
  const failover: Failover = {
    mode,
    startedAt: now,
    epoch,
    state: 'wait_start',
    stateChangedAt: now,
    promoted: null,
    refusal: null,
    handover: isHandover ? newHandover(now) : null,
  };
  primary.failover = failover;
  raiseEpoch(state, primary, epoch);
  state.emit('warning', '+try-failover', primary);
  for (const replica of primary.replicas) replica.needsInfo = true;
  standForElection(state, primary, failover);
}

/** Votes for this sentinel, and asks for the other votes once that is on disk. */
function standForElection(state: State, primary: Primary, failover: Failover): void {
  vote(state, primary, failover.epoch, state.myId);
  // A handover needs no votes. But if its pause could look like a failure, a vote keeps the voter from reacting to it.
  const mayLookDown =
    failover.handover !== null && pauseLimitOf(primary) * 2 > primary.options['down-after-milliseconds'];
  state.save((isSaved) => {
    if (primary.failover !== failover) return;
    if (!isSaved) abort(state, primary, 'not-elected', 'the vote could not be saved');
    else if (needsElection(failover) || mayLookDown) for (const peer of primary.peers) ask(state, peer);
  });
}

export function needsElection({ mode }: Failover): boolean {
  return mode === 'automatic' || mode === 'coordinated';
}

export function advanceFailover(state: State, primary: Primary): void {
  for (let { failover } = primary; failover !== null; { failover } = primary) {
    const before = failover.state;
    const { promoted } = failover;
    if (before === 'wait_start') awaitElection(state, primary, failover);
    else if (promoted === null) selectReplica(state, primary, failover);
    else if (before !== 'reconf_slaves') promote(state, promoted, failover);
    else if (reconfigureReplicas(state, promoted, failover)) switchPrimary(state, primary, promoted.address);
    if (failover.state === before) return;
  }
}

function enter(state: State, failover: Failover, next: Failover['state']): void {
  failover.state = next;
  failover.stateChangedAt = state.now;
}

function abort(state: State, primary: Primary, type: string, reason: string): void {
  const { failover } = primary;
  state.emit('warning', `-failover-abort-${type}`, primary);
  cancelHandover(state, primary);
  // A failed command must not delay the reaction to a real failure.
  if (failover?.mode !== 'automatic' && primary.vote.leader === state.myId) primary.lastElectionAt = NEVER;
  primary.failover = null;
  primary.lastAbort = { at: state.now, reason };
}

function awaitElection(state: State, primary: Primary, failover: Failover): void {
  if (!primary.vote.isSaved) {
    // A vote for another sentinel has replaced the saved one, and nothing would try to save it again.
    if (state.afterSave === null) abort(state, primary, 'not-elected', 'the vote could not be saved');
    return;
  }
  const { outcome, votes, rivalVotes, needed } = tally(primary, state.myId, failover.epoch);
  if (outcome === 'won' || !needsElection(failover)) {
    state.emit('warning', '+elected-leader', primary);
    crashIfSimulated(state, 'crash-after-election');
    enter(state, failover, 'select_slave');
    return state.emit('warning', '+failover-state-select-slave', primary);
  }
  const timeoutMs = Math.min(state.periods['election-timeout'], primary.options['failover-timeout']);
  const result = `${votes} of ${needed} votes in epoch ${failover.epoch}`;
  if (primary.vote.epoch > failover.epoch) {
    abort(state, primary, 'not-elected', `${result}, and another sentinel started a later election`);
  } else if (outcome === 'split') {
    abort(state, primary, 'not-elected', `${result}, and the vote was split`);
    // Nobody leads a failover that would need the usual delay.
    const delayMs = state.environment.random() * MAX_DESYNC_MS;
    primary.lastElectionAt = state.now + delayMs - primary.options['failover-timeout'] * 2;
  } else if (state.now - failover.startedAt > timeoutMs) {
    abort(state, primary, 'not-elected', withRefusals(state, result, primary.peers));
  } else if (state.currentEpoch > failover.epoch && rivalVotes === 0 && !primary.peers.some(isBeingAsked)) {
    // The election for another primary has raised the epoch, and nobody votes in an older one.
    failover.epoch = state.currentEpoch;
    standForElection(state, primary, failover);
  }
}

/** Adds what the instances have refused to the reason for a timeout. */
function withRefusals(state: State, reason: string, instances: readonly Instance[]): string {
  const refusals = instances.flatMap((instance) =>
    describeRefusals(instance).map((text) => `${state.endpointOf(instance.address)} ${text}`),
  );
  return [reason, ...refusals].join('; ');
}

function isBeingAsked(peer: Primary['peers'][number]): boolean {
  return peer.downAt === null && isAwaiting(peer, 'SENTINEL');
}

function selectReplica(state: State, primary: Primary, failover: Failover): void {
  // The offsets must be from after the failure. A replica that does not answer soon is judged by its older INFO.
  const isAwaited = (replica: Replica): boolean =>
    replica.downAt === null &&
    replica.link.connectError === '' &&
    (replica.infoAt < failover.startedAt || !isConnected(replica));
  if (primary.replicas.some(isAwaited) && state.now - failover.stateChangedAt < state.periods['ping-period']) return;
  const ranked = rankReplicas(state, primary);
  // Only a replica that is connected to the primary can take part in a handover.
  const replica = (failover.handover === null ? undefined : ranked.find(({ info }) => info?.isLinkUp)) ?? ranked[0];
  if (replica === undefined) return abort(state, primary, 'no-good-slave', 'no replica was eligible');
  state.emit('warning', '+selected-slave', replica);
  failover.promoted = replica;
  enter(state, failover, 'send_slaveof_noone');
  state.emit('notice', '+failover-state-send-slaveof-noone', replica);
}

function promote(state: State, replica: Replica, failover: Failover): void {
  const { primary } = replica;
  const { handover } = failover;
  // The replica may be a former primary that was converted only during the handover, so an earlier INFO proves nothing.
  const since = Math.max(failover.stateChangedAt, handover?.stageAt ?? NEVER);
  const isPrimary = replica.reportedRole === 'master' && replica.infoAt >= since;
  if (failover.state === 'wait_promotion' && isPrimary && (handover === null || handover.stage === 'demoted')) {
    if (handover === null || saveRole(state, replica, handover)) announcePromotion(state, replica, failover);
    return;
  }
  const timeoutMs = Math.max(primary.options['failover-timeout'], handover === null ? 0 : pauseLimitOf(primary) * 2);
  if (state.now - failover.stateChangedAt > timeoutMs) {
    const cause = handover?.refusal ? `: the primary replied ${handover.refusal}` : ' within failover-timeout';
    const reason = withRefusals(state, `${state.nameOf(replica)} was not promoted${cause}`, [replica]);
    return abort(state, primary, 'slave-timeout', reason);
  }
  if (failover.refusal !== null)
    return abort(state, primary, 'slave-timeout', `${state.nameOf(replica)} ${failover.refusal}`);
  if (handover !== null) driveHandover(state, replica, failover, handover);
  if (primary.failover !== failover || failover.state !== 'send_slaveof_noone') return;
  const onResult = ({ refusal }: RoleChange): void => void (failover.refusal = refusal);
  if (failover.handover === null && !sendReplicaOf(state, replica, null, onResult)) return;
  replica.needsInfo = true;
  state.emit('notice', '+failover-state-wait-promotion', replica);
  enter(state, failover, 'wait_promotion');
}

function driveHandover(state: State, replica: Replica, failover: Failover, handover: Handover): void {
  const { primary } = replica;
  const obstacle = handover.failure === null ? obstacleToHandover(state, primary, handover) : null;
  if (obstacle === null) {
    const failure = failureOfHandover(state, replica, handover);
    if (failure === null) return pollHandover(state, replica, handover);
    const reason = handover.failure ?? withRefusals(state, failure, [primary, replica]);
    state.log('warning', `The failover of '${primary.name}' was cancelled to keep all writes: ${reason}`);
    return abort(state, primary, 'slave-timeout', reason);
  }
  if (failover.mode === 'coordinated') return abort(state, primary, 'slave-timeout', `the primary ${obstacle}`);
  state.log('warning', `The primary of '${primary.name}' ${obstacle}. Forcing the failover, which may lose writes.`);
  failover.handover = null;
  enter(state, failover, 'send_slaveof_noone');
}

function announcePromotion(state: State, replica: Replica, failover: Failover): void {
  const { primary } = replica;
  primary.configEpoch = failover.epoch;
  enter(state, failover, 'reconf_slaves');
  state.save();
  state.emit('warning', '+promoted-slave', replica);
  crashIfSimulated(state, 'crash-after-promotion');
  state.emit('warning', '+failover-state-reconf-slaves', primary);
  runReconfigScript(state, primary, 'leader', primary.address, replica.address);
  // After a handover the former primary has its role, but it must still save it and close its clients.
  if (failover.mode !== 'automatic') sendReplicaOf(state, primary, replica.address);
  unpauseClients(state, primary, failover.handover);
  failover.handover = null;
  for (const instance of instancesOf(primary)) instance.helloSentAt = NEVER;
}

function crashIfSimulated(state: State, point: 'crash-after-election' | 'crash-after-promotion'): void {
  if (!state.simulatedFailures.has(point)) return;
  state.log('warning', 'Exiting, as SENTINEL SIMULATE-FAILURE asked');
  state.effects.push({ kind: 'Exit', code: SIMULATED_CRASH });
}
