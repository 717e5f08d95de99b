/**
 * What the two protocols of atomic slot migration have in common, and the interface that hides their differences from
 * the state machine in job.ts. valkey.ts and redis.ts implement it.
 */
import { SLOT_COUNT, type SlotRange } from '../slot-set.js';

export type Side = 'source' | 'target';
/** A connection between the two nodes. Only Redis sends the snapshot on a connection of its own. */
export type Channel = 'main' | 'snapshot';

export interface JobSpec {
  /** 40 hexadecimal digits: the job's name in Valkey, the task ID in Redis. */
  readonly name: string;
  /** The role of this node. */
  readonly side: Side;
  readonly sourceId: string;
  readonly targetId: string;
  readonly ranges: readonly SlotRange[];
}

export type Outcome = 'completed' | 'failed' | 'cancelled';
export type Phase =
  | 'handshake'
  | 'snapshot'
  | 'replicating'
  | 'draining'
  | 'streaming'
  | 'pausing'
  | 'paused'
  | 'confirming'
  | 'granted'
  | 'probing'
  | 'claiming'
  | Outcome;

/** A control message. All other commands between the two nodes are data. */
export type Message =
  | { kind: 'ack' }
  | { kind: 'snapshot-end' }
  /** The target has applied the snapshot. `appliedBytes` is its position in the stream, if the protocol reports one. */
  | { kind: 'ready'; appliedBytes: number | null }
  | { kind: 'paused' }
  | { kind: 'request-grant' }
  | { kind: 'grant' }
  | { kind: 'ignored' }
  | { kind: 'unknown' };

export type Failure =
  | { why: 'cannot-connect' | 'auth-refused' | 'handshake-refused' | 'bad-command'; detail: string }
  | { why: 'link-lost'; channel: Channel }
  | { why: 'replicas-behind'; waitedMs: number }
  | { why: 'timeout' | 'unexpected-message' | 'unknown-message' | 'flushed' | 'out-of-memory' }
  | { why: 'output-limit' | 'owner-changed' | 'assigned-to-me' | 'demoted' | 'promoted' | 'restarted' | 'resynced' }
  | { why: 'stalled' | 'in-minority' | 'handoff-undecided' | 'handoff-cancelled' }
  | { why: 'pause-timeout' | 'drain-timeout' | 'grant-timeout' | 'not-claimed' | 'claim-lost' | 'peer-forgotten' }
  | { why: 'user-request' | 'client-pause' | 'shutdown' };

/** The state of each channel, as the protocol names it. The state of the main channel is also that of the job. */
export type States = Readonly<Record<Channel, string>>;

/** How far a job has come, in the detail that Redis reports. */
export interface Progress {
  readonly phase: Phase;
  /** The request of the handshake that awaits its reply, and whether its connection is established. */
  readonly request?: HandshakeStep | undefined;
  readonly isConnected?: boolean;
  /** True once the source has begun to read its keys. */
  readonly isScanning?: boolean;
}

export interface HandshakeStep {
  readonly channel: Channel;
  readonly args: readonly string[];
  /** The status reply that means success. */
  readonly expected: string;
  /** The state of the channel until the reply arrives. */
  readonly state: string;
}

export interface Dialect {
  /** The side that receives the operator's command and connects to the other. */
  readonly initiator: Side;
  readonly snapshotChannel: Channel;
  /** True if the source reports its pause and waits for a request before it grants the slots. */
  readonly confirmsPause: boolean;
  /** The initiator's requests, in order. `auth` holds the arguments of AUTH, or nothing. */
  handshake(spec: JobSpec, auth: readonly string[]): HandshakeStep[];
  /** Returns the command for a message, or null if the protocol has none in this phase. */
  encode(message: Message, phase: Phase, appliedBytes: number): string[] | null;
  /** Interprets the arguments that follow CLUSTER SYNCSLOTS. */
  decode(args: readonly string[]): Message;
  /** Returns the command that tells this node's replicas that a job has begun or ended, or null if there is none. */
  notice(spec: JobSpec, outcome: Outcome | null, message: string): string[] | null;
  statesOf(progress: Progress, side: Side): States;
  /** `states` are those in which the job failed. */
  describeFailure(failure: Failure, side: Side, states: States): string;
  /** Returns true if the failure cancels a job, which is then not retried. */
  cancels(failure: Failure, side: Side): boolean;
}

export const SYNCSLOTS = ['CLUSTER', 'SYNCSLOTS'] as const;

export function rangeArguments(ranges: readonly SlotRange[]): string[] {
  return ranges.flatMap(({ from, to }) => [String(from), String(to)]);
}

/** Formats ranges as both servers report them, with both ends even for a single slot. */
export function rangesText(ranges: readonly SlotRange[]): string {
  return ranges.map(({ from, to }) => `${from}-${to}`).join(' ');
}

/** The inverse of `rangesText`. Returns null unless the text has at least one range and all are valid. */
export function parseRangesText(text: string): SlotRange[] | null {
  const ranges = text.split(' ').map((range) => {
    const [from = Number.NaN, to = Number.NaN] = range.split('-').map(Number);
    return { from, to };
  });
  const isValid = ({ from, to }: SlotRange) =>
    Number.isInteger(from) && Number.isInteger(to) && from <= to && to < SLOT_COUNT;
  const slotCount = ranges.reduce((sum, { from, to }) => sum + to - from + 1, 0);
  return ranges.every(isValid) && slotCount <= SLOT_COUNT ? ranges : null;
}

export function* slotsOf(ranges: readonly SlotRange[]): Generator<number> {
  for (const { from, to } of ranges) for (let slot = from; slot <= to; slot++) yield slot;
}

/** Describes a failure in Valkey's words where Valkey has the same failure. */
export function describeFailure(failure: Failure, side: Side): string {
  const peer = side === 'source' ? 'target' : 'source';
  switch (failure.why) {
    case 'cannot-connect':
      return `Unable to connect to ${peer} node: ${failure.detail}`;
    case 'auth-refused':
      return `Failed to AUTH to ${peer} node: ${failure.detail}`;
    case 'handshake-refused':
      return `Received error during handshake to ${peer}: ${failure.detail}`;
    case 'bad-command':
      return `Failed to process command during slot migration: ${failure.detail}`;
    case 'link-lost':
      return `Connection lost to ${peer}`;
    case 'replicas-behind':
      return (
        `A replica of the target did not acknowledge the imported keys within ${failure.waitedMs} ms. ` +
        'Check INFO replication on the target'
      );
    case 'owner-changed':
      return `Slots are no longer owned by ${side === 'source' ? 'myself' : 'source node'}`;
    default:
      return FAILURE_TEXTS[failure.why];
  }
}

const FAILURE_TEXTS = {
  timeout: 'Timed out after too long with no interaction',
  'unexpected-message': 'Unexpected state machine transition',
  'unknown-message': 'Unknown SYNCSLOTS subcommand used',
  flushed: 'Data was flushed',
  'out-of-memory': 'Ran out of memory (OOM) during slot import',
  'output-limit': 'Connection lost to target: the unsent writes exceeded the client-output-buffer-limit for replicas',
  'assigned-to-me': 'Slots were unexpectedly assigned to myself during import',
  demoted: 'I was demoted to a replica',
  promoted: 'A failover occurred during slot import',
  restarted: 'Process restarted',
  resynced: 'Full resynchronization occurred',
  'pause-timeout': 'Timed out before streaming completed',
  'drain-timeout': 'Sync buffer drain timeout',
  'grant-timeout': 'Connection lost to source: it was silent for too long before the handoff',
  'handoff-undecided': 'An earlier handoff of these slots is still undecided',
  'handoff-cancelled': 'The handoff was cancelled before both shards had recorded it',
  stalled: 'The target stalled before the handoff, and may have been replaced',
  'in-minority': 'The target does not reach a majority of the primaries, and may have been replaced',
  'not-claimed': 'Unpaused before migration completed',
  'peer-forgotten': 'The other node was removed from the cluster',
  'client-pause': 'Clients were paused',
  shutdown: 'The server is shutting down',
  'claim-lost': 'Another node claimed the slots with a higher config epoch',
  'user-request': 'user request',
} as const;
