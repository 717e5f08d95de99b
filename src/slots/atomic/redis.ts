/**
 * Redis' protocol (CLUSTER MIGRATION IMPORT). The target opens two connections and authenticates with the secret that
 * the nodes share over the bus.
 *
 *   main       target ── CONF NODE-ID · SYNC ─▶      ◀─ writes ──      ACK wait-stream-eof n ─▶      ◀─ STREAM-EOF
 *   snapshot   target ── RDBCHANNEL ─▶     ◀─ keys · SNAPSHOT-EOF
 */
import type { SlotRange } from '../slot-set.js';
import {
  type Channel,
  type Dialect,
  describeFailure,
  type Failure,
  type HandshakeStep,
  type Phase,
  parseRangesText,
  rangeArguments,
  rangesText,
  type Side,
  SYNCSLOTS,
} from './dialect.js';

export const INTERNAL_USER = 'internal connection';
export const SYNC_ACCEPTED = '+RDBCHANNELSYNCSLOTS';
export const SNAPSHOT_FOLLOWS = '+SLOTSSNAPSHOT';
/** The reply of a source that cannot start a task yet. */
export const NOT_READY = '-NOTREADY';
const DRAINING = 'streaming-buffer';
const READY = 'wait-stream-eof';

// biome-ignore format: a table
const STATES: Record<Phase, readonly [source: string, target: string]> = {
  handshake:   ['wait-rdbchannel',      'connecting'],
  snapshot:    ['send-bulk-and-stream', 'accumulate-buffer'],
  replicating: ['send-stream',          'accumulate-buffer'],
  draining:    ['send-stream',          DRAINING],
  streaming:   ['send-stream',          READY],
  pausing:     ['send-stream',          READY],
  paused:      ['handoff',              READY],
  confirming:  ['stream-eof',           READY],
  granted:     ['stream-eof',           'takeover'],
  probing:     ['stream-eof',           'takeover'],
  claiming:    ['stream-eof',           'takeover'],
  completed:   ['completed',            'completed'],
  failed:      ['failed',               'failed'],
  cancelled:   ['canceled',             'canceled'],
};

/** The states of DEBUG ASM-FAILPOINT. At `none` a source is not ready, and at `handoff-prep` it never pauses. */
export const FAILPOINT_STATES: ReadonlySet<string> = new Set([
  ...Object.values(STATES).flat(),
  ...'auth-reply handshake-reply syncslots-reply init-rdbchannel rdbchannel-reply rdbchannel-transfer'.split(' '),
  ...'wait-bgsave-start none handoff-prep'.split(' '),
]);

/** The failures after which Redis cancels a task, and its name for the reason. */
const CANCELLATIONS: Partial<Record<Failure['why'], string>> = {
  'user-request': 'user request',
  flushed: 'flushall',
  demoted: 'switching to replica after a failover',
  'assigned-to-me': 'slots configuration updated',
  'peer-forgotten': 'node deleted',
  'client-pause': 'client pause requested',
  shutdown: 'server shutdown',
};

/** A target whose source has lost the slots tries again with their new owner. */
function cancellationOf({ why }: Failure, side: Side): string | undefined {
  return CANCELLATIONS[why === 'owner-changed' && side === 'source' ? 'assigned-to-me' : why];
}

function reasonOf(failure: Failure, side: Side, isSnapshot: boolean): string {
  switch (failure.why) {
    case 'link-lost':
      return 'Connection is closed';
    case 'timeout':
      return isSnapshot && side === 'source' ? 'Failed to send slots snapshot' : 'Connection timeout';
    case 'grant-timeout':
      return 'Connection timeout';
    case 'pause-timeout':
    case 'not-claimed':
      return 'Server paused timeout';
    case 'handshake-refused':
      return `Failed to sync with source node: ${failure.detail}`;
    default:
      return describeFailure(failure, side);
  }
}

export const REDIS: Dialect = {
  initiator: 'target',
  snapshotChannel: 'snapshot',
  confirmsPause: false,

  handshake({ name, targetId, ranges }, auth) {
    const step = (channel: Channel, state: string, expected: string, ...args: string[]): HandshakeStep => ({
      channel,
      state,
      expected,
      args,
    });
    return [
      step('main', 'auth-reply', '+OK', 'AUTH', ...auth),
      step('main', 'handshake-reply', '+OK', ...SYNCSLOTS, 'CONF', 'NODE-ID', targetId),
      step('main', 'syncslots-reply', SYNC_ACCEPTED, ...SYNCSLOTS, 'SYNC', name, ...rangeArguments(ranges)),
      step('snapshot', 'auth-reply', '+OK', 'AUTH', ...auth),
      step('snapshot', 'rdbchannel-reply', SNAPSHOT_FOLLOWS, ...SYNCSLOTS, 'RDBCHANNEL', name),
    ];
  },

  encode({ kind }, phase, appliedBytes) {
    if (kind === 'snapshot-end') return [...SYNCSLOTS, 'SNAPSHOT-EOF'];
    if (kind === 'grant') return [...SYNCSLOTS, 'STREAM-EOF'];
    if (kind === 'ack' && phase === 'draining') return [...SYNCSLOTS, 'ACK', DRAINING, String(appliedBytes)];
    return kind === 'ready' ? [...SYNCSLOTS, 'ACK', READY, String(appliedBytes)] : null;
  },

  decode([word = '', state, offset]) {
    switch (word.toUpperCase()) {
      case 'SNAPSHOT-EOF':
        return { kind: 'snapshot-end' };
      case 'STREAM-EOF':
        return { kind: 'grant' };
      case 'ACK':
        return state === READY && Number(offset) >= 0
          ? { kind: 'ready', appliedBytes: Number(offset) }
          : { kind: 'ack' };
      case 'CONF':
        return { kind: 'ignored' }; // such as SLOT-INFO, a hint for the size of a hash table
      default:
        return { kind: 'unknown' };
    }
  },

  notice({ name, side, sourceId, targetId, ranges }, outcome) {
    const state = REDIS.statesOf({ phase: outcome === 'cancelled' ? 'failed' : (outcome ?? 'handshake') }, side).main;
    const task = [name, sourceId, targetId, side === 'source' ? 'migrate' : 'import', state, rangesText(ranges)];
    return [...SYNCSLOTS, 'CONF', 'ASM-TASK', task.join(':')];
  },

  statesOf({ phase, request, isConnected, isScanning }, side) {
    const main = STATES[phase][side === 'source' ? 0 : 1];
    if (phase === 'snapshot' && side === 'source' && !isScanning)
      return { main: 'wait-bgsave-start', snapshot: 'wait-bgsave-start' };
    if (phase !== 'handshake') return { main, snapshot: phase === 'snapshot' ? 'rdbchannel-transfer' : 'completed' };
    if (request === undefined) return { main, snapshot: 'none' };
    const state = isConnected ? request.state : 'connecting';
    return request.channel === 'main'
      ? { main: state, snapshot: 'none' }
      : { main: 'init-rdbchannel', snapshot: state };
  },

  describeFailure(failure, side, { main, snapshot }) {
    const where = `(state: ${main}, rdb_channel_state: ${snapshot})`;
    const cancellation = cancellationOf(failure, side);
    if (cancellation !== undefined) return `Cancelled due to ${cancellation} ${where}`;
    const isSnapshot =
      failure.why === 'link-lost' ? failure.channel === 'snapshot' : snapshot !== 'none' && snapshot !== 'completed';
    return `${isSnapshot ? 'RDB' : 'Main'} channel - ${reasonOf(failure, side, isSnapshot)} ${where}`;
  },

  cancels: (failure, side) => cancellationOf(failure, side) !== undefined,
};

/** Parses the value of CONF ASM-TASK. Returns null unless it is about an import. */
export function parseImportTask(text: string): { name: string; state: string; ranges: SlotRange[] } | null {
  const [name = '', , , operation, state = '', slots = ''] = text.split(':');
  const ranges = parseRangesText(slots);
  return operation === 'import' && ranges !== null ? { name, state, ranges } : null;
}
