/** A server inside the test process, with a virtual clock and files in memory. */
import type { ServerOptions } from '../public.js';
import { keepAlive, TestServer } from '../server.js';
import { EmbeddedHost, type NodeContext } from './host.js';
import { InProcessInstance } from './instance.js';
import { MemoryFiles } from './memory-files.js';

export class EmbeddedServer extends TestServer<InProcessInstance> {
  readonly log: string[] = [];
  readonly files: MemoryFiles;
  private currentHost: EmbeddedHost | null = null;

  constructor(
    private readonly context: NodeContext,
    options: ServerOptions,
  ) {
    super(() => context.realHost.random(), options);
    this.files = new MemoryFiles(new Map(), (ms, run) => void this.currentHost?.after(ms, run));
  }

  protected override startInstance(conf: string): Promise<InProcessInstance> {
    const { context, files, log } = this;
    this.currentHost = new EmbeddedHost(context, files, log);
    return InProcessInstance.start(this.currentHost, conf, (ms) => context.clock.skip(ms));
  }

  override advance(ms: number): Promise<void> {
    return keepAlive(this.context.clock.advance(ms));
  }

  networkChanged(): void {
    this.currentHost?.networkChanged();
  }
}
