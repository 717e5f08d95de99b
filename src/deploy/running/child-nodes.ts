/**
 * The node processes that this launcher started. Unless detached, they exit with the launcher even if it is killed,
 * because the OS then closes their stdin pipe (`src/server/start/launcher.ts`).
 */
import type { ServerCommand } from '../spawn.js';
import type { Login } from '../../client/connection.js';
import type { ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { isAlive, type NodeProcess, sendSignal, startNode } from '../up/launch.js';
import type { Progress } from '../up/manager.js';
import { workingDirectoryOf } from '../../system/processes.js';
import { stopMember } from './stop.js';

export class ChildNodes {
  private readonly nodes = new Map<string, NodeProcess>();
  private readonly killAll = () => {
    for (const { pid } of this.alive) sendSignal(pid, 'SIGKILL');
  };

  constructor(
    private readonly dir: ClusterDirectory,
    private readonly server: ServerCommand,
  ) {
    process.on('exit', this.killAll);
  }

  /** Processes in the order in which they were first started. */
  get processes(): readonly NodeProcess[] {
    return [...this.nodes.values()];
  }

  private get alive(): readonly NodeProcess[] {
    return this.processes.filter(({ pid, exitStatus }) => pid > 0 && exitStatus() === null);
  }

  /** The members in `fromAof` load their AOF, whatever their redis.conf says. */
  start(members: readonly Member[], fromAof: readonly Member[] = []): readonly NodeProcess[] {
    return members.map((member) => {
      const node = startNode(this.dir, member, this.server, fromAof.includes(member) ? ['--appendonly', 'yes'] : []);
      this.nodes.set(member.name, node);
      return node;
    });
  }

  /** Returns the members that have no running process. */
  missingOf(members: readonly Member[]): readonly Member[] {
    return members.filter(({ name }) => this.nodes.get(name)?.exitStatus() !== null);
  }

  /** Stops all nodes. Returns the names of those that had to be killed. */
  async stop(login: Login | null, progress?: Progress): Promise<string[]> {
    const killed: string[] = [];
    await Promise.all(
      this.alive.map(async ({ pid, member, ended }) => {
        if (!this.dir.hasDirOf(member) && workingDirectoryOf(pid) === null)
          sendSignal(pid, 'SIGKILL'); // without its directory, the node cannot save and would ignore SIGTERM
        else if (!(await stopMember(this.dir, member, pid, login, progress))) {
          sendSignal(pid, 'SIGKILL');
          killed.push(member.name);
        }
        await ended;
      }),
    );
    process.off('exit', this.killAll);
    return killed;
  }

  /** Lets the nodes keep running after this process exits. */
  detach(): void {
    process.off('exit', this.killAll);
    for (const node of this.processes) node.detach();
  }

  pids(): Record<string, number> {
    return Object.fromEntries(
      this.processes.filter(({ pid }) => isAlive(pid)).map((one) => [one.member.name, one.pid]),
    );
  }
}
