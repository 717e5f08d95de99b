/** A server in a child process. Its files are in a temporary directory that `close` removes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { ClusterDirectory } from '../../tools/cluster-directory.js';
import { type ServerCommand, startNode } from '../../tools/launch.js';
import { passwordIn } from '../../tools/redis-conf.js';
import type { ServerOptions } from '../public.js';
import { keepAlive, TestServer } from '../server.js';
import { ProcessInstance } from './instance.js';
import { unsupportedError } from './unsupported.js';

export class ProcessServer extends TestServer<ProcessInstance> {
  private dir: string | null = null;
  private last: ProcessInstance | null = null;
  /** A copy of the log, so that it can still be read after `close` has removed the file. */
  private savedLog = '';

  constructor(
    private readonly program: ServerCommand,
    options: ServerOptions,
  ) {
    super(Math.random, options);
  }

  /** Writes a file to the server's directory, creating the directory on first use. Returns the directory's path. */
  protected writeFile(name: string, text: string): string {
    this.dir ??= mkdtempSync(join(tmpdir(), 'sextet-'));
    writeFileSync(join(this.dir, name), text);
    return this.dir;
  }

  protected override async startInstance(conf: string): Promise<ProcessInstance> {
    await this.last?.exited;
    this.last?.keepDirectory();
    const dir = this.writeFile('redis.conf', `${conf}\n`);
    const node = startNode(new ClusterDirectory(dirname(dir)), { name: basename(dir), port: this.port }, this.program);
    this.last = new ProcessInstance(node, { password: passwordIn(conf) || null, tls: null });
    return this.last;
  }

  get log(): readonly string[] {
    return (this.last?.log ?? this.savedLog).split('\n').slice(0, -1);
  }

  override async advance(): Promise<void> {
    throw unsupportedError('advance');
  }

  override async close(): Promise<void> {
    this.kill();
    if (this.last !== null) {
      await keepAlive(this.last.exited);
      this.last.keepDirectory();
      this.savedLog = this.last.log;
      this.last = null;
    }
    if (this.dir !== null) rmSync(this.dir, { recursive: true, force: true });
    this.dir = null;
  }
}
