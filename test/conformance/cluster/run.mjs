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
import { runSuites } from '../suites.mjs';
import { checkManualSetup } from './by-hand.mjs';
import { checkCreate } from './create.mjs';
import { checkFix } from './fix.mjs';
import { checkMixed } from './mixed.mjs';
import { checkResharding } from './moves.mjs';

await runSuites('cluster', ['redis-server', 'redis-cli', 'bash'], {
  create: checkCreate,
  mixed: checkMixed,
  'by-hand': checkManualSetup,
  moves: checkResharding,
  mend: checkFix,
});
