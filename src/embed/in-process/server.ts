/** A server inside the test process, with a virtual clock and files in memory. */
import type { ServerOptions } from '../public.js';
import { awake, TestServer } from '../server.js';
import { EmbeddedHost, type Surroundings } from './host.js';
import { InnerLife } from './life.js';
import { MemoryFiles } from './memory-files.js';

export class EmbeddedServer extends TestServer<InnerLife> {
  readonly log: string[] = [];
  readonly files: MemoryFiles;
  private hostNow: EmbeddedHost | null = null;

  constructor(
    private readonly around: Surroundings,
    options: ServerOptions,
  ) {
    super(() => around.machine.random(), options);
    this.files = new MemoryFiles(new Map(), (ms, run) => void this.hostNow?.after(ms, run));
  }

  protected override begin(conf: string): Promise<InnerLife> {
    const { around, files, log } = this;
    this.hostNow = new EmbeddedHost(around, files, log);
    return InnerLife.begin(this.hostNow, conf, (ms) => around.time.skip(ms));
  }

  override advance(ms: number): Promise<void> {
    return awake(this.around.time.advance(ms));
  }

  networkChanged(): void {
    this.hostNow?.networkChanged();
  }
}
