/**
 * Loads an AOF into a temporary server, from which it is then copied like any other source.
 *
 * Sending its commands to the target would give wrong results: a server does not expire keys while it loads an AOF,
 * and the commands may be unknown to the target or span hash slots.
 */
import { copyFileSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { partsToLoad } from '../../persistence/aof/manifest.js';
import { describeManifestError, kindOfFile, readManifest } from '../aof-file.js';
import { UserError, withFile } from '../user-error.js';
import type { Location } from './deployment.js';
import { withTemporaryServer } from './temporary-server.js';

const MANIFEST_SUFFIX = '.manifest';

/** Returns the AOF's manifest or single file if `path` is an AOF or its directory, and otherwise null. */
export function findAof(path: string): string | null {
  if (withFile(path, () => statSync(path)).isDirectory()) {
    const manifest = withFile(path, () => readdirSync(path)).find((name) => name.endsWith(MANIFEST_SUFFIX));
    return manifest === undefined ? null : join(path, manifest);
  }
  // A single-file AOF may start with an RDB preamble, so only its name tells it from an RDB file.
  return path.endsWith('.aof') || (kindOfFile(path) !== 'rdb' && !/\.(gz|rdb)$/.test(path)) ? path : null;
}

/** Runs `use` while a server has the AOF loaded. `root` is the root directory of this package. */
export function withAofServer<T>(path: string, root: string, use: (location: Location) => Promise<T>): Promise<T> {
  return withTemporaryServer(root, (directory) => copyAof(path, directory), use);
}

/** The server changes its files when it starts, so it gets a copy. */
function copyAof(path: string, directory: string): void {
  const copy = (from: string, to: string): void => withFile(from, () => copyFileSync(from, join(directory, to)));
  if (kindOfFile(path) !== 'manifest') return copy(path, 'appendonly.aof');
  const parsed = readManifest(path);
  if (!parsed.ok) throw new UserError(describeManifestError(parsed.error).join('').trim());
  mkdirSync(join(directory, 'appendonlydir'));
  copy(path, join('appendonlydir', `appendonly.aof${MANIFEST_SUFFIX}`));
  for (const { name } of partsToLoad(parsed.manifest)) {
    const file = Buffer.from(basename(name), 'latin1').toString();
    copy(join(dirname(path), file), join('appendonlydir', file));
  }
}
