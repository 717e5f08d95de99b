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
import { runProofs } from '../proofs.mjs';
import { proveChains } from './chains.mjs';
import { proveErrands } from './errands.mjs';
import { proveLibraries } from './libraries.mjs';
import { proveMovesInExec } from './moves-in-exec.mjs';
import { provePairs } from './pairs.mjs';

await runProofs('replication', ['redis-server', 'redis-cli', 'redis-check-rdb'], {
  pairs: provePairs,
  chains: proveChains,
  errands: proveErrands,
  moves: proveMovesInExec,
  libraries: proveLibraries,
});
