/**
 * The development servers that one process uses. It holds one lease for each directory, however often a reloaded module
 * asks, and starts a server again that has exited.
 */
import { join } from 'node:path';
import { createRestEndpoint, type RestEndpoint } from '../../deploy/rest-endpoint.js';
import { withCallerStack } from '../error.js';
import { reportInexactLike } from '../like.js';
import { HOST } from '../ports.js';
import type { DevOptions } from '../public-dev.js';
import { FILES, prepareDirectory, readSettings } from './directory.js';
import { adaptServer, joinServer, type Lease, leaveServer } from './join.js';
import { findDevDirectory, shadowedDirectory } from './location.js';
import { followWarnings } from './log-follower.js';
import { modulesOf, type Settings, settingsOf, urlOf } from './settings.js';

export interface DevServer {
  readonly host: string;
  readonly port: number;
  readonly password: string | undefined;
  readonly url: string;
  /** Includes the modules that only another user has asked for. */
  readonly modules: readonly string[];
  /** Undefined unless the options ask for it. */
  readonly rest: RestEndpoint | undefined;
}

/** Shows which option provides a command that the application has tried. The server's hints name directives. */
function emitHint(message: string): void {
  const hint = message
    .replace(/--like (\S+)/g, "like: '$1'")
    .replace(/'compat ([\w.-]+)'/g, "compat: '$1'")
    .replace(/Start the server with 'loadmodule .*/, "It is available with modules: 'all'.");
  if (hint !== message) process.emitWarning(hint, 'SextetWarning');
}

export class DevClient {
  private readonly leases = new Map<string, Promise<Lease>>();
  /** For each directory, the function that stops following its log. */
  private readonly followers = new Map<string, () => void>();

  /** `root` is the directory of the sextet package. */
  constructor(
    private readonly root: string,
    private readonly onWarning: (message: string, port: number) => void = emitHint,
    private readonly warn: (message: string) => void = (message) => process.emitWarning(message, 'SextetWarning'),
  ) {}

  use(options: DevOptions): Promise<DevServer> {
    return withCallerStack(async () => {
      const wanted = settingsOf(options);
      const dir = this.prepare(findDevDirectory(options.dir));
      const lease = await (this.leases.get(dir) ?? this.joinFirst(dir, wanted));
      this.followLog(dir, lease.settings.port);
      await adaptServer(dir, wanted, lease);
      const { settings } = lease;
      const modules = modulesOf(settings);
      reportInexactLike({ ...options, modules });
      const rest = wanted.rest && createRestEndpoint(settings.rest?.port ?? 0, settings.rest);
      return { host: HOST, port: settings.port, password: settings.password, url: urlOf(settings), rest, modules };
    });
  }

  private prepare(path: string): string {
    const other = shadowedDirectory(path);
    const dir = prepareDirectory(path);
    if (other !== undefined)
      this.warn(`Starting an empty development server in ${path}. To use the data in ${other}, set dir to that path.`);
    return dir;
  }

  private followLog(dir: string, port: number): void {
    if (this.followers.has(dir)) return;
    const stop = followWarnings(join(dir, FILES.log), (message) => this.onWarning(message, port));
    this.followers.set(dir, stop);
  }

  private async joinFirst(dir: string, wanted: Settings): Promise<Lease> {
    const expected = wanted.port || readSettings(dir)?.port;
    const lease = await this.join(dir, wanted);
    const { port } = lease.settings;
    if (expected !== undefined && port !== expected)
      this.warn(`Port ${expected} is in use, so the development server has moved to port ${port}.`);
    return lease;
  }

  private join(dir: string, wanted: Settings): Promise<Lease> {
    const lease = joinServer(this.root, dir, wanted);
    this.leases.set(dir, lease);
    lease.then(
      (held) => held.socket.once('close', () => this.leases.has(dir) && this.rejoin(dir, held.settings)),
      () => this.leases.delete(dir), // the caller reports the error
    );
    return lease;
  }

  /** Uses the settings of the server that has exited, which include its port and the options of its other users. */
  private rejoin(dir: string, settings: Settings): void {
    this.join(dir, settings).catch((error: Error) => this.warn(`The development server has exited. ${error.message}`));
  }

  /** Resolves when the servers that have no other user have exited. */
  async close(): Promise<void> {
    for (const stop of this.followers.values()) stop();
    this.followers.clear();
    const leases = [...this.leases.values()];
    this.leases.clear();
    await Promise.all(leases.map((lease) => lease.then(leaveServer, () => {})));
  }
}
