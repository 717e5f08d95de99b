/**
 * `sextet up`: a cluster in front of you. Claims the folder, brings the nodes up, shows them, and stays until Ctrl-C or
 * until the last node has gone.
 *
 *    another launcher tends the folder ─▶ it brings back what is missing
 *    nodes run in the background       ─▶ we do
 *    nothing runs                      ─▶ a start
 */
import { bringUp, completeDetached, type RunningCluster } from '../tools/cluster.js';
import { ClusterFolder } from '../tools/folder.js';
import { type ServerCommand, serverCommand } from '../tools/launch.js';
import type { Progress } from '../tools/manager.js';
import { PRIMARIES_FOR_FAILOVER } from '../tools/plan.js';
import { startAnywhere } from '../tools/ports.js';
import { inQuotes, type Setting } from '../tools/redis-conf.js';
import { askTender, claimFolder, type FolderClaim, type Tender } from '../tools/running/folder-claim.js';
import { endOrphans, orphansOf } from '../tools/running/orphans.js';
import { bringDown, isRunning, lookAround } from '../tools/running/sightings.js';
import { counted, UserError } from '../tools/trouble.js';
import { pause } from '../tools/wait.js';
import type { CliOptions } from './arguments.js';
import { Front } from './cluster/front.js';
import { catchStopSignals, whenParentGoes } from './cluster/stop-request.js';
import { waysIn } from './cluster/invitation.js';
import { deskOf, typed } from './cluster/typed.js';
import { clusterTable } from './cluster-table.js';
import { runStatus } from './status.js';
import type { Terminal } from './terminal.js';

export async function runUp(told: CliOptions, terminal: Terminal, root: string): Promise<number> {
  const folder = new ClusterFolder(told.dir);
  const found = await withProgress(terminal, async (progress) => {
    await clearOrphans(folder, progress);
    return claimOrAsk(folder, progress);
  });
  if ('pid' in found) return alreadyRuns(told, terminal, root, found.broughtBack ?? [], found.pid);
  try {
    const back = await withProgress(terminal, (progress) => completeOthers(folder, serverOf(root), progress));
    if (back !== null) return await alreadyRuns(told, terminal, root, back, null);
    return await start(told, terminal, root, folder, found);
  } finally {
    found.drop();
  }
}

async function start(
  told: CliOptions,
  terminal: Terminal,
  root: string,
  folder: ClusterFolder,
  claim: FolderClaim,
): Promise<number> {
  const startedAt = performance.now();
  const stopRequest = catchStopSignals();
  if (!told.detach) whenParentGoes(() => stopRequest.abort(PARENT_HAS_GONE));
  const port = told.port === 0 ? startAnywhere(Math.random()) : told.port;
  let cluster: RunningCluster;
  try {
    cluster = await withProgress(terminal, (progress) =>
      bringUp(
        folder,
        { ...told, settings: settingsOf(told), port, server: serverOf(root) },
        progress,
        stopRequest.signal,
      ),
    );
  } catch (error) {
    if (stopRequest.signal.aborted) return 0;
    throw error;
  }
  show(cluster, performance.now() - startedAt, terminal, deskOf(root).here);
  const command = (name: string) => terminal.paint('bold', typed(deskOf(root), name, folder.path));
  if (told.detach) {
    cluster.detach();
    terminal.say(`\n  The nodes run on. ${command('down')} stops them, ${command('status')} looks at them.`);
    return 0;
  }
  terminal.say(`\n  ${terminal.paint('bold', 'Ctrl-C')} stops all nodes.`);
  const front = new Front(cluster, terminal, stopRequest.signal, `"${typed(deskOf(root), 'up', folder.path)}"`);
  claim.serve(() => front.bringBack());
  return front.stay();
}

/** The lines of redis.conf that were asked for, the password among them. */
function settingsOf({ settings, password }: CliOptions): readonly Setting[] {
  return password === null ? settings : [...settings, ['requirepass', inQuotes(password)]];
}

const PARENT_HAS_GONE = 'Who started this has gone, and without --detach the nodes go as well.';

function serverOf(root: string): ServerCommand {
  return serverCommand(root, process.env);
}

async function withProgress<T>(terminal: Terminal, work: (progress: Progress) => Promise<T>): Promise<T> {
  const progress = terminal.progress();
  try {
    return await work(progress);
  } finally {
    progress.done();
  }
}

/** "Remove the folder to start anew" is what people are told, and do while the nodes run. */
async function clearOrphans(folder: ClusterFolder, progress: Progress): Promise<void> {
  const orphans = await orphansOf(folder.path);
  if (orphans.length === 0) return;
  progress.note(
    `${folder.shown} was removed while ${counted(orphans.length, 'node', 'nodes')} ran from it: ending them.`,
  );
  await endOrphans(orphans);
}

/** The time after which a start says that it waits for another one. Alone it takes a second. */
const SILENT_WAIT_MS = 300;

/** The folder is ours, or the launcher that tends it has done what we came for. */
async function claimOrAsk(folder: ClusterFolder, progress: Progress): Promise<FolderClaim | Tender> {
  let timer: NodeJS.Timeout | undefined;
  const tellLater = (pid: number) => {
    timer ??= setTimeout(() => progress.step(`another "sextet up" (pid ${pid}) is at it: waiting`), SILENT_WAIT_MS);
  };
  try {
    for (let looks = 1; ; looks++) {
      const claim = await claimFolder(folder.path);
      if (claim !== null) return claim;
      const isEmpty = folder.describe() === null; // not begun yet, or removed: then that launcher is about to end
      const tender = isEmpty && looks < LOOKS_AT_EMPTY ? null : await askTender(folder.path, tellLater);
      if (tender?.trouble) throw new UserError(tender.trouble);
      if (tender?.broughtBack) return tender;
      await pause(LOOK_AGAIN_MS); // it has gone, and left the folder to us or to another one
    }
  } finally {
    clearTimeout(timer);
  }
}

const LOOK_AGAIN_MS = 20;
const LOOKS_AT_EMPTY = 500;

/**
 * Nodes that run without a launcher. Of a cluster in the background, those that are missing are started, and named;
 * what a killed launcher left is on its way out, and is waited for. Null when nothing runs.
 */
async function completeOthers(
  folder: ClusterFolder,
  server: ServerCommand,
  progress: Progress,
): Promise<readonly string[] | null> {
  const description = folder.describe();
  if (description === null) return null;
  const sightings = await lookAround(folder, description);
  const wasInFront = folder.running()?.detached === false;
  if (wasInFront || !sightings.some(isRunning)) {
    if (sightings.some(isRunning)) progress.step('waiting for the nodes of a "sextet up" that was killed to end');
    await bringDown(folder, description, sightings);
    return null;
  }
  for (const { connection } of sightings) connection?.close();
  const missing = sightings.filter((one) => !isRunning(one)).map(({ member }) => member);
  if (missing.length > 0) await completeDetached(folder, description, missing, server, progress);
  return missing.map(({ name }) => name);
}

async function alreadyRuns(
  told: CliOptions,
  terminal: Terminal,
  root: string,
  broughtBack: readonly string[],
  launcher: number | null,
): Promise<number> {
  const folder = new ClusterFolder(told.dir);
  const down = typed(deskOf(root), 'down', folder.path);
  if (broughtBack.length > 0) {
    terminal.note(`Started ${broughtBack.join(', ')} again beside the nodes that run; "${down}" stops all.`);
    return runStatus(told, terminal, root);
  }
  const inFront = launcher === null ? '' : `, in front of pid ${launcher}`;
  terminal.note(`A cluster already runs from ${folder.shown}${inFront}; "${down}" stops it.`);
  const code = await runStatus(told, terminal, root);
  return told.detach ? code : 1; // with --detach that is what the user wanted
}

function show(cluster: RunningCluster, tookMs: number, terminal: Terminal, here: string): void {
  const { members } = cluster.description;
  const lines = new Map([...cluster.topology.members.values()].map((line) => [line.port, line]));
  const shown = cluster.processes.map(({ member, pid }) => ({ member, pid, line: lines.get(member.port) ?? null }));
  const primaries = shown.filter(({ line }) => line?.role === 'primary').length;
  const what = `${counted(members.length, 'node', 'nodes')}, ${counted(primaries, 'primary', 'primaries')}, all 16384 slots`;
  const news = cluster.isNew ? 'ready' : 'back';
  terminal.say(
    `\n  ${terminal.paint('green', '●')} ${terminal.paint('bold', `The cluster is ${news}`)}: ${what}, ${(tookMs / 1000).toFixed(2)} s\n`,
  );
  terminal.say(clusterTable(terminal, shown));
  const ways = waysIn(cluster, here).map(([line, whose]) => `  ${line}   ${terminal.paint('dim', whose)}`.trimEnd());
  terminal.say(`\n${ways.join('\n')}`);
  terminal.say(`\n  Data and logs are in ${cluster.folder.shown}.`);
  if (primaries < PRIMARIES_FOR_FAILOVER) {
    terminal.note(
      `With fewer than ${PRIMARIES_FOR_FAILOVER} primaries nothing fails over by itself: a failed one leaves no majority.`,
    );
  }
}
