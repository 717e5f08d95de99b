/**
 * Cluster checks with redis-cli and Redis: `node test/conformance/cluster/run.mjs`, part of `npm run conformance`.
 *
 *   create     six sextet nodes, set up by `redis-cli --cluster create`
 *   mixed      three sextet nodes and three Redis nodes in one cluster
 *   by-hand    a cluster built with MEET, ADDSLOTS and REPLICATE, as in common tutorials
 *   moves      reshard, rebalance, add-node, del-node and related commands, with keys of all types
 *   mend       fix after interrupted migrations, and import from a standalone server
 *
 * `--only create,mixed` selects suites. `--server real` runs the checks against Redis, to validate the checks
 * themselves. Needs redis-server, redis-cli and python3-redis; a missing program is a failure, not a skip.
 */
import { runProofs } from '../proofs.mjs';
import { proveByHand } from './by-hand.mjs';
import { proveCreate } from './create.mjs';
import { proveMend } from './mend.mjs';
import { proveMixed } from './mixed.mjs';
import { proveMoves } from './moves.mjs';

await runProofs('cluster', ['redis-server', 'redis-cli', 'bash'], {
  create: proveCreate,
  mixed: proveMixed,
  'by-hand': proveByHand,
  moves: proveMoves,
  mend: proveMend,
});
