/**
 * The union of several HyperLogLogs, with one byte per register, for PFCOUNT and PFMERGE.
 *
 *   memory   │ registers │ a copy of the dense encoding │ two byte orders │ histogram │
 *
 * WebAssembly SIMD converts 16 registers at a time from and to the dense encoding, and counts them. The module is
 * compiled on first use. Without it, the loops of registers.ts do the same.
 *
 * HOT path (benchmark: official).
 */
import { assembleModule } from '../../base/wasm-assembler.js';
import { instantiateWithMemory } from '../../base/wasm.js';
import { countUnpacked, pack, PACKED_BYTES, RANK_COUNT, raiseToPacked, REGISTER_COUNT } from './registers.js';

export interface Union {
  readonly registers: Uint8Array;
  /** The same memory, four registers at a time. */
  readonly byFours: Int32Array;
  /** Raises the registers to those of the dense encoding at `from`. */
  merge(bytes: Uint8Array, from: number): void;
  /** Writes the dense encoding at `to`. */
  pack(bytes: Uint8Array, to: number): void;
  /** Returns the number of registers of each rank. The array is valid until the next call. */
  count(): Int32Array;
}

let union: Union | null = null;

/** Returns the one union of this process, with all registers at zero. */
export function emptyUnion(): Union {
  union ??= wasmUnion() ?? jsUnion();
  union.registers.fill(0);
  return union;
}

export function jsUnion(): Union {
  const registers = new Uint8Array(REGISTER_COUNT);
  const byFours = new Int32Array(registers.buffer);
  const histogram = new Int32Array(RANK_COUNT);
  return {
    registers,
    byFours,
    merge: (bytes, from) => raiseToPacked(registers, bytes, from),
    pack: (bytes, to) => pack(registers, bytes, to),
    count() {
      countUnpacked(histogram.fill(0), byFours);
      return histogram;
    },
  };
}

const PACKED_AT = REGISTER_COUNT;
/** The last vector of the dense encoding reaches four bytes past its end. */
const SPREAD_AT = PACKED_AT + PACKED_BYTES + 16;
const GATHER_AT = SPREAD_AT + 16;
const HISTOGRAM_AT = GATHER_AT + 16;
const MEMORY_BYTES = HISTOGRAM_AT + RANK_COUNT * 4;

export function wasmUnion(): Union | null {
  const instance = instantiateWithMemory<{ merge(): void; pack(): void; count(): void }>(assemble(), MEMORY_BYTES);
  if (instance === null) return null;
  const { program, buffer } = instance;
  // Each pair of registers gets a 16-bit lane. In the other direction, each 32-bit lane gives three bytes.
  new Uint8Array(buffer, SPREAD_AT).set([0, 1, 1, 2, 3, 4, 4, 5, 6, 7, 7, 8, 9, 10, 10, 11]);
  new Uint8Array(buffer, GATHER_AT).set([0, 1, 2, 4, 5, 6, 8, 9, 10, 12, 13, 14]);
  const packed = new Uint8Array(buffer, PACKED_AT, PACKED_BYTES);
  const histogram = new Int32Array(buffer, HISTOGRAM_AT, RANK_COUNT);
  return {
    registers: new Uint8Array(buffer, 0, REGISTER_COUNT),
    byFours: new Int32Array(buffer, 0, REGISTER_COUNT / 4),
    merge(bytes, from) {
      packed.set(bytes.subarray(from, from + PACKED_BYTES));
      program.merge();
    },
    pack(bytes, to) {
      program.pack();
      bytes.set(packed, to);
    },
    count() {
      histogram.fill(0);
      program.count();
      return histogram;
    },
  };
}

/** The vectors of one iteration. V8 checks for interrupts in each, so a longer body is faster. */
const VECTORS = [0, 1, 2, 3];

/** `step` gets the addresses of 16 registers and of their 12 packed bytes. Each constant fills the lanes of a local. */
function loop(
  orderAt: number,
  constants: Record<string, number>,
  step: (wide: string, packed: string) => string,
): string {
  const names = Object.keys(constants);
  return `
    (local $register i32) (local $byte i32) (local $v v128) (local $order v128)
    ${names.map((name) => `(local ${name} v128)`).join('')}
    ${names.map((name) => `(local.set ${name} (i32x4.splat ${constants[name]}))`).join('')}
    (local.set $order (v128.load ${orderAt}))
    (loop $next
      ${VECTORS.map((i) => step(`offset=${i * 16} $register`, `offset=${PACKED_AT + i * 12} $byte`)).join('')}
      (local.set $byte (i32.add $byte ${VECTORS.length * 12}))
      (br_if $next (i32.ne (local.tee $register (i32.add $register ${VECTORS.length * 16})) ${REGISTER_COUNT})))`;
}

/** The registers of one iteration of `counting`. */
const COUNT_STEP = 512;

/**
 * Counts one rank after the other, until all registers are counted. Real data has about 20 ranks, and 20 passes of
 * vector comparisons are faster than one pass that increments a counter in memory for each register.
 */
function counting(): string {
  // A comparison gives -1 in each lane that is equal. A balanced tree lets the CPU add them in parallel.
  const matches = (at: number, n: number): string =>
    n === 16
      ? `(i8x16.eq (v128.load offset=${at} $register) $ranks)`
      : `(i8x16.add ${matches(at, n / 2)} ${matches(at + n / 2, n / 2)})`;
  const lane = (i: number): string => `(i32x4.extract_lane ${i} $sums)`;
  return `
    (local $rank i32) (local $register i32) (local $count i32) (local $total i32) (local $ranks v128) (local $sums v128)
    (loop $nextRank
      (local.set $ranks (i8x16.splat $rank))
      (local.set $sums (i32x4.splat 0))
      (local.set $register 0)
      (loop $next
        (local.set $sums (i16x8.sub $sums (i16x8.extadd_pairwise_i8x16_s ${matches(0, COUNT_STEP)})))
        (br_if $next (i32.ne (local.tee $register (i32.add $register ${COUNT_STEP})) ${REGISTER_COUNT})))
      (local.set $sums (i32x4.extadd_pairwise_i16x8_u $sums))
      (local.set $count (i32.add (i32.add ${lane(0)} ${lane(1)}) (i32.add ${lane(2)} ${lane(3)})))
      (i32.store offset=${HISTOGRAM_AT} (i32.shl $rank 2) $count)
      (local.set $rank (i32.add $rank 1))
      (br_if $nextRank (i32.ne (local.tee $total (i32.add $total $count)) ${REGISTER_COUNT})))`;
}

function assemble(): Uint8Array {
  const select = (shift: number, mask: string): string => `(v128.and (i32x4.shr_u $v ${shift}) ${mask})`;
  // The factors 16 and 1 move each pair to the upper 12 bits of its lane.
  const mergeStep = (wide: string, packed: string): string => `
    (local.set $v (i16x8.mul (i8x16.swizzle (v128.load ${packed}) $order) $factors))
    (v128.store ${wide} (i8x16.max_u (v128.load ${wide}) (v128.or ${select(4, '$even')} ${select(2, '$odd')})))`;
  // The factors 1 and 4096 join two pairs of 12 bits.
  const packStep = (wide: string, packed: string): string => `
    (local.set $v (v128.load ${wide}))
    (local.set $v (v128.or (v128.and $v $even) ${select(2, '$odd')}))
    (v128.store ${packed} (i8x16.swizzle (i32x4.dot_i16x8_s $v $factors) $order))`;
  return assembleModule({
    merge: loop(SPREAD_AT, { $factors: 0x00010010, $even: 0x003f003f, $odd: 0x3f003f00 }, mergeStep),
    pack: loop(GATHER_AT, { $factors: 0x10000001, $even: 0x003f003f, $odd: 0x0fc00fc0 }, packStep),
    count: counting(),
  });
}
