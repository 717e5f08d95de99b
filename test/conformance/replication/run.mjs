/**
 * Replication checks between sextet and Redis: `node test/conformance/replication/run.mjs`.
 *
 *   pairs      each as the other's replica: full sync under load, streaming, broken links and promotions
 *   chains     chained replication of three servers, and promotion of the middle one
 *   errands    WAIT, FAILOVER, passwords, redis-cli --rdb
 *   moves      MIGRATE inside EXEC
 *   libraries  replication of function libraries
 *
 * `--only pairs` selects suites. Needs redis-server, redis-cli and redis-check-rdb.
 */
import { runSuites } from '../../support/suites.mjs';
import { checkChains } from './chains.mjs';
import { checkAdminCommands } from './admin-commands.mjs';
import { checkLibraries } from './libraries.mjs';
import { checkMigrateInExec } from './moves-in-exec.mjs';
import { checkPairs } from './pairs.mjs';

await runSuites('replication', ['redis-server', 'redis-cli', 'redis-check-rdb'], {
  pairs: checkPairs,
  chains: checkChains,
  errands: checkAdminCommands,
  moves: checkMigrateInExec,
  libraries: checkLibraries,
});
