/**
 * Fast paths that lua-code.ts puts in front of C functions of the Lua binary. Each handles the common case and returns,
 * or continues with the original function. None changes a result.
 *
 * HOT path (benchmarks: jobs, bullmq, lua).
 */
import { TYPE } from '../lua.js';
import {
  NODE_BYTES,
  NODE_KEY,
  NODE_NEXT,
  STATE_TOP,
  STRING_DATA,
  STRING_HASH,
  STRING_LENGTH,
  TABLE_NODES,
  TABLE_NODES_LOG,
  BUFFER_END,
} from './lua-layout.js';
import { advance, argument, byteField, copyValue, field, plus, typeOf } from './lua-macros.js';
import { FREE_LISTS, L_ALLOC, MEMCMP, MEMCPY, REALLOC } from './lua-symbols.js';

/** Blocks up to this size are kept for reuse, in one free list per multiple of 8 bytes. */
const SMALL_BYTES = 512;
/**
 * Only blocks below this address are kept. That limits the memory in the lists, and a kept block cannot split the free
 * space that a large string needs.
 */
const KEPT_BELOW = 8 * 1024 * 1024;

const get = (name: string): string => `(local.get ${name})`;
const int = (n: number): string => `(i32.const ${n})`;
const isSmall = (size: string): string => `(i32.lt_u (i32.sub ${get(size)} ${int(1)}) ${int(SMALL_BYTES)})`;
const roundUp = (size: string): string => `(i32.and (i32.add ${get(size)} ${int(7)}) ${int(-8)})`;
const listOf = (size: string): string => `(i32.shr_u ${roundUp(size)} ${int(1)})`;

/**
 * l_alloc. The C library's allocator merges and splits blocks on every call. Lua passes the size of a block that it
 * frees, so the lists need no headers. A small size is always rounded up, so that a block fits every size of its list.
 * A resized block also comes from its list. Otherwise that list would receive more blocks than it gives out.
 */
export const allocate = (): string => `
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

/** luaV_gettable, for a field that the table has. Each use of a library reads two: its global and the function. */
export const getField = (): string => `
  (param $state i32) (param $table i32) (param $key i32) (param $result i32) (local $t i32) (local $name i32)
  (local $node i32)
  (if (i32.and (i32.eq ${typeOf('$table')} ${TYPE.TABLE}) (i32.eq ${typeOf('$key')} ${TYPE.STRING})) (then
    (local.set $t (i32.load $table))
    (local.set $name (i32.load $key))
    (local.set $node (i32.sub (i32.shl 1 ${byteField(TABLE_NODES_LOG, '$t')}) 1))
    (local.set $node (i32.mul (i32.and $node ${field(STRING_HASH, '$name')}) ${NODE_BYTES}))
    (local.set $node ${plus('$node', field(TABLE_NODES, '$t'))})
    (block $other
      (block $found ${probe().repeat(PROBES)} (br $other))
      (br_if $other (i32.eqz ${typeOf('$node')}))
      ${copyValue('$result', '$node')}
      (return))))`;

/** The nodes of a collision chain that `getField` looks at. A loop would need a counter (lua-loops.ts). */
const PROBES = 3;

const probe = (): string => `
  (if (i32.eq ${field(NODE_KEY, '$node')} $name) (then
    (br_if $found (i32.eq ${typeOf(plus('$node', NODE_KEY))} ${TYPE.STRING}))))
  (br_if $other (i32.eqz (local.tee $node ${field(NODE_NEXT, '$node')})))`;

/** Runs `body` if the stack index `$i` is positive and its `$value` has the given type. */
const ifArgumentIs = (type: number | string, body: string): string => `
  (if (i32.lt_s 0 $i) (then
    (if (i32.lt_u (local.tee $value ${argument('$i')}) ${field(STATE_TOP, '$state')}) (then
      (if (i32.eq ${typeOf('$value')} ${type}) (then ${body}))))))`;

/** luaL_checknumber, luaL_checkinteger and luaL_checktype, for an argument that needs no conversion. */
export const checkNumber = (): string => `
  (param $state i32) (param $i i32) (local $value i32)
  ${ifArgumentIs(TYPE.NUMBER, '(return (f64.load $value))')}`;

export const checkInteger = (): string => `
  (param $state i32) (param $i i32) (local $value i32)
  ${ifArgumentIs(
    TYPE.NUMBER,
    `(if (f64.lt (f64.abs (f64.load $value)) (f64.const ${2 ** 31})) (then
       (return (i32.wrap_i64 (i64.trunc_f64_s (f64.load $value))))))`,
  )}`;

export const checkType = (): string => `
  (param $state i32) (param $i i32) (param $type i32) (local $value i32)
  ${ifArgumentIs('$type', '(return)')}`;

/** luaL_addlstring, for a text that fits in the buffer. Lua copies byte by byte. */
export const addToBuffer = (): string => `
  (param $buffer i32) (param $text i32) (param $length i32) (local $at i32)
  (if (i32.le_u $length (i32.sub ${plus('$buffer', BUFFER_END)} (local.tee $at (i32.load $buffer)))) (then
    (i32.store $buffer ${plus(`(call ${MEMCPY} $at $text $length)`, '$length')})
    (return)))`;

const WORD_BYTES = 8;
/** From this length on, V8's call of the system's memmove is faster than a loop. */
const LONG_BYTES = 64;

/** memcpy. The C library copies unaligned data byte by byte, and calls JavaScript for long data. */
export const copyMemory = (): string => `
  (param $to i32) (param $from i32) (param $length i32) (local $at i32)
  (if (i32.ge_u $length ${LONG_BYTES}) (then (memory.copy $to $from $length) (return $to)))
  (if (i32.ge_u $length ${WORD_BYTES}) (then
    (local.set $length (i32.sub $length ${WORD_BYTES}))
    (loop $word
      (i64.store (i32.add $to $at) (i64.load (i32.add $from $at)))
      (br_if $word (i32.lt_u (local.tee $at ${plus('$at', WORD_BYTES)}) $length)))
    (i64.store (i32.add $to $length) (i64.load (i32.add $from $length)))
    (return $to)))`;

/** memcmp, which first skips the words that are equal. The C library compares unaligned data byte by byte. */
export const compareMemory = (): string => `
  (param $a i32) (param $b i32) (param $length i32)
  (loop $word (if (i32.ge_u $length ${WORD_BYTES}) (then
    (if (i64.eq (i64.load $a) (i64.load $b)) (then
      ${advance('$a', WORD_BYTES)} ${advance('$b', WORD_BYTES)} ${advance('$length', -WORD_BYTES)}
      (br $word))))))`;

/** luaV_lessthan, for two strings. Lua calls strcoll and strlen, which in the C locale gives the order of the bytes. */
export const compareStrings = (): string => `
  (param $state i32) (param $a i32) (param $b i32) (local $aLength i32) (local $bLength i32) (local $order i32)
  (if (i32.and (i32.eq ${typeOf('$a')} ${TYPE.STRING}) (i32.eq ${typeOf('$b')} ${TYPE.STRING})) (then
    (local.set $aLength ${field(STRING_LENGTH, '(local.tee $a (i32.load $a))')})
    (local.set $bLength ${field(STRING_LENGTH, '(local.tee $b (i32.load $b))')})
    (local.set $order (call ${MEMCMP} ${plus('$a', STRING_DATA)} ${plus('$b', STRING_DATA)}
      (select $aLength $bLength (i32.lt_u $aLength $bLength))))
    (return (select (i32.lt_s $order 0) (i32.lt_u $aLength $bLength) $order))))`;

const EACH_BYTE = 0x0101_0101_0101_0101n;

/** memchr, for a plain string.find. Subtracting 1 from each byte sets the high bit of the first byte that was zero. */
export const findByte = (): string => `
  (param $at i32) (param $byte i32) (param $length i32) (local $wanted i64) (local $word i64)
  (local.set $wanted (i64.mul (i64.extend_i32_u (i32.and $byte 255)) (i64.const ${EACH_BYTE})))
  (loop $next (if (i32.ge_u $length ${WORD_BYTES}) (then
    (local.set $word (i64.xor (i64.load $at) $wanted))
    (local.set $word (i64.and (i64.sub $word (i64.const ${EACH_BYTE})) (i64.xor $word (i64.const -1))))
    (if (i64.eqz (local.tee $word (i64.and $word (i64.const ${BigInt.asIntN(64, EACH_BYTE << 7n)})))) (then
      ${advance('$at', WORD_BYTES)} ${advance('$length', -WORD_BYTES)}
      (br $next)))
    (return ${plus('$at', '(i32.shr_u (i32.wrap_i64 (i64.ctz $word)) 3)')}))))`;
