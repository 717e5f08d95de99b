/**
 * Applies the edits of sextet.toml to deployments that exist, up to the point where `up` starts them as usual.
 *
 *    check every deployment ─▶ add and remove nodes ─▶ stop the nodes that need other settings or ports
 *
 * The checks change nothing. If the start fails all the same, `resume` brings back the nodes as they were.
 */
import { fieldOf } from '../../parsers/info.js';
import { withBusPorts } from '../../deploy/ports.js';
import { type Setting, settingsIn, valueIn, withSettings } from '../../deploy/redis-conf.js';
import { serverCommand } from '../../deploy/spawn.js';
import { refusedDirective } from '../../embed/directive-check.js';
import { isPortFree } from '../../server/net/port-probe.js';
import { claimDirectory } from '../../deploy/running/directory-claim.js';
import { type DiscoveredNode, discoverNodes, isRunning, pausedNodes } from '../../deploy/running/discovery.js';
import { stopDeployment } from '../../deploy/running/down.js';
import { describeKilled } from '../../deploy/running/stop.js';
import { sentinelsOf, serversOf } from '../../deploy/up/sentinels.js';
import { startStopped } from '../../admin/local/local-members.js';
import { startCluster } from '../../deploy/up/cluster.js';
import type { ClusterDirectory, Member } from '../../deploy/directory/cluster-directory.js';
import { describeTakenPort } from '../../deploy/up/port-owner.js';
import { objectionTo } from '../../deploy/up/trial.js';
import { userSettingsOf } from '../../deploy/directory/user-settings.js';
import { UserError } from '../../system/user-error.js';
import { until } from '../../system/wait.js';
import { applyProxyOptions, stopLocalProxy } from '../proxy/local.js';
import type { Terminal } from '../../terminal/terminal.js';
import { describeEdits } from './edits.js';
import { FILE_NAME } from './file.js';
import { type Job, labelOf, settingsOf } from './job.js';
import { needsRestart, overlap } from './keys.js';
import { reshape } from './reshape.js';
import { setPaused } from '../../system/processes.js';
import { NoRoom } from '../../admin/room.js';
import { serviceIn } from '../../terminal/like-option.js';
import { saveOnShutdown, saveSettings } from '../../deploy/running/carry-over.js';
import { beforeMove } from '../../deploy/directory/moved-nodes.js';
import { settingsFor } from '../../deploy/directory/own-like.js';

/** A foreground `sextet up` gives up a directory when its nodes have stopped. */
const CLAIM_POLLING = { everyMs: 20, atMostMs: 10_000 };

const NO_LIMITS = { maxmemory: '0', 'maxmemory-policy': 'noeviction' };

export function hasEdits({ edits }: Job): boolean {
  return edits !== null && (edits.hasNewShape || edits.hasNewUsers || edits.keys.length + edits.directives.length > 0);
}

async function withNodes<T>(
  dir: ClusterDirectory,
  use: (nodes: readonly DiscoveredNode[]) => Promise<T> | T,
): Promise<T> {
  const description = dir.describe();
  const nodes = description === null || dir.running() === null ? [] : await discoverNodes(dir, description);
  try {
    return await use(nodes);
  } finally {
    for (const { connection } of nodes) connection?.close();
  }
}

export function hasRunningNodes(dir: ClusterDirectory): Promise<boolean> {
  return withNodes(dir, (nodes) => nodes.some(isRunning));
}

function membersIn(dir: ClusterDirectory): Member[] {
  const { members = [] } = dir.describe() ?? {};
  return [...serversOf({ members }), ...sentinelsOf({ members })];
}

/** True if running nodes have other settings or ports than the job. */
export function mustRestart({ edits, options, dir }: Job): boolean {
  if (edits === null) return false;
  // A flag may have set the value that the table now has.
  const isNew = (key: string): boolean =>
    edits.entries[key] === undefined || edits.before.flags[key] !== edits.entries[key];
  const ports = membersIn(dir).map((member) => beforeMove(member).port);
  const hasOtherPorts = options.namedPorts.length > 0 && String(options.namedPorts) !== String(ports);
  const changesPorts = edits.hasNewShape || edits.keys.some((key) => overlap(key, 'port'));
  const hasSettings =
    edits.directives.length > 0 || edits.hasNewUsers || edits.keys.some((key) => needsRestart(key) && isNew(key));
  return hasSettings || options.forgetsPorts || (hasOtherPorts && changesPorts);
}

function newSettingsOf({ dir, options }: Job): readonly Setting[] {
  return userSettingsOf(dir, { ...options, settings: settingsOf(options) }, options.shape.nodes).settings;
}

/** Throws if the edits would fail or lose data. `all` has the other deployments too, which may give up a port. */
export async function checkEdits(job: Job, all: readonly Job[], root: string): Promise<void> {
  const { dir, options } = job;
  const refuse = (problem: string): never => {
    throw new UserError(`Cannot apply ${FILE_NAME}, and nothing has changed. ${problem}`);
  };
  const settings = newSettingsOf(job);
  const lines = settingsIn(withSettings('', settings)).filter(([name]) => name !== '');
  const compat = valueIn(withSettings(dir.firstConfig, settings), 'compat') as typeof options.compat;
  const refused =
    job.edits?.directives.length || job.edits?.keys.includes('conf') ? refusedDirective(lines, compat) : null;
  if (refused !== null) refuse(`${refused.name}: ${refused.reason}`);
  const edited = all.filter(hasEdits).flatMap((other) => membersIn(other.dir).map(({ port }) => port));
  const ownPorts = withBusPorts(edited, true);
  const wanted =
    job.edits?.hasNewShape && options.namedPorts.length > 0 ? job.edits.spec.namedPorts : options.namedPorts;
  for (const port of withBusPorts(wanted, options.kind === 'cluster'))
    if (!ownPorts.includes(port) && !job.layout.avoidPorts?.includes(port) && !(await isPortFree(port)))
      refuse(`${await describeTakenPort(port)} Stop that process, or change the port in ${FILE_NAME}`);
  await withNodes(dir, async (nodes) => {
    for (const member of serversOf(dir.describe()!)) {
      const connection = nodes.find((node) => node.member.name === member.name)?.connection ?? null;
      if (connection && fieldOf(await connection.text('INFO', 'replication'), 'role') === 'slave') continue;
      const own = job.layout.replacesLikes ? settings : settingsFor(member, settings);
      const objection = await objectionTo(own, dir, member, connection, serverCommand(root, process.env));
      if (objection === null) continue;
      const advice = `Undo the edit, or delete the data with "sextet down --delete ${job.name}"`;
      refuse(`With its data and the new settings, ${member.name} fails: ${objection.replace(/\.$/, '')}.\n${advice}`);
    }
  });
}

/** Prints the edits, and adds or removes nodes. A stopped deployment runs for as long as that takes. */
export async function applyShape(job: Job, terminal: Terminal, root: string): Promise<void> {
  const { dir, edits } = job;
  if (edits === null) return;
  terminal.print(`${labelOf(job)}Applying ${FILE_NAME}: ${describeEdits(edits).join('; ')}.`);
  if (!edits.hasNewShape) return;
  const wasRunning = await hasRunningNodes(dir);
  // The user may have changed the ports because the old ones are in use.
  const port = edits.keys.some((key) => overlap(key, 'port')) && !wasRunning ? 0 : null;
  if (serviceIn(dir)?.isSingleShard) {
    // The nodes of this service cannot change, so they leave it first.
    if (wasRunning) await stopForRestart(job, terminal);
    await resume(job, port, terminal, root, newSettingsOf(job));
  } else if (!wasRunning) await resume(job, port, terminal, root);
  else await terminal.withProgress((progress) => startStopped(dir, serverCommand(root, process.env), progress));
  try {
    await withNewLimits(job, () => reshape(dir, edits, labelOf(job), terminal, root));
  } finally {
    if (!wasRunning) await stop(job, terminal);
  }
}

/** A move must check for room under the limits that the nodes have after the restart, which would evict the rest. */
async function withNewLimits(job: Job, work: () => Promise<void>): Promise<void> {
  const limitsIn = (config: string): string[] =>
    Object.entries(NO_LIMITS).flatMap(([name, usual]) => [name, valueIn(config, name) ?? usual]);
  const { firstConfig } = job.dir;
  const [before, after] = [limitsIn(firstConfig), limitsIn(withSettings(firstConfig, newSettingsOf(job)))];
  if (String(before) === String(after)) return work();
  const set = (limits: readonly string[]): Promise<void> =>
    withNodes(job.dir, async (nodes) => {
      for (const { member, connection } of nodes)
        if (!member.isSentinel) await connection?.call('CONFIG', 'SET', ...limits);
    });
  await set(after);
  await work().catch(async (error) => {
    // A refusal comes before any key has moved, so the keys still fit.
    if (error instanceof NoRoom && !error.message.includes('slots have moved')) await set(before);
    throw error;
  });
}

/** Stops the nodes so that the next start has their keys, and what the user has set while they were running. */
export async function stopForRestart(job: Job, terminal: Terminal): Promise<void> {
  terminal.print(`${labelOf(job)}Restarting the nodes with their data.`);
  for (const { pid } of pausedNodes(job.dir, job.dir.describe()?.members ?? [])) await setPaused(pid, false);
  await withNodes(job.dir, async (nodes) => {
    for (const { member, connection } of nodes) {
      if (connection === null || member.isSentinel) continue;
      await saveSettings(connection);
      await saveOnShutdown(connection);
    }
  });
  await stop(job, terminal);
}

async function stop(job: Job, terminal: Terminal): Promise<void> {
  await stopLocalProxy(job.dir);
  const { killed } = await terminal.withProgress((progress) => stopDeployment(job.dir, progress));
  for (const name of killed) terminal.printError(labelOf(job) + describeKilled(name));
}

/** Starts a stopped deployment in the background, with the settings in its directory and any new `settings`. */
export async function resume(
  { dir, layout }: Job,
  port: 0 | null,
  terminal: Terminal,
  root: string,
  settings: readonly Setting[] = [],
): Promise<void> {
  const claim = await until(() => claimDirectory(dir.path), CLAIM_POLLING);
  if (claim === null) throw new UserError(`Another "sextet up" is using ${dir.displayPath}`);
  try {
    const { members = [], replicas = 0 } = dir.describe() ?? {};
    const shape = { nodes: serversOf({ members }).length, replicas };
    const options = {
      ...layout,
      ...shape,
      port,
      settings,
      replacesLikes: layout.replacesLikes === true && settings.length > 0,
      keepsConf: true,
      server: serverCommand(root, process.env),
    };
    const cluster = await terminal.withProgress((progress) =>
      startCluster(dir, options, progress, new AbortController().signal),
    );
    cluster.detach();
    await applyProxyOptions(dir, { proxy: false, proxyPort: null, noProxy: false, detach: true }, terminal, root);
  } finally {
    claim.drop();
  }
}
