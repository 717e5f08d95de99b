/**
 * `sextet status`: shows the nodes of a cluster directory, their roles and whether they agree on the topology, as a
 * table or as JSON. The exit code is 0 if the cluster is healthy.
 */
import { ClusterDirectory } from '../tools/cluster-directory.js';
import { type ManagedNode, verdictOf } from '../tools/manager.js';
import { LOCALHOST } from '../tools/ports.js';
import { SLOT_COUNT } from '../tools/plan.js';
import { orphansOf } from '../tools/running/orphans.js';
import { discoverNodes } from '../tools/running/discovery.js';
import { counted, firstFew, UserError } from '../tools/user-error.js';
import { DIR_OPTION, NO_COLOR_OPTION } from './common-options.js';
import { flagOption, type ParsedOptions, type Subcommand } from './subcommand.js';
import { type ShellContext, currentShell, formatCommand } from './cluster/shell-command.js';
import { watch } from './cluster/watch.js';
import { clusterTable, nameOf, type NodeRow } from './cluster/cluster-table.js';
import type { Terminal } from './terminal.js';

const OPTIONS = {
  dir: DIR_OPTION,
  watch: flagOption('--watch', 'keep running and show each change'),
  json: flagOption('--json', 'print JSON; with --watch, one object per line', { env: 'SEXTET_JSON' }),
  noColor: NO_COLOR_OPTION,
};

type StatusOptions = ParsedOptions<typeof OPTIONS>;

export const statusCommand: Subcommand<typeof OPTIONS> = {
  name: 'status',
  summary: 'show the nodes, roles and slots of a local cluster',
  description:
    'Show the nodes of a local cluster with their roles and slots. The exit code is 0 if all nodes are running and ' +
    'agree on the topology, otherwise 1.',
  options: OPTIONS,
  examples: ['status', 'status --watch', 'status --json --dir my-data'],
  run: runStatus,
};

export interface Status {
  readonly dir: string;
  readonly state: 'ok' | 'degraded' | 'down';
  readonly slotsCovered: number;
  /** A description of each problem. Empty if the cluster is healthy. */
  readonly problems: readonly string[];
  readonly nodes: readonly NodeRow[];
}

export async function runStatus(
  options: Pick<StatusOptions, 'dir' | 'watch' | 'json'>,
  terminal: Terminal,
  root: string,
): Promise<number> {
  const clusterDir = new ClusterDirectory(options.dir);
  const shell = currentShell(root);
  const getStatus = () => readStatus(clusterDir, shell);
  if (options.watch) {
    const last = await watch(getStatus, terminal, {
      full: (status) => asText(status, terminal, shell, clusterDir),
      json: options.json ? (status) => JSON.stringify(asJson(status)) : null,
    });
    return exitCodeOf(last);
  }
  const status = await getStatus();
  terminal.print(options.json ? JSON.stringify(asJson(status), null, 2) : asText(status, terminal, shell, clusterDir));
  return exitCodeOf(status);
}

function exitCodeOf({ state }: Status): number {
  return state === 'ok' ? 0 : 1;
}

async function readStatus(clusterDir: ClusterDirectory, shell: ShellContext): Promise<Status> {
  const description = clusterDir.describe();
  if (!description) throw new UserError(await describeMissingCluster(clusterDir, shell));
  const processes = await discoverNodes(clusterDir, description);
  const reachable: ManagedNode[] = processes.flatMap(({ member, connection }) =>
    connection ? [{ ...member, connection }] : [],
  );
  try {
    const { topology, open } = await verdictOf(reachable);
    const lines = [...topology.members.values()];
    const nodes = processes.map(({ member, pid, connection }) => {
      const line = connection ? lines[reachable.findIndex(({ name }) => name === member.name)] : null;
      return { member, pid, line: line ?? null, id: clusterDir.nodeIdOf(member) };
    });
    const absent = nodes.filter(({ line }) => line === null).map(({ member }) => member);
    const foreignNodes = topology.unqueried.filter(({ port }) => !absent.some((member) => member.port === port));
    const problems = [
      ...absent.map(({ name, port }) => `${name} on port ${port} is not running`),
      ...foreignNodes.map(({ host, port }) => `the node at ${host}:${port} does not belong to this directory`),
      ...open,
    ];
    const state = reachable.length === 0 ? 'down' : problems.length === 0 ? 'ok' : 'degraded';
    return { dir: clusterDir.displayPath, state, slotsCovered: topology.slotsCovered, problems, nodes };
  } finally {
    for (const { connection } of reachable) connection.close();
  }
}

async function describeMissingCluster(clusterDir: ClusterDirectory, shell: ShellContext): Promise<string> {
  const orphans = await orphansOf(clusterDir.path);
  if (orphans.length === 0) {
    return `No cluster found in ${clusterDir.displayPath}. Run "${formatCommand(shell, 'up', clusterDir.path)}" to create one, or use --dir to specify another directory.`;
  }
  const nodes = counted(orphans.length, 'node is', 'nodes are');
  return `${clusterDir.displayPath} was removed, but ${nodes} still running. Run "${formatCommand(shell, 'down', clusterDir.path)}" to clean up.`;
}

function asText(status: Status, terminal: Terminal, shell: ShellContext, clusterDir: ClusterDirectory): string {
  const up = formatCommand(shell, 'up', clusterDir.path);
  if (status.state === 'down') return `The cluster in ${status.dir} is down. Run "${up}" to restart it.`;
  const isHealthy = status.state === 'ok';
  const mark = terminal.paint(isHealthy ? 'green' : 'yellow', '●');
  const parts = [
    `\n  ${mark} ${status.dir}: ${status.state}, ${status.slotsCovered} of ${SLOT_COUNT} slots are served\n`,
    clusterTable(terminal, status.nodes),
  ];
  if (!isHealthy) parts.push(`\n${firstFew(status.problems)}`);
  if (status.nodes.some(({ line }) => line === null)) parts.push(`\n  Run "${up}" to restart the stopped nodes.`);
  return parts.join('\n');
}

function asJson(status: Status): object {
  return {
    ...status,
    nodes: status.nodes.map(({ member, pid, line }) => ({
      name: member.name,
      host: LOCALHOST,
      port: member.port,
      pid,
      running: line !== null,
      id: line?.id ?? null,
      role: line?.role ?? null,
      primary: line?.primaryId ? nameOf(line.primaryId, status.nodes) : null,
      slots: line?.slots.map(({ from, to }) => [from, to]) ?? [],
    })),
  };
}
