/** The data directory of a development server. */
import { readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirectory, syncPath, writeFilesSync } from '../../system/durable-files.js';
import { asFileError } from '../../server/file-error.js';
import { DEV_LOCK_FILE } from '../../deploy/directory/cluster-directory.js';
import { isCode } from '../../system/user-error.js';
import { SextetError } from '../error.js';
import type { Settings } from './settings.js';

export const FILES = {
  /** Marks the directory as ours. The running server locks it. */
  lock: DEV_LOCK_FILE,
  /** The settings of the running server, or of the last one. */
  settings: 'settings.json',
  config: 'redis.conf',
  log: 'server.log',
};

export interface StoredSettings extends Settings {
  /** Keeps the port and the tokens of the REST endpoint across starts without one. */
  readonly previousRest?: Settings['rest'];
}

/** Creates the directory, and returns its path without symbolic links. */
export function prepareDirectory(path: string): string {
  const refusal = (reason: string): SextetError =>
    new SextetError('START_FAILED', `Cannot use ${path} for a development server: ${reason}. Use another directory.`);
  try {
    makeDirectory(path);
    const names = readdirSync(path);
    if (!names.includes(FILES.lock)) {
      if (names.includes('cluster.json')) throw refusal('it belongs to "sextet up"');
      // The server would overwrite a redis.conf, and ignore the keys of a dump.rdb.
      if (names.some((name) => !name.startsWith('.'))) throw refusal('it contains other files');
      // The marker is never replaced, because a server may have locked it. It must be on disk before any other file.
      writeFileSync(join(path, FILES.lock), '', { flag: 'a' });
      if (names.length > 0) syncPath(path);
      else writeFilesSync([{ path: join(path, '.gitignore'), content: '*\n', mode: 0o666, isShared: true }]);
    }
    return realpathSync.native(path);
  } catch (error) {
    throw error instanceof SextetError ? error : refusal(asFileError((error as Error).cause ?? error).message);
  }
}

/** Returns null if the file is missing or damaged. The next server writes it again. */
export function readSettings(dir: string): StoredSettings | null {
  const path = join(dir, FILES.settings);
  try {
    const settings = JSON.parse(readFileSync(path, 'utf8'));
    return Number.isInteger(settings?.port) && Array.isArray(settings.lines) ? settings : null;
  } catch (error) {
    if (error instanceof SyntaxError || isCode(error, 'ENOENT')) return null;
    throw new SextetError('START_FAILED', `Cannot read ${path}: ${asFileError(error).message}`);
  }
}
