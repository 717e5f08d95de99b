/**
 * Mutation test of the features that a cluster seed draws. The seeds draw everything themselves, as in a hunt.
 *
 *   node test/mutation/features-sim.mjs [--shrink] [words of the rows to run]
 */
import { FEATURE_MUTATIONS } from './feature-rows.mjs';
import { entryFor, proveBySeeds } from './seeded.mjs';

await proveBySeeds(FEATURE_MUTATIONS, entryFor(['cluster', 'search', 'durability']), 1000);
