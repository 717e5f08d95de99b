/**
 * The replication IDs and offsets of this node, which PSYNC compares.
 *
 *   id, offset               the dataset matches the stream `id` up to `offset` (replid, master_repl_offset)
 *   secondId, secondOffset   the previous ID, from before this node or its primary was promoted, and the offset up to
 *                            which it is valid (replid2, second_repl_offset)
 *
 *      ──── secondId ────────┬──── secondId, on the old primary (lost) ──
 *                            └──── id ──────────▶ offset
 *                       secondOffset
 *
 * Offsets count bytes and never wrap. The offset in a PSYNC request is one higher, because it names the first byte
 * wanted, counted from 1. `secondOffset` uses the same convention.
 */
export const NO_ID = '0'.repeat(40);
const NO_OFFSET = -1;

export class History {
  id: string;
  offset = 0;
  secondId = NO_ID;
  secondOffset = NO_OFFSET;

  /** `generateId` returns 40 random hex digits. */
  constructor(private readonly generateId: () => string) {
    this.id = generateId();
  }

  /** Generates a new replication ID and clears the secondary ID, so that no replica can partially resync. */
  renew(): void {
    this.id = this.generateId();
    this.clearSecondId();
  }

  /** Switches to a new ID on promotion and keeps the old one as the secondary ID (Redis: shiftReplicationId). */
  branch(): void {
    this.secondId = this.id;
    this.secondOffset = this.offset + 1;
    this.id = this.generateId();
  }

  /** Adopts the ID and offset of another server after its RDB has replaced the dataset. */
  adopt(id: string, offset: number): void {
    this.id = id;
    this.offset = offset;
    this.clearSecondId();
  }

  /** Switches to the ID in the primary's +CONTINUE reply. Returns true if the ID changed. */
  continueAs(id: string): boolean {
    if (id === this.id) return false;
    this.secondId = this.id;
    this.secondOffset = this.offset + 1;
    this.id = id;
    return true;
  }

  clearSecondId(): void {
    this.secondId = NO_ID;
    this.secondOffset = NO_OFFSET;
  }
}
