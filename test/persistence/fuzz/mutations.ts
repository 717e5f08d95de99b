/**
 * Seeded random mutations that simulate disk errors and malformed input.
 *
 *   flip    1 to 4 bits                        truncate  at a random offset
 *   change  a byte                             insert, remove
 *   number  4 bytes become an extreme value    splice    copy a range to another offset
 */
export type RandomFn = () => number;

export const upTo = (random: RandomFn, n: number): number => Math.floor(random() * n);

export function pick<T>(random: RandomFn, from: readonly T[]): T {
  return from[upTo(random, from.length)] as T;
}

/** Corrupts a file with bit flips, truncation or both. */
export function damage(bytes: Uint8Array, random: RandomFn): Uint8Array {
  const how = upTo(random, 3);
  const damaged = Uint8Array.from(how === 0 ? bytes : bytes.subarray(0, upTo(random, bytes.length)));
  if (how !== 1) flipBits(damaged, random);
  return damaged;
}

function flipBits(bytes: Uint8Array, random: RandomFn): void {
  for (let n = 1 + upTo(random, 4); n > 0 && bytes.length > 0; n--) {
    const at = upTo(random, bytes.length);
    bytes[at] = (bytes[at] as number) ^ (1 << upTo(random, 8));
  }
}

const EXTREMES = [0, 1, 0x7f, 0x80, 0xff, 0x7fff, 0x8000, 0xffff, 0x7fffffff, 0x80000000, 0xfffffffe, 0xffffffff];
const INTERESTING_BYTES = [0, 1, 2, 0x3f, 0x40, 0x7f, 0x80, 0x81, 0xc0, 0xc3, 0xe0, 0xf0, 0xf1, 0xf4, 0xfe, 0xff];

/** Applies one to three mutations of any kind to a payload. */
export function tamper(bytes: Uint8Array, random: RandomFn): Uint8Array {
  let body = Uint8Array.from(bytes);
  for (let n = 1 + upTo(random, 3); n > 0; n--) body = tamperOnce(body, random);
  return body;
}

function tamperOnce(body: Uint8Array, random: RandomFn): Uint8Array<ArrayBuffer> {
  const at = upTo(random, body.length);
  const copy = Uint8Array.from(body);
  switch (upTo(random, 8)) {
    case 0:
      flipBits(copy, random);
      return copy;
    case 1:
      if (copy.length > 0) copy[at] = upTo(random, 256);
      return copy;
    case 2:
      if (copy.length > 0) copy[at] = pick(random, INTERESTING_BYTES);
      return copy;
    case 3:
      if (copy.length >= at + 4) new DataView(copy.buffer).setUint32(at, pick(random, EXTREMES), random() < 0.5);
      return copy;
    case 4:
      return copy.slice(0, at);
    case 5:
      return join(copy.slice(0, at), [upTo(random, 256)], copy.slice(at));
    case 6:
      return join(copy.slice(0, at), [], copy.slice(at + 1 + upTo(random, 8)));
    default: {
      const from = upTo(random, copy.length);
      return join(copy.slice(0, at), copy.slice(from, from + upTo(random, 16)), copy.slice(at));
    }
  }
}

function join(...parts: (Uint8Array | number[])[]): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(parts.flatMap((part) => [...part]));
}
