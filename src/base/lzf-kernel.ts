/**
 * LZF (see lzf.ts) in WebAssembly, which compares 8 bytes and copies 16 at a time.
 *
 *   memory   │ result │ hash table │ a copy of the input │ slack │ output │ slack │
 *
 * Copies may run past their end, and the next item overwrites the excess. The compressor's output differs from
 * liblzf's: it skips matches of three bytes, which save almost nothing, and its table fits into the first-level cache.
 *
 * HOT path (benchmark: --parts everyday). Variables: `p` is the input address, and `q` is the output address.
 */
import { copyBytes } from './bytes.js';
import { assembleModule } from './wasm-assembler.js';
import { instantiateWithMemory } from './wasm.js';

/** The limit for the input and for the output. */
export const KERNEL_MAX_BYTES = 1 << 20;

const HASH_BITS = 12;
const RESULT_AT = 0;
const TABLE_AT = 64;
const INPUT_AT = TABLE_AT + (4 << HASH_BITS);
/** Incompressible input grows by 1/32. The rest is for the excess of a copy. */
const SLACK_BYTES = KERNEL_MAX_BYTES / 16;
const OUTPUT_AT = INPUT_AT + KERNEL_MAX_BYTES + SLACK_BYTES;
const MAX_DISTANCE = 8192;
const MAX_MATCH = 264;
const MAX_BIAS = 1 << 30;

const add = (local: string, amount: string | number): string => `(local.set ${local} (i32.add ${local} ${amount}))`;
const limit = (local: string, max: string | number): string =>
  `(local.set ${local} (select ${local} ${max} (i32.lt_u ${local} ${max})))`;
const slotOf = (word: string): string => `(i32.shl (i32.shr_u (i32.mul ${word} -1640531535) ${32 - HASH_BITS}) 2)`;

/** Writes the bytes from `$pending` up to `$p` as literal runs. An empty run is written too, but `$q` stays. */
const writeLiterals = (): string => `
  (loop $runs
    (local.set $count (i32.sub $p $pending))
    ${limit('$count', 32)}
    (i32.store8 $q (i32.sub $count 1))
    (v128.store offset=1 $q (v128.load $pending))
    (v128.store offset=17 $q (v128.load offset=16 $pending))
    ${add('$q', '(i32.add $count (i32.ne $count 0))')}
    ${add('$pending', '$count')}
    (br_if $runs (i32.lt_u $pending $p)))`;

/** The table holds addresses plus `$bias`, which puts those of earlier inputs beyond MAX_DISTANCE. */
const compressSource = (): string => `
  (param $end i32) (param $bias i32)
  (local $p i32) (local $q i32) (local $pending i32) (local $word i32) (local $slot i32) (local $ref i32)
  (local $back i32) (local $count i32) (local $isLong i32) (local $difference i64)
  (local.set $pending (local.tee $p ${INPUT_AT}))
  (local.set $q ${OUTPUT_AT})
  (block $done (loop $items
    (block $found (loop $search
      (br_if $done (i32.gt_u (i32.add $p 4) $end))
      (local.set $slot ${slotOf('(local.tee $word (i32.load $p))')})
      (local.set $ref (i32.sub (i32.load offset=${TABLE_AT} $slot) $bias))
      (i32.store offset=${TABLE_AT} $slot (i32.add $p $bias))
      (if (i32.lt_u (i32.sub $p $ref) ${MAX_DISTANCE + 1}) (then (br_if $found (i32.eq (i32.load $ref) $word))))
      ${add('$p', 1)}
      (br $search)))
    ${writeLiterals()}
    (local.set $count 4)
    (loop $compare
      (local.set $difference (i64.xor (i64.load (i32.add $p $count)) (i64.load (i32.add $ref $count))))
      ${add('$count', '(i32.shr_u (i32.wrap_i64 (i64.ctz $difference)) 3)')}
      (br_if $compare (i32.and (i64.eqz $difference) (i32.lt_u $count ${MAX_MATCH}))))
    ${limit('$count', MAX_MATCH)}
    ${limit('$count', '(i32.sub $end $p)')}
    (local.set $back (i32.sub (i32.sub $p $ref) 1))
    (local.set $isLong (i32.gt_u $count 8))
    (i32.store8 $q (i32.or (i32.shr_u $back 8) (i32.shl (select 7 (i32.sub $count 2) $isLong) 5)))
    (i32.store8 offset=1 $q (i32.sub $count 9))
    (i32.store8 offset=1 (i32.add $q $isLong) $back)
    ${add('$q', '(i32.add $isLong 2)')}
    (local.set $pending (local.tee $p (i32.add $p $count)))
    (br $items)))
  (local.set $p $end)
  ${writeLiterals()}
  (i32.store ${RESULT_AT} (i32.sub $q ${OUTPUT_AT}))`;

/** An item that is cut off or too long ends in the slack, and fails the last check. */
const decompressSource = (): string => `
  (param $end i32) (param $outputEnd i32)
  (local $p i32) (local $q i32) (local $control i32) (local $isLong i32) (local $distance i32) (local $stop i32)
  (local.set $p ${INPUT_AT})
  (local.set $q ${OUTPUT_AT})
  (i32.store ${RESULT_AT} 0)
  (loop $items (if (i32.and (i32.lt_u $p $end) (i32.lt_u $q $outputEnd)) (then
    (if (i32.lt_u (local.tee $control (i32.load8_u $p)) 32) (then
      (v128.store $q (v128.load offset=1 $p))
      (v128.store offset=16 $q (v128.load offset=17 $p))
      ${add('$p', '(i32.add $control 2)')}
      ${add('$q', '(i32.add $control 1)')}
      (br $items)))
    (local.set $isLong (i32.gt_u $control 223))
    (local.set $stop (i32.add (i32.add $q 2) (i32.shr_u $control 5)))
    ${add('$stop', '(i32.mul (i32.load8_u offset=1 $p) $isLong)')}
    (local.set $distance (i32.add (i32.shl (i32.and $control 31) 8) 1))
    ${add('$distance', '(i32.load8_u offset=1 (i32.add $p $isLong))')}
    ${add('$p', '(i32.add $isLong 2)')}
    (if (i32.gt_u $distance (i32.sub $q ${OUTPUT_AT})) (then (return)))
    (loop $copy
      (v128.store $q (v128.load (i32.sub $q $distance)))
      ;; If the copy overlaps its source, only one period is right. The next copy can then take two.
      (if (i32.lt_u $distance 16) (then ${add('$q', '(i32.sub $distance 16)')} ${add('$distance', '$distance')}))
      (br_if $copy (i32.lt_u (local.tee $q (i32.add $q 16)) $stop)))
    (local.set $q $stop)
    (br $items))))
  (i32.store ${RESULT_AT} (i32.and (i32.eq $p $end) (i32.eq $q $outputEnd)))`;

interface Program {
  compress(end: number, bias: number): void;
  decompress(end: number, outputEnd: number): void;
}

export class LzfKernel {
  /** The output of `compress`, starting at offset 0. It is valid until the next call of either method. */
  readonly out: Uint8Array;
  readonly outView: DataView;
  private readonly u8: Uint8Array;
  private readonly view: DataView;
  private bias = 0;

  constructor(
    private readonly program: Program,
    private readonly buffer: ArrayBuffer,
  ) {
    this.u8 = new Uint8Array(buffer);
    this.view = new DataView(buffer);
    this.out = new Uint8Array(buffer, OUTPUT_AT);
    this.outView = new DataView(buffer, OUTPUT_AT);
  }

  /** See `LzfCompressor.compress`. */
  compress(src: Uint8Array, view: DataView, off: number, n: number, maxLength: number): number {
    if (this.bias > MAX_BIAS) {
      this.u8.fill(0, TABLE_AT, INPUT_AT);
      this.bias = 0;
    }
    copyBytes(this.u8, this.view, INPUT_AT, src, view, off, n);
    this.program.compress(INPUT_AT + n, this.bias);
    this.bias += n + MAX_DISTANCE;
    const length = this.view.getInt32(RESULT_AT, true);
    return length > maxLength ? 0 : length;
  }

  /** See `lzfDecompress`. */
  decompress(src: Uint8Array, off: number, n: number, out: Uint8Array, length: number): boolean {
    this.u8.set(new Uint8Array(src.buffer, src.byteOffset + off, n), INPUT_AT);
    this.program.decompress(INPUT_AT + n, OUTPUT_AT + length);
    if (this.u8[RESULT_AT] === 0) return false;
    out.set(new Uint8Array(this.buffer, OUTPUT_AT, length));
    return true;
  }
}

/** Returns null if WebAssembly or its vector instructions are not available. */
export function createLzfKernel(): LzfKernel | null {
  const binary = assembleModule({ compress: compressSource(), decompress: decompressSource() });
  const instance = instantiateWithMemory<Program>(binary, OUTPUT_AT + KERNEL_MAX_BYTES + SLACK_BYTES);
  return instance && new LzfKernel(instance.program, instance.buffer);
}
