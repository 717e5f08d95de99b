/**
 * Mutation test of `sextet sim --proxy`. Each row takes out one safeguard of the proxy. A seed must then violate the
 * row's invariant, and the same seed must pass without the mutation.
 *
 *   node test/mutation/proxy-sim.mjs       all rows
 *   node test/mutation/proxy-sim.mjs P4    rows whose name or file contains one of these words
 */
import { PROXY_MUTATIONS } from './proxy-rows.mjs';
import { entryFor, proveBySeeds } from './seeded.mjs';

await proveBySeeds(PROXY_MUTATIONS, entryFor('proxy', []));
