/**
 * Valkey's protocol (CLUSTER MIGRATESLOTS). The source connects, and one connection carries everything.
 *
 *   source ── ESTABLISH ─▶ · ACK ─▶ · keys and writes ─▶ · SNAPSHOT-EOF ─▶        PAUSED ─▶         FAILOVER-GRANTED ─▶
 *   target ◀─ +OK                                               ◀─ REQUEST-PAUSE     ◀─ REQUEST-FAILOVER
 */
import { type Dialect, describeFailure, type JobSpec, type Phase, rangeArguments, SYNCSLOTS } from './dialect.js';

// biome-ignore format: a table
const WORDS = [
  ['ack',           'ACK'],
  ['snapshot-end',  'SNAPSHOT-EOF'],
  ['ready',         'REQUEST-PAUSE'],
  ['paused',        'PAUSED'],
  ['request-grant', 'REQUEST-FAILOVER'],
  ['grant',         'FAILOVER-GRANTED'],
  ['ignored',       'CAPA'],
] as const;

// biome-ignore format: a table
const STATES: Record<Phase, readonly [source: string, target: string]> = {
  handshake:   ['connecting',       'waiting-for-ack'],
  snapshot:    ['snapshotting',     'receiving-snapshot'],
  replicating: ['replicating',      'receiving-snapshot'],
  draining:    ['replicating',      'waiting-for-paused'],
  streaming:   ['replicating',      'waiting-for-paused'],
  pausing:     ['waiting-to-pause', 'waiting-for-paused'],
  paused:      ['failover-paused',  'failover-requested'],
  confirming:  ['failover-paused',  'waiting-for-paused'],
  granted:     ['failover-granted', 'failover-granted'],
  probing:     ['failover-granted', 'failover-granted'],
  claiming:    ['failover-granted', 'failover-granted'],
  completed:   ['success',          'success'],
  failed:      ['failed',           'failed'],
  cancelled:   ['cancelled',        'cancelled'],
};

function establish({ sourceId, name, ranges }: JobSpec): string[] {
  return [...SYNCSLOTS, 'ESTABLISH', 'SOURCE', sourceId, 'NAME', name, 'SLOTSRANGE', ...rangeArguments(ranges)];
}

export const VALKEY: Dialect = {
  initiator: 'source',
  snapshotChannel: 'main',
  confirmsPause: true,

  handshake: (spec, auth) =>
    [...(auth.length > 0 ? [['AUTH', ...auth]] : []), establish(spec)].map((args) => ({
      channel: 'main',
      args,
      expected: '+OK',
      state: 'connecting',
    })),

  encode(message) {
    const word = WORDS.find(([kind]) => kind === message.kind)?.[1];
    return word === undefined ? null : [...SYNCSLOTS, word];
  },

  decode([word = '']) {
    const kind = WORDS.find((row) => row[1] === word.toUpperCase())?.[0] ?? 'unknown';
    return kind === 'ready' ? { kind, appliedBytes: null } : { kind };
  },

  notice(spec, outcome, message) {
    if (spec.side === 'source') return null;
    if (outcome === null) return establish(spec);
    const state = outcome === 'completed' ? 'SUCCESS' : 'FAILED';
    return [...SYNCSLOTS, 'FINISH', 'STATE', state, 'NAME', spec.name, 'MESSAGE', message];
  },

  statesOf: ({ phase }, side) => ({ main: STATES[phase][side === 'source' ? 0 : 1], snapshot: 'none' }),

  cancels: ({ why }) => why === 'user-request',

  describeFailure(failure, side) {
    if (failure.why === 'user-request') return '';
    const text = describeFailure(failure, side);
    const peer = side === 'source' ? 'target' : 'source';
    const hint = `. Check CLUSTER GETSLOTMIGRATIONS on the ${peer} node for more information.`;
    return failure.why === 'link-lost' ? text + hint : text;
  },
};
