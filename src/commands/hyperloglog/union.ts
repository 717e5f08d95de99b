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
  // Each group of three bytes gets a 32-bit lane, and the reverse.
  new Uint8Array(buffer, SPREAD_AT).set([0, 1, 2, 0, 3, 4, 5, 0, 6, 7, 8, 0, 9, 10, 11, 0]);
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

/** Within a lane, register k moves between bit 6k and bit 8k: the upper pair by four bits, and each odd one by two. */
function assemble(): Uint8Array {
  const move = (shift: string, bits: number, mask: string): string =>
    `(local.set $v (v128.bitselect (i32x4.${shift} $v ${bits}) $v ${mask}))`;
  const loop = (orderAt: number, pairMask: number, oddMask: number, body: string): string => `
    (local $register i32) (local $byte i32) (local $v v128) (local $order v128)
    (local $pair v128) (local $odd v128) (local $sixBits v128)
    (local.set $order (v128.load ${orderAt}))
    (local.set $pair (i32x4.splat ${pairMask}))
    (local.set $odd (i32x4.splat ${oddMask}))
    (local.set $sixBits (i32x4.splat 0x3f3f3f3f))
    (loop $next
      ${body}
      (local.set $byte (i32.add $byte 12))
      (br_if $next (i32.ne (local.tee $register (i32.add $register 16)) ${REGISTER_COUNT})))`;
  const mergeBody = `
    (local.set $v (i8x16.swizzle (v128.load offset=${PACKED_AT} $byte) $order))
    ${move('shl', 4, '$pair')}
    ${move('shl', 2, '$odd')}
    (v128.store $register (i8x16.max_u (v128.load $register) (v128.and $v $sixBits)))`;
  const packBody = `
    (local.set $v (v128.load $register))
    ${move('shr_u', 2, '$odd')}
    ${move('shr_u', 4, '$pair')}
    (v128.store offset=${PACKED_AT} $byte (i8x16.swizzle $v $order))`;
  return assembleModule({
    merge: loop(SPREAD_AT, 0x0fff0000, 0x3f003f00, mergeBody),
    pack: loop(GATHER_AT, 0x00fff000, 0x0fc00fc0, packBody),
  });
}
