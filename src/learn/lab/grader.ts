/**
 * The page's side of grading. Each attempt gets a new worker, so it cannot leave global state behind, and the page can
 * end it at any time. Reports use their own channel, because the student's code can call the worker's `postMessage`.
 */
import type { ExerciseName, Progress, SituationResult, Verdict } from '../exercises/types.js';

/** The name of the worker's script. Injected at build time by scripts/build-lab.mjs. */
declare const GRADER_FILE: string;

export interface Attempt {
  readonly name: ExerciseName;
  readonly source: string;
  /** The title of the situation to run first. */
  readonly startWith: string | undefined;
}

export type Report =
  | Verdict
  | (Progress & { readonly outcome: 'running' })
  | (Progress & { readonly outcome: 'aborted'; readonly message: string });

/** A boolean says whether the student's code is running. A string is its console output. */
export type WorkerMessage = Report | boolean | string;

/** The limit for one call of the student's code. */
export const MAX_CALL_MS = 10_000;
/** The simulation is silent while a cluster forms: for about a second, but far longer on a slow device. */
const MAX_SILENCE_MS = 120_000;
const MAX_SOURCE_LENGTH = 100_000;

const ENDLESS = `Your code did not return within ${MAX_CALL_MS / 1000} seconds. Look for an endless loop.`;
const STALLED = 'The simulation stopped making progress outside your code. Close other tabs, and run again.';
const TOO_LONG = `Your code is longer than the limit of ${MAX_SOURCE_LENGTH} characters.`;
const NOT_LOADED =
  'Cannot load the grader. Check that the lab’s server is reachable, and run again or reload the page.';

export class Grader {
  private worker: Worker | null = null;
  private running: { readonly port: MessagePort; readonly onReport: (report: Report) => void } | null = null;
  private situations: readonly SituationResult[] = [];
  private watchdog: ReturnType<typeof setTimeout> | undefined;

  /** Starts the next attempt's worker, so that it can load while the student reads the task. */
  load(): Worker {
    if (this.worker) return this.worker;
    this.worker = new Worker(new URL(GRADER_FILE, import.meta.url), { type: 'module' });
    this.worker.onerror = () => this.abort(NOT_LOADED);
    return this.worker;
  }

  /** Calls `onReport` whenever the progress changes, and finally with an outcome other than `running`. */
  run(attempt: Attempt, onReport: (report: Report) => void, onOutput: (text: string) => void): void {
    if (this.running) this.stop();
    const { port1: port, port2 } = new MessageChannel();
    this.running = { port, onReport };
    this.situations = [];
    onReport({ outcome: 'running', situations: [] });
    port.onmessage = ({ data }: MessageEvent<WorkerMessage>) => {
      if (typeof data === 'string') onOutput(data);
      else if (typeof data === 'boolean') this.restartWatchdog(data);
      else this.receive(data);
    };
    if (attempt.source.length > MAX_SOURCE_LENGTH) this.abort(TOO_LONG);
    else this.load().postMessage(attempt, [port2]);
  }

  stop(): void {
    this.abort('You stopped the run.');
  }

  private receive(report: Report): void {
    if (report.outcome !== 'running') return this.finish(report);
    this.worker!.onerror = null; // the script has loaded, so a later error comes from a callback of the student
    this.restartWatchdog(false);
    if (report.situations.every(({ status }, at) => status === this.situations[at]?.status)) return;
    this.situations = report.situations;
    this.running?.onReport(report);
  }

  private restartWatchdog(isInStudentCode: boolean): void {
    const [message, limitMs] = isInStudentCode ? [ENDLESS, MAX_CALL_MS] : [STALLED, MAX_SILENCE_MS];
    clearTimeout(this.watchdog);
    this.watchdog = setTimeout(() => this.abort(message), limitMs);
  }

  private abort(message: string): void {
    const situations = this.situations.map(
      ({ title, status }): SituationResult => ({ title, status: status === 'running' ? 'not-run' : status }),
    );
    this.finish({ outcome: 'aborted', message, situations });
  }

  private finish(report: Report): void {
    const { running, worker } = this;
    this.running = null;
    this.worker = null;
    clearTimeout(this.watchdog);
    if (worker) worker.onerror = null;
    worker?.terminate();
    if (running === null) return;
    running.port.onmessage = null;
    running.port.close();
    running.onReport(report);
  }
}
