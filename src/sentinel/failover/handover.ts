/**
 * A failover in which the primary takes part, so that no acknowledged write is lost. The primary's FAILOVER command
 * pauses writes, waits until the replica has all of them, and swaps the roles.
 *
 *   ready ── FAILOVER TO … ──▶ requested ── INFO: role:slave ──▶ demoted
 *     ▲          │ error           │ INFO: role:master, no-failover
 *     └──────────┘                 ▼
 *                               failed; the primary has resumed its writes
 *
 * Progress is read from INFO and not from the reply to FAILOVER, so a lost connection does not matter.
 */
import { ReplyError } from '../../resp/reply-parser.js';
import { isAwaiting, send } from '../links.js';
import { type Handover, isSameAddress, type Primary, type Replica } from '../model.js';
import { textOf } from '../monitor.js';
import { addressOf } from '../names.js';
import { onInfo } from '../roles.js';
import type { ServerInfo } from '../server-info.js';
import type { State } from '../state.js';

const POLL_MS = 50;
/** Replicas acknowledge their offset once per second, so a shorter pause could expire although they have caught up. */
const MIN_PAUSE_MS = 2500;

/** Returns how long the primary may pause its writes. The pause also delays the PINGs of other sentinels. */
export function pauseLimitOf({ options }: Primary): number {
  const limitMs = Math.min(options['down-after-milliseconds'] / 2, options['failover-timeout']);
  return Math.floor(Math.max(MIN_PAUSE_MS, limitMs));
}

/** Returns the reason why the primary cannot hand over, or null. */
export function obstacleToHandover({ now, periods }: State, primary: Primary, handover: Handover): string | null {
  const { link, downAt } = primary;
  if (handover.stage === 'demoted') return 'is already a replica';
  // FAILOVER exists since Redis 6.2, and the sentinel's user needs the permission to run it.
  if (/^(NOPERM|ERR unknown command)/.test(handover.refusal)) return `refuses FAILOVER (${handover.refusal.trim()})`;
  const isSilent = now - link.lastValidReplyAt > periods['ping-period'] * 5;
  return downAt !== null || link.connectError !== '' || isSilent ? 'is not reachable' : null;
}

/** Polls the primary and requests the handover. `onFailed` is called if the primary gave up. */
export function pollHandover(state: State, target: Replica, handover: Handover, onFailed: () => void): void {
  const { primary } = target;
  if (handover.stage === 'demoted' || state.now - handover.polledAt < POLL_MS) return;
  if (isAwaiting(primary, 'INFO') || isAwaiting(primary, 'FAILOVER')) return;
  handover.polledAt = state.now;
  send(state, primary, ['INFO'], (reply) => {
    const text = textOf(reply);
    if (text === null) return;
    const info = onInfo(state, primary, text);
    if (primary.failover?.handover !== handover || info.isFailingOver || state.tilt !== null) return;
    if (info.role === 'slave') handover.stage = 'demoted';
    else if (handover.stage === 'requested') onFailed();
    else requestHandover(state, target, handover, info);
    target.needsInfo ||= handover.stage === 'demoted';
  });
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
  send(state, primary, ['FAILOVER', 'TO', host, `${port}`, 'TIMEOUT', `${pauseLimitOf(primary)}`], (reply) => {
    handover.refusal = reply instanceof ReplyError ? reply.text : '';
    if (reply instanceof ReplyError) handover.stage = 'ready';
  });
}

/** Makes the primary resume its writes, in case it is still waiting for a replica that has failed. */
export function cancelHandover(state: State, primary: Primary, handover: Handover): void {
  if (handover.stage === 'requested') send(state, primary, ['FAILOVER', 'ABORT']);
}
