/** Checks invariants 16 and 37 for node addresses that change or are reused. */
import type { Endpoint } from '../simulation/endpoint.js';
import { Instance } from '../simulation/instance.js';
import type { Machine } from '../simulation/machine.js';
import type { Watcher, Simulation } from '../simulation/simulation.js';

const PSYNC = Buffer.from('\r\nPSYNC\r\n');

/** Invariant 16: a replica sends PSYNC only to the node that has its primary's ID. */
export class SyncSourceWatcher implements Watcher {
  constructor(private readonly sim: Simulation) {}

  sent(machine: Machine, to: string, bytes: Uint8Array, end: Endpoint): void {
    const wanted = machine.node?.membership?.cluster.view.following?.id;
    // skip the prefix `*3\r\n$5`
    if (wanted === undefined || !PSYNC.equals(bytes.subarray(6, 6 + PSYNC.length))) return;
    const peer = end.peer?.party;
    const found = peer instanceof Instance ? peer.node?.membership?.cluster.myId : undefined;
    if (found !== undefined && found !== wanted)
      this.sim.violate('16: a replica syncs only from its primary', `${machine.name} asks ${to}, not ${wanted}`);
  }
}

/**
 * Invariant 37: once the cluster has settled, each node advertises the current address of every running node, including
 * itself.
 */
export function staleAddress(sim: Simulation): string | null {
  for (const observer of sim.running)
    for (const { id, address } of observer.node?.membership?.cluster.view.table.all() ?? []) {
      const machine = sim.machineOf(id);
      if (machine !== null && (address.ip !== machine.address || address.port !== machine.port))
        return `${observer.name} has ${address.ip}:${address.port} for ${machine.name}`;
    }
  return null;
}
