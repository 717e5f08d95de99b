/**
 * Cluster checks that need more than a client: `node test/conformance/cluster/run.mjs`. The checks of `redis-cli -c`
 * and `--cluster` are in `npm run conformance:cli`.
 *
 *   mixed      three sextet nodes and three Redis nodes in one cluster
 *   by-hand    a cluster built with MEET, ADDSLOTS and REPLICATE, as in common tutorials
 *   import     `redis-cli --cluster import` from a standalone Redis server
 *   python     keys through python3-redis
 *
 * `--only mixed,python` selects suites. `--server real` runs the checks against Redis, to validate the checks
 * themselves. Needs redis-server, redis-cli and python3-redis; a missing program is a failure, not a skip.
 */
import { IMPORT } from '../redis-cli/areas/fix.mjs';
import { runSuites } from '../../support/suites.mjs';
import { checkManualSetup } from './by-hand.mjs';
import { needPython, throughPython } from './keys.mjs';
import { checkMixed } from './mixed.mjs';
import { withCluster, withNodes } from './nodes.mjs';

function checkImportFromRedis(checks, kind) {
  checks.heading(`redis-cli --cluster import from redis-server into ${kind} nodes`);
  return withNodes(IMPORT.nodeCount, { kind }, async (nodes) => {
    await IMPORT.setUp(nodes);
    await IMPORT.suite(checks, nodes, { server: { kind: 'real' } });
  });
}

function checkPython(checks, kind) {
  checks.heading(`python3-redis on ${kind} nodes`);
  needPython();
  return withCluster({ kind }, (nodes) =>
    checks.check('1000 keys are written and read back', () => throughPython(nodes[1].port, 1_000)),
  );
}

await runSuites('cluster', ['redis-server', 'redis-cli', 'bash'], {
  mixed: checkMixed,
  'by-hand': checkManualSetup,
  import: checkImportFromRedis,
  python: checkPython,
});
