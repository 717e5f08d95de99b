/** redis-shake's status: a log line at intervals, and a JSON document over HTTP on the loopback interface. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { LOCALHOST } from '../../deploy/ports.js';
import { UserError } from '../../system/user-error.js';
import type { Report } from '../job.js';
import type { ShakeConfig } from './config.js';
import { readerFields, readerText, writerFields } from './status-fields.js';

interface Count {
  read_count: number;
  read_ops: number;
  write_count: number;
  write_ops: number;
}

export interface Snapshot {
  readonly isConsistent: boolean;
  /** The commands, or keys, that have been read and written, by command name. */
  readonly counts: ReadonlyMap<string, { readonly read: number; readonly written: number }>;
}

export class ShakeStatus {
  private readonly startTime = new Date().toISOString().slice(0, 19).replace('T', ' ');
  private readonly timer = setInterval(() => this.sample(), 1000).unref();
  private counts = new Map<string, Count>();
  private sampledAt = performance.now();
  private server: Server | null = null;

  constructor(
    private readonly config: ShakeConfig,
    private readonly report: Report,
    private readonly snapshot: () => Snapshot,
  ) {}

  /** Updates the rates. */
  private sample(): void {
    const seconds = (performance.now() - this.sampledAt) / 1000;
    const current = this.currentCounts();
    for (const [name, count] of current) {
      count.read_ops = Math.max(0, count.read_count - (this.counts.get(name)?.read_count ?? 0)) / seconds;
      count.write_ops = (count.write_count - (this.counts.get(name)?.write_count ?? 0)) / seconds;
    }
    this.counts = current;
    this.sampledAt = performance.now();
  }

  private currentCounts(): Map<string, Count> {
    return new Map(
      [...this.snapshot().counts].map(([name, { read, written }]) => [
        name,
        { read_ops: 0, write_ops: 0, ...this.counts.get(name), read_count: read, write_count: written },
      ]),
    );
  }

  private total(): Count {
    const counts = [...this.currentCounts().values()];
    const sum = (field: keyof Count): number => counts.reduce((total, count) => total + count[field], 0);
    return {
      read_count: sum('read_count'),
      read_ops: sum('read_ops'),
      write_count: sum('write_count'),
      write_ops: sum('write_ops'),
    };
  }

  get line(): string {
    const { read_count, read_ops, write_count, write_ops } = this.total();
    return (
      `read_count=[${read_count}], read_ops=[${read_ops.toFixed(2)}], write_count=[${write_count}], ` +
      `write_ops=[${write_ops.toFixed(2)}], ${readerText(this.config, this.report)}`
    );
  }

  private get document(): object {
    const { config, report } = this;
    const total = this.total();
    const isDrained = report.progress.shards.every(
      ({ stream, pendingKeys }) => stream.sent === stream.received && pendingKeys === 0,
    );
    return {
      start_time: this.startTime,
      consistent: this.snapshot().isConsistent && isDrained,
      total_entries_count: total,
      per_cmd_entries_count: Object.fromEntries(this.currentCounts()),
      reader: readerFields(config, report),
      writer: writerFields(config, report, total.write_count),
    };
  }

  async listen(port: number): Promise<void> {
    this.server = createServer((_, response) =>
      response.setHeader('content-type', 'application/json').end(JSON.stringify(this.document)),
    );
    await once(this.server.listen(port, LOCALHOST), 'listening').catch((error: Error) => {
      throw new UserError(`Cannot serve the status on ${LOCALHOST}:${port}: ${error.message}`);
    });
  }

  close(): void {
    clearInterval(this.timer);
    this.server?.close().closeAllConnections();
  }
}
