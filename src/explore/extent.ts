/** How far a search got. `explorePairs` adds up the extents of its pairs. */

export interface Extent {
  /** Null if no orders were searched, as in a replay or a function without `together`. */
  readonly depth: number | null;
  /** Says why the search has not seen every order at its depth. */
  readonly shortfall: string | null;
  /** True if a note says what else may have hidden a bug. */
  readonly hasGaps: boolean;
  readonly unusedRelays: readonly string[];
  /** The lines about what the search was not asked to try. */
  readonly scope: readonly string[];
}

export function isLimited({ shortfall, hasGaps }: Extent): boolean {
  return shortfall !== null || hasGaps;
}

export function describeExtent({ depth, shortfall, hasGaps, scope }: Extent): readonly string[] {
  if (depth === null) return hasGaps ? ['The search was incomplete: see the notes.', ...scope] : scope;
  const verdict = hasGaps ? `incomplete at depth ${depth}: see the notes` : `complete at depth ${depth}`;
  return [shortfall ?? `The search was ${verdict}.`, ...scope];
}

export function unusedRelayNote(name: string, address: string): string {
  return `No actor used the relay to ${name}. If one should, connect to ${address}.`;
}
