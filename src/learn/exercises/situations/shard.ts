/** Steps and checks for situations about the shard of 7001, whose replicas are 7004 and, with two each, 7007. */
import { readDirectly } from '../../../sim/invariants/read-directly.js';
import { allServe, isServingPrimary, kill, nodeOf, owns, type } from '../../lessons/helpers.js';
import { slotOf } from '../../playback/routing.js';
import type { Action, NodeSnapshot, Snapshot } from '../../playback/types.js';
import { Harm, type Situation, type Trial } from '../trial.js';

/** A key in a slot of 7001. */
export const KEY = 'moon';
export const SLOT = slotOf(KEY);
/** Enough for failure detection and two elections. */
export const FAILOVER_MS = 10_000;
/** Enough for a packet and its reply. */
export const ROUND_TRIP_MS = 300;

export const cut = (from: string, ...to: string[]): Action => ({ kind: 'cut', from: [from], to });
export const mend = (from: string, ...to: string[]): Action => ({ kind: 'mend', from: [from], to });
export const pause = (node: string): Action => ({ kind: 'pause', node });
export const resume = (node: string): Action => ({ kind: 'resume', node });
export const failover = (node: string, how: 'PLAIN' | 'FORCE' | 'TAKEOVER'): Action => ({
  kind: 'failover',
  node,
  how,
});

/** Returns the running primaries that claim `SLOT`, with the highest config epoch first. */
export function claimants(snapshot: Snapshot): NodeSnapshot[] {
  return snapshot.nodes
    .filter(({ name, life, role }) => life === 'runs' && role === 'primary' && owns(snapshot, name, SLOT))
    .sort((a, b) => b.configEpoch - a.configEpoch);
}

export function valueAt({ run }: Trial, name: string, key = KEY): string | null {
  const { node } = run.sim.machine(name);
  return node && readDirectly(node, key);
}

/** Writes `KEY` on a primary, and gives the write time to reach the replicas. */
export function write(trial: Trial, primary: string, value: string): void {
  trial.do(type(primary, `SET ${KEY} ${value}`));
  trial.pass(ROUND_TRIP_MS);
  if (valueAt(trial, primary) !== value) throw new Harm(`${primary} refuses a write to its own slot.`);
}

/** Returns a check that the newest owner of `KEY` has this value. */
export function keeps(value: string): (trial: Trial) => void {
  return (trial) => {
    const [owner] = claimants(trial.snapshot);
    if (owner !== undefined && valueAt(trial, owner.name) !== value)
      throw new Harm(`An acknowledged write is lost: ${owner.name} took over without "SET ${KEY} ${value}".`);
  };
}

export function isCandidate(snapshot: Snapshot, name: string): boolean {
  return Boolean(nodeOf(snapshot, name).election?.epoch);
}

export function awaitFail(trial: Trial, ...observers: string[]): void {
  trial.until((now) => observers.every((name) => nodeOf(now, name).failed.includes('7001')), FAILOVER_MS);
}

export function expectPromotion(trial: Trial, replica: string): void {
  const harm = `The cluster stays down, because ${replica} does not replace its failed primary.`;
  trial.expect((snapshot) => isServingPrimary(snapshot, replica), FAILOVER_MS, harm);
}

export const PRIMARY_DIES: Situation = {
  title: 'A primary dies',
  setup: { replicasEach: 1 },
  play(trial) {
    trial.do(kill('7001'));
    expectPromotion(trial, '7004');
    trial.expect(
      allServe,
      2000,
      'The cluster stays down, because the other nodes do not accept 7004 as the new owner.',
    );
  },
};
