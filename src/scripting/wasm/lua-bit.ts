/**
 * The `bit` library (Lua BitOp), as functions that lua-code.ts adds to the Lua binary. The operations work on 32-bit
 * integers, and their results are signed.
 *
 *   bit.band(0xff, 15)  15     bit.bnot(0)  -1     bit.lshift(1, 33)  2     bit.tohex(255, -4)  "00FF"
 *
 * HOT path (benchmark: lua).
 */
import { type AddedSource, advance, char, digitChar, stackSize, swapBytes, whileTrue } from './lua-macros.js';
import { LUA_PUSHLSTRING, LUA_PUSHNUMBER, LUAL_CHECKNUMBER, SCRATCH, TAKES_1 } from './lua-symbols.js';

/** Adding this to a double rounds the double to an integer, and leaves the result in the mantissa's low 32 bits. */
const ROUNDING_BIAS = 2 ** 52 + 2 ** 51;
const MAX_DIGITS = 8;

const bitsOf = (i: number | string): string =>
  `(i32.wrap_i64 (i64.reinterpret_f64 (f64.add (call ${LUAL_CHECKNUMBER} $state ${i}) (f64.const ${ROUNDING_BIAS}))))`;

const start = (): string => `
  (param $state i32) (local $bits i32) (local $i i32) (local $count i32) (local $digit i32) (local $letterA i32)
  (local.set $bits ${bitsOf(1)})`;

const give = (bits: string): string => `(call ${LUA_PUSHNUMBER} $state (f64.convert_i32_s ${bits})) (return 1)`;

const ofOne = (result: string) => (): string => `${start()} ${give(result)}`;

/** Like BitOp, WebAssembly uses only the low five bits of a shift count. */
const shift = (instruction: string) => (): string => `${start()} ${give(`(${instruction} $bits ${bitsOf(2)})`)}`;

/** The arguments after the first are read from right to left, so that an error names the same one as in BitOp. */
const fold = (instruction: string) => (): string =>
  `${start()}
  (local.set $i ${stackSize()})
  ${whileTrue('(i32.gt_u $i 1)', `(local.set $bits (${instruction} $bits ${bitsOf('$i')})) ${advance('$i', -1)}`)}
  ${give('$bits')}`;

/** Returns the lowest `$count` hexadecimal digits, in upper case if the count is negative. */
const toHex = (): string => `${start()}
  (local.set $count ${MAX_DIGITS})
  (local.set $letterA ${char('a')})
  (if (i32.gt_u ${stackSize()} 1) (then (local.set $count ${bitsOf(2)})))
  (if (i32.lt_s $count 0) (then (local.set $count (i32.sub 0 $count)) (local.set $letterA ${char('A')})))
  (local.set $i (local.tee $count (select $count ${MAX_DIGITS} (i32.lt_u $count ${MAX_DIGITS}))))
  ${whileTrue(
    '$i',
    `${advance('$i', -1)}
     (local.set $digit (i32.and $bits 15))
     (i32.store8 offset=${SCRATCH} $i ${digitChar('$digit', '$letterA')})
     (local.set $bits (i32.shr_u $bits 4))`,
  )}
  (call ${LUA_PUSHLSTRING} $state ${SCRATCH} $count)
  (return 1)`;

/** The functions are exported under the names that they have in the library. */
export const BIT_FUNCTIONS: readonly AddedSource[] = Object.entries({
  tobit: ofOne('$bits'),
  bnot: ofOne('(i32.xor $bits -1)'),
  band: fold('i32.and'),
  bor: fold('i32.or'),
  bxor: fold('i32.xor'),
  lshift: shift('i32.shl'),
  rshift: shift('i32.shr_u'),
  arshift: shift('i32.shr_s'),
  rol: shift('i32.rotl'),
  ror: shift('i32.rotr'),
  bswap: ofOne(swapBytes('$bits')),
  tohex: toHex,
}).map(([name, source]) => ({ name, type: TAKES_1, source }));
