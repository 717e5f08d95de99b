/**
 * The inner loops of BITOP and BITCOUNT for long strings, 64 or 128 bits at a time.
 *
 *   key a ──copy──▶ into ─┐
 *   key b ──copy──▶ from ─┴─ and, or, xor … ──▶ into ──copy──▶ the result, in chunks of 16 KiB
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
/** Each loop iteration processes this many bytes. `number` cannot encode 64 to 127 for `i32.const`. */
export const STEP_BYTES = 256;
const FROM_AT = CHUNK_BYTES;
const REPEATED_AT = 2 * CHUNK_BYTES;

/** Each operation changes `into`. Lengths are in bytes, and may be rounded up to a multiple of `STEP_BYTES`. */
interface Operations {
  not(length: number): void;
  and(length: number): void;
  or(length: number): void;
  xor(length: number): void;
  /** Clears the bits that are set in `from`. */
  andNot(length: number): void;
  /** Like `xor`, but a bit that was set in both buffers is added to `repeated` and stays clear from then on. */
  once(length: number): void;
}

interface Buffers {
  /** The kernel's whole memory, which contains the other buffers. */
  readonly memory: Uint8Array;
  readonly into: Uint8Array;
  readonly from: Uint8Array;
  readonly repeated: Uint8Array;
}

export interface BitKernel extends Operations, Buffers {
  /** Counts the bits that are set in `memory`. It may round its length up as the operations do. */
  ones(length: number): number;
}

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

function buffersIn(buffer: ArrayBuffer): Buffers {
  return {
    memory: new Uint8Array(buffer, 0, MEMORY_BYTES),
    into: new Uint8Array(buffer, 0, CHUNK_BYTES),
    from: new Uint8Array(buffer, FROM_AT, CHUNK_BYTES),
    repeated: new Uint8Array(buffer, REPEATED_AT, CHUNK_BYTES),
  };
}

// ── JavaScript fallback ─────────────────────────────────────────────────────

export function jsKernel(): BitKernel {
  const buffer = new ArrayBuffer(MEMORY_BYTES);
  const [into, from, repeated] = [0, FROM_AT, REPEATED_AT].map((at) => new Int32Array(buffer, at));
  const words = (length: number): number => (length + 3) >> 2;
  return {
    ...buffersIn(buffer),
    not(length) {
      for (let i = words(length) - 1; i >= 0; i--) into[i] = ~into[i];
    },
    and(length) {
      for (let i = words(length) - 1; i >= 0; i--) into[i] &= from[i];
    },
    or(length) {
      for (let i = words(length) - 1; i >= 0; i--) into[i] |= from[i];
    },
    xor(length) {
      for (let i = words(length) - 1; i >= 0; i--) into[i] ^= from[i];
    },
    andNot(length) {
      for (let i = words(length) - 1; i >= 0; i--) into[i] &= ~from[i];
    },
    once(length) {
      for (let i = words(length) - 1; i >= 0; i--) {
        repeated[i] |= into[i] & from[i];
        into[i] = (into[i] ^ from[i]) & ~repeated[i];
      }
    },
    ones(length) {
      let count = 0;
      for (let i = words(length) - 1; i >= 0; i--) count += popcount(into[i]);
      return count;
    },
  };
}

// ── WebAssembly ─────────────────────────────────────────────────────────────

type Program = Omit<BitKernel, keyof Buffers> & { readonly memory: WebAssembly.Memory };

/** Creates the WebAssembly kernel. Returns null without WebAssembly SIMD, or if its memory cannot be reserved. */
export function wasmKernel(): BitKernel | null {
  const program = instantiate<Program>(moduleBytes());
  return program === null ? null : { ...program, ...buffersIn(program.memory.buffer) };
}

const VECTOR_BYTES = 16;
const offsets = (step: number, from: number, to: number): number[] =>
  Array.from({ length: (to - from) / step }, (_, i) => from + i * step);

const VECTOR = 0xfd;
const V128 = 0x7b;
const [NOT, AND, AND_NOT, OR, XOR] = [0x4d, 0x4e, 0x4f, 0x50, 0x51].map((opcode) => [VECTOR, opcode]);
const [POPCNT, ADD, SHIFT_LEFT] = [0x7b, 0x7c, 0x86];

/**
 * Assembles the module. `into` is at address 0. The code is written as bytes, because the text assembler would take
 * 15 ms and 8 MB for these unrolled loops.
 */
function moduleBytes(): Uint8Array {
  const binary = (operation: readonly number[]): number[] =>
    eachVector((at) => store(at, loadVector(at), loadVector(FROM_AT + at), operation));
  const bodies = {
    ones: counting(),
    not: eachVector((at) => store(at, loadVector(at), NOT)),
    and: binary(AND),
    or: binary(OR),
    xor: binary(XOR),
    andNot: binary(AND_NOT),
    once: eachVector(once),
  };
  const names = Object.keys(bodies);
  return Uint8Array.from([
    ...[0, 97, 115, 109, 1, 0, 0, 0],
    ...section(1, [FUNCTION, 1, I32, 0], [FUNCTION, 1, I32, 1, I32]),
    ...section(3, ...names.map((name) => [name === 'ones' ? 1 : 0])),
    ...section(5, [0, 1]), // one page of memory
    ...section(7, named('memory', 2, 0), ...names.map((name, i) => named(name, 0, i))),
    ...section(10, ...Object.values(bodies).map((body) => number(body.length).concat(body))),
  ]);
}

/** Returns the body of a function that runs `step` for the offset of each vector. */
function eachVector(step: (at: number) => number[]): number[] {
  return [0, ...downToZero(offsets(VECTOR_BYTES, 0, STEP_BYTES).flatMap(step)), END];
}

function once(at: number): number[] {
  const [into, from, repeated] = [at, FROM_AT + at, REPEATED_AT + at].map(loadVector);
  return [...store(REPEATED_AT + at, into, from, AND, repeated, OR), ...store(at, into, from, XOR, repeated, AND_NOT)];
}

/** The locals of `counting`. Each bit of the vector `DIGITS[d]` counts 2^d. */
const [SUM, FIRST, SECOND, ...DIGITS] = [1, 2, 3, 4, 5, 6];

/**
 * Returns the function body that counts bits. A CPU has separate units for vectors and for words, so half of each step
 * goes through carry-save adders (the Harley-Seal method), and the other half through the popcount instruction.
 */
function counting(): number[] {
  const half = STEP_BYTES / 2;
  const vectors = addCount(carriesOf(DIGITS.length, 0), DIGITS.length);
  const words = offsets(8, half, STEP_BYTES).flatMap((at) => [...load(at), POPCNT, ADD]);
  return [
    ...[2, 1, I64, DIGITS.length + 2, V128],
    ...downToZero([...get(SUM), ...vectors, ...words, ...set(SUM)]),
    ...get(SUM),
    ...DIGITS.flatMap((local, digit) => addCount(get(local), digit)),
    0xa7, // i32.wrap_i64
    END,
  ];
}

/** Adds 2^digits vectors from offset `at` on to the lowest `digits` of `DIGITS`, and leaves the vector of carries. */
function carriesOf(digits: number, at: number): number[] {
  if (digits === 0) return loadVector(at);
  const digit = DIGITS[digits - 1];
  return [
    ...carriesOf(digits - 1, at),
    ...carriesOf(digits - 1, at + VECTOR_BYTES * 2 ** (digits - 1)),
    ...set(SECOND),
    ...[...tee(FIRST), ...get(digit), ...AND], // carry = first & digit
    ...[...get(FIRST), ...get(digit), ...XOR, ...tee(FIRST), ...get(SECOND), ...AND, ...OR], // | xor & second
    ...[...get(FIRST), ...get(SECOND), ...XOR, ...set(digit)],
  ];
}

/** Adds the number of a vector's bits, times 2^digit, to the sum on the stack. */
function addCount(vector: readonly number[], digit: number): number[] {
  const lane = (index: number): number[] => [VECTOR, 0x1d, index, POPCNT]; // i64x2.extract_lane
  return [...vector, ...tee(FIRST), ...lane(0), ...get(FIRST), ...lane(1), ADD, 0x42, digit, SHIFT_LEFT, ADD];
}

function tee(local: number): number[] {
  return [0x22, local];
}

/** Rounds the parameter `end` up to a whole step, and runs `do { end -= STEP_BYTES; body } while (end != 0)`. */
function downToZero(body: readonly number[]): number[] {
  const constant = (n: number): number[] => [0x41, ...number(n)];
  const [I32_ADD, I32_SUB, I32_MUL, I32_DIV] = [0x6a, 0x6b, 0x6c, 0x6e];
  const step = constant(STEP_BYTES);
  return [
    ...[...get(0), ...constant(STEP_BYTES - 1), I32_ADD, ...step, I32_DIV, ...step, I32_MUL, ...set(0)],
    ...[0x03, 0x40, ...get(0), ...step, I32_SUB, ...set(0), ...body, ...get(0), 0x0d, 0, END],
  ];
}

/** Loads the 64-bit word at `end + at`. */
function load(at: number): number[] {
  return [...get(0), 0x29, 3, ...number(at)];
}

function loadVector(at: number): number[] {
  return [...get(0), VECTOR, 0x00, 4, ...number(at)];
}

/** Stores the vector that the instructions compute at `end + at`. */
function store(at: number, ...instructions: (readonly number[])[]): number[] {
  return get(0).concat(...instructions, [VECTOR, 0x0b, 4], number(at));
}
