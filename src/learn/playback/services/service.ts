/**
 * A service runs processes that are not cluster nodes: sentinels and their servers, or a proxy. The caller supplies the
 * services, so that the lab downloads one only when a scenario needs it.
 */
import type { Machine } from '../../../sim/simulation/machine.js';
import type { Simulation } from '../../../sim/simulation/simulation.js';
import type { NodeSnapshot, Scenario } from '../types.js';

export interface Service {
  /** Starts the processes. A cluster has already been formed. */
  start(sim: Simulation, scenario: Scenario, conf: readonly string[]): void;
  /** Returns the snapshot of a machine that runs no cluster node. `stopped` is its snapshot when it is down. */
  snapshot(machine: Machine, stopped: NodeSnapshot): NodeSnapshot;
}

export type ServiceName = 'sentinel' | 'proxy';

export const PROXY_PORT = 7777;

export function serviceNameOf({ sentinels, proxy }: Scenario): ServiceName | null {
  if (sentinels) return 'sentinel';
  return proxy ? 'proxy' : null;
}

export function isProxy({ port }: Machine): boolean {
  return port === PROXY_PORT;
}

/** Returns the snapshot of a running process, without the state that is specific to its kind. */
export function runningSnapshot({ isPaused }: Machine, stopped: NodeSnapshot): NodeSnapshot {
  return { ...stopped, life: isPaused ? 'paused' : 'runs', state: 'ok' };
}
