/**
 * Redis' protocol (CLUSTER MIGRATION IMPORT). The target opens two connections and authenticates with the secret that
 * the nodes share over the bus.
 *
 *   main       target ── CONF NODE-ID · SYNC ─▶      ◀─ writes ──      ACK wait-stream-eof n ─▶      ◀─ STREAM-EOF
 *   snapshot   target ── RDBCHANNEL ─▶     ◀─ keys · SNAPSHOT-EOF
 */
import type { SlotRange } from '../slot-set.js';
import {
  type Dialect,
  describeFailure,
  type HandshakeStep,
  type Phase,
  parseRangesText,
  rangeArguments,
  rangesText,
  SYNCSLOTS,
} from './dialect.js';

export const INTERNAL_USER = 'internal connection';
export const SYNC_ACCEPTED = '+RDBCHANNELSYNCSLOTS';
export const SNAPSHOT_FOLLOWS = '+SLOTSSNAPSHOT';
const READY = 'wait-stream-eof';

// biome-ignore format: a table
const STATES: Record<Phase, readonly [source: string, target: string]> = {
  handshake: ['wait-rdbchannel',      'connecting'],
  snapshot:  ['send-bulk-and-stream', 'accumulate-buffer'],
  streaming: ['send-stream',          READY],
  pausing:   ['send-stream',          READY],
  paused:    ['handoff',              READY],
  granted:   ['stream-eof',           'takeover'],
  probing:   ['stream-eof',           'takeover'],
  claiming:  ['stream-eof',           'takeover'],
  completed: ['completed',            'completed'],
  failed:    ['failed',               'failed'],
  cancelled: ['canceled',             'canceled'],
};

export const REDIS: Dialect = {
  initiator: 'target',
  snapshotChannel: 'snapshot',
  confirmsPause: false,

  // biome-ignore format: a table
  handshake: ({ name, targetId, ranges }, auth): HandshakeStep[] => [
    { channel: 'main',     args: ['AUTH', ...auth],                                        expected: '+OK' },
    { channel: 'main',     args: [...SYNCSLOTS, 'CONF', 'NODE-ID', targetId],              expected: '+OK' },
    { channel: 'main',     args: [...SYNCSLOTS, 'SYNC', name, ...rangeArguments(ranges)], expected: SYNC_ACCEPTED },
    { channel: 'snapshot', args: ['AUTH', ...auth],                                        expected: '+OK' },
    { channel: 'snapshot', args: [...SYNCSLOTS, 'RDBCHANNEL', name],                       expected: SNAPSHOT_FOLLOWS },
  ],

  encode({ kind }, side, appliedBytes) {
    if (kind === 'snapshot-end') return [...SYNCSLOTS, 'SNAPSHOT-EOF'];
    if (kind === 'grant') return [...SYNCSLOTS, 'STREAM-EOF'];
    return kind === 'ready' && side === 'target' ? [...SYNCSLOTS, 'ACK', READY, String(appliedBytes)] : null;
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
    const state = REDIS.stateName(outcome === 'cancelled' ? 'failed' : (outcome ?? 'handshake'), side);
    const task = [name, sourceId, targetId, side === 'source' ? 'migrate' : 'import', state, rangesText(ranges)];
    return [...SYNCSLOTS, 'CONF', 'ASM-TASK', task.join(':')];
  },

  stateName: (phase, side) => STATES[phase][side === 'source' ? 0 : 1],
  describeFailure,
};

/** Parses the value of CONF ASM-TASK. Returns null unless it is about an import. */
export function parseImportTask(text: string): { name: string; state: string; ranges: SlotRange[] } | null {
  const [name = '', , , operation, state = '', slots = ''] = text.split(':');
  const ranges = parseRangesText(slots);
  return operation === 'import' && ranges !== null ? { name, state, ranges } : null;
}
