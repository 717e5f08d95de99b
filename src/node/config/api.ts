/** Implements the CONFIG commands by connecting `Config` to the calling client, the file system and the log. */
import type { Files, LogLevel } from '../../base/host.js';
import type { Session } from '../../commands/handler.js';
import type { ConfigApi } from '../../commands/server/config.js';
import type { Config } from './config.js';
import { rewriteConfigFile } from './rewrite.js';
import { unsupportedWarnings } from './unsupported.js';

/** The parts of the node that the CONFIG commands use. */
export interface ConfigDeps {
  readonly files: Files;
  /** Returns the ACL users for CONFIG REWRITE, one line per user. */
  users(): readonly string[];
  log(level: LogLevel, text: string): void;
  isLocal(session: Session): boolean;
  isLoading(): boolean;
  resetStatistics(): void;
}

export class NodeConfig implements ConfigApi {
  constructor(
    private readonly config: Config,
    private readonly deps: ConfigDeps,
  ) {}

  show(patterns: readonly string[]): [name: string, value: string][] {
    return this.config.show(patterns);
  }

  change(texts: readonly string[], session: Session): string | null {
    const rights = { isLocal: this.deps.isLocal(session), isLoading: this.deps.isLoading() };
    const warned = new Set(unsupportedWarnings(this.config));
    const change = this.config.change(texts, rights);
    for (const line of change.log) this.deps.log('warning', line);
    for (const line of unsupportedWarnings(this.config)) if (!warned.has(line)) this.deps.log('warning', line);
    return change.ok ? null : change.error;
  }

  rewrite(what: 'changed' | 'all'): string | null {
    if (this.config.file === null) return 'ERR The server is running without a config file';
    const options = { users: this.deps.users(), force: what === 'all' };
    const wrong = rewriteConfigFile(this.deps.files, this.config, options);
    if (wrong === null) {
      this.deps.log('warning', 'CONFIG REWRITE saved the file.');
      return null;
    }
    this.deps.log('warning', `CONFIG REWRITE failed: ${wrong}`);
    return `ERR Rewriting config file: ${wrong}`;
  }

  resetStatistics(): void {
    this.deps.resetStatistics();
  }

  isSecret(name: string): boolean {
    return this.config.isSecret(name);
  }
}
