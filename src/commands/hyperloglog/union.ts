/**
 * The union of several HyperLogLogs, with one byte per register, for PFCOUNT and PFMERGE.
 *
 *   memory   │ registers │ a copy of the dense encoding │ two byte orders │
 *
 * WebAssembly SIMD converts 16 registers at a time from and to the dense encoding. The module is compiled on first use.
 * Without it, the loops of registers.ts do the same.
 *
 * HOT path (benchmark: official).
 */
import { assembleModule } from '../../base/wasm-assembler.js';
import { instantiateWithMemory } from '../../base/wasm.js';
import { pack, PACKED_BYTES, raiseToPacked, REGISTER_COUNT } from './registers.js';

export interface Union {
  readonly registers: Uint8Array;
  /** The same memory, four registers at a time. */
  readonly byFours: Int32Array;
  /** Raises the registers to those of the dense encoding at `from`. */
  merge(bytes: Uint8Array, from: number): void;
  /** Writes the dense encoding at `to`. */
  pack(bytes: Uint8Array, to: number): void;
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
  return {
    registers,
    byFours: new Int32Array(registers.buffer),
    merge: (bytes, from) => raiseToPacked(registers, bytes, from),
    pack: (bytes, to) => pack(registers, bytes, to),
  };
}

const PACKED_AT = REGISTER_COUNT;
/** The last vector of the dense encoding reaches four bytes past its end. */
const SPREAD_AT = PACKED_AT + PACKED_BYTES + 16;
const GATHER_AT = SPREAD_AT + 16;

export function wasmUnion(): Union | null {
  const instance = instantiateWithMemory<{ merge(): void; pack(): void }>(assemble(), GATHER_AT + 16);
  if (instance === null) return null;
  const { program, buffer } = instance;
  // Each pair of registers gets a 16-bit lane. In the other direction, each 32-bit lane gives three bytes.
  new Uint8Array(buffer, SPREAD_AT).set([0, 1, 1, 2, 3, 4, 4, 5, 6, 7, 7, 8, 9, 10, 10, 11]);
  new Uint8Array(buffer, GATHER_AT).set([0, 1, 2, 4, 5, 6, 8, 9, 10, 12, 13, 14]);
  const packed = new Uint8Array(buffer, PACKED_AT, PACKED_BYTES);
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
  });
}
