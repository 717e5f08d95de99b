/** A server in a child process. Its files are in a temporary directory that `close` removes. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import type { ServerCommand } from '../../deploy/spawn.js';
import type { NetworkView } from '../../faults/network.js';
import { send } from '../../deploy/faults/channel.js';
import { ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { startNode } from '../../deploy/up/launch.js';
import { needsOwnMark, passwordIn } from '../../deploy/redis-conf.js';
import { tlsOf } from '../../client/tls.js';
import type { ServerOptions } from '../public.js';
import { keepAlive, TestServer } from '../server.js';
import { ProcessInstance } from './instance.js';
import { unsupportedError } from './unsupported.js';

export class ProcessServer extends TestServer<ProcessInstance> {
  protected override readonly clock = { advancedMs: 0 };
  private dir: string | null = null;
  /** A snapshot has this path in its configuration, so a start after `close` uses it again. */
  private formerDir: string | null = null;
  private last: ProcessInstance | null = null;
  /** A copy of the log, so that it can still be read after `close` has removed the file. */
  private savedLog = '';

  constructor(
    private readonly program: ServerCommand,
    options: ServerOptions,
  ) {
    super(Math.random, options);
  }

  /** The server's directory, which is created on first use. */
  private get home(): string {
    if (this.dir === null && this.formerDir !== null) mkdirSync(this.formerDir, { mode: 0o700 });
    this.dir ??= this.formerDir ??= mkdtempSync(join(tmpdir(), 'sextet-'));
    return this.dir;
  }

  protected override readFile(name: string): Uint8Array | null {
    const path = join(this.home, name);
    return existsSync(path) ? readFileSync(path) : null;
  }

  protected override writeFile(name: string, contents: Uint8Array | null): void {
    if (contents === null) rmSync(join(this.home, name), { force: true });
    else writeFileSync(join(this.home, name), contents);
  }

  protected override async removeFiles(): Promise<void> {
    await this.last?.exited;
    const logFile = this.last?.logFile;
    for (const path of readdirSync(this.home).map((name) => join(this.home, name)))
      if (path !== logFile) rmSync(path, { recursive: true, force: true });
  }

  protected override async startInstance(conf: string): Promise<ProcessInstance> {
    await this.last?.exited;
    this.last?.keepDirectory();
    const dir = this.home;
    this.writeFile('redis.conf', Buffer.from(`${conf}\n`));
    const view = (): NetworkView => this.network.viewOf(this);
    send(dir, view());
    const files = this.certificates?.files;
    const tls = files ? tlsOf({ cacert: files.ca, cert: files.cert, key: files.key, insecure: false }) : null;
    const node = startNode(
      new ClusterDirectory(dirname(dir)),
      { name: basename(dir), port: this.port, ...(this.ip !== null && { host: this.ip }) },
      this.program,
    );
    const password = this.password ?? (passwordIn(conf) || null);
    this.last = new ProcessInstance(node, { password, tls, hasService: needsOwnMark(conf) }, view);
    return this.last;
  }

  networkChanged(): void {
    this.instance?.send();
  }

  get log(): readonly string[] {
    return (this.last?.log ?? this.savedLog).split('\n').slice(0, -1);
  }

  protected override async advanceClock(): Promise<void> {
    throw unsupportedError('advance');
  }

  override async close(): Promise<void> {
    await super.close();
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
