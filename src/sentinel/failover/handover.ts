/**
 * A failover in which the primary takes part, so that no acknowledged write is lost. The primary's FAILOVER command
 * pauses writes, waits until the replica has all of them, and swaps the roles.
 *
 *   ready ─ FAILOVER TO … ─▶ requested ─ INFO: failover-in-progress ─▶ switching ─ INFO: role:slave ─▶ demoted
 *     ▲        │ error           │ INFO: role:master, no-failover          │ SWITCH_MS                    ▲
 *     └────────┘                 ▼                                         ▼                              │
 *                             failed; the primary has resumed its writes   detaching ─ reply to EXEC ─────┘
 *
 * The TIMEOUT of FAILOVER covers only `requested`. A primary that cannot log in to the replica would stay in
 * `switching` forever, read-only. The replica has all writes by then, so the sentinel swaps the roles itself.
 *
 * Progress is read from INFO and not from the reply to FAILOVER, so a lost connection does not matter.
 */
import { isAwaiting, send, sendReplicaOf } from '../links.js';
import { type Handover, isSameAddress, NEVER, type Primary, type Replica } from '../model.js';
import { textOf } from '../monitor.js';
import { addressOf } from '../names.js';
import { errorOf } from '../refusals.js';
import { onInfo } from '../roles.js';
import type { ServerInfo } from '../server-info.js';
import type { State } from '../state.js';

const POLL_MS = 50;
/** Replicas acknowledge their offset once per second, so a shorter pause could expire although they have caught up. */
const MIN_PAUSE_MS = 2500;
/** How long the primary gets to connect to the replica. A swap by the sentinel costs the primary a full sync. */
const SWITCH_MS = 1000;
/** How long the new primary gets to save its role. It allows for one reconnect, and clients cannot write meanwhile. */
const SAVE_MS = 2000;

export function newHandover(now: number): Handover {
  return {
    stage: 'ready',
    stageAt: now,
    polledAt: NEVER,
    isAccepted: false,
    hasPaused: false,
    refusal: '',
    failure: null,
    save: null,
  };
}

function enter({ now }: State, handover: Handover, stage: Handover['stage']): void {
  if (handover.stage !== stage) handover.stageAt = now;
  handover.stage = stage;
}

/** Returns how long the primary may pause its writes. The pause also delays the PINGs of other sentinels. */
export function pauseLimitOf({ options }: Primary): number {
  const limitMs = Math.min(options['down-after-milliseconds'] / 2, options['failover-timeout']);
  return Math.floor(Math.max(MIN_PAUSE_MS, limitMs));
}

/** Returns the reason why the primary cannot hand over, or null. */
export function obstacleToHandover(state: State, primary: Primary, handover: Handover): string | null {
  const { now, periods } = state;
  const { link, downAt, failover } = primary;
  if (handover.stage === 'demoted') {
    if (handover.isAccepted) return null;
    // A change of role during this failover may be the handover of another sentinel, which gets time to end.
    const isRecent = primary.roleReportedAt >= (failover?.startedAt ?? now);
    return isRecent && now - handover.stageAt <= pauseLimitOf(primary) * 2 ? null : 'is already a replica';
  }
  // FAILOVER exists since Redis 6.2, and the sentinel's user needs the permission to run it.
  if (/^(NOPERM|ERR unknown command)/.test(handover.refusal)) return `refuses FAILOVER (${handover.refusal})`;
  const infoRefusal = link.refusals.get('INFO') ?? '';
  if (handover.stage === 'ready' && /^(NOPERM|NOAUTH|ERR unknown command)/.test(infoRefusal))
    return `refuses INFO (${infoRefusal})`;
  const isSilent = now - link.lastValidReplyAt > periods['ping-period'] * 5;
  if (downAt === null && link.connectError === '' && !isSilent) return null;
  return link.connectError === '' && link.replyError !== '' ? `replies ${link.replyError}` : 'is not reachable';
}

/** Returns why the handover must be cancelled, or null. Every stage in which no server takes writes has a deadline. */
export function failureOfHandover(state: State, target: Replica, handover: Handover): string | null {
  const { stage, stageAt, failure, isAccepted } = handover;
  if (failure !== null || stage === 'ready' || (stage === 'demoted' && !isAccepted)) return failure;
  // While `requested`, the primary's own timeout comes first.
  const limitMs = pauseLimitOf(target.primary) + (stage === 'requested' ? SWITCH_MS : 0);
  // The primary is not polled in TILT mode, and may have completed the handover meanwhile.
  if (state.now - stageAt <= limitMs || state.now - state.tiltEndedAt <= limitMs) return null;
  const name = state.nameOf(target);
  const what = {
    requested: 'the primary did not report the result of FAILOVER',
    switching: `${name} answered neither the primary nor this sentinel`,
    detaching: 'the primary did not answer SLAVEOF',
    demoted: `${name} did not report the role of a primary`,
  };
  return `${what[stage]} within ${limitMs} ms`;
}

/** Polls the primary, requests the handover, and completes it if the primary cannot. */
export function pollHandover(state: State, target: Replica, handover: Handover): void {
  const { primary } = target;
  const isPolling = (): boolean => handover.stage !== 'demoted' && handover.stage !== 'detaching';
  if (!isPolling() || state.now - handover.polledAt < POLL_MS) return;
  if (isAwaiting(primary, 'INFO') || isAwaiting(primary, 'FAILOVER')) return;
  handover.polledAt = state.now;
  send(state, primary, ['INFO'], (reply) => {
    const text = textOf(reply);
    if (text === null) return;
    const info = onInfo(state, primary, text);
    if (primary.failover?.handover === handover && isPolling() && state.tilt === null)
      onPrimaryInfo(state, target, handover, info);
  });
}

function onPrimaryInfo(state: State, target: Replica, handover: Handover, info: ServerInfo): void {
  const isRequested = handover.stage !== 'ready';
  handover.isAccepted ||= isRequested && (info.isFailingOver || info.role === 'slave');
  if (info.role === 'slave' && info.isFailingOver && isRequested) {
    enter(state, handover, 'switching');
    // Only a replica that still answers is worth taking the primary out of its FAILOVER for.
    if (target.infoAt >= handover.stageAt + SWITCH_MS) detachPrimary(state, target, handover);
  } else if (info.role === 'slave') {
    enter(state, handover, 'demoted');
    target.needsInfo = true;
  } else if (info.isFailingOver) {
    if (!isRequested) handover.refusal = 'that another FAILOVER is in progress';
  } else if (handover.isAccepted) {
    handover.failure = describeGivingUp(state, target, handover);
    enter(state, handover, 'ready');
  } else requestHandover(state, target, handover, info);
}

/** The primary does not say why it gave up. Before its timeout, the cause is the reply to its PSYNC, or an operator. */
function describeGivingUp(state: State, target: Replica, { stage, stageAt }: Handover): string {
  const [name, limitMs] = [state.nameOf(target), pauseLimitOf(target.primary)];
  if (stage === 'requested' && state.now - stageAt >= limitMs) return `${name} did not catch up within ${limitMs} ms`;
  return (
    `${name} refused the primary's PSYNC, or a client sent FAILOVER ABORT; ` +
    "check the primary's log, masterauth and masteruser"
  );
}

function requestHandover(state: State, target: Replica, handover: Handover, info: ServerInfo): void {
  const { primary } = target;
  // FAILOVER compares the host as text with the one that the replica announced.
  const { host, port } =
    info.replicas.find((listed) => {
      const address = addressOf(state, listed.host, listed.port);
      return address !== null && isSameAddress(address, target.address);
    }) ?? target.address;
  handover.stage = 'requested';
  handover.stageAt = state.now;
  // The pause of FAILOVER ends with the swap of roles, and the waiting writes would get READONLY. This one lasts until
  // the sentinel has closed their connections, upon which clients ask for the new primary.
  send(state, primary, ['CLIENT', 'PAUSE', `${pauseLimitOf(primary)}`, 'WRITE']);
  handover.hasPaused = true;
  send(state, primary, ['FAILOVER', 'TO', host, `${port}`, 'TIMEOUT', `${pauseLimitOf(primary)}`], (reply) => {
    handover.refusal = errorOf(reply) ?? '';
    handover.isAccepted = handover.refusal === '';
    if (handover.isAccepted) return;
    enter(state, handover, 'ready');
    unpauseClients(state, primary, handover);
  });
}

export function unpauseClients(state: State, primary: Primary, handover: Handover | null): void {
  if (!handover?.hasPaused) return;
  handover.hasPaused = false;
  send(state, primary, ['CLIENT', 'UNPAUSE']);
}

/**
 * Ends the primary's FAILOVER and makes it an ordinary replica in one transaction, and then promotes the target. In the
 * other order, the promoted target could refuse a late PSYNC, upon which the primary would resume its writes.
 */
function detachPrimary(state: State, target: Replica, handover: Handover): void {
  const { primary } = target;
  const name = state.nameOf(target);
  const isCurrent = (): boolean => primary.failover?.handover === handover;
  const isSent = sendReplicaOf(state, primary, target.address, ({ refusal, wasFailingOver }) => {
    if (!isCurrent()) return;
    if (refusal !== null) handover.failure = `the primary ${refusal}`;
    else enter(state, handover, 'demoted');
    if (refusal !== null) return;
    if (!wasFailingOver) return checkOutcome(state, target, handover);
    sendReplicaOf(state, target, null, (result) => {
      if (result.refusal !== null) handover.failure = `${name} ${result.refusal}`;
    });
  });
  if (!isSent) return;
  enter(state, handover, 'detaching');
  const problem = `The primary of '${primary.name}' could not connect or log in to ${name} within ${SWITCH_MS} ms`;
  state.log('warning', `${problem}; check its masterauth and masteruser. Promoting the replica, which has all writes.`);
}

/**
 * Call if the primary's FAILOVER had ended before the sentinel could end it. Either the target is a primary by now, or
 * the primary has taken writes that the target lacks, and no server takes any until the handover is cancelled.
 */
function checkOutcome(state: State, target: Replica, handover: Handover): void {
  send(state, target, ['INFO'], (reply) => {
    const text = textOf(reply);
    if (text !== null && onInfo(state, target, text).role === 'slave')
      handover.failure = describeGivingUp(state, target, handover);
  });
}

/**
 * Makes the new primary save its role, which FAILOVER does not. With its old file it would restart as a replica of its
 * own replica. Returns true once the promotion can be announced. The roles are swapped already, so neither a refusal
 * nor silence cancels the handover.
 */
export function saveRole(state: State, target: Replica, handover: Handover): boolean {
  handover.save ??= { startedAt: state.now, isAnswered: false };
  const { save } = handover;
  if (save.isAnswered) return true;
  if (!isAwaiting(target, 'EXEC')) sendReplicaOf(state, target, null, () => void (save.isAnswered = true));
  return state.now - save.startedAt > SAVE_MS;
}

/** Makes the primary resume its writes. It has all of them, because no client has been told about the replica. */
export function cancelHandover(state: State, primary: Primary): void {
  const handover = primary.failover?.handover ?? null;
  if (handover === null) return;
  const { stage, isAccepted } = handover;
  if (stage !== 'ready' && (stage !== 'demoted' || isAccepted)) {
    if (stage !== 'demoted') send(state, primary, ['FAILOVER', 'ABORT']);
    if (stage !== 'requested') sendReplicaOf(state, primary, null);
    primary.needsInfo = true;
  }
  unpauseClients(state, primary, handover);
}
