/** One run of a program under `exec --explore` or `project test`. A process that outlived it would disturb the next. */
import { type ChildProcess, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import spawn from 'cross-spawn';
import { within } from '../system/wait.js';

const MAX_OUTPUT_LENGTH = 1 << 20;
/** The time for a program to clean up after a signal, and for its last output to arrive. */
const GRACE_MS = 2000;
const TOOL_OPTIONS = { timeout: 10_000, encoding: 'utf8' } as const;
const IS_WINDOWS = process.platform === 'win32';

export class ProgramRun {
  /** The end of stdout and stderr. */
  output = '';
  /** The length of all output so far. */
  outputLength = 0;
  onOutput: (text: string) => void = () => {};
  /** Resolves with the exit code or the signal. Rejects if the program cannot start. */
  readonly exited: Promise<number | NodeJS.Signals>;
  private readonly child: ChildProcess;
  /** Resolves when all output has arrived. */
  readonly closed: Promise<unknown>;
  private ended: Promise<void> | null = null;
  private groups: number[] | null = null;
  private watchdog: ChildProcess | null = null;

  constructor([program, ...args]: readonly string[], env: NodeJS.ProcessEnv, showsOutput: boolean) {
    // Detached, the program leads a process group, which keeps the children whose parent has exited.
    this.child = spawn(program!, args, { env, stdio: ['ignore', 'pipe', 'pipe'], detached: !IS_WINDOWS });
    this.exited = once(this.child, 'exit').then(([code, signal]) => code ?? signal);
    this.closed = once(this.child, 'close').catch(() => {}); // `exited` reports it
    for (const name of ['stdout', 'stderr'] as const)
      this.child[name]?.setEncoding('utf8').on('data', (text: string) => {
        this.output += text;
        this.outputLength += text.length;
        this.onOutput(text);
        if (this.output.length > 2 * MAX_OUTPUT_LENGTH) this.output = this.output.slice(-MAX_OUTPUT_LENGTH);
        if (showsOutput) process[name].write(text);
      });
  }

  get pid(): number | undefined {
    return this.child.pid;
  }

  /** Notes the descendants, because those in other process groups cannot be found once the program has crashed. */
  noteDescendants(): void {
    const { pid, exitCode, signalCode } = this.child;
    if (!IS_WINDOWS && pid !== undefined && exitCode === null && signalCode === null) this.groups = groupsBelow(pid);
  }

  /**
   * Finds the processes for `setSuspended`, which can then stop several programs at almost the same time. A suspended
   * process would stay forever if this one were killed, so a shell kills them all when its input closes.
   */
  prepareSuspension(): void {
    this.noteDescendants();
    const targets = (this.groups ?? []).map((group) => `-${group}`);
    const script = 'read -r line; for group; do kill -s KILL -- "$group"; done';
    this.watchdog ??= spawn('/bin/sh', ['-c', script, 'sh', ...targets], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    });
  }

  /** Stops or continues the program and all that it had started before `prepareSuspension`. */
  setSuspended(isSuspended: boolean): void {
    signalGroups(this.groups ?? [], isSuspended ? 'SIGSTOP' : 'SIGCONT');
  }

  /** Sends the signal to the program and all that it has started, and kills what remains. */
  end(signal: NodeJS.Signals): Promise<void> {
    this.ended ??= this.endTree(signal);
    return this.ended;
  }

  private async endTree(signal: NodeJS.Signals): Promise<void> {
    const { pid, exitCode, signalCode, stdout, stderr } = this.child;
    if (pid === undefined) return;
    const isRunning = exitCode === null && signalCode === null;
    if (!IS_WINDOWS) {
      const groups = isRunning ? groupsBelow(pid) : (this.groups ?? [pid]);
      signalGroups(groups, signal);
      await within(GRACE_MS, this.closed);
      signalGroups(groups, 'SIGKILL');
      this.watchdog?.kill('SIGKILL');
    } else if (isRunning) spawnSync('taskkill', ['/pid', String(pid), '/t', '/f'], TOOL_OPTIONS);
    await within(GRACE_MS, this.closed);
    stdout?.destroy();
    stderr?.destroy();
  }
}

/** A descendant may have a process group of its own. Without `ps`, only the program's group is known. */
function groupsBelow(root: number): number[] {
  const { stdout } = spawnSync('ps', ['-A', '-o', 'pid,ppid,pgid'], TOOL_OPTIONS);
  const rows = [...(stdout ?? '').matchAll(/(\d+) +(\d+) +(\d+)/g)].map((row) => row.slice(1).map(Number));
  const groups = new Map([[root, root]]);
  for (const ancestor of groups.keys())
    for (const [pid, parent, group] of rows) if (parent === ancestor) groups.set(pid!, group!);
  return [...new Set(groups.values())];
}

function signalGroups(groups: readonly number[], signal: NodeJS.Signals): void {
  for (const group of groups) {
    try {
      process.kill(-group, signal);
    } catch {
      // The group has no process left.
    }
  }
}
