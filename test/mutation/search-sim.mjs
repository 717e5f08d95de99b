/**
 * Mutation test of `sextet sim --search`.
 *
 *   node test/mutation/search-sim.mjs [words of the rows to run]
 */
import { SEARCH_MUTATIONS } from './search-rows.mjs';
import { entryFor, proveBySeeds } from './seeded.mjs';

await proveBySeeds(SEARCH_MUTATIONS, entryFor('search', []));
