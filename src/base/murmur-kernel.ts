/**
 * The loop of MurmurHash64A in WebAssembly, where a 64-bit product is one instruction instead of seven multiplications.
 *
 *   memory   │ hash │ a copy of the next part of the input │
 *
 * HOT path (benchmark: official).
 */
import { assembleModule } from './wasm-assembler.js';
import { instantiateWithMemory } from './wasm.js';

/** The kernel mixes this many bytes per iteration, because V8 checks for interrupts in each. */
export const MURMUR_STEP_BYTES = 32;
const INPUT_AT = 64;
/** A part stays in the first-level cache. */
export const MURMUR_PART_BYTES = 8192;

/** Mixes `n` bytes at `off` into `hash`. `n` is a multiple of MURMUR_STEP_BYTES. */
export type MurmurKernel = (hash: { high: number; low: number }, input: DataView, off: number, n: number) => void;

/** Returns null if WebAssembly is not available. */
export function createMurmurKernel(): MurmurKernel | null {
  const instance = instantiateWithMemory<{ mix(length: number): void }>(assemble(), INPUT_AT + MURMUR_PART_BYTES);
  if (instance === null) return null;
  const { program, buffer } = instance;
  const state = new DataView(buffer);
  const part = new Uint8Array(buffer, INPUT_AT);
  return (hash, input, off, n) => {
    state.setInt32(0, hash.low, true);
    state.setInt32(4, hash.high, true);
    for (let done = 0; done < n; done += MURMUR_PART_BYTES) {
      const length = Math.min(MURMUR_PART_BYTES, n - done);
      part.set(new Uint8Array(input.buffer, input.byteOffset + off + done, length));
      program.mix(length);
    }
    hash.low = state.getInt32(0, true);
    hash.high = state.getInt32(4, true);
  };
}

function assemble(): Uint8Array {
  const mixWord = (at: number): string => `
    (local.set $word (i64.mul (i64.load offset=${INPUT_AT + at} $p) $factor))
    (local.set $word (i64.mul (i64.xor $word (i64.shr_u $word (i64.const 47))) $factor))
    (local.set $hash (i64.mul (i64.xor $hash $word) $factor))`;
  return assembleModule({
    mix: `
      (param $length i32) (local $p i32) (local $word i64) (local $hash i64) (local $factor i64)
      (local.set $factor (i64.const ${BigInt.asIntN(64, 0xc6a4a7935bd1e995n)}))
      (local.set $hash (i64.load 0))
      (loop $next
        ${Array.from({ length: MURMUR_STEP_BYTES / 8 }, (_, i) => mixWord(i * 8)).join('')}
        (br_if $next (i32.lt_u (local.tee $p (i32.add $p ${MURMUR_STEP_BYTES})) $length)))
      (i64.store 0 $hash)`,
  });
}
