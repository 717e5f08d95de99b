/**
 * Finds orphans: nodes whose directory was deleted while they were running. They still use their ports, but no file
 * records their pids.
 *
 * On Linux, /proc identifies an orphan by two signs: `NODE_VARIABLE` in its environment points into the data directory,
 * and its working directory has been deleted. Requiring both excludes nodes whose directory was only moved, and new
 * nodes at the same path. Without /proc, the servers on the default ports are asked for the path of their configuration
 * file.
 */
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { fieldOf } from '../../client/info.js';
import { NODE_VARIABLE } from '../../server/start/launcher-protocol.js';
import { Connection } from '../net/connection.js';
import { isAlive, sendSignal } from '../up/launch.js';
import { DEFAULT_PORT, LOCALHOST, portsFrom } from '../up/ports.js';
import { until, within } from '../wait.js';

export interface Orphan {
  readonly name: string;
  readonly pid: number;
}

/** Returns the orphans of a data directory, sorted by name. The path must be absolute. */
export async function orphansOf(dir: string): Promise<Orphan[]> {
  const found = existsSync('/proc/self/environ') ? inProc(dir) : await atUsualPorts(dir);
  return found.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
}

function inProc(dir: string): Orphan[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      const home = homeGivenTo(pid);
      return home !== null && dirname(home) === dir && hasDeletedCwd(pid)
        ? [{ name: basename(home), pid: Number(pid) }]
        : [];
    });
}

function homeGivenTo(pid: string): string | null {
  try {
    const variables = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
    return variables.find((one) => one.startsWith(`${NODE_VARIABLE}=`))?.slice(NODE_VARIABLE.length + 1) ?? null;
  } catch {
    return null; // another user's process, or it has exited
  }
}

/**
 * True if the process's working directory was deleted, which Linux shows by appending " (deleted)" to the target of
 * /proc/<pid>/cwd.
 */
function hasDeletedCwd(pid: string): boolean {
  try {
    const dir = readlinkSync(`/proc/${pid}/cwd`);
    return dir.endsWith(' (deleted)') && !existsSync(dir);
  } catch {
    return false;
  }
}

const USUAL_COUNT = 6;
const REPLY_TIMEOUT_MS = 500;

async function atUsualPorts(dir: string): Promise<Orphan[]> {
  const found = await Promise.all(
    portsFrom(DEFAULT_PORT, USUAL_COUNT).map((port) => within(REPLY_TIMEOUT_MS, askFor(port))),
  );
  return found.flatMap((one) => {
    if (!one || dirname(one.home) !== dir || existsSync(one.home) || !isAlive(one.pid)) return [];
    return [{ name: basename(one.home), pid: one.pid }];
  });
}

async function askFor(port: number): Promise<{ home: string; pid: number } | null> {
  const connection = await Connection.open({ host: LOCALHOST, port }, null).catch(() => null);
  const server = await connection?.text('INFO', 'server').catch(() => '');
  connection?.close();
  const file = fieldOf(server ?? '', 'config_file');
  return file === '' ? null : { home: dirname(file), pid: Number(fieldOf(server ?? '', 'process_id')) };
}

/** Kills orphans with SIGKILL. A graceful shutdown would fail, because they have no directory to save their data in. */
export async function killOrphans(orphans: readonly Orphan[]): Promise<void> {
  for (const { pid } of orphans) sendSignal(pid, 'SIGKILL');
  await until(async () => !orphans.some(({ pid }) => isAlive(pid)) || null, { everyMs: 10, atMostMs: 10_000 });
}
