/**
 * Nodes whose folder was removed while they ran. They hold their ports, and nothing on disk tells of them.
 *
 * The system knows them: each node was given its folder at its start (`NODE_VARIABLE`), which /proc keeps, and it works
 * in a folder without a name. Both together are true of no other process: neither of a node whose folder was moved, nor
 * of one that was started again at the same place. Where there is no /proc, the servers at the ports where clusters
 * begin are asked for their configuration's path.
 */
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { NODE_VARIABLE } from '../../server/start/terms.js';
import { Connection } from '../connection.js';
import { isAlive, sendSignal } from '../launch.js';
import { fieldOf } from '../manager.js';
import { DEFAULT_PORT, LOCALHOST, portsFrom } from '../ports.js';
import { until, within } from '../wait.js';

export interface Orphan {
  readonly name: string;
  readonly pid: number;
}

/** Orphans by name. `folder` is an absolute path. */
export async function orphansOf(folder: string): Promise<Orphan[]> {
  const found = existsSync('/proc/self/environ') ? inProc(folder) : await atUsualPorts(folder);
  return found.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
}

function inProc(folder: string): Orphan[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      const home = homeGivenTo(pid);
      return home !== null && dirname(home) === folder && worksNowhere(pid)
        ? [{ name: basename(home), pid: Number(pid) }]
        : [];
    });
}

function homeGivenTo(pid: string): string | null {
  try {
    const variables = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
    return variables.find((one) => one.startsWith(`${NODE_VARIABLE}=`))?.slice(NODE_VARIABLE.length + 1) ?? null;
  } catch {
    return null; // of another user, or gone
  }
}

/** True if the process works in a removed folder: that lives on with the process, and the system marks its name. */
function worksNowhere(pid: string): boolean {
  try {
    const folder = readlinkSync(`/proc/${pid}/cwd`);
    return folder.endsWith(' (deleted)') && !existsSync(folder);
  } catch {
    return false;
  }
}

const USUAL_COUNT = 6;
const ANSWER_MS = 500;

async function atUsualPorts(folder: string): Promise<Orphan[]> {
  const found = await Promise.all(portsFrom(DEFAULT_PORT, USUAL_COUNT).map((port) => within(ANSWER_MS, askFor(port))));
  return found.flatMap((one) => {
    if (!one || dirname(one.home) !== folder || existsSync(one.home) || !isAlive(one.pid)) return [];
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

/** Ends orphans by force: they have no place left to save anything, and would refuse to go without. */
export async function endOrphans(orphans: readonly Orphan[]): Promise<void> {
  for (const { pid } of orphans) sendSignal(pid, 'SIGKILL');
  await until(async () => !orphans.some(({ pid }) => isAlive(pid)) || null, { everyMs: 10, atMostMs: 10_000 });
}
