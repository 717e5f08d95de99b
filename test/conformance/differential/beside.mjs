/**
 * A redis-server and ours, side by side, for tools that count what is alike: started with the same configuration, ended
 * whatever happens. The last line is `N passed, N failed`, and the exit code is 1 if anything failed.
 */
import { startServer, stopAll } from '../../support/launcher.mjs';
import { printTotals } from '../slice.mjs';

/** Directives that decide when a small collection becomes a big one, and the values that are worth a try. */
// biome-ignore format: a table
export const LIMITS = {
  'hash-max-listpack-entries': ['512', '4'],
  'hash-max-listpack-value':   ['64', '3'],
  'zset-max-listpack-entries': ['128', '3'],
  'zset-max-listpack-value':   ['64', '3'],
  'set-max-intset-entries':    ['512', '3'],
  'list-max-listpack-size':    ['-2', '3', '-1'],
  'hll-sparse-max-bytes':      ['3000', '40'],
  'stream-node-max-entries':   ['100', '3', '1'],
  'stream-node-max-bytes':     ['4096', '60', '0'],
};

/** What both are started with. */
export const CONFIG = { rdbcompression: 'no', 'enable-debug-command': 'yes' };

/** `compare` is given the two servers, redis-server first, and tells how many cases `passed` and `failed`. */
export async function besideRedis(config, compare) {
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stopAll().finally(() => process.exit(130)));
  let servers = [];
  try {
    servers = await Promise.all(['real', 'ours'].map((kind) => startServer({ kind, config })));
    printTotals(await compare(servers));
  } catch (error) {
    for (const server of servers) console.log(`Log of ${server.kind}:\n${server.logTail()}`);
    throw error;
  } finally {
    await stopAll();
  }
  process.exit();
}
