/** The queue of notification and reconfiguration scripts, with their retries and time limit. */
import type { LogLevel } from '../base/host.js';
import { NEVER } from './model.js';
import type { Periods } from './settings.js';
import type { Effect } from './step.js';

const MAX_QUEUED = 256;
const MAX_RUNNING = 16;
const MAX_ATTEMPTS = 10;
/** The exit code with which a script asks to be run again. */
const RETRY = 1;

export interface ScriptJob {
  readonly id: number;
  readonly argv: readonly string[];
  state: 'scheduled' | 'running' | 'killed';
  /** When the script started, or the earliest time at which it may start. */
  startAt: number;
  pid: number;
  attempts: number;
}

interface ScriptOwner {
  readonly now: number;
  readonly periods: Periods;
  readonly effects: Effect[];
  emitText(level: LogLevel, type: string, message: string): void;
}

export class ScriptQueue {
  readonly jobs: ScriptJob[] = [];
  private lastId = 0;

  constructor(private readonly owner: ScriptOwner) {}

  get runningCount(): number {
    return this.jobs.filter(({ state }) => state !== 'scheduled').length;
  }

  /** Schedules a script. A full queue drops its oldest waiting job. */
  add(argv: readonly string[]): void {
    const { jobs } = this;
    jobs.push({ id: ++this.lastId, argv, state: 'scheduled', startAt: NEVER, pid: 0, attempts: 0 });
    if (jobs.length <= MAX_QUEUED) return;
    const oldest = jobs.findIndex(({ state }) => state === 'scheduled');
    jobs.splice(oldest, 1);
  }

  tick(): void {
    const { now, periods, effects } = this.owner;
    let running = this.runningCount;
    for (const job of this.jobs) {
      if (job.state === 'scheduled' && job.startAt <= now && running < MAX_RUNNING) {
        running++;
        job.state = 'running';
        job.startAt = now;
        job.attempts++;
        effects.push({ kind: 'RunScript', job: job.id, argv: job.argv });
      } else if (job.state === 'running' && now - job.startAt > periods['script-max-runtime']) {
        job.state = 'killed';
        this.owner.emitText('warning', '-script-timeout', `${job.argv[0]} ${job.pid}`);
        effects.push({ kind: 'KillScript', job: job.id });
      }
    }
  }

  started(id: number, pid: number): void {
    const job = this.jobs.find((each) => each.id === id);
    if (job !== undefined) job.pid = pid;
    this.owner.emitText('debug', '+script-child', String(pid));
  }

  exited(id: number, code: number, signal: number): void {
    const { owner, jobs } = this;
    const job = jobs.find((each) => each.id === id);
    if (job === undefined) return;
    owner.emitText('debug', '-script-child', `${job.pid} ${code} ${signal}`);
    if ((signal !== 0 || code === RETRY) && job.attempts < MAX_ATTEMPTS) {
      job.state = 'scheduled';
      job.pid = 0;
      job.startAt = owner.now + owner.periods['script-retry-delay'] * 2 ** (job.attempts - 1);
      return;
    }
    if (signal !== 0 || code !== 0) owner.emitText('warning', '-script-error', `${job.argv[0]} ${signal} ${code}`);
    jobs.splice(jobs.indexOf(job), 1);
  }
}
