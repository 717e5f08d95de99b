/** Stops, kills, starts, pauses and resumes single nodes of `sextet up`, and waits for the effect. */
import type { ServerCommand } from '../spawn.js';
import { completeDetached } from '../up/cluster.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { killNode } from '../up/launch.js';
import type { Progress } from '../up/manager.js';
import { orNull, UserError } from '../../system/user-error.js';
import { askLauncher } from './directory-claim.js';
import { describePaused, discoverNodes, isRunning, pausedNodes, recordedNodes } from './discovery.js';
import { requireUnlocked } from './node-locks.js';
import { isPaused, setPaused } from '../../system/processes.js';
import { claimOrDelegate } from './restart.js';
import { stopMember } from './stop.js';

export const NODE_ACTIONS = ['stop', 'kill', 'start', 'pause', 'resume'] as const;
export type NodeAction = (typeof NODE_ACTIONS)[number];

export interface Deployment {
  readonly dir: ClusterDirectory;
  readonly description: ClusterDescription;
  readonly server: ServerCommand;
}

/** Returns the members whose state has changed. The others already were in that state. */
export async function controlNodes(
  action: NodeAction,
  deployment: Deployment,
  members: readonly Member[],
  progress: Progress,
): Promise<Member[]> {
  const { dir } = deployment;
  if (action === 'start') return start(deployment, members, progress);
  const nodes = recordedNodes(dir, members);
  const stopped = nodes.filter(({ pid }) => pid === null).map(({ member }) => member);
  await requireUnlocked(dir, stopped);
  const running = nodes.flatMap(({ member, pid }) => (pid === null ? [] : { member, pid }));
  if (action === 'pause' || action === 'resume') {
    if (stopped[0]) throw new UserError(`Cannot ${action} ${stopped[0].name}: it is not running`);
    const due = running.filter(({ pid }) => isPaused(pid) !== (action === 'pause'));
    await Promise.all(due.map(({ pid }) => setPaused(pid, action === 'pause')));
    return due.map(({ member }) => member);
  }
  const ending = running.map(({ member }) => member);
  // Otherwise a foreground `up` would report a crash, and would exit with its last node.
  if (ending.length > 0) await askLauncher(dir.path, () => {}, { hold: ending.map(({ name }) => name) });
  await Promise.all(
    running.map(async ({ member, pid }) => {
      if (action === 'kill') await killNode(pid);
      else await stopOrThrow(deployment, member, pid, progress);
    }),
  );
  await requireUnlocked(dir, ending);
  return ending;
}

export async function stopOrThrow(
  { dir, description }: Deployment,
  member: Member,
  pid: number,
  progress: Progress,
): Promise<void> {
  const login = orNull(() => dir.loginOf(description));
  if (!(await stopMember(dir, member, pid, login, progress)))
    throw new UserError(`${member.name} does not shut down. Its log gives the reason. "node kill" ends it anyway`);
}

async function start(deployment: Deployment, members: readonly Member[], progress: Progress): Promise<Member[]> {
  const [paused] = pausedNodes(deployment.dir, members);
  if (paused) throw new UserError(describePaused(paused.member));
  const started = await withStarter(deployment, progress, (starter) => starter(members.map(({ name }) => name)));
  return members.filter(({ name }) => started.includes(name));
}

/** Starts those of the named nodes that are stopped, as cluster.json now describes them. Returns their names. */
export type Starter = (names: readonly string[]) => Promise<readonly string[]>;

/** Runs `work` with the directory claimed, or else with the foreground `up` as the one that starts the nodes. */
export async function withStarter<T>(
  { dir, description: first, server }: Deployment,
  progress: Progress,
  work: (starter: Starter) => Promise<T>,
): Promise<T> {
  // Only a start of all nodes chooses the ports, and gives a copy its own node IDs.
  if (dir.running() === null || dir.isCopy)
    throw new UserError(`The nodes in ${dir.displayPath} are down. Start them with "sextet up"`);
  const exited = new UserError(`The "sextet up" of ${dir.displayPath} has exited. Run it again`);
  const claim = await claimOrDelegate(dir, progress, []);
  if ('pid' in claim)
    return work(async (only) => {
      const owner = await claimOrDelegate(dir, progress, only);
      if ('pid' in owner) return owner.broughtBack ?? [];
      owner.drop();
      throw exited;
    });
  try {
    if (dir.running()?.detached === false) throw exited;
    return await work(async (only) => {
      const description = dir.describe() ?? first;
      const nodes = await discoverNodes(dir, description);
      for (const { connection } of nodes) connection?.close();
      const missing = nodes.filter((node) => !isRunning(node)).map(({ member }) => member);
      const due = missing.map(({ name }) => name).filter((name) => only.includes(name));
      if (due.length > 0) await completeDetached(dir, description, missing, server, progress, only);
      return due;
    });
  } finally {
    claim.drop();
  }
}
