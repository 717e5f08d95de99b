/**
 * `sextet status`: shows the nodes of a data directory or of the deployment at an address, their roles and usage, and
 * whether they agree on the topology. The exit code is 0 if the deployment is healthy.
 */
import { join } from 'node:path';
import { formatAddress } from '../client/address.js';
import { FILES } from '../embed/dev/directory.js';
import { type Target, withSurvey } from '../tools/admin/survey.js';
import type { ClusterDirectory } from '../tools/up/cluster-directory.js';
import { inspectionEntryOf } from '../tools/net/entry.js';
import { UserError } from '../tools/user-error.js';
import { atMostOneAddress, targetOf } from './admin/target.js';
import { localAccessOf, withGuiAdvice } from './cluster/gui-advice.js';
import { restStatusOf } from './cluster/local-rest.js';
import { currentShell, formatCommand } from './cluster/shell-command.js';
import { type Status, statusJson, statusOf, statusText, withProxy } from './cluster/status-report.js';
import { watch } from './cluster/watch.js';
import { NO_COLOR_OPTION } from './common-options.js';
import { namedServer, SERVER_OPTIONS, type ServerOptions } from './endpoints.js';
import {
  developmentOf,
  developmentServer,
  endpointOf,
  execServers,
  localTarget,
  mentionDevelopment,
} from './servers.js';
import { localProxyOf } from './proxy/local.js';
import { withSentinelStatus } from './sentinel/status.js';
import { flagOption, type ParsedOptions, type Subcommand } from './subcommand.js';
import type { Terminal } from './terminal.js';

const OPTIONS = {
  watch: flagOption('--watch', 'keep running and show each change'),
  json: flagOption('--json', 'print JSON; with --watch, one object per line', { env: 'SEXTET_JSON' }),
  ...SERVER_OPTIONS,
  noColor: NO_COLOR_OPTION,
};

export const statusCommand: Subcommand<typeof OPTIONS> = {
  name: 'status',
  args: '[address]',
  checkArgs: atMostOneAddress,
  summary: 'show the nodes, roles, keys, memory and replication lag',
  description:
    'Show the nodes of the local cluster, or of the cluster or standalone server at an address. The exit code is 0 ' +
    'if all nodes are running and agree on the topology, otherwise 1.',
  options: OPTIONS,
  examples: ['status', 'status --watch', 'status --json --dir my-data', 'status redis://:password@10.0.0.1:7000'],
  run: runStatus,
};

async function runStatus(options: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const named = namedServer(options.args[0] ?? null, options);
  const development = developmentOf(named, options);
  if (development !== null)
    return showStatus(() => readDevelopment(development, options, root), null, options, terminal);
  const [first = null, ...others] = named === null ? execServers(options) : [named];
  if (first === null && !options.json) mentionDevelopment('status', options, terminal, root);
  let code = 0;
  for (const server of options.json || options.watch ? [first] : [first, ...others]) {
    const target = await targetOf(server, options, root, inspectionEntryOf);
    code = Math.max(
      code,
      await showStatus(() => readStatus(target, root), upCommandOf(target, root), options, terminal),
    );
  }
  return code;
}

/** `upCommand` is null unless the nodes are those of `sextet up`. */
async function showStatus(
  read: () => Promise<Status>,
  upCommand: string | null,
  options: ParsedOptions<typeof OPTIONS>,
  terminal: Terminal,
): Promise<number> {
  const asText = (status: Status) => statusText(status, terminal, upCommand);
  const asJson = (status: Status) => statusJson(status, upCommand !== null);
  if (options.watch) {
    const json = options.json ? (status: Status) => JSON.stringify(asJson(status)) : null;
    return exitCodeOf(await watch(read, terminal, { full: asText, json }));
  }
  const status = await read();
  terminal.print(options.json ? JSON.stringify(asJson(status), null, 2) : asText(status));
  return exitCodeOf(status);
}

/** Prints the status of a data directory and returns the exit code. */
export async function printLocalStatus(dir: ClusterDirectory, terminal: Terminal, root: string): Promise<number> {
  const target = await localTarget(dir, root);
  const status = await readStatus(target, root);
  terminal.print(statusText(status, terminal, upCommandOf(target, root)));
  return exitCodeOf(status);
}

function upCommandOf(target: Target, root: string): string | null {
  return 'dir' in target ? formatCommand(currentShell(root), 'up', target.dir.path) : null;
}

function exitCodeOf({ state }: Status): number {
  return state === 'ok' ? 0 : 1;
}

async function readStatus(target: Target, root: string): Promise<Status> {
  const status = await withSentinelStatus(target, (servers) => readServers(servers, root));
  if (!('dir' in target)) return status;
  const rest = await restStatusOf(target.dir);
  const advised = withGuiAdvice(status, localAccessOf(target.dir));
  return withProxy({ ...advised, ...(rest && { rest }) }, await localProxyOf(target.dir));
}

/** Finds the server each time, because it may start, stop or move during --watch. */
async function readDevelopment(dir: ClusterDirectory, options: ServerOptions, root: string): Promise<Status> {
  try {
    const server = await developmentServer(dir, options, root);
    const status = await readServers(await endpointOf(server), root);
    const notes = [`This is the development server of ${dir.displayPath}.`];
    const passwordFile = server.settings.password === null ? null : join(dir.displayPath, FILES.config);
    return withGuiAdvice({ ...status, notes }, { passwordFile, caFile: null });
  } catch (error) {
    return { ...downStatus(dir.displayPath, error), isStandalone: true };
  }
}

async function readServers(target: Target, root: string): Promise<Status> {
  // cluster.json is read each time, because nodes may be added or removed during --watch.
  if ('dir' in target)
    return withSurvey(await localTarget(target.dir, root), (survey) => statusOf(target.dir.displayPath, survey));
  const address = formatAddress(target.address);
  try {
    return await withSurvey(target, (survey) => statusOf(address, survey));
  } catch (error) {
    return downStatus(address, error);
  }
}

function downStatus(dir: string, error: unknown): Status {
  if (!(error instanceof UserError)) throw error;
  return { dir, state: 'down', slotsCovered: 0, problems: [error.message], nodes: [] };
}
