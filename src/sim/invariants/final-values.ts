/**
 * Invariants 33, 43 and 44 at the end of a run: no expired key or hash field has reappeared, each write without an
 * excuse is present, and no value is invented.
 */
import { isIn, isShortLived, type Ledger, tokensOf, TTL_MS, whyImpossible } from '../clients/ledger.js';
import { storedValue } from '../clients/values.js';
import type { Simulation } from '../simulation/simulation.js';

/** Reads every key from the node that owns its slot and checks the value. */
export function checkFinalValues(sim: Simulation, ledger: Ledger): void {
  // A wall clock that is off by more than the TTL of a volatile key can delay its expiry.
  const hasWrongClock = sim.machines.some(({ wallErrorMs }) => Math.abs(wallErrorMs) > TTL_MS);
  const map = sim.running[0]?.node?.membership?.cluster.view.slots;
  for (const key of ledger.keys) {
    const owner = sim.machineOf(map?.ownerOf(key.slot) ?? '');
    if (!owner?.node) return sim.violate('43: no acknowledged write is lost', `${key.name} has no owner`);
    const found = storedValue(owner.node, key);
    const isOverdue = key.kind === 'volatile' ? found !== null : tokensOf(found).some(isShortLived);
    if (isOverdue && !(hasWrongClock && sim.allowances.use('wrong-clock', key)))
      sim.violate('33: expired keys do not reappear', `${key.name} at ${owner.name} is still ${found}`);
    const invented = whyImpossible(found, key);
    if (invented !== null)
      sim.violate('44: every value was written by a client', `${key.name} at ${owner.name}: ${invented}`);
    for (const write of key.writes)
      if (write.state === 'acknowledged' && write.excuse !== null && !isIn(found, write))
        sim.allowances.use(write.excuse, write);
    const lost = key.writes.find(
      (write) => write.state === 'acknowledged' && write.excuse === null && !isIn(found, write),
    );
    if (lost === undefined) continue;
    const where = `served by ${lost.served?.machine ?? 'no node'} at ${Math.round(lost.served?.atMs ?? 0)} ms`;
    const what = `${key.name} (${key.kind}) ${lost.token ?? 'removal'}, ${where}, is not at ${owner.name}: ${found}`;
    sim.violate('43: no acknowledged write is lost', what);
  }
}
