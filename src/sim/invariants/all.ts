/**
 * Registers the invariants that are checked during a run. docs/internals/SIMULATOR.md lists them by number. The
 * returned `DataWatcher` checks what the clients report.
 */
import type { Ledger } from '../clients/ledger.js';
import type { SlotMigrator } from '../clients/slot-migrator.js';
import type { Simulation } from '../simulation/simulation.js';
import { SyncSourceWatcher } from './addresses.js';
import { BypassedOwnerWatcher } from './bypassed-owners.js';
import { emptyDatasetIsNotSynced, ElectionDelayWatcher } from './candidates.js';
import { CoreWatcher, type StepInvariant } from './core-step.js';
import { DataWatcher } from './data.js';
import {
  configEpochsGrow,
  currentEpochGrows,
  gossipChangesNoOwnership,
  staleIsIgnored,
  outdatedUpdateIsIgnored,
} from './epochs.js';
import {
  clustersDoNotMerge,
  failIsClearedCorrectly,
  failNeedsAQuorum,
  ForgottenNodesWatcher,
  unknownSenderIsIgnored,
} from './members.js';
import { PersistenceWatcher } from './files.js';
import { HandoffWatcher } from './handoffs.js';
import { SmallLoadWatcher } from './loading.js';
import { RemovalWatcher } from './removals.js';
import { SavedMembersWatcher } from './saved-members.js';
import { ServingWatcher } from './serving.js';
import { StallWatcher } from './stalls.js';
import { NodeIdWatcher } from './steady-state.js';
import { PartialResyncWatcher } from './streams.js';
import { LostSlotsWatcher, slotsMoveForAReason } from './slots.js';
import { SkippedWriteWatcher } from './unapplied.js';
import { Elections, DurableVotesWatcher, votesHaveCause } from './votes.js';

export interface InvariantOptions {
  readonly nodeTimeoutMs: number;
}

export function watchInvariants(
  sim: Simulation,
  ledger: Ledger,
  migrator: SlotMigrator,
  options: InvariantOptions,
): DataWatcher {
  // biome-ignore format: a table
  const stepInvariants: readonly (readonly [string, StepInvariant])[] = [
    ['1: currentEpoch never decreases',         currentEpochGrows],
    ['2: config epochs never decrease',              configEpochsGrow],
    ['5: only valid requests get a vote',                    votesHaveCause],
    ['6, 7: elections are won by a majority',    new Elections().isWon],
    ['9: slots change owner for a valid reason',               slotsMoveForAReason],
    ['10: gossip changes no role, slot or epoch',                    gossipChangesNoOwnership],
    ['11: an outdated UPDATE is ignored',                    outdatedUpdateIsIgnored],
    ['12: stale packets are ignored',  staleIsIgnored],
    ['15: unknown senders are ignored',             unknownSenderIsIgnored],
    ['16: clusters do not merge',                  clustersDoNotMerge],
    ['17: FAIL needs a quorum',                  failNeedsAQuorum],
    ['18: FAIL is cleared only when allowed',                    failIsClearedCorrectly],
    ['19: forgotten nodes are not re-added',              new ForgottenNodesWatcher().check],
    ['31: an empty dataset is not replicated',              emptyDatasetIsNotSynced],
    ['42: election delay respects replica rank',             new ElectionDelayWatcher().check],
  ];
  const data = new DataWatcher(sim, ledger, migrator, options.nodeTimeoutMs);
  const serving = new ServingWatcher(sim, options.nodeTimeoutMs);
  // Register this watcher before `data`, which would otherwise mark the writes lost in a restart as allowed losses
  // first.
  sim.watchers.push(new PersistenceWatcher(sim, ledger));
  sim.watchers.push(
    new CoreWatcher(sim, stepInvariants, options.nodeTimeoutMs),
    new DurableVotesWatcher(sim),
    serving,
    data,
  );
  sim.watchers.push(new NodeIdWatcher(sim), new LostSlotsWatcher(sim), new PartialResyncWatcher(sim));
  sim.watchers.push(new SyncSourceWatcher(sim), new BypassedOwnerWatcher(ledger, migrator));
  sim.watchers.push(new SkippedWriteWatcher(sim), new HandoffWatcher(sim, ledger), new SmallLoadWatcher(sim));
  sim.watchers.push(
    new StallWatcher(sim, options.nodeTimeoutMs),
    new RemovalWatcher(sim),
    new SavedMembersWatcher(sim),
  );
  return data;
}
