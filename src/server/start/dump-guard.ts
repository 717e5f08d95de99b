/** Keeps a node of `sextet up` from saving over an RDB file that the user has put into its directory. */
import { existsSync, renameSync, statSync } from 'node:fs';
import { systemPath } from '../system-path.js';
import { UNLOADED } from './launcher-protocol.js';

export class DumpGuard {
  /** The version of the file that the node found at startup or has written since. */
  private known: string | null;

  constructor(
    readonly name: string,
    private readonly log: (line: string) => void,
  ) {
    this.known = this.version;
  }

  beforeReplace(): void {
    const { version } = this;
    if (version === null || version === this.known) return;
    const path = systemPath(this.name);
    let number = 1;
    while (existsSync(path + UNLOADED + number)) number++;
    renameSync(path, path + UNLOADED + number);
    this.log(`Another program has written ${this.name}. It is not loaded and is now ${this.name}${UNLOADED}${number}.`);
  }

  afterReplace(): void {
    this.known = this.version;
  }

  private get version(): string | null {
    try {
      const { size, mtimeMs } = statSync(systemPath(this.name));
      return `${size} ${mtimeMs}`;
    } catch {
      return null; // the load or the save reports any error other than a missing file
    }
  }
}
