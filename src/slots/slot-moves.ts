/**
 * Tracks the slots that this node is migrating to another node or importing from one.
 *
 *    source: migrating slot 7 to B            target: importing slot 7 from A
 *    key exists:  serve  ──────────────▶      after ASKING: serve
 *    key missing: ASK B                       otherwise: MOVED to A, which still owns the slot
 *
 * Each node stores only its own side. CLUSTER SETSLOT sets the state, and a change of owner clears it.
 */

import { SLOT_COUNT } from './slot-set.js';

export interface SlotMove<Owner> {
  slot: number;
  with: Owner;
}

export class SlotMoves<Owner = string> {
  private readonly targets = new Map<number, Owner>();
  private readonly sources = new Map<number, Owner>();
  private readonly moving = new Uint8Array(SLOT_COUNT);

  clone(): SlotMoves<Owner> {
    const clone = new SlotMoves<Owner>();
    for (const [slot, to] of this.targets) clone.migrate(slot, to);
    for (const [slot, from] of this.sources) clone.import(slot, from);
    return clone;
  }

  /** HOT path: called for every command. Usually no slot is moving, and the table can stay out of the CPU's caches. */
  isMoving(slot: number): boolean {
    return !this.isEmpty && this.moving[slot] === 1;
  }

  get isEmpty(): boolean {
    return this.targets.size === 0 && this.sources.size === 0;
  }

  migratingTo(slot: number): Owner | null {
    return this.targets.get(slot) ?? null;
  }

  importingFrom(slot: number): Owner | null {
    return this.sources.get(slot) ?? null;
  }

  migrate(slot: number, to: Owner | null): void {
    set(this.targets, slot, to);
    this.updateMoving(slot);
  }

  import(slot: number, from: Owner | null): void {
    set(this.sources, slot, from);
    this.updateMoving(slot);
  }

  /** Clears the migrating and importing state of a slot. */
  close(slot: number): void {
    this.targets.delete(slot);
    this.sources.delete(slot);
    this.updateMoving(slot);
  }

  closeAll(): void {
    this.targets.clear();
    this.sources.clear();
    this.moving.fill(0);
  }

  /** The migrating slots in ascending order. */
  migrations(): SlotMove<Owner>[] {
    return sorted(this.targets);
  }

  imports(): SlotMove<Owner>[] {
    return sorted(this.sources);
  }

  /**
   * Replaces node `from` with `to` in all migrations and imports. If `to` is null, the node was forgotten, so those
   * migrations and imports are removed.
   */
  rename(from: Owner, to: Owner | null): void {
    for (const { slot } of this.migrations().filter((move) => move.with === from)) this.migrate(slot, to);
    for (const { slot } of this.imports().filter((move) => move.with === from)) this.import(slot, to);
  }

  private updateMoving(slot: number): void {
    this.moving[slot] = this.targets.has(slot) || this.sources.has(slot) ? 1 : 0;
  }
}

function set<Owner>(moves: Map<number, Owner>, slot: number, owner: Owner | null): void {
  if (owner === null) moves.delete(slot);
  else moves.set(slot, owner);
}

function sorted<Owner>(moves: Map<number, Owner>): SlotMove<Owner>[] {
  return [...moves].map(([slot, owner]) => ({ slot, with: owner })).sort((a, b) => a.slot - b.slot);
}
