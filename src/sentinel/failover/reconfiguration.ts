/**
 * The last state of a failover: points the other replicas at the promoted one, `parallel-syncs` at a time.
 *
 *   none ── SLAVEOF ──▶ sent ── INFO names the new primary ──▶ inprog ── its link is up ──▶ done
 */
import { sendReplicaOf } from '../links.js';
import type { Failover, Replica } from '../model.js';
import { replicatesFrom } from '../roles.js';
import type { State } from '../state.js';

/** Returns true if the failover has ended. */
export function reconfigureReplicas(state: State, promoted: Replica, failover: Failover): boolean {
  const { primary } = promoted;
  const others = primary.replicas.filter((replica) => replica !== promoted);
  for (const replica of others) trackProgress(state, replica, promoted);
  const isSyncing = ({ reconfiguration, downAt }: Replica): boolean =>
    downAt === null && (reconfiguration === 'sent' || reconfiguration === 'inprog');
  let free = primary.options['parallel-syncs'] - others.filter(isSyncing).length;
  for (const replica of others) if (free > 0 && redirect(state, replica, promoted, '+slave-reconf-sent')) free--;

  const isLate = state.now - failover.stateChangedAt > primary.options['failover-timeout'];
  const isDone = others.every((replica) => replica.reconfiguration === 'done' || replica.downAt !== null);
  if (!isLate && (!isDone || promoted.downAt !== null)) return false;
  if (isLate) state.emit('warning', '+failover-end-for-timeout', primary);
  state.emit('warning', '+failover-end', primary);
  if (isLate) for (const replica of others) redirect(state, replica, promoted, '+slave-reconf-sent-be');
  return true;
}

function redirect(state: State, replica: Replica, promoted: Replica, event: string): boolean {
  if (replica.reconfiguration !== 'none' || !sendReplicaOf(state, replica, promoted.address)) return false;
  replica.reconfiguration = 'sent';
  replica.reconfigurationSentAt = state.now;
  replica.needsInfo = true;
  state.emit('notice', event, replica);
  return true;
}

function trackProgress(state: State, replica: Replica, promoted: Replica): void {
  if (replica.reconfiguration === 'sent') {
    if (replicatesFrom(state, replica.info, promoted.address) === true) {
      replica.reconfiguration = 'inprog';
      state.emit('notice', '+slave-reconf-inprog', replica);
    } else if (state.now - replica.reconfigurationSentAt > state.periods['slave-reconf-timeout']) {
      // Any sentinel corrects this replica later, with +fix-slave-config.
      replica.reconfiguration = 'done';
      state.emit('notice', '-slave-reconf-sent-timeout', replica);
    }
  }
  if (replica.reconfiguration === 'inprog' && replica.info?.isLinkUp === true) {
    replica.reconfiguration = 'done';
    state.emit('notice', '+slave-reconf-done', replica);
  }
}
