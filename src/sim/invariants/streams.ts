/**
 * Invariant 26: a primary replies +CONTINUE only if the replica's data is a prefix of its own replication stream.
 *
 *   replica:  ──── replication ID, offset ────▶│
 *   primary:  ──── first ══════════════════════════ end
 *
 * The replication IDs must match, the offset must be in the backlog, and the two backlogs must be equal where they
 * overlap.
 */
import type { Backlog } from '../../replication/backlog.js';
import type { History } from '../../replication/history.js';
import { Instance } from '../simulation/instance.js';
import type { Endpoint } from '../simulation/endpoint.js';
import type { Machine } from '../simulation/machine.js';
import type { Watcher, Simulation } from '../simulation/simulation.js';

const CONTINUE = Buffer.from('+CONTINUE');

export class PartialResyncWatcher implements Watcher {
  constructor(private readonly sim: Simulation) {}

  sent(machine: Machine, to: string, bytes: Uint8Array, end: Endpoint): void {
    if (bytes[0] !== CONTINUE[0] || !CONTINUE.equals(bytes.subarray(0, CONTINUE.length))) return;
    // A replica that has been promoted meanwhile has closed its end, and will not read the reply.
    const asking = end.peer?.isClosed ? null : end.peer?.party;
    const replica = asking instanceof Instance && asking.haltedBy === null ? asking.node?.replication : undefined;
    const primary = machine.node?.replication;
    if (replica === undefined || primary === undefined) return;
    const wrong =
      otherHistory(replica.history, primary.history) ??
      notKept(replica.history.offset, primary.backlog) ??
      otherBytes(replica.history.offset, replica.backlog, primary.backlog);
    if (wrong !== null) this.sim.violate('26: +CONTINUE only within one stream', `${machine.name} to ${to}: ${wrong}`);
  }
}

function otherHistory(theirs: History, ours: History): string | null {
  if (theirs.id === ours.id) return null;
  if (theirs.id !== ours.secondId)
    return `the replica has replication ID ${theirs.id}, not ${ours.id} or ${ours.secondId}`;
  return theirs.offset < ours.secondOffset
    ? null
    : `the replica is at offset ${theirs.offset}, but the streams diverged before ${ours.secondOffset}`;
}

function notKept(offset: number, kept: Backlog | null): string | null {
  if (kept !== null && offset >= kept.first && offset <= kept.end) return null;
  return kept === null
    ? 'there is no backlog'
    : `offset ${offset} is outside the backlog (${kept.first} to ${kept.end})`;
}

function otherBytes(offset: number, theirs: Backlog | null, ours: Backlog | null): string | null {
  if (theirs === null || ours === null) return null;
  const end = Math.min(offset, theirs.end, ours.end);
  for (let at = Math.max(theirs.first, ours.first); at < end; ) {
    const [mine, other] = [ours.read(at), theirs.read(at)];
    const length = Math.min(mine.length, other.length, end - at);
    if (length === 0) return `a backlog has no byte at offset ${at}`;
    if (mine.compare(other, 0, length, 0, length) !== 0) return `the backlogs differ after offset ${at}`;
    at += length;
  }
  return null;
}
