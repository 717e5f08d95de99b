/**
 * The inner loops of BITOP and BITCOUNT for long strings, 64 or 128 bits at a time.
 *
 *   key a ──copy──▶ into ─┐
 *   key b ──copy──▶ from ─┴─ and, or, xor ──▶ into ──copy──▶ the result, in chunks of 16 KiB
 *
 * WebAssembly has the 64-bit words and popcount instruction that JavaScript lacks. The module is compiled on first use.
 * WebAssembly memory reserves gigabytes of address space. If the OS refuses the reservation, a JavaScript fallback with
 * 32-bit words is used.
 *
 * HOT path (benchmark: official).
 */
import { END, FUNCTION, get, I32, I64, instantiate, named, number, section, set } from '../../base/wasm.js';

export const CHUNK_BYTES = 1 << 14;
/** One page of WebAssembly memory. Counting waits for the copy from main memory, which is faster in longer pieces. */
export const MEMORY_BYTES = 1 << 16;

/**
 * Bitwise operations that combine the `from` buffer into the `into` buffer. Lengths are in bytes, and an operation may
 * round its length up to a multiple of `STEP_BYTES`.
 */
export interface BitKernel {
  /** The kernel's whole memory, which starts with `into`. */
  readonly memory: Uint8Array;
  readonly into: Uint8Array;
  readonly from: Uint8Array;
  and(length: number): void;
  or(length: number): void;
  xor(length: number): void;
  /** Counts the bits that are set in `memory`. */
  ones(length: number): number;
}

/**
 * Each loop iteration processes this many bytes, as 64-bit words at the offsets in `WORDS` or as 128-bit vectors at the
 * offsets in `VECTORS`.
 */
export const STEP_BYTES = 32;
const WORDS = [0, 8, 16, 24];
const VECTORS = [0, 16];

let kernel: BitKernel | null = null;

export function getKernel(): BitKernel {
  kernel ??= wasmKernel() ?? jsKernel();
  return kernel;
}

/** SWAR popcount: sums groups of 2, 4 and 8 bits, then adds the four bytes with one multiplication. */
export function popcount(word: number): number {
  let n = word - ((word >>> 1) & 0x55555555);
  n = (n & 0x33333333) + ((n >>> 2) & 0x33333333);
  return Math.imul((n + (n >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

// ── JavaScript fallback ─────────────────────────────────────────────────────

export function jsKernel(): BitKernel {
  const into = new Int32Array(MEMORY_BYTES / 4);
  const from = new Int32Array(CHUNK_BYTES / 4);
  const words = (length: number): number => (length + 3) >> 2;
  return {
    memory: new Uint8Array(into.buffer),
    into: new Uint8Array(into.buffer, 0, CHUNK_BYTES),
    from: new Uint8Array(from.buffer),
    and(length) {
      for (let i = words(length) - 1; i >= 0; i--) into[i] &= from[i];
    },
    or(length) {
      for (let i = words(length) - 1; i >= 0; i--) into[i] |= from[i];
    },
    xor(length) {
      for (let i = words(length) - 1; i >= 0; i--) into[i] ^= from[i];
    },
    ones(length) {
      let count = 0;
      for (let i = words(length) - 1; i >= 0; i--) count += popcount(into[i]);
      return count;
    },
  };
}

// ── WebAssembly ─────────────────────────────────────────────────────────────

interface Program {
  readonly memory: WebAssembly.Memory;
  and(end: number): void;
  or(end: number): void;
  xor(end: number): void;
  ones(end: number): number;
}

/** Creates the WebAssembly kernel. Returns null without WebAssembly SIMD, or if its memory cannot be reserved. */
export function wasmKernel(): BitKernel | null {
  const program = instantiate<Program>(moduleBytes());
  if (program === null) return null;
  const { memory, and, or, xor, ones } = program;
  const end = (length: number): number => (length + STEP_BYTES - 1) & -STEP_BYTES;
  return {
    memory: new Uint8Array(memory.buffer),
    into: new Uint8Array(memory.buffer, 0, CHUNK_BYTES),
    from: new Uint8Array(memory.buffer, CHUNK_BYTES, CHUNK_BYTES),
    and: (length) => and(end(length)),
    or: (length) => or(end(length)),
    xor: (length) => xor(end(length)),
    ones: (length) => ones(end(length)),
  };
}

const VECTOR = 0xfd;

/** Assembles the module. `into` is at address 0 and `from` follows it. Each function loops from `end` down to 0. */
function moduleBytes(): Uint8Array {
  const bodies = [combining(0x4e), combining(0x50), combining(0x51), COUNTING];
  return Uint8Array.from([
    ...[0, 97, 115, 109, 1, 0, 0, 0],
    ...section(1, [FUNCTION, 1, I32, 0], [FUNCTION, 1, I32, 1, I32]),
    ...section(3, [0], [0], [0], [1]),
    ...section(5, [0, 1]), // one page of memory
    ...section(
      7,
      named('memory', 2, 0),
      named('and', 0, 0),
      named('or', 0, 1),
      named('xor', 0, 2),
      named('ones', 0, 3),
    ),
    ...section(10, ...bodies.map((body) => [...number(body.length), ...body])),
  ]);
}

/** Returns the function body that computes `into[i] = into[i] OP from[i]` for the given opcode. */
function combining(operation: number): number[] {
  const both = (at: number): number[] => [...loadVector(at), ...loadVector(CHUNK_BYTES + at), VECTOR, operation];
  return [0, ...downToZero(VECTORS.flatMap((at) => [...get(0), ...both(at), ...storeVector(at)])), END];
}

/** The function body that computes `sum = sum + popcnt(into[i])`, with `sum` in an i64 local. */
const COUNTING = [
  ...[1, 1, I64],
  ...downToZero([...get(1), ...WORDS.flatMap((at) => [...load(at), 0x7b, 0x7c]), ...set(1)]),
  ...get(1),
  0xa7, // i32.wrap_i64
  END,
];

/** Wraps `body` in the loop `do { end -= 32; … } while (end != 0)`. */
function downToZero(body: readonly number[]): number[] {
  return [0x03, 0x40, ...get(0), 0x41, STEP_BYTES, 0x6b, ...set(0), ...body, ...get(0), 0x0d, 0, END];
}

/** Loads the 64-bit word at `end + at`. */
function load(at: number): number[] {
  return [...get(0), 0x29, 3, ...number(at)];
}

function loadVector(at: number): number[] {
  return [...get(0), VECTOR, 0x00, 4, ...number(at)];
}

function storeVector(at: number): number[] {
  return [VECTOR, 0x0b, 4, ...number(at)];
}
