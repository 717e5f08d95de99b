import { seeded } from '../../golden/seeded.mjs';

/** Seeded choices for the generators of cases. */
export function drawFrom(seed) {
  const random = seeded(seed);
  const below = (n) => Math.floor(random() * n);
  const pick = (...items) => items[below(items.length)];
  const maybe = (chance, ...items) => (random() < chance ? items : []);
  return { random, below, pick, maybe };
}

export const times = (length, make) => Array.from({ length }, (_, i) => make(i));
export const blobOf = (elements) => Buffer.from(elements.buffer, elements.byteOffset, elements.byteLength);
