/**
 * Grades on a worker thread in a child process. The thread leaves the child free to measure the CPU time of an endless
 * loop. The process is needed because V8 aborts all threads when one large allocation exceeds a worker's heap limit.
 */
import { spawn } from 'node:child_process';
import { Console } from 'node:console';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { Script } from 'node:vm';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import type { LocatedError } from '../exercises/compile.js';
import { grade } from '../exercises/grade.js';
import type { ExerciseName, Progress, Verdict } from '../exercises/types.js';

/**
 * `cpuMs` limits one call of the student's code, in CPU time so that a busy machine does not fail a right answer.
 * `wallMs` also limits the simulation, which reports every 100 simulated ms.
 */
const SILENCE = { cpuMs: 10_000, wallMs: 120_000 };
const WATCH_EVERY_MS = 100;
const HEAP_MB = 512;
const MAX_OUTPUT_LENGTH = 20_000;

const ENDLESS = 'Your code did not return. Look for an endless loop.';
const STALLED = 'The simulation stopped making progress outside your code. Grade the file again.';

/** An answer that got no verdict from the grader. */
export interface Aborted extends Progress {
  readonly outcome: 'error';
  readonly kind: 'file' | 'timeout' | 'crash';
  readonly message: string;
}

export interface GradingListener {
  onProgress(progress: Progress): void;
  /** Receives what the student's code writes to `console`. */
  onOutput(text: string): void;
}

interface Task {
  readonly name: ExerciseName;
  readonly source: string;
  readonly root: string;
}

type Job = Task & { readonly silence: typeof SILENCE };
type AbortReason = Pick<Aborted, 'kind' | 'message'>;
type Message = string | Progress | Verdict | AbortReason;
/** A boolean says whether the student's code is running. */
type ThreadMessage = Message | boolean;

function entryCode(root: string): string {
  return `require(${JSON.stringify(join(root, 'bin', 'run-bundle.js'))}).loadBundle('cli').serveGrading()`;
}

/** The entry point of the child process and of its thread. */
export function serveGrading(): void {
  if (isMainThread) process.once('message', superviseThread).once('disconnect', () => process.exit());
  else gradeOnThread();
}

function gradeOnThread(): void {
  const post = (message: ThreadMessage): void => parentPort?.postMessage(message);
  let left = MAX_OUTPUT_LENGTH;
  // A worker's own stdout needs its event loop, which does not run during grading.
  const output = new Writable({
    write(chunk: Buffer, _encoding, done): void {
      const text = chunk.toString();
      if (left > 0) post(text.length < left ? text.trimEnd() : `${text.slice(0, left)}\n(further output is omitted)`);
      left -= text.length;
      done();
    },
  });
  globalThis.console = new Console(output);
  post(grade(workerData.name, workerData.source, { onProgress: post, onStudentCode: post, locateSyntaxError }));
}

function locateSyntaxError(script: string): LocatedError | null {
  try {
    new Script(script, { filename: 'answer' });
    return null;
  } catch (error) {
    const { message, stack = '' } = error as Error;
    const line = /^answer:(\d+)/.exec(stack)?.[1];
    return line === undefined ? null : { message, line: Number(line) };
  }
}

/** Runs in the child process. Relays the thread's messages, and reports a thread that ends or falls silent. */
function superviseThread(job: Job): void {
  const post = (message: Message): void => void process.send?.(message);
  const thread = new Worker(entryCode(job.root), {
    eval: true,
    workerData: job,
    resourceLimits: { maxOldGenerationSizeMb: HEAP_MB },
  });
  let last: { cpu: NodeJS.CpuUsage; at: number } | null = null;
  let isInStudentCode = false;
  thread.on('message', (message: ThreadMessage) => {
    if (typeof message !== 'string') last = { cpu: process.cpuUsage(), at: performance.now() };
    if (typeof message === 'boolean') isInStudentCode = message;
    else post(message);
  });
  // Node.js delivers a pending verdict before `exit`, but not always before `error`.
  let reason = 'Your code called process.exit().';
  thread.on('error', (error) => (reason = `Grading stopped: ${error?.message ?? error}`));
  thread.on('exit', () => post({ kind: 'crash', message: reason }));
  setInterval(() => {
    if (last === null) return;
    const { cpuMs, wallMs } = job.silence;
    if ((isInStudentCode && process.cpuUsage(last.cpu).user / 1000 > cpuMs) || performance.now() - last.at > wallMs)
      post({ kind: 'timeout', message: isInStudentCode ? ENDLESS : STALLED });
  }, WATCH_EVERY_MS);
}

export function gradeInWorker(task: Task, listener: GradingListener, silence = SILENCE): Promise<Verdict | Aborted> {
  const child = spawn(process.execPath, ['-e', entryCode(task.root)], { stdio: ['ignore', 'ignore', 'ignore', 'ipc'] });
  return new Promise<Verdict | Aborted>((resolve, reject) => {
    let progress: Progress = { situations: [] };
    const abort = (reason: AbortReason): void => {
      const situations = progress.situations.map((each) =>
        each.status === 'running' ? { ...each, status: 'failed' as const } : each,
      );
      resolve({ outcome: 'error', ...reason, situations });
    };
    child.on('message', (message: Message) => {
      if (typeof message === 'string') return listener.onOutput(message);
      if ('outcome' in message) return resolve(message);
      if ('kind' in message) return abort(message);
      progress = message;
      listener.onProgress(message);
    });
    child.on('error', reject);
    child.on('close', (code, signal) => {
      const cause = signal ?? `exit code ${code}`;
      abort({ kind: 'crash', message: `Grading stopped with ${cause}. Look for a loop that fills the memory.` });
    });
    child.send({ ...task, silence } satisfies Job);
  }).finally(() => child.removeAllListeners('message').kill('SIGKILL'));
}
