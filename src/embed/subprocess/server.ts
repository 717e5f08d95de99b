/** A server in a child process. Its files are in a temporary directory that `close` removes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { ClusterFolder } from '../../tools/folder.js';
import { type ServerCommand, startNode } from '../../tools/launch.js';
import { passwordIn } from '../../tools/redis-conf.js';
import type { ServerOptions } from '../public.js';
import { awake, TestServer } from '../server.js';
import { ProcessLife } from './life.js';
import { notApart } from './refusal.js';

export class ProcessServer extends TestServer<ProcessLife> {
  private home: string | null = null;
  private last: ProcessLife | null = null;
  /** The log, kept after `close` has removed the file. */
  private logged = '';

  constructor(
    private readonly program: ServerCommand,
    options: ServerOptions,
  ) {
    super(Math.random, options);
  }

  /** Writes a file to the server's directory, which is created on first use. Returns the directory. */
  protected lay(name: string, text: string): string {
    this.home ??= mkdtempSync(join(tmpdir(), 'sextet-'));
    writeFileSync(join(this.home, name), text);
    return this.home;
  }

  protected override async begin(conf: string): Promise<ProcessLife> {
    await this.last?.gone;
    this.last?.handOver();
    const home = this.lay('redis.conf', `${conf}\n`);
    const node = startNode(new ClusterFolder(dirname(home)), { name: basename(home), port: this.port }, this.program);
    this.last = new ProcessLife(node, { password: passwordIn(conf) || null, tls: null });
    return this.last;
  }

  get log(): readonly string[] {
    return (this.last?.log ?? this.logged).split('\n').slice(0, -1);
  }

  override async advance(): Promise<void> {
    throw notApart('advance');
  }

  override async close(): Promise<void> {
    this.kill();
    if (this.last !== null) {
      await awake(this.last.gone);
      this.last.handOver();
      this.logged = this.last.log;
      this.last = null;
    }
    if (this.home !== null) rmSync(this.home, { recursive: true, force: true });
    this.home = null;
  }
}
