/** Types of seeded.mjs. */

/** Returns a generator of numbers in [0, 1). */
export function seeded(seed: number): () => number;
