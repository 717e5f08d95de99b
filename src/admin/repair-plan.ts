/** Decides which primary gets a slot that is open, has no owner or has several. The functions are pure. */

/** What the primaries say about one slot, each about itself. */
export interface SlotState<Node> {
  readonly slot: number;
  readonly claimants: readonly Node[];
  /** The nodes that have keys in the slot, the one with the most keys first. */
  readonly holders: readonly Node[];
  readonly importers: readonly Node[];
  /** The target of each node that migrates the slot. Undefined if the target is not a reachable primary. */
  readonly migrations: ReadonlyMap<Node, Node | undefined>;
}

export interface Repair<Node> extends SlotState<Node> {
  readonly owner: Node;
}

export function isOpen({ importers, migrations }: SlotState<unknown>): boolean {
  return importers.length + migrations.size > 0;
}

/** Returns the nodes that have keys in the slot or claim it. */
export function candidatesOf<Node>({ holders, claimants }: SlotState<Node>): Node[] {
  return [...new Set([...holders, ...claimants])];
}

/**
 * Chooses as `redis-cli --cluster fix` does: a migration that has moved no key is completed, and otherwise the node
 * with the most keys wins. Returns undefined if any primary will do.
 */
export function chooseOwner<Node>(state: SlotState<Node>): Node | undefined {
  const { importers, migrations } = state;
  const [first, second] = candidatesOf(state);
  if (first === undefined || second !== undefined || !migrations.has(first)) return first;
  return importers.find((node) => importers.length === 1 || node === migrations.get(first)) ?? first;
}
