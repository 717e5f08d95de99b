/**
 * Registers the invariants that are checked during a run. docs/SIMULATOR.md lists them by number. The returned
 * `DataWatch` has the checks for the end of the run.
 */
import type { Ledger } from '../clients/ledger.js';
import type { Mover } from '../clients/mover.js';
import type { Simulation } from '../simulation/simulation.js';
import { SyncsFromItsPrimary } from './addresses.js';
import { emptinessIsNotCopied, FreshestGoesFirst } from './candidates.js';
import { CoreWatch, type StepRule } from './core-step.js';
import { DataWatch } from './data.js';
import { configEpochsGrow, currentEpochGrows, gossipIsHearsay, staleIsIgnored, updatesAreNews } from './epochs.js';
import {
  clustersStayApart,
  failEndsByRule,
  failNeedsAQuorum,
  ForgottenStayAway,
  strangersChangeNothing,
} from './members.js';
import { FilesKeep } from './files.js';
import { Serving } from './serving.js';
import { KeepsItsName } from './quiet.js';
import { StreamsGoOn } from './streams.js';
import { KeysGoWithSlots, slotsMoveForAReason } from './slots.js';
import { NoWriteIsSkipped } from './unapplied.js';
import { Elections, KeptBeforeSaid, votesHaveCause } from './votes.js';

export interface Terms {
  readonly nodeTimeoutMs: number;
}

export function watchRules(sim: Simulation, ledger: Ledger, mover: Mover, terms: Terms): DataWatch {
  // biome-ignore format: a table
  const stepRules: readonly (readonly [string, StepRule])[] = [
    ['1: currentEpoch never decreases',         currentEpochGrows],
    ['2: config epochs never decrease',              configEpochsGrow],
    ['5: only valid requests get a vote',                    votesHaveCause],
    ['6, 7: elections are won by a majority',    new Elections().isWon],
    ['9: slots change owner for a valid reason',               slotsMoveForAReason],
    ['10: gossip changes no role, slot or epoch',                    gossipIsHearsay],
    ['11: an outdated UPDATE is ignored',                    updatesAreNews],
    ['12: stale packets are ignored',  staleIsIgnored],
    ['15: unknown senders are ignored',             strangersChangeNothing],
    ['16: clusters do not merge',                  clustersStayApart],
    ['17: FAIL needs a quorum',                  failNeedsAQuorum],
    ['18: FAIL is cleared only when allowed',                    failEndsByRule],
    ['19: forgotten nodes are not re-added',              new ForgottenStayAway().check],
    ['31: an empty dataset is not replicated',              emptinessIsNotCopied],
    ['42: election delay respects replica rank',             new FreshestGoesFirst().check],
  ];
  const data = new DataWatch(sim, ledger, mover, terms.nodeTimeoutMs);
  const serving = new Serving(sim, terms.nodeTimeoutMs);
  sim.watchers.push(new FilesKeep(sim, ledger)); // before `data` excuses the writes that a restart lost
  sim.watchers.push(new CoreWatch(sim, stepRules, terms.nodeTimeoutMs), new KeptBeforeSaid(sim), serving, data);
  sim.watchers.push(new KeepsItsName(sim), new KeysGoWithSlots(sim), new StreamsGoOn(sim));
  sim.watchers.push(new SyncsFromItsPrimary(sim));
  sim.watchers.push(new NoWriteIsSkipped(sim));
  return data;
}
