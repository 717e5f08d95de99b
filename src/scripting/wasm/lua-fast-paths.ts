/**
 * Fast paths that lua-code.ts puts in front of C functions of the Lua binary. Each handles the common case and returns,
 * or continues with the original function. None changes a result.
 *
 * HOT path (benchmarks: jobs, bullmq).
 */

/** Function indexes in the pinned binary. */
export const L_ALLOC = 132;
const MEMCPY = 460;
const REALLOC = 540;

/** Blocks up to this size are kept for reuse, in one free list per multiple of 8 bytes. */
const SMALL_BYTES = 512;
/** The address of the lists' heads. Like the loop counters, they are below the memory that the C code uses. */
const FREE_LISTS = 640;
/**
 * Only blocks below this address are kept. That limits the memory in the lists, and a kept block cannot split the free
 * space that a large string needs.
 */
const KEPT_BELOW = 8 * 1024 * 1024;

const get = (name: string): string => `(local.get ${name})`;
const int = (n: number): string => `(i32.const ${n})`;
const increase = (name: string, n: number): string => `(local.set ${name} (i32.add ${get(name)} ${int(n)}))`;
const isSmall = (size: string): string => `(i32.lt_u (i32.sub ${get(size)} ${int(1)}) ${int(SMALL_BYTES)})`;
const roundUp = (size: string): string => `(i32.and (i32.add ${get(size)} ${int(7)}) ${int(-8)})`;
const listOf = (size: string): string => `(i32.shr_u ${roundUp(size)} ${int(1)})`;

/**
 * l_alloc. The C library's allocator merges and splits blocks on every call. Lua passes the size of a block that it
 * frees, so the lists need no headers. A small size is always rounded up, so that a block fits every size of its list.
 * A resized block also comes from its list. Otherwise that list would receive more blocks than it gives out.
 */
export const ALLOCATE = `
  (param $unused i32) (param $block i32) (param $oldSize i32) (param $size i32) (local $list i32) (local $new i32)
  (if ${isSmall('$size')} (then
    (local.set $list ${listOf('$size')})
    (if (i32.eqz (local.tee $new (i32.load offset=${FREE_LISTS} ${get('$list')}))) (then
      (return (call ${REALLOC} ${get('$block')} ${roundUp('$size')}))))
    (i32.store offset=${FREE_LISTS} ${get('$list')} (i32.load ${get('$new')}))
    (if ${get('$block')} (then
      (drop (call ${MEMCPY} ${get('$new')} ${get('$block')}
        (select ${get('$size')} ${get('$oldSize')} (i32.lt_u ${get('$size')} ${get('$oldSize')}))))
      (drop (call ${L_ALLOC} ${int(0)} ${get('$block')} ${get('$oldSize')} ${int(0)}))))
    (return ${get('$new')})))
  (if (i32.eqz ${get('$size')}) (then
    (if (i32.eqz ${get('$block')}) (then (return ${int(0)})))
    (if (i32.and ${isSmall('$oldSize')} (i32.lt_u ${get('$block')} ${int(KEPT_BELOW)})) (then
      (local.set $list ${listOf('$oldSize')})
      (i32.store ${get('$block')} (i32.load offset=${FREE_LISTS} ${get('$list')}))
      (i32.store offset=${FREE_LISTS} ${get('$list')} ${get('$block')})
      (return ${int(0)})))))`;

/** The address of "%.14g", Lua's number format. */
export const NUMBER_FORMAT = 3715;
/** The bits of 1e14, from which "%.14g" writes an exponent. The bits of negative numbers and NaN are higher. */
const EXPONENT_FROM = new BigUint64Array(Float64Array.of(1e14).buffer)[0];

/** sprintf, for a natural number in Lua's format. The C library formats it with emulated `long double` arithmetic. */
export const FORMAT_INTEGER = `
  (param $text i32) (param $format i32) (param $arguments i32) (local $n i64) (local $rest i64)
  (block $other
    (br_if $other (i32.ne ${get('$format')} ${int(NUMBER_FORMAT)}))
    (br_if $other (i64.ge_u (i64.load ${get('$arguments')}) (i64.const ${EXPONENT_FROM})))
    (local.set $n (local.tee $rest (i64.trunc_f64_s (f64.load ${get('$arguments')}))))
    (br_if $other (f64.ne (f64.convert_i64_s ${get('$n')}) (f64.load ${get('$arguments')})))
    (loop $count
      ${increase('$text', 1)}
      (br_if $count (i32.eqz (i64.eqz (local.tee $rest (i64.div_u ${get('$rest')} (i64.const 10)))))))
    (i32.store8 ${get('$text')} ${int(0)})
    (loop $write
      ${increase('$text', -1)}
      (i32.store8 ${get('$text')} (i32.add (i32.wrap_i64 (i64.rem_u ${get('$n')} (i64.const 10))) ${int(48)}))
      (br_if $write (i32.eqz (i64.eqz (local.tee $n (i64.div_u ${get('$n')} (i64.const 10)))))))
    (return))`;
