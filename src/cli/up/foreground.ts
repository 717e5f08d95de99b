/**
 * Supervises the cluster while `sextet up` runs in the foreground: reports node exits and failovers, restarts nodes
 * when another `sextet up` requests it, and stops all nodes on exit.
 */
import { LOG_TAIL_LINES } from '../../deploy/spawn.js';
import type { RunningCluster } from '../../deploy/up/cluster.js';
import type { Member } from '../../deploy/directory/cluster-directory.js';
import { describeExit, type NodeProcess } from '../../deploy/up/launch.js';
import type { LauncherRequest } from '../../deploy/running/directory-claim.js';
import { type FailoverOutcome, failoverOutcomeOf } from '../../deploy/running/failover-outcome.js';
import { describeKilled } from '../../deploy/running/stop.js';
import { counted } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import type { Terminal } from '../../terminal/terminal.js';

/**
 * A promise that never resolves, used for restart requests that arrive during shutdown. The requesting `sextet up` then
 * waits until this process exits, and claims the directory itself.
 */
const UNTIL_EXIT = new Promise<never>(() => {});

const DOWN_POLL_MS = 50;

export class ForegroundSupervisor {
  private failures = 0;
  private restarting: Promise<unknown> = Promise.resolve();
  private onAllExited = () => {};
  /** The nodes that `sextet node` has stopped or killed, and may start again. */
  private readonly held = new Set<string>();

  constructor(
    private readonly cluster: RunningCluster,
    private readonly terminal: Terminal,
    private readonly signal: AbortSignal,
    /** The shell command that restarts a stopped node. */
    private readonly restartCommand: string,
  ) {}

  /** Waits for a stop request or for the last node to exit, then stops the cluster. Returns the exit code. */
  async run(): Promise<number> {
    const { cluster, terminal, signal } = this;
    const empty = new Promise<void>((resolve) => (this.onAllExited = resolve));
    for (const node of cluster.processes) void this.watch(node);
    await Promise.race([empty, aborted(signal)]);
    if (typeof signal.reason === 'string') terminal.printError(`\n${signal.reason}`);
    if (signal.aborted) terminal.printError(`\nStopping ${counted(this.running().length, 'node', 'nodes')}`);
    const killed = await terminal.withProgress((progress) => cluster.stop(progress));
    for (const name of killed) terminal.printError(describeKilled(name));
    return this.failures + killed.length === 0 ? 0 : 1;
  }

  /** Restarts the nodes that have exited and returns their names. Concurrent calls run one at a time. */
  restartStopped(note: (text: string) => void, { only, hold }: LauncherRequest): Promise<readonly string[]> {
    const done = this.restarting.then(async () => {
      for (const name of hold ?? []) this.held.add(name);
      if (hold) return [];
      if (this.signal.aborted || this.isOver()) await UNTIL_EXIT;
      const known = this.cluster.processes.map(({ member }) => member.name);
      const restarted = await this.cluster.restartStopped({ step: () => {}, note }, only);
      for (const node of restarted) void this.watch(node);
      const names = restarted.map(({ member }) => member.name);
      for (const name of names) this.held.delete(name);
      const verb = names.every((name) => known.includes(name)) ? 'Restarted' : 'Started';
      if (names.length > 0) this.terminal.printError(`${verb} ${names.join(', ')}.`);
      return names;
    });
    this.restarting = done.catch(() => {});
    return done;
  }

  /** Without nodes, this process waits only for `sextet node start`. `sextet down` removes running.json. */
  private isOver(): boolean {
    return this.running().length === 0 && (this.held.size === 0 || this.cluster.dir.running() === null);
  }

  private running(): readonly Member[] {
    return this.cluster.processes.filter(({ exitStatus }) => exitStatus() === null).map(({ member }) => member);
  }

  private async watch(node: NodeProcess): Promise<void> {
    const { code, signal } = await node.ended;
    if (this.signal.aborted) return;
    const isHeld = this.held.has(node.member.name);
    if (code !== 0 && !isHeld) this.failures++;
    const label = `${node.member.name} on port ${node.member.port}`;
    if (code === 0 || isHeld) this.terminal.printError(`${label} was ${code === 0 ? 'shut down' : 'killed'}.`);
    else
      this.terminal.printError(
        `${label} exited (${describeExit({ code, signal })}). Run ${this.restartCommand} to restart it.`,
      );
    // After SIGKILL the log does not explain the exit, so its last lines are not printed.
    if (code !== 0 && signal !== 'SIGKILL')
      this.terminal.printError(`Last lines of its log:\n${node.logTail(LOG_TAIL_LINES)}`);
    while (this.running().length === 0 && !this.signal.aborted) {
      if (this.isOver()) return this.onAllExited();
      await pause(DOWN_POLL_MS);
    }
    if (this.cluster.description.standalone) return;
    const failover = await failoverOutcomeOf(node.member, () => this.running(), this.cluster.login);
    if (failover === null || this.signal.aborted || this.running().length === 0) return;
    if (code === 0 && failover.kind !== 'taken-over') return; // the other nodes may be shutting down too
    this.terminal.printError(describeFailover(node.member, failover));
  }
}

function describeFailover({ name }: Member, failover: FailoverOutcome): string {
  switch (failover.kind) {
    case 'taken-over':
      return `${failover.by.name} on port ${failover.by.port} took over slots ${failover.slots} from ${name}.`;
    case 'no-replica':
      return `${name} had no replica, so no node serves slots ${failover.slots}.`;
    case 'was-replica':
      return `${name} was a replica${failover.primary ? ` of ${failover.primary.name}` : ''}. No slots are affected.`;
  }
}

function aborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
}
