/**
 * The nodes that this process has started and answers for. They end with it, however it ends: each has a line to it
 * (`src/server/start/launcher.ts`), which the system cuts; until they are detached.
 */
import type { Login } from '../connection.js';
import type { ClusterFolder, Member } from '../folder.js';
import { isAlive, type NodeProcess, type ServerCommand, sendSignal, startNode, stopNode } from '../launch.js';

export class Crew {
  private readonly nodes = new Map<string, NodeProcess>();
  private readonly endAll = () => {
    for (const { pid } of this.alive) sendSignal(pid, 'SIGKILL');
  };

  constructor(
    private readonly folder: ClusterFolder,
    private readonly server: ServerCommand,
  ) {
    process.on('exit', this.endAll);
  }

  /** Processes in the order in which they were first started. */
  get processes(): readonly NodeProcess[] {
    return [...this.nodes.values()];
  }

  private get alive(): readonly NodeProcess[] {
    return this.processes.filter(({ pid, ending }) => pid > 0 && ending() === null);
  }

  start(members: readonly Member[]): readonly NodeProcess[] {
    return members.map((member) => {
      const node = startNode(this.folder, member, this.server);
      this.nodes.set(member.name, node);
      return node;
    });
  }

  /** Members whose process has ended. */
  get missing(): readonly Member[] {
    return this.processes.filter(({ ending }) => ending() !== null).map(({ member }) => member);
  }

  /** Stops all nodes, and returns the names of those that had to be ended by force. */
  async stop(login: Login | null): Promise<string[]> {
    const byForce: string[] = [];
    await Promise.all(
      this.alive.map(async ({ pid, member, ended }) => {
        if (!this.folder.hasFolderOf(member))
          sendSignal(pid, 'SIGKILL'); // nothing can be saved, and it would insist
        else if (!(await stopNode({ pid, port: member.port }, login))) byForce.push(member.name);
        await ended;
      }),
    );
    process.off('exit', this.endAll);
    return byForce;
  }

  /** Lets the nodes run on when this process ends. */
  detach(): void {
    process.off('exit', this.endAll);
    for (const node of this.processes) node.detach();
  }

  pids(): Record<string, number> {
    return Object.fromEntries(
      this.processes.filter(({ pid }) => isAlive(pid)).map((one) => [one.member.name, one.pid]),
    );
  }
}
