/**
 * Handshakes that are resumed after a timeout, which would otherwise leave two nodes half connected.
 *
 *   a ── MEET ──▶ b      b's handshake times out, but b remembers the meeting
 *   a ── PING ──▶ b      a knows b, so b starts its handshake again, with a PING
 *
 * A retry may complete an operator's command, but never undoes a later one. To `a`, a node that has timed out looks
 * like one that has got CLUSTER RESET or FORGET. So each node resumes only its own side, and those commands cancel it.
 * Valkey sends another MEET instead, which brings the node back into the cluster.
 *
 * MEET itself is repeated only while its sender's handshake is open, on each new link. Such a packet is marked.
 */

import { MESSAGE_FLAG } from '../bus/packet-layout.js';
import type { Sender } from '../bus/packet-codec.js';
import type { ClusterState, Meeting } from '../cluster-state.js';
import type { BusAddress, Millis, NodeId } from '../node-table.js';
import type { StepContext } from '../step.js';
import { addHandshake, handshakeLimitMs, handshakeWith, isForgotten, sameAddress } from './handshake.js';

/** Any peer can send MEET, so the list needs a limit. */
const MAX_MEETINGS = 1000;
/** The time between the starts of two attempts, in handshake timeouts. */
const RESUME_AFTER = 1.5;
/** How long a peer may act on one CLUSTER MEET, in handshake timeouts: its MEET can be late, and it then resumes. */
const MEET_VALIDITY = 3;

/** `id` is that of a MEET's sender, or null for the target of our own CLUSTER MEET. */
export function recordMeeting(state: ClusterState, id: NodeId | null, address: BusAddress, now: Millis): void {
  const { resumesBothSides } = state.rules;
  if (id === null && !resumesBothSides) return;
  const others = state.meetings.filter((meeting) => !isWith(meeting, id, address));
  state.meetings = [...others, { id, address, triedAt: now, isDue: id !== null && resumesBothSides }];
  if (state.meetings.length > MAX_MEETINGS) state.meetings.shift();
}

/** Call for a PING from an unknown node. It shows that the sender's side of a meeting has got further than ours. */
export function onStrangerPing(state: ClusterState, id: NodeId, address: BusAddress): void {
  const meeting = state.meetings.find((each) => isWith(each, id, address));
  if (meeting !== undefined) Object.assign(meeting, { id, address, isDue: true });
}

/** Runs on every tick. A meeting without an ID expires, because another node may get the address. */
export function resumeMeetings(state: ClusterState, ctx: StepContext): void {
  if (state.meetings.length === 0) return;
  const limitMs = handshakeLimitMs(state);
  state.meetings = state.meetings.filter(({ id, triedAt }) =>
    id === null ? ctx.now - triedAt <= MEET_VALIDITY * limitMs : state.table.get(id) === null,
  );
  for (const meeting of state.meetings) {
    const { id, address, triedAt, isDue } = meeting;
    if (!isDue || ctx.now - triedAt <= RESUME_AFTER * limitMs || handshakeWith(state, address)) continue;
    Object.assign(meeting, { triedAt: ctx.now, isDue: false });
    ctx.log('notice', `Resuming the handshake with ${id}, which timed out`);
    addHandshake(state, address, 'resumed', ctx);
  }
}

/** Cancels the meeting with a node that an operator has removed. `address` is null if the node is unknown. */
export function cancelMeeting(state: ClusterState, id: NodeId, address: BusAddress | null): void {
  state.meetings = state.meetings.filter(
    (meeting) => meeting.id !== id && !(address !== null && sameAddress(meeting.address, address)),
  );
}

/** Returns true for a repeated MEET whose command may be older than our CLUSTER RESET, or our FORGET of its sender. */
export function isOverruledMeet(state: ClusterState, { senderId, messageFlags }: Sender, ctx: StepContext): boolean {
  if ((messageFlags & MESSAGE_FLAG.repeated) === 0) return false;
  return ctx.now - state.resetAt <= MEET_VALIDITY * handshakeLimitMs(state) || isForgotten(state, senderId, ctx);
}

function isWith(meeting: Meeting, id: NodeId | null, address: BusAddress): boolean {
  return meeting.id === null ? sameAddress(meeting.address, address) : meeting.id === id;
}
