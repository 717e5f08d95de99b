/** `sextet logs`: prints the logs of several nodes as one, ordered by time. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { formatAddress, isLoopback } from '../../parsers/address.js';
import { FILES } from '../../embed/dev/directory.js';
import { LogFile, type LogLine } from '../../admin/local/log-file.js';
import { send } from '../../admin/operations.js';
import { openServer } from '../../admin/survey.js';
import { ClusterDirectory, type Member } from '../../deploy/directory/cluster-directory.js';
import type { Endpoint } from '../../client/access.js';
import { valueIn } from '../../deploy/redis-conf.js';
import { UserError } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import { catchStopSignals } from '../../terminal/stop-request.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { namedServers, SERVER_OPTIONS, type Server } from '../../terminal/endpoints.js';
import { deploymentsOf } from '../deployment/selection.js';
import { developmentOf, meansExec } from '../servers.js';
import {
  flagOption,
  integerOption,
  type ParsedOptions,
  type Subcommand,
  withDefault,
} from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import { targetOf } from './target.js';

const OPTIONS = {
  follow: flagOption('--follow', 'keep running and print new lines'),
  lines: withDefault(integerOption('--lines <n>', 'number of past lines per node', { min: 0, max: 1_000_000 }), 20),
  ...SERVER_OPTIONS,
  noColor: NO_COLOR_OPTION,
};

type LogsOptions = ParsedOptions<typeof OPTIONS>;

export const logsCommand: Subcommand<typeof OPTIONS> = {
  name: 'logs',
  args: '[deployment...] [node...]',
  summary: 'print the logs of the nodes, ordered by time',
  description:
    'Print the logs of all nodes of the local cluster, or of the named nodes. An address can name any server on this ' +
    'machine that has a logfile.',
  options: OPTIONS,
  examples: ['logs', 'logs --follow node-1 node-4', 'logs --lines 1000 6379'],
  run: runLogs,
};

const POLL_MS = 200;

type Source = readonly [name: string, file: LogFile];

async function runLogs(options: LogsOptions, terminal: Terminal, root: string): Promise<number> {
  const { servers, others } = namedServers(options);
  const references = servers.length + others.length > 0 ? [...others, ...servers] : [null];
  const sources = (await Promise.all(references.map((reference) => allSourcesOf(reference, options, root)))).flat();
  const width = Math.max(...sources.map(([name]) => name.length));
  const print = (read: (file: LogFile) => LogLine[]) => {
    const lines = sources.flatMap(([name, file]) => read(file).map((line) => ({ name, ...line })));
    for (const { name, text } of lines.sort((a, b) => a.writtenAt - b.writtenAt))
      terminal.print(sources.length === 1 ? text : `${terminal.paint('dim', `${name.padEnd(width)} |`)} ${text}`);
  };
  const signal = options.follow ? catchStopSignals().signal : null;
  print((file) => file.tail(options.lines));
  while (signal?.aborted === false && !terminal.isStdoutClosed) {
    await pause(POLL_MS);
    print((file) => file.readNew());
  }
  return 0;
}

/** Among several deployments, one that has never started or lacks the node is left out. */
async function allSourcesOf(reference: Server | string | null, options: LogsOptions, root: string): Promise<Source[]> {
  const isLocal = (reference === null || typeof reference === 'string') && !meansExec(options);
  const deployments = isLocal ? deploymentsOf(options) : [];
  if (deployments.length < 2) return sourcesOf(reference, options, root);
  const sources = deployments.flatMap(({ name, options: own }) => {
    const dir = new ClusterDirectory(own.dir);
    return (dir.describe()?.members ?? [])
      .filter((member) => reference === null || member.name === reference)
      .map((member): Source => [`${name} ${member.name}`, new LogFile(logPathOf(dir, member))]);
  });
  if (sources.length > 0) return sources;
  throw new UserError(
    reference === null ? 'No deployment has been started' : `No node or deployment matches "${reference}"`,
  );
}

async function sourcesOf(reference: Server | string | null, options: LogsOptions, root: string): Promise<Source[]> {
  const named = typeof reference === 'string' ? null : reference;
  const dir = developmentOf(named, options);
  if (dir !== null && reference !== null) throw new UserError('A development server has one log. Omit the node name');
  if (dir !== null) return [['server', new LogFile(resolve(dir.path, FILES.log))]];
  const target = await targetOf(named, options, root);
  if (!('dir' in target) && typeof reference === 'string')
    throw new UserError(`Only the nodes of "sextet up" have names. Give an address, or --dir for "${reference}"`);
  if (!('dir' in target)) return [[formatAddress(target.address), new LogFile(await askForLogFile(target))]];
  const ports = named?.addresses.map(({ port }) => port) ?? [];
  const { members } = target.description;
  const chosen = members.filter(
    (member) => reference === null || member.name === reference || ports.includes(member.port),
  );
  if (chosen.length === 0)
    throw new UserError(`No node matches "${reference}". Choose from ${members.map(({ name }) => name).join(', ')}`);
  return chosen.map((member) => [member.name, new LogFile(logPathOf(target.dir, member))]);
}

function logPathOf(dir: ClusterDirectory, member: Member): string {
  const logfile = valueIn(dir.configOf(member) ?? '', 'logfile');
  return logfile ? resolve(dir.dirOf(member), logfile) : dir.logOf(member);
}

async function askForLogFile(endpoint: Endpoint): Promise<string> {
  const member = { name: formatAddress(endpoint.address), port: endpoint.address.port };
  const elsewhere = `The log of ${member.name} is not on this machine, and no command returns it. Read it where the server runs`;
  if (!isLoopback(endpoint.address.host)) throw new UserError(elsewhere);
  const opened = await openServer(endpoint);
  if (typeof opened === 'string') throw new UserError(opened);
  try {
    const get = async (name: string) => {
      const reply = await send({ member, ...opened }, 'CONFIG', 'GET', name);
      return Array.isArray(reply) ? String(reply[1] ?? '') : '';
    };
    const [dir, logfile] = [await get('dir'), await get('logfile')];
    if (logfile === '')
      throw new UserError(`${member.name} logs to its standard output. Start it with a "logfile" directive`);
    const path = resolve(dir, logfile);
    if (!statSync(path, { throwIfNoEntry: false })?.isFile()) throw new UserError(elsewhere);
    return path;
  } finally {
    opened.connection.close();
  }
}
