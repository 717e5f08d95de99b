/**
 * Directives that are accepted although sextet does not implement their feature. Enabling one logs a warning, at
 * startup or on CONFIG SET, so that operators do not rely on it. Remove a row when its feature is implemented.
 */
import { busProtectionConflict } from './bus-protection.js';
import { durabilityConflict } from './durability.js';
import { moduleRefusal } from '../modules.js';
import type { Config } from './config.js';

type Row = readonly [name: string, isSet: (config: Config) => boolean, effect: string];

/** For the directives of modules, which a program may not include. */
const isNot = (config: Config, name: string, value: string): boolean =>
  (config.find(name)?.setting.text() ?? value) !== value;

// biome-ignore format: a table
const UNSUPPORTED: readonly Row[] = [
  ['list-compress-depth',   (c) => c.listCompressDepth > 0,      'lists are not compressed'],
  ['io-threads',            (c) => c.ioThreads > 1,              'the server uses one thread'],
  ['server_cpulist',        (c) => c.serverCpulist !== '',       'the process runs on any CPU'],
  ['socket-mark-id',        (c) => c.socketMarkId !== 0,         'sockets are not marked'],
  ['dual-channel-replication-enabled', (c) => c.dualChannelReplicationEnabled, 'a full sync uses one connection'],
  ['search-on-timeout',     (c) => isNot(c, 'search-on-timeout', 'fail'),        'a query that times out fails'],
];

/** Returns one warning for each unsupported directive that is enabled. */
export function unsupportedWarnings(config: Config): string[] {
  return UNSUPPORTED.filter(([, isSet]) => isSet(config)).map(
    ([name, , effect]) => `WARNING: '${name}' is set but not supported by this version: ${effect}.`,
  );
}

/** Returns the fatal startup error for a module that is not built in, or for directives that contradict each other. */
export function startRefusal(config: Config): readonly string[] | null {
  const refusal = moduleRefusal(config.modules, config.builtinModules);
  if (refusal !== null) return refusal;
  if (config.moduleArgumentErrors.length > 0) return config.moduleArgumentErrors;
  const conflict = busProtectionConflict(config) ?? durabilityConflict(config);
  if (conflict !== null) return [`${conflict}.`];
  if (config.clusterEnabled && (config.restPort !== 0 || config.restToken !== '' || config.restUser !== 'default'))
    return ['A cluster node cannot have a rest-port, rest-token or rest-user. The proxy serves REST for a cluster.'];
  const moduleConflict = config.moduleConflict(null);
  if (moduleConflict !== null) return [moduleConflict];
  if (config.moduleSettings.length === 0) return null;
  return ['Module Configuration detected without loadmodule directive or no ApplyConfig call: aborting'];
}
