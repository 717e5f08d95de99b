/**
 * Starts Redis and sextet with the same configuration for the comparison runners, and always stops them. Prints `N
 * passed, N failed` and sets the exit code.
 */
import { printSummary } from '../../support/checks.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { REFERENCE_OF } from '../../support/programs.mjs';

/** The directives that limit compact encodings, with the values to try. */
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

/** The configuration of both servers. */
export const CONFIG = { rdbcompression: 'no', 'enable-debug-command': 'yes' };

/** The options for `startServer`. */
export function optionsOf(kind, config, profile) {
  return { kind, config: kind === 'ours' ? { ...config, compat: profile } : config };
}

/**
 * `compare` receives the servers in pairs, Redis first, and a function that replaces them all and returns the new ones.
 * `compare` returns the `passed` and `failed` counts.
 */
export async function compareWithRedis(config, compare, profile = 'redis-7.0', pairs = 1) {
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stopAll().finally(() => process.exit(130)));
  let servers = [];
  const startPair = () => [REFERENCE_OF[profile], 'ours'].map((kind) => startServer(optionsOf(kind, config, profile)));
  const startFresh = async () => {
    await Promise.all(servers.splice(0).map((server) => server.stop()));
    servers = await Promise.all(Array.from({ length: pairs }, startPair).flat());
    return servers;
  };
  try {
    const { passed, failed } = await compare(await startFresh(), startFresh);
    printSummary(passed, failed);
  } catch (error) {
    for (const server of servers) console.log(`Log of ${server.kind}:\n${server.logTail()}`);
    throw error;
  } finally {
    await stopAll();
  }
  process.exit();
}
