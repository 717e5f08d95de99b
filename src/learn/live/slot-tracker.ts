/**
 * Follows the owners of the slots from one observation to the next.
 *
 * While a slot is handed over, both nodes claim it for a moment. If the target is read before that and the source
 * after it, neither does. A slot therefore stays with its owner until such a state has been seen twice, and for as long
 * as it is marked MIGRATING.
 */
import { rangesOf, SLOT_COUNT, type SlotRange } from '../../slots/role-plan.js';
import type { Observation, ObservedNode } from './surveyor.js';

/** The migration of slots from one node to another. The nodes are given by their names, which outlast them. */
export interface Move {
  readonly from: string;
  readonly to: string;
  readonly startedAt: number;
  /** The last time at which a slot was open or changed its owner. */
  activeAt: number;
  /** The number of slots that have changed their owner. */
  count: number;
}

/** A move has ended after this time without an open slot or a new owner. */
const IDLE_MS = 1_000;

/** The IDs of the nodes that claim a slot. */
type Claim = readonly string[];
const NO_CLAIM: Claim = [];

export class SlotTracker {
  /** The slots of each node that has any, by its ID. */
  ranges: ReadonlyMap<string, readonly SlotRange[]> = new Map();
  moves: readonly Move[] = [];
  /** The moves that have ended with the last observation. */
  ended: readonly Move[] = [];
  private claims: readonly Claim[] = [];
  private owners: readonly Claim[] = [];
  private primaries = new Set<string>();

  update({ nodes, atMs, nameOf }: Observation): void {
    const lines = new Map(nodes.flatMap(({ id, line }) => (line ? [[id, line]] : [])));
    const migrating = new Set<number>();
    for (const { id, role, moves } of lines.values())
      for (const { slot, peerId } of moves.filter(({ way }) => way === 'to' && role === 'primary')) {
        migrating.add(slot);
        this.touch(nameOf(id), nameOf(peerId), atMs);
      }
    const claims = claimsOf(nodes);
    this.owners = claims.map((claim, slot) => {
      const before = this.owners[slot] ?? NO_CLAIM;
      const [owner] = before;
      // The slots of a node that was just promoted, or has just returned or gone, have not been migrated.
      if (before.length !== 1 || !lines.has(owner!) || !claim.every((id) => this.primaries.has(id))) return claim;
      if (claim.length !== 1) return this.claims[slot]?.length === 1 || migrating.has(slot) ? before : claim;
      if (claim[0] !== owner) this.touch(nameOf(owner!), nameOf(claim[0]!), atMs).count++;
      return claim;
    });
    this.claims = claims;
    this.ranges = rangesByOwner(this.owners);
    this.primaries = new Set([...lines.values()].flatMap(({ id, role }) => (role === 'primary' ? id : [])));
    this.ended = this.moves.filter(({ activeAt }) => atMs - activeAt > IDLE_MS);
    this.moves = this.moves.filter((move) => !this.ended.includes(move));
  }

  /** The number of slots that no reachable primary claims. */
  get unserved(): number {
    return this.owners.filter((claim) => claim.length === 0).length;
  }

  /** The IDs of the nodes of the first slot that several claim. */
  get rivals(): Claim {
    return this.owners.find((claim) => claim.length > 1) ?? NO_CLAIM;
  }

  private touch(from: string, to: string, atMs: number): Move {
    const known = this.moves.find((move) => move.from === from && move.to === to);
    const move = known ?? { from, to, startedAt: atMs, activeAt: atMs, count: 0 };
    if (known === undefined) this.moves = [...this.moves, move];
    move.activeAt = atMs;
    return move;
  }
}

function claimsOf(nodes: readonly ObservedNode[]): Claim[] {
  const claims = new Array<Claim>(SLOT_COUNT).fill(NO_CLAIM);
  for (const { id, line } of nodes) {
    const sole = [id];
    for (const { from, to } of line?.role === 'primary' ? line.slots : [])
      for (let slot = from; slot <= to; slot++)
        claims[slot] = claims[slot] === NO_CLAIM ? sole : [...claims[slot]!, id];
  }
  return claims;
}

function rangesByOwner(owners: readonly Claim[]): Map<string, SlotRange[]> {
  const slots = new Map<string, number[]>();
  owners.forEach((claim, slot) => {
    for (const id of claim) (slots.get(id) ?? slots.set(id, []).get(id)!).push(slot);
  });
  return new Map([...slots].map(([id, own]) => [id, rangesOf(own)]));
}
