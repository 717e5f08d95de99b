/** `sextet ls`: lists this user's running deployments on the machine. It connects to none of them. */
import type { Kind } from '../deploy/defaults.js';
import { type RunningDeployment, runningDeployments } from '../deploy/running/deployments.js';
import { listeningPortsOf, withoutBusPorts } from '../deploy/running/listeners.js';
import { isPaused } from '../system/processes.js';
import { orNull, UserError } from '../system/user-error.js';
import { currentShell, displayPath, formatCommand } from './up/shell-command.js';
import { NO_COLOR_OPTION } from '../terminal/common-options.js';
import { kindIn } from './deployment/layout.js';
import { localProxyOf } from './proxy/local.js';
import { flagOption, type ParsedOptions, type Subcommand } from '../terminal/subcommand.js';
import type { Cell, Terminal } from '../terminal/terminal.js';

const OPTIONS = {
  json: flagOption('--json', 'print a JSON array', { env: 'SEXTET_JSON' }),
  noColor: NO_COLOR_OPTION,
};

export const lsCommand: Subcommand<typeof OPTIONS> = {
  name: 'ls',
  summary: 'list your running deployments on this machine',
  description:
    'List the deployments of "sextet up" and the development servers that you are running on this machine, with ' +
    'their folders, ports and states. That includes those whose directory was deleted.',
  options: OPTIONS,
  examples: ['ls', 'ls --json'],
  run: runLs,
};

/** `--json` prints these fields unchanged. */
interface Row {
  readonly folder: string | null;
  readonly name: string | null;
  readonly dir: string;
  readonly mode: Kind | 'development';
  readonly state: 'running' | 'degraded' | 'removed';
  readonly ports: readonly number[];
  readonly proxyPort: number | null;
  readonly pids: readonly number[];
}

async function runLs(options: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  if (process.platform === 'win32') throw new UserError('Windows does not show the directories of other processes');
  const rows = await Promise.all(runningDeployments().map(rowOf));
  if (options.json) terminal.print(JSON.stringify(rows, null, 2));
  else if (rows.length === 0) terminal.print('No deployment is running.');
  else {
    terminal.print(terminal.table(['FOLDER', 'NAME', 'MODE', 'STATE', 'PORTS', 'DIRECTORY'], rows.map(cellsOf)));
    for (const { dir } of rows.filter(({ state, mode }) => state === 'removed' && mode !== 'development'))
      terminal.printError(
        `${dir} was removed. "${formatCommand(currentShell(root), 'down', dir, true)}" stops its nodes.`,
      );
  }
  return 0;
}

async function rowOf({ dir, folder, name, isDevelopment, isRemoved, servers, proxy }: RunningDeployment): Promise<Row> {
  const pids = servers.map(({ pid }) => pid);
  const listening = listeningPortsOf(proxy ? [...pids, proxy.pid] : pids);
  const portsOf = (pid: number): number[] => listening.get(pid) ?? [];
  const description = isRemoved || isDevelopment ? null : orNull(() => dir.describe());
  const members = description?.members ?? [];
  const running = members.filter((member) => servers.some((one) => one.name === member.name && !one.isRemoved));
  const ownProxy = description && (await localProxyOf(dir).catch(ignoreUserError));
  const isWhole = running.length === members.length && !pids.some(isPaused) && ownProxy?.running !== false;
  const ports = description ? running.map(({ port }) => port) : pids.flatMap((pid) => withoutBusPorts(portsOf(pid)));
  const hasBus = pids.some((pid) => withoutBusPorts(portsOf(pid)).length < portsOf(pid).length);
  const hasSentinels = servers.some((one) => one.name.startsWith('sentinel-'));
  const kind = description ? kindIn(description) : hasSentinels ? 'sentinel' : hasBus ? 'cluster' : 'standalone';
  return {
    folder,
    name,
    dir: dir.path,
    mode: isDevelopment ? 'development' : kind,
    state: isRemoved ? 'removed' : isWhole ? 'running' : 'degraded',
    ports: ports.sort((a, b) => a - b),
    proxyPort: ownProxy?.running ? ownProxy.port : ((proxy && portsOf(proxy.pid)[0]) ?? null),
    pids,
  };
}

/** A damaged file of one deployment must not hide the others. */
function ignoreUserError(error: unknown): null {
  if (error instanceof UserError) return null;
  throw error;
}

function cellsOf({ folder, name, dir, mode, state, ports, proxyPort }: Row): Cell[] {
  return [
    folder ?? '-',
    name ?? '-',
    mode,
    { text: state, style: state === 'running' ? 'green' : 'yellow' },
    rangesOf(ports) + (proxyPort === null ? '' : `, proxy ${proxyPort}`),
    folder === null ? dir : displayPath(dir, folder),
  ];
}

/** Formats ascending ports as --ports takes them. */
function rangesOf(ports: readonly number[]): string {
  const firsts = ports.filter((port) => !ports.includes(port - 1));
  const lasts = ports.filter((port) => !ports.includes(port + 1));
  return firsts.map((first, i) => (first === lasts[i] ? first : `${first}-${lasts[i]}`)).join(',');
}
