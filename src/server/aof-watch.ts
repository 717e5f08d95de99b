/**
 * Notices that the files of the AOF have been deleted, moved or replaced. Writes to the open descriptor would still
 * succeed, and be missing at the next start. Redis does not check this, so only a development server does.
 */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { manifestName, partsToLoad } from '../persistence/aof/manifest.js';
import type { Aof } from '../node/persistence/aof/aof.js';
import { systemPath } from './system-path.js';

export class AofWatch {
  /** The working directory would follow a directory that has been moved. */
  private readonly home = process.cwd();
  private inodes = new Map<string, bigint | null>();

  constructor(private readonly aof: Aof) {}

  /** Returns false if a restart would not find the files that the server has written. */
  isIntact(): boolean {
    const { state, directory } = this.aof;
    const names = state === 'on' ? partsToLoad(directory.manifest).map(({ name }) => name) : [];
    const known = this.inodes;
    this.inodes = new Map(names.map((name) => [name, this.inodeOf(name)]));
    // The server replaces the manifest itself, so only its existence counts.
    if (names.length > 0 && this.inodeOf(manifestName(directory.filename)) === null) return false;
    return [...this.inodes].every(([name, inode]) => inode !== null && inode === (known.get(name) ?? inode));
  }

  private inodeOf(name: string): bigint | null {
    try {
      return statSync(resolve(this.home, systemPath(this.aof.directory.pathOf(name))), { bigint: true }).ino;
    } catch {
      return null; // a restart could not open the file either
    }
  }
}
