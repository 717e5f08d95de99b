/**
 * Runs seeds on a worker thread, which loads the CLI's bundle. A thread cannot outlive its process, even if a seed
 * never ends, and it leaves the main thread free to handle Ctrl-C.
 */
import { join } from 'node:path';
import { parentPort, Worker, workerData } from 'node:worker_threads';
import { type SeedReport, type SeedSetting, SIMULATIONS } from './simulations.js';

const ENTRY = "require(require('node:worker_threads').workerData.loader).loadBundle('cli').serveSeeds()";

/** The entry point of the thread. An exception ends the thread, so that no later seed meets a broken state. */
export function serveSeeds(): void {
  const setting: SeedSetting = workerData.setting;
  parentPort?.on('message', async (seed: number) => {
    parentPort?.postMessage(await SIMULATIONS[setting.kind].run(seed, setting, false));
  });
}

export class SeedWorker {
  private thread: Worker | null = null;
  private onResult: (result: SeedReport | Error) => void = () => {};

  constructor(
    private readonly setting: SeedSetting,
    private readonly root: string,
  ) {}

  /** Runs one seed. If the thread ends first, the seed fails, and the next call starts another thread. */
  async run(seed: number): Promise<SeedReport> {
    this.thread ??= this.start();
    this.thread.postMessage(seed);
    const result = await new Promise<SeedReport | Error>((resolve) => (this.onResult = resolve));
    if (!(result instanceof Error)) return result;
    return {
      hasFailed: true,
      text: `seed ${seed}: the simulation crashed: ${result.message}`,
      virtualMs: 0,
      counts: {},
    };
  }

  stop(): void {
    void this.thread?.terminate();
  }

  private start(): Worker {
    const loader = join(this.root, 'bin', 'run-bundle.js');
    const thread = new Worker(ENTRY, { eval: true, workerData: { loader, setting: this.setting } });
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
