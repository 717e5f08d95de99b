/**
 * Changes several files of a data directory together. Nodes that disagree about a password or a port cannot form a
 * cluster, so pending-change.json holds the whole change until each file is on disk, and the next start completes it.
 */
import { createHash } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { type FileToWrite, isMissing, removeDurably, writeFiles, writeFilesSync } from '../../system/durable-files.js';
import { withFile } from '../../system/user-error.js';
import { isOwn, requireFree } from './own-files.js';

export const PENDING_CHANGE_FILE = 'pending-change.json';

export interface TextFile extends FileToWrite {
  readonly content: string;
}

/** The path is relative to the data directory. */
interface Change extends TextFile {
  /** The hash of the content that is replaced. */
  readonly replaces: string | null;
}

export async function changeTogether(dir: string, files: readonly TextFile[]): Promise<void> {
  const path = join(dir, PENDING_CHANGE_FILE);
  requireFree(dir, [PENDING_CHANGE_FILE]);
  const changes = files
    .map((file): Change => ({ ...file, path: relative(dir, file.path), replaces: hashOfFile(file.path) }))
    .filter(({ content, replaces }) => hashOf(content) !== replaces);
  if (changes.length > 1) await writeFiles([{ path, content: JSON.stringify(changes) }]);
  // After a power failure, a record that returns finds no file left to change.
  await writeFiles(files).finally(() => rmSync(path, { force: true }));
}

/** A file that has been edited since keeps its content. */
export function completeChange(dir: string): void {
  const path = join(dir, PENDING_CHANGE_FILE);
  if (!isOwn(dir, PENDING_CHANGE_FILE)) return;
  const due = readChanges(path)
    .map((change) => ({ ...change, path: join(dir, change.path) }))
    .filter((change) => hashOfFile(change.path) === change.replaces);
  writeFilesSync(due);
  withFile(path, () => removeDurably(path));
}

function readChanges(path: string): Change[] {
  const text = withFile(path, () => readFileSync(path, 'utf8'));
  try {
    return JSON.parse(text).filter((change: Change) => OWN_PATH.test(change.path));
  } catch {
    return [];
  }
}

const OWN_PATH = /^(cluster\.json|\.gitignore|[\w-]+[\\/]redis\.conf)$/;

function hashOfFile(path: string): string | null {
  return isMissing(path) ? null : hashOf(withFile(path, () => readFileSync(path)));
}

function hashOf(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex');
}
