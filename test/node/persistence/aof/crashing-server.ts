/** Runs a server with an AOF that crashes at a given I/O step, and restarts it on the same disk. */
import { expect } from 'vitest';
import type { Disk } from '../../../../src/sim/simulation/disk.js';
import { type AofServer, serverWithAof } from './aof-server.js';

class Crash extends Error {}

export class CrashingServer {
  /** I/O steps so far. */
  steps = 0;
  private isOver = false;
  private server: AofServer | null = null;

  /** `until` is the step at which to crash, or Infinity. */
  constructor(private readonly until: number) {}

  /** Starts the server and runs `work` until it finishes or the server crashes. */
  run(conf: readonly string[], disk: Disk, work: (server: AofServer) => void): void {
    try {
      this.server = serverWithAof(conf, disk, () => {
        this.isOver ||= ++this.steps === this.until;
        this.throwIfCrashed();
      });
      work(this.server);
    } catch (error) {
      if (!(error instanceof Crash)) throw error;
    }
  }

  /** Throws if the server has crashed, so that later replies do not count as acknowledged. */
  throwIfCrashed(): void {
    if (this.isOver) throw new Crash();
  }

  /** The virtual time of the crash. */
  get atMs(): number {
    return this.server?.host.nowMs ?? 0;
  }
}

export function startsOn(disk: Disk, conf: readonly string[]): AofServer {
  const server = serverWithAof(conf, disk);
  expect(server.exits, server.log.join('\n')).toEqual([]);
  return server;
}

/** Returns the number stored in a key, or 0 if it does not exist. */
export function numberAt(say: (line: string) => string, key: string): number {
  return Number(/^\$\d+\r\n(\d+)/.exec(say(`GET ${key}`))?.[1] ?? 0);
}
