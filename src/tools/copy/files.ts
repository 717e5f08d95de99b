/** Durable file writes for state files and backups. */
import { open, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import { inheritAccess } from '../../server/file-access.js';
import { asFileError, codeOf, isDirFsyncUnsupported } from '../../server/file-error.js';
import { UserError } from '../user-error.js';

/** Writes and syncs a file that only its owner can read. */
export async function writeDurably(path: string, content: string | AsyncIterable<Uint8Array>): Promise<void> {
  const file = await reporting(path, () => open(path, 'w', 0o600));
  try {
    for await (const chunk of typeof content === 'string' ? [content] : content)
      await reporting(path, () => file.appendFile(chunk));
    await reporting(path, () => file.sync());
  } finally {
    await reporting(path, () => file.close());
  }
}

/** Replaces a file, so that a crash leaves either the old content or the new. */
export async function writeAtomically(path: string, text: string): Promise<void> {
  await writeDurably(`${path}.tmp`, text);
  await reporting(path, async () => {
    inheritAccess(`${path}.tmp`, path);
    await rename(`${path}.tmp`, path);
    await syncDirectory(dirname(path));
  });
}

async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return; // Windows cannot open a directory
  const directory = await open(path, 'r');
  try {
    await directory.sync();
  } catch (error) {
    if (!isDirFsyncUnsupported(codeOf(error))) throw error;
  } finally {
    await directory.close();
  }
}

async function reporting<T>(path: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    throw new UserError(`Cannot write ${path}: ${asFileError(error).message}`);
  }
}
