/**
 * `sextet status`: shows the nodes of a data directory or of the deployment at an address, their roles and usage, and
 * whether they agree on the topology. The exit code is 0 if the deployment is healthy.
 */
import { join } from 'node:path';
import { formatAddress } from '../../parsers/address.js';
import { FILES } from '../../embed/dev/directory.js';
import { type Target, withSurvey } from '../../admin/survey.js';
import { ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { inspectionEntryOf } from '../../admin/entry.js';
import { Interrupted } from '../../client/errors.js';
import { listeningPortsOf, withoutBusPorts } from '../../deploy/running/listeners.js';
import { orphansOf } from '../../deploy/running/orphans.js';
import { isPaused } from '../../system/processes.js';
import { UserError } from '../../system/user-error.js';
import { until } from '../../system/wait.js';
import { asOwn, atMostOneAddress, targetOf } from '../admin/target.js';
import { localAccessOf, withGuiAdvice } from '../up/gui-advice.js';
import { restStatusOf } from '../up/local-rest.js';
import { currentShell, formatCommand } from '../up/shell-command.js';
import {
  type Status,
  statusJson,
  statusOf,
  statusText,
  withDrift,
  withFaults,
  withNodeChanges,
  withProxy,
} from './status-report.js';
import { watch } from './watch.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { driftOf } from '../deployment/drift.js';
import { type Deployment, deploymentsOf, selectionOf } from '../deployment/selection.js';
import { namedServer, SERVER_OPTIONS, type Server, type ServerOptions } from '../../terminal/endpoints.js';
import {
  describeRemoved,
  developmentOf,
  developmentServer,
  directoriesOf,
  endpointOf,
  execServers,
  localTarget,
  mentionDevelopment,
  mentionStrays,
} from '../servers.js';
import { localProxyOf } from '../proxy/local.js';
import { withSentinelStatus } from '../sentinel/status.js';
import { flagOption, type ParsedOptions, type Subcommand } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import type { Location } from '../../client/deployment.js';
import { faultsOfTarget, healCommandOf } from '../fault/in-force.js';

const OPTIONS = {
  watch: flagOption('--watch', 'keep running and show each change'),
  json: flagOption('--json', 'print JSON; with --watch, one object per line', { env: 'SEXTET_JSON' }),
  ...SERVER_OPTIONS,
  noColor: NO_COLOR_OPTION,
};

/** A Redis replica tries to connect once a second. */
const LINK_POLLING = { everyMs: 100, atMostMs: 2_500 };
const MAX_SURVEYS = 3;

export const statusCommand: Subcommand<typeof OPTIONS> = {
  name: 'status',
  args: '[address | deployment...]',
  checkArgs: atMostOneAddress,
  summary: 'show the nodes, roles, keys, memory and replication lag',
  description:
    'Show the nodes of the local cluster, or of the cluster or standalone server at an address. The exit code is 0 ' +
    'if all nodes are running, agree on the topology and have their replication links, otherwise 1.',
  options: OPTIONS,
  examples: ['status', 'status --watch', 'status --json --dir my-data', 'status redis://:password@10.0.0.1:7000'],
  run: runStatus,
};

type StatusOptions = ParsedOptions<typeof OPTIONS>;

interface Source {
  /** The name in sextet.toml. */
  readonly name?: string;
  read(): Promise<Status>;
  /** Null unless the nodes are those of `sextet up`. */
  readonly upCommand: string | null;
}

async function runStatus(options: StatusOptions, terminal: Terminal, root: string): Promise<number> {
  const sources = await sourcesOf(options, terminal, root);
  const read = () => Promise.all(sources.map((source) => source.read()));
  const asText = (statuses: readonly Status[]) =>
    statuses.map((status, i) => statusText(status, terminal, sources[i]!.upCommand)).join('\n');
  const asJson = (statuses: readonly Status[], indent?: number) => {
    const entries = sources.map(({ name, upCommand }, i) => [name, statusJson(statuses[i]!, upCommand !== null)]);
    return JSON.stringify(entries.length === 1 ? entries[0]![1] : Object.fromEntries(entries), null, indent);
  };
  const statuses = await (options.watch
    ? watch(read, terminal, { full: asText, json: options.json ? asJson : null })
    : Promise.all(sources.map((source) => readOnceLinked(source.read))));
  if (!options.watch) terminal.print(options.json ? asJson(statuses, 2) : asText(statuses));
  return Math.max(...statuses.map(exitCodeOf));
}

/** Gives replicas a moment to connect, so that `status` does not fail straight after a failover or a restart. */
async function readOnceLinked(read: () => Promise<Status>): Promise<Status> {
  const attempt = async (): Promise<Status | null> => {
    const status = await read();
    return status.lacksOnlyLinks ? null : status;
  };
  return (await until(attempt, LINK_POLLING)) ?? read();
}

async function sourcesOf(options: StatusOptions, terminal: Terminal, root: string): Promise<Source[]> {
  const named = namedServer(options.args[0] ?? null, options);
  const development = developmentOf(named, options);
  if (development !== null) return [{ read: () => readDevelopment(development, options, root), upCommand: null }];
  const sourceOf = async (server: Server | null, own: StatusOptions): Promise<Source> => {
    const findEntry = (location: Location) => inspectionEntryOf(named === null ? asOwn(location) : location);
    const target = await targetOf(server, own, root, findEntry);
    return { read: () => readStatus(target, root), upCommand: upCommandOf(target, root) };
  };
  const servers = named === null ? await execServers(options) : [named];
  if (servers.length > 0)
    return Promise.all(
      servers.slice(0, options.json || options.watch ? 1 : undefined).map((one) => sourceOf(one, options)),
    );
  if (!options.json) mentionDevelopment('status', options, terminal, root);
  if (selectionOf(options)) {
    mentionStrays(options, terminal, root);
    return deploymentsOf(options).map((deployment) => deploymentSource(deployment, root));
  }
  const found = directoriesOf(options);
  const dirs = found.map(({ dir }) => dir);
  mentionStrays(options, terminal, root, dirs);
  // Without the file, a program that reads the JSON must also learn of nodes whose directory is gone.
  if (found[0]?.name === undefined && !(options.json && (await removedStatus(dirs[0]!, root))))
    return [await sourceOf(null, options)];
  return found.map(({ name = '', dir }) => {
    const read = async (): Promise<Status> =>
      (await removedStatus(dir, root)) ?? readStatus(await localTarget(dir, root), root);
    return { name, read, upCommand: formatCommand(currentShell(root), 'up', dir.path) };
  });
}

/** A deployment that has never started counts as down, so that it does not hide the others. */
function deploymentSource(deployment: Deployment<StatusOptions>, root: string): Source {
  const { options } = deployment;
  const name = deployment.name ?? '';
  const dir = new ClusterDirectory(options.dir);
  const read = async (): Promise<Status> => {
    const status = (await removedStatus(dir, root)) ?? (await readStatus(await targetOf(null, options, root), root));
    // Each deployment has a node-1.
    return { ...status, problems: status.problems.map((text) => text.replace(/"sextet node \w+/, `$& ${name}`)) };
  };
  const upCommand = formatCommand(currentShell(root), 'up', dir.path);
  const readOrDown = (): Promise<Status> => read().catch((error) => downStatus(dir.displayPath, error));
  return { name, upCommand, read: async () => withDrift(await readOrDown(), driftOf(deployment), upCommand) };
}

/** Returns null unless nodes have outlived their directory. Its password is gone, so they are not asked. */
async function removedStatus(dir: ClusterDirectory, root: string): Promise<Status | null> {
  const orphans = dir.describe() === null ? await orphansOf(dir.path) : [];
  if (orphans.length === 0) return null;
  const listening = listeningPortsOf(orphans.map(({ pid }) => pid));
  const nodes = orphans.map(({ name, pid }) => ({
    member: { name, port: listening.get(pid)?.[0] ?? 0 },
    pid,
    line: null,
  }));
  const isStandalone = [...listening.values()].every((ports) => withoutBusPorts(ports).length === ports.length);
  const problems = [describeRemoved(dir, orphans.length, root)];
  return { dir: dir.displayPath, state: 'degraded', isRemoved: true, isStandalone, slotsCovered: 0, problems, nodes };
}

/** Prints the status of a data directory and returns the exit code. */
export async function printLocalStatus(dir: ClusterDirectory, terminal: Terminal, root: string): Promise<number> {
  const target = await localTarget(dir, root);
  const status = await readOnceLinked(() => readStatus(target, root));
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
  const { lines, dir, nodes } = await faultsOfTarget(target);
  const status = await readNodes(target, root, lines.length > 0);
  if (lines.length === 0) return status;
  const names = nodes && { notes: [`Ports: ${nodes.map(({ name, port }) => `${name} ${port}`).join(', ')}.`] };
  return withFaults({ ...status, ...names }, lines, healCommandOf(dir, root));
}

async function readNodes(target: Target, root: string, hasFaults: boolean): Promise<Status> {
  const status = await withSentinelStatus(target, (servers) => readServers(servers, root));
  if (!('dir' in target)) return status;
  const rest = await restStatusOf(target.dir);
  const nodes = status.nodes.map((node) => ({ ...node, isPaused: !node.line && !!node.pid && isPaused(node.pid) }));
  const changed = withNodeChanges({ ...status, nodes }, target.dir);
  // Under a fault, the first primary may not know that it has been replaced.
  const advised = hasFaults ? changed : withGuiAdvice(changed, localAccessOf(target.dir));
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
  if ('dir' in target) return surveyStatus(target.dir.displayPath, await localTarget(target.dir, root));
  const address = formatAddress(target.address);
  try {
    return await surveyStatus(address, target);
  } catch (error) {
    return downStatus(address, error);
  }
}

/** A node that exits between two requests fails the survey. The next survey lists it as unreachable. */
async function surveyStatus(name: string, target: Target): Promise<Status> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await withSurvey(target, (survey) => statusOf(name, survey));
    } catch (error) {
      if (!(error instanceof Interrupted) || attempt === MAX_SURVEYS) throw error;
    }
  }
}

function downStatus(dir: string, error: unknown): Status {
  if (!(error instanceof UserError)) throw error;
  return { dir, state: 'down', slotsCovered: 0, problems: [error.message], nodes: [] };
}
