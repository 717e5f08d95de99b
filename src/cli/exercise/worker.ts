/** Grades on a worker thread, which can be ended if the student's code loops or fills the memory. */
import { Console } from 'node:console';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { parentPort, Worker, workerData } from 'node:worker_threads';
import { grade } from '../../sim/exercises/grade.js';
import type { ExerciseName, Progress, Verdict } from '../../sim/exercises/types.js';

const ENTRY = "require(require('node:worker_threads').workerData.loader).loadBundle('cli').serveGrading()";
/** The grader reports every 100 simulated ms. CPU time decides, so that a busy machine does not fail a right answer. */
const SILENCE = { cpuMs: 10_000, wallMs: 120_000 };
const WATCH_EVERY_MS = 100;
const HEAP_MB = 512;
const MAX_OUTPUT_LENGTH = 20_000;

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

type Message = string | Progress | Verdict;

/** The entry point of the thread. */
export function serveGrading(): void {
  const post = (message: Message): void => parentPort?.postMessage(message);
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
  post(grade(workerData.name, workerData.source, { onProgress: post }));
}

export async function gradeInWorker(
  task: { readonly name: ExerciseName; readonly source: string; readonly root: string },
  listener: GradingListener,
  silence = SILENCE,
): Promise<Verdict | Aborted> {
  const thread = new Worker(ENTRY, {
    eval: true,
    workerData: { ...task, loader: join(task.root, 'bin', 'run-bundle.js') },
    resourceLimits: { maxOldGenerationSizeMb: HEAP_MB },
    stdout: true, // keeps the student's code out of the JSON
  });
  let last: { progress: Progress; cpu: NodeJS.CpuUsage; at: number } | null = null;
  let watchdog: NodeJS.Timeout | undefined;
  const result = await new Promise<Verdict | Aborted>((resolve) => {
    const abort = (kind: Aborted['kind'], message: string): void => {
      const situations = (last?.progress.situations ?? []).map((each) =>
        each.status === 'running' ? { ...each, status: 'failed' as const } : each,
      );
      resolve({ outcome: 'error', kind, message, situations });
    };
    thread.on('message', (message: Message) => {
      if (typeof message === 'string') return listener.onOutput(message);
      if ('outcome' in message) return resolve(message);
      last = { progress: message, cpu: process.cpuUsage(), at: performance.now() };
      listener.onProgress(message);
    });
    // Node.js delivers a pending verdict before `exit`, but not always before `error`.
    let reason = 'Your code called process.exit().';
    thread.on('error', (error) => (reason = `Grading stopped: ${error?.message ?? error}`));
    thread.on('exit', () => abort('crash', reason));
    watchdog = setInterval(() => {
      if (last === null) return;
      if (process.cpuUsage(last.cpu).user / 1000 > silence.cpuMs || performance.now() - last.at > silence.wallMs)
        abort('timeout', 'Your code did not return. Look for an endless loop.');
    }, WATCH_EVERY_MS);
  });
  clearInterval(watchdog);
  await thread.terminate();
  return result;
}
