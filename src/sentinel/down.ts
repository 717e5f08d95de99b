/**
 * Failure detection. An instance is subjectively down (SDOWN) if this sentinel gets no valid reply from it. A primary
 * is objectively down (ODOWN) if it is SDOWN for a quorum of sentinels.
 */
import { type Instance, isConnected, type Primary } from './model.js';
import type { State } from './state.js';

export type Health =
  | { readonly isDown: false; readonly silentMs: number }
  | { readonly isDown: true; readonly why: 'silent' | 'reports-replica' | 'rebooted'; readonly forMs: number };

/** Corresponds to the conditions of Redis' `sentinelCheckSubjectivelyDown`. */
export function healthOf({ now, periods }: Pick<State, 'now' | 'periods'>, instance: Instance): Health {
  const { link, primary } = instance;
  const downAfterMs = primary.options['down-after-milliseconds'];
  const silentMs = now - (link.unansweredPingAt ?? (link.command === null ? link.lastValidReplyAt : now));
  if (silentMs > downAfterMs) return { isDown: true, why: 'silent', forMs: silentMs };
  if (instance.kind !== 'master') return { isDown: false, silentMs };
  const roleMs = now - instance.roleReportedAt;
  if (instance.reportedRole === 'slave' && roleMs > downAfterMs + periods['info-period'] * 2)
    return { isDown: true, why: 'reports-replica', forMs: roleMs };
  if (instance.rebootedAt !== null && now - instance.rebootedAt > instance.options['master-reboot-down-after-period'])
    return { isDown: true, why: 'rebooted', forMs: now - instance.rebootedAt };
  return { isDown: false, silentMs };
}

export function checkSubjectivelyDown(state: State, instance: Instance): void {
  const { isDown } = healthOf(state, instance);
  if (isDown === (instance.downAt !== null)) return;
  state.emit('warning', isDown ? '+sdown' : '-sdown', instance);
  instance.downAt = isDown ? state.now : null;
  if (isDown) instance.lastDownAt = state.now;
  else instance.isScriptKillSent = false;
}

/** Counts the sentinels, including this one, for which the primary is down. */
export function countDownReports(primary: Primary): number {
  return primary.downAt === null ? 0 : 1 + primary.peers.filter((peer) => peer.seesPrimaryDown).length;
}

export function checkObjectivelyDown(state: State, primary: Primary): void {
  const reports = countDownReports(primary);
  const isDown = reports >= primary.quorum;
  if (isDown === (primary.objectivelyDownAt !== null)) return;
  if (isDown) state.emit('warning', '+odown', primary, `#quorum ${reports}/${primary.quorum}`);
  else state.emit('warning', '-odown', primary);
  primary.objectivelyDownAt = isDown ? state.now : null;
}

/** Describes what is wrong with the connection to an instance. Returns '' if nothing is known. */
export function describeLink(instance: Instance): string {
  const { connectError, replyError } = instance.link;
  if (connectError !== '') return connectError;
  if (replyError !== '') return `it replies ${replyError}`;
  return isConnected(instance) ? '' : 'not connected';
}
