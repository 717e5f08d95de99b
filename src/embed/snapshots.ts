/** The snapshots of one server or cluster. The caller gets an opaque handle, which keeps the state alive. */
import { SextetError } from './error.js';
import type { Snapshot } from './public.js';

export class Snapshots<State> {
  private readonly states = new WeakMap<Snapshot, State>();
  latest: Snapshot | null = null;
  /** Called when a restore begins. */
  onRestore: ((snapshot: Snapshot | null) => void) | null = null;
  /** Set by an interrupted `explore`. Waits for its function, whose writes must not outlive the restore. */
  untilAbandonedRunEnds: (() => Promise<void>) | null = null;

  add(state: State, keyCount: number): Snapshot {
    this.latest = Object.freeze({ keyCount });
    this.states.set(this.latest, state);
    return this.latest;
  }

  stateOf(snapshot: Snapshot | null = this.latest): State {
    this.onRestore?.(snapshot);
    const state = snapshot === null ? undefined : this.states.get(snapshot);
    if (state !== undefined) return state;
    throw new SextetError('INVALID_ARGUMENT', 'restore() needs a snapshot of the same object. Call snapshot() first.');
  }
}
