/** The directives that contradict `durability quorum`. */
import type { SavedCluster } from '../../gossip/node-table.js';
import type { Config } from './config.js';

// biome-ignore format: a table
const CONFLICTS: readonly (readonly [name: string, applies: (config: Config) => boolean, text: string])[] = [
  ['cluster-enabled',              (c) => !c.clusterEnabled,                       "'cluster-enabled yes', because the nodes of a cluster hold the elections"],
  ['cluster-config-save-behavior', (c) => c.clusterConfigSaveBehavior !== 'sync',  "'cluster-config-save-behavior sync', because a node must not forget a vote"],
  ['no-appendfsync-on-rewrite',    (c) => c.noAppendfsyncOnRewrite,                "'no-appendfsync-on-rewrite no', because a crash during a rewrite would lose writes"],
  ['replica-read-only',            (c) => !c.replicaReadOnly,                      "'replica-read-only yes', because an in-sync replica must equal its primary"],
  ['replica-ignore-maxmemory',     (c) => !c.replicaIgnoreMaxmemory,               "'replica-ignore-maxmemory yes', because an in-sync replica must equal its primary"],
  ['aof-load-corrupt-tail-max-size', (c) => c.aofLoadCorruptTailMaxSize > 0,       "'aof-load-corrupt-tail-max-size 0', because the end of the AOF has acknowledged writes"],
];

/** Returns why the configuration is refused, or null. `changed` is the directive that CONFIG SET has changed. */
export function durabilityConflict(config: Config, changed?: string): string | null {
  if (config.durability !== 'quorum') return null;
  if (changed === 'dir') return "'durability quorum' keeps its votes and its copy ID in the current directory";
  const conflict = CONFLICTS.find(([name, applies]) => (changed ?? name) === name && applies(config));
  return conflict === undefined ? null : `'durability quorum' needs ${conflict[2]}`;
}

/** A member of a cluster cannot change its mode, because each mode elects by rules that the other one breaks. */
export function savedModeConflict(config: Config, saved: SavedCluster): string | null {
  const isDurable = config.durability === 'quorum';
  const isUnused = saved.nodes.length === 1 && saved.nodes[0]?.slots.length === 0;
  if (isUnused || isDurable === (saved.durable !== undefined)) return null;
  const found = `${config.clusterConfigFile} belongs to a cluster ${isDurable ? 'without' : 'with'} 'durability quorum'`;
  return `${found}. ${isDurable ? 'Remove' : 'Add'} the directive, or move the data to a new cluster with 'sextet copy'.`;
}
