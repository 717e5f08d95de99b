/** Replaces the ports 7000 to 7099 in the examples of a page with free ones, and restores them in the output. */
import { BUS_PORT_OFFSET, isPortFree, PORT_RANGES } from '../../support/ports.mjs';

export const FIRST_PORT = 7000;
const PORT_COUNT = 100;

/**
 * Returns the first port of a free range, or null. No number of `text` is in the range, since it would be mistaken for
 * a port in the output.
 *
 * A page binds its ports long after they were probed, and its later commands name them. So the range must be one that
 * no other test draws from: those commands would reach the other test's server.
 */
export async function freeRange(text, isFree = isPortFree) {
  const { first: lowest, count } = PORT_RANGES.guides;
  for (let first = lowest; first < lowest + count; first += PORT_COUNT) {
    if (movePorts(text, first, FIRST_PORT) !== text) continue;
    const ports = Array.from({ length: PORT_COUNT }, (_, i) => [first + i, first + i + BUS_PORT_OFFSET]).flat();
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return first;
  }
  return null;
}

/** Moves the numbers in a range of ports, and those of their bus ports, to another range. */
export function movePorts(text, from, to) {
  return text.replace(/(?<![\w.])\d{4,5}(?!\w|\.\d)/g, (digits) => {
    const isIn = (first) => Number(digits) >= first && Number(digits) < first + PORT_COUNT;
    return isIn(from) || isIn(from + BUS_PORT_OFFSET) ? String(Number(digits) - from + to) : digits;
  });
}
