/**
 * Preserves a file that has data which the server did not load. A later save or rewrite would otherwise replace what
 * may be the only copy. The preserved file is named `<name>.kept-<n>`, and the server never reads or deletes it.
 */
import { directoryOf, discardFile, type Files, messageOf, writeDurably } from '../../base/host.js';
import type { Node } from '../node.js';
import { CHUNK_BYTES } from './load.js';

/**
 * Copies a file, unless an earlier start has done so. The original stays, because a crash must not leave the server
 * without it. Logs `reason`, and returns false on failure.
 */
export function keepCopy(node: Node, path: string, reason: string): boolean {
  const { files } = node.host;
  const temp = `${path}.kept-temp`;
  try {
    const kept = keptPath(files, path, (other) => haveSameBytes(files, path, other));
    if (files.size(kept) === null) {
      const fill = (put: (bytes: Uint8Array) => void): void => {
        for (const chunk of chunksOf(files, path)) put(chunk);
      };
      writeDurably(files, temp, fill, path);
      files.rename(temp, kept);
      files.syncDirectory(directoryOf(path));
    }
    node.log('warning', `${reason}. A copy of the file is kept as ${kept}.`);
    return true;
  } catch (error) {
    node.log('warning', `${reason}, and a copy of the file cannot be kept: ${messageOf(error)}`);
    discardFile(files, temp);
    return false;
  }
}

/** Renames a file whose name is needed, unless it is missing or empty. Throws `FileError` on failure. */
export function setAside(node: Node, path: string, reason: string): void {
  const { files } = node.host;
  if ((files.size(path) ?? 0) === 0) return;
  const kept = keptPath(files, path, () => false);
  files.rename(path, kept);
  files.syncDirectory(directoryOf(path));
  node.log('warning', `${reason}. The file is kept as ${kept}.`);
}

function keptPath(files: Files, path: string, isUsable: (existing: string) => boolean): string {
  for (let n = 1; ; n++) {
    const kept = `${path}.kept-${n}`;
    if (files.size(kept) === null || isUsable(kept)) return kept;
  }
}

function* chunksOf(files: Files, path: string): Generator<Uint8Array> {
  for (let at = 0; ; ) {
    const chunk = files.readPart(path, at, CHUNK_BYTES);
    if (chunk.length === 0) return;
    at += chunk.length;
    yield chunk;
  }
}

function haveSameBytes(files: Files, path: string, other: string): boolean {
  if (files.size(path) !== files.size(other)) return false;
  let at = 0;
  for (const chunk of chunksOf(files, path)) {
    if (Buffer.compare(chunk, files.readPart(other, at, chunk.length)) !== 0) return false;
    at += chunk.length;
  }
  return true;
}
