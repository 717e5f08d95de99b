/**
 * Directives that are understood and kept, and whose feature this server has not yet: one line each for the log at the
 * start and where CONFIG SET sets one, so that no operator relies on what is not there. A row goes when its feature
 * comes.
 */
import type { Config } from './config.js';

type Row = readonly [name: string, isSet: (config: Config) => boolean, effect: string];

// biome-ignore format: a table
const UNSERVED: readonly Row[] = [
  ['activedefrag',          (c) => c.activedefrag,               'no value is moved to join free memory'],
  ['list-compress-depth',   (c) => c.listCompressDepth > 0,      'lists are not compressed'],
  ['io-threads',            (c) => c.ioThreads > 1,              'there is one thread'],
  ['server_cpulist',        (c) => c.serverCpulist !== '',       'the process runs on any CPU'],
  ['socket-mark-id',        (c) => c.socketMarkId !== 0,         'sockets are not marked'],
];

/** Warnings, one per directive that is set to something which is not served yet. */
export function unservedWarnings(config: Config): string[] {
  return UNSERVED.filter(([, isSet]) => isSet(config)).map(
    ([name, , effect]) => `WARNING: '${name}' is set but not yet served by this version: ${effect}.`,
  );
}

/** The reason why the server must not start at all: modules that it cannot load. */
export function startRefusal(config: Config): readonly string[] | null {
  const [module] = config.modules;
  if (module !== undefined) return [`Can't load module from ${module[0]}: server aborting`];
  if (config.moduleSettings.length === 0) return null;
  return ['Module Configuration detected without loadmodule directive or no ApplyConfig call: aborting'];
}
