/** Stops, kills, starts, pauses and resumes single nodes of `sextet up`, and waits for the effect. */
import type { ServerCommand } from '../../deploy/spawn.js';
import { completeDetached } from '../up/cluster.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../up/cluster-directory.js';
import { killNode } from '../up/launch.js';
import type { Progress } from '../up/manager.js';
import { orNull, UserError } from '../user-error.js';
import { askLauncher } from './directory-claim.js';
import { describePaused, discoverNodes, isRunning, pausedNodes, recordedNodes } from './discovery.js';
import { requireUnlocked } from './node-locks.js';
import { isPaused, setPaused } from './processes.js';
import { claimOrDelegate } from './restart.js';
import { stopMember } from './stop.js';

export const NODE_ACTIONS = ['stop', 'kill', 'start', 'pause', 'resume'] as const;
export type NodeAction = (typeof NODE_ACTIONS)[number];

interface Deployment {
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
  const { dir, description } = deployment;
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
      else if (
        !(await stopMember(
          dir,
          member,
          pid,
          orNull(() => dir.loginOf(description)),
          progress,
        ))
      )
        throw new UserError(`${member.name} does not shut down. Its log gives the reason. "node kill" ends it anyway`);
    }),
  );
  await requireUnlocked(dir, ending);
  return ending;
}

async function start(
  { dir, description, server }: Deployment,
  members: readonly Member[],
  progress: Progress,
): Promise<Member[]> {
  // Only a start of all nodes chooses the ports, and gives a copy its own node IDs.
  if (dir.running() === null || dir.isCopy)
    throw new UserError(`The nodes in ${dir.displayPath} are down. Start them with "sextet up"`);
  const [paused] = pausedNodes(dir, members);
  if (paused) throw new UserError(describePaused(paused.member));
  const only = members.map(({ name }) => name);
  const claim = await claimOrDelegate(dir, progress, only);
  if ('pid' in claim) return members.filter(({ name }) => claim.broughtBack?.includes(name));
  try {
    if (dir.running()?.detached === false)
      throw new UserError(`The "sextet up" of ${dir.displayPath} has exited. Run it again`);
    const nodes = await discoverNodes(dir, description);
    for (const { connection } of nodes) connection?.close();
    const missing = nodes.filter((node) => !isRunning(node)).map(({ member }) => member);
    const due = missing.filter(({ name }) => only.includes(name));
    if (due.length > 0) await completeDetached(dir, description, missing, server, progress, only);
    return due;
  } finally {
    claim.drop();
  }
}
