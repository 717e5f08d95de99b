/** Where a follower keeps its state file and its key ledger. */
import { readFileSync } from 'node:fs';
import { isBlank, writeFiles } from '../system/durable-files.js';
import type { Files } from '../base/host.js';
import { byteString } from '../base/text.js';
import type { Survey } from './core/protocol.js';
import { codeOf } from '../server/file-error.js';
import { RealFiles } from '../server/files.js';
import { acquireLock, type NamedLock } from '../system/named-lock.js';
import { UserError, withFile } from '../system/user-error.js';

export interface FollowStore {
  /** The path of the state file, for messages. */
  readonly path: string;
  readonly files: Files;
  readonly ledgerDirectory: string;
  /** Returns null if there is no state file. */
  load(): string | null;
  /** A crash leaves either the old text or the new. */
  save(text: string): Promise<void>;
}

export function storeAt(path: string): FollowStore {
  const read = (): string | null => {
    try {
      const bytes = readFileSync(path);
      return isBlank(bytes) ? null : bytes.toString();
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return null;
      throw error;
    }
  };
  return {
    path,
    files: new RealFiles(),
    ledgerDirectory: byteString(`${path}.keys`),
    load: () => withFile(path, read),
    save: (text) => writeFiles([{ path, content: text }]),
  };
}

/** Throws if another process follows with the same filters between these servers, by whatever addresses. */
export type Claim = (survey: Survey) => Promise<void>;

/** Two followers of one copy would replay the same commands. The state must be loaded inside `run`. */
export async function exclusively<T>(
  description: string,
  filters: string,
  run: (claim: Claim) => Promise<T>,
): Promise<T> {
  const locks = new Map<string, NamedLock>();
  const hold = async (name: string): Promise<void> => {
    const lock = locks.get(name) ?? (await acquireLock(`copy ${name}`, (caller) => caller.end()));
    if (lock === null) throw new UserError('Another process is already running this copy. Stop it first.');
    locks.set(name, lock);
  };
  // A replica has the replication ID of its primary. A proxy hides the IDs, and only its address is left.
  const claim: Claim = ({ source, target }) => {
    const [from] = source.map(({ replid, address }) => replid || address).sort();
    const [to] = target.map(({ runId, address }) => runId || address).sort();
    return hold(`${from} into ${to} ${filters}`);
  };
  try {
    await hold(description);
    return await run(claim);
  } finally {
    for (const lock of locks.values()) lock.drop();
  }
}
