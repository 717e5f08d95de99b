/**
 * Lowers `maxclients` to fit the open-file limit, like Redis' `adjustOpenFilesLimit`. Otherwise, connections beyond the
 * limit would be dropped without an error reply.
 *
 * The server reserves 32 descriptors, so `maxclients` can be at most `ulimit -n` minus 32. A higher value is reduced
 * with a warning at startup, and rejected by CONFIG SET.
 *
 * Node raises the soft limit to the hard limit at startup and cannot raise the hard limit, even as root. Without /proc
 * the limit is unknown and nothing is adjusted.
 */
import { readFileSync } from 'node:fs';
import type { LogLevel } from '../../base/host.js';
import type { Config } from '../../node/config/config.js';
import { bufferDistFiles } from '../dist-files.js';

/** The number of file descriptors reserved for files, listeners and the cluster bus. */
const RESERVED = 32;
const LIMITS = '/proc/self/limits';

type Note = (level: LogLevel, line: string) => void;

/** Lowers `maxclients` to fit the open-file limit. Logs the reason and returns false if no client would fit. */
export function fitOpenFiles(config: Config, log: Note): boolean {
  const limit = readLimit();
  if (limit === null) return true;
  const wanted = config.maxclients + RESERVED;
  if (limit <= RESERVED) {
    const advice = `Run 'ulimit -n ${wanted}' first.`;
    log('warning', `Can't start with a limit of ${limit} open files. ${advice}`);
    return false;
  }
  if (limit <= wanted) bufferDistFiles();
  if (limit < wanted) lower(config, limit, log);
  config.onAct('maxclients', () => {
    if (config.maxclients + RESERVED <= limit) return null;
    return `The operating system is not able to handle the specified number of clients, try with ${limit - RESERVED}`;
  });
  return true;
}

function lower(config: Config, limit: number, log: Note): void {
  const { maxclients } = config;
  const files = maxclients + RESERVED;
  config.change(['maxclients', String(limit - RESERVED)], { isLocal: true, isLoading: false });
  log('warning', `maxclients ${maxclients} needs ${files} open files.`);
  log('warning', `Node.js cannot raise the hard limit to ${files}.`);
  const advice = "Raise 'ulimit -Hn' to allow more.";
  const lowered = `maxclients is now ${config.maxclients}.`;
  log('warning', `The process may open ${limit} files. ${lowered} ${advice}`);
}

/** Returns the soft limit on open files, or null if it cannot be read. */
function readLimit(): number | null {
  try {
    const [, soft] = /^Max open files\s+(\d+)/m.exec(readFileSync(LIMITS, 'latin1')) ?? [];
    return soft === undefined ? null : Number(soft);
  } catch {
    return null; // not Linux
  }
}
