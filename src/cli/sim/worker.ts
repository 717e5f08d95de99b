/**
 * Runs seeds on a worker thread, which loads the CLI's bundle. A thread cannot outlive its process, even if a seed
 * never ends, and it leaves the main thread free to handle Ctrl-C.
 */
import { join } from 'node:path';
import { parentPort, Worker } from 'node:worker_threads';
import { type Details, reportOn, type SeedReport, type SeedSetting } from './simulations.js';

const ENTRY = "require(require('node:worker_threads').workerData.loader).loadBundle('cli').serveSeeds()";

interface SeedTask {
  readonly seed: number;
  readonly setting: SeedSetting;
  readonly details: Details;
}

/** The entry point of the thread. An exception ends the thread, so that no later seed meets a broken state. */
export function serveSeeds(): void {
  parentPort?.on('message', async ({ seed, setting, details }: SeedTask) => {
    parentPort?.postMessage(await reportOn(seed, setting, details));
  });
}

export class SeedWorker {
  private thread: Worker | null = null;
  private onResult: (result: SeedReport | Error) => void = () => {};

  constructor(private readonly root: string) {}

  /** Runs one seed. If the thread ends first, the seed fails, and the next call starts another thread. */
  async run(task: SeedTask): Promise<SeedReport> {
    this.thread ??= this.start();
    this.thread.postMessage(task);
    const result = await new Promise<SeedReport | Error>((resolve) => (this.onResult = resolve));
    if (!(result instanceof Error)) return result;
    return {
      hasFailed: true,
      text: `seed ${task.seed}: the simulation crashed: ${result.message}`,
      virtualMs: 0,
      counts: {},
      allowances: {},
    };
  }

  stop(): void {
    void this.thread?.terminate();
  }

  private start(): Worker {
    const loader = join(this.root, 'bin', 'run-bundle.js');
    const thread = new Worker(ENTRY, { eval: true, workerData: { loader } });
    let reason: string | null = null;
    thread.on('message', (report) => this.onResult(report));
    thread.on('error', (error) => (reason = String(error)));
    thread.on('exit', (code) => {
      this.thread = null;
      this.onResult(new Error(reason ?? `exit code ${code}`));
    });
    return thread;
  }
}
