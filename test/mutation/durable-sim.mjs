/**
 * Mutation test of `sextet sim --durability quorum`.
 *
 *   node test/mutation/durable-sim.mjs [words of the rows to run]
 */
import { DURABLE_MUTATIONS } from './durable-rows.mjs';
import { proveBySeeds } from './seeded.mjs';

await proveBySeeds(DURABLE_MUTATIONS, "export { report, run } from './test/mutation/durable-scenarios.ts';", 400);
