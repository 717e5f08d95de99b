/** Which keys of the target belong to a follower: the ledger, and the deletions that it has not been told about yet. */
import { FileError, type Files } from '../base/host.js';
import { decodeText } from '../base/text.js';
import { KeyLedger } from './core/key-ledger.js';
import { UserError } from '../system/user-error.js';
import { idOf, parseId } from './changes.js';
import { isStagedName } from './staged-key.js';

export class OwnedKeys {
  private readonly ledger: KeyLedger;
  /** A failover of the target could undo these deletions, and the keys would then have to be deleted again. */
  private readonly deleted = new Set<string>();

  constructor(
    files: Files,
    private readonly directory: string,
  ) {
    this.ledger = this.reporting(() => new KeyLedger(files, directory));
  }

  get wasFound(): boolean {
    return this.ledger.wasFound;
  }

  get pendingDeletions(): number {
    return this.deleted.size;
  }

  /** `database` is a number in the target, here and below. */
  has(database: number, key: Buffer): boolean {
    return isStagedName(key) || this.reporting(() => this.ledger.has(database, key));
  }

  /** Must be called before the keys are written, so that a crash cannot leave a key that the ledger lacks. */
  add(database: number, entries: readonly { readonly key: Buffer }[]): void {
    for (const { key } of entries) {
      this.ledger.set(database, key, true);
      if (this.deleted.size > 0) this.deleted.delete(idOf(database, key));
    }
    this.reporting(() => this.ledger.flush());
  }

  noteDeleted(database: number, keys: readonly Buffer[]): void {
    for (const key of keys) this.deleted.add(idOf(database, key));
  }

  /** Removes the deleted keys from the ledger. With `isConfirmed` false, they stay in it. */
  settleDeletions(isConfirmed: boolean): void {
    for (const { database, key } of isConfirmed ? [...this.deleted].map(parseId) : [])
      this.ledger.set(database, key, false);
    this.deleted.clear();
    this.reporting(() => this.ledger.flush());
  }

  clear(): void {
    this.reporting(() => this.ledger.clear());
  }

  sync(): void {
    this.reporting(() => this.ledger.sync());
  }

  private reporting<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      throw new UserError(`Cannot use the list of copied keys in ${decodeText(this.directory)}: ${error.message}`);
    }
  }
}
