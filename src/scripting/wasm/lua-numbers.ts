/**
 * Patches for the conversions between numbers and text. Every caller gains: tonumber, arithmetic on strings and the
 * parser; tostring, concatenation, string.format and cjson.encode.
 *
 * The C library reads and writes doubles with emulated `long double` arithmetic. The fast paths take the numbers for
 * which one operation on doubles is exact enough, and leave the others to it. Its `long` has only 32 bits.
 *
 * HOT path (benchmark: lua).
 */
import { advance, char, digitChar, plus, whileTrue } from './lua-macros.js';
import { LUAO_STR2D, MEMCPY, NUMBER_FORMAT, READ_DECIMAL, SCRATCH, STRLEN } from './lua-symbols.js';

const LOWER_CASE = 32;
/** Any integer with this many digits fits in 63 bits. */
const MAX_DIGITS = 18;

const real = (n: number): string => `(f64.const ${n})`;
const long = (n: number | bigint): string => `(i64.const ${n})`;
const byteAt = (n: number): string => `(i32.load8_u offset=${n} $at)`;
const isChar = (n: number, text: string): string => `(i32.eq ${byteAt(n)} ${char(text)})`;
const isLetter = (n: number, letter: string): string => `(i32.eq (i32.or ${byteAt(n)} ${LOWER_CASE}) ${char(letter)})`;
/** Whether the byte at `$at` + `n` is a decimal digit. Sets `$digit` to its value. */
const isDigit = (n: number): string => `(i32.lt_u (local.tee $digit (i32.sub ${byteAt(n)} ${char('0')})) 10)`;
const tenfold = (name: string): string => `(local.set ${name} (f64.mul ${name} ${real(10)}))`;
const appendDigit = (base: string): string => `(local.set $n (i64.add (i64.mul $n ${base}) (i64.extend_i32_u $digit)))`;
/** Moves `$at` past C's white space: a space, or a character from tab to carriage return. */
const skipSpace = (): string =>
  whileTrue(`(i32.or ${isChar(0, ' ')} (i32.lt_u (i32.sub ${byteAt(0)} 9) 5))`, advance('$at', 1));

// ── reading ─────────────────────────────────────────────────────────────────

/**
 * luaO_str2d. Digits that form an exact double are divided by an exact power of ten, so the quotient is correctly
 * rounded. Longer numbers and exponents go to the parser that commands use.
 */
export const readNumber = (): string => `
  (param $text i32) (param $result i32) (local $at i32) (local $digit i32) (local $count i32) (local $isNegative i32)
  (local $first i32) (local $n i64) (local $scale f64) (local $x f64)
  (local.set $at $text)
  ${skipSpace()}
  (if (local.tee $isNegative ${isChar(0, '-')}) (then ${advance('$at', 1)}))
  (local.set $first $at)
  (if (i32.gt_u ${byteAt(0)} ${char('9')}) (then
    (if (i32.eqz (i32.or ${isLetter(0, 'i')} ${isLetter(0, 'n')})) (then (return 0)))))
  ;; $scale is 0 until the dot.
  (loop $next
    (if ${isDigit(0)} (then
      ${appendDigit(long(10))} ${tenfold('$scale')} ${advance('$count', 1)} ${advance('$at', 1)}
      (br $next)))
    (if (i32.and ${isChar(0, '.')} (f64.eq $scale ${real(0)})) (then
      (local.set $scale ${real(1)}) ${advance('$at', 1)}
      (br $next))))
  (block $other
    (br_if $other (i32.or ${byteAt(0)} (i32.ge_u (i32.sub $count 1) ${MAX_DIGITS})))
    (local.set $x (f64.convert_i64_s $n))
    (if (f64.gt $scale ${real(1)}) (then
      (br_if $other (i64.gt_u $n ${long(2 ** 53)}))
      (local.set $x (f64.div $x $scale))))
    (f64.store $result (select (f64.neg $x) $x $isNegative))
    (return 1))
  (if (call ${READ_DECIMAL} $text (call ${STRLEN} $text) $result) (then (return 1)))
  ;; The C library drops the sign of "-nan" and of a hexadecimal number that underflows, so it gets the text after the
  ;; sign. White space and a second sign, which it would accept there, are below the dot in ASCII.
  (if $isNegative (then
    (if (i32.lt_u (i32.load8_u $first) ${char('.')}) (then (return 0)))
    (if (i32.eqz (call ${LUAO_STR2D} $first $result)) (then (return 0)))
    (f64.store $result (f64.neg (f64.load $result)))
    (return 1)))`;

/**
 * Replaces strtoul, for tonumber with a base from 2 to 36. The 64-bit result is left at `SCRATCH`. As in glibc, an
 * overflow gives ULONG_MAX, a negative number wraps around, and "0x" alone is no number.
 */
export const readUnsigned = (): string => `
  (param $text i32) (param $end i32) (param $base i32) (local $at i32) (local $first i32) (local $digit i32)
  (local $isNegative i32) (local $overflows i32) (local $n i64) (local $radix i64) (local $limit i64)
  (local.set $at $text)
  ${skipSpace()}
  (if (i32.or (local.tee $isNegative ${isChar(0, '-')}) ${isChar(0, '+')}) (then ${advance('$at', 1)}))
  (if (i32.and (i32.eq $base 16) ${isChar(0, '0')}) (then (if ${isLetter(1, 'x')} (then ${advance('$at', 2)}))))
  (local.set $first $at)
  (local.set $limit (i64.div_u ${long(-1)} (local.tee $radix (i64.extend_i32_u $base))))
  (block $done (loop $next
    (if (i32.eqz ${isDigit(0)}) (then
      (br_if $done (i32.ge_u (local.tee $digit (i32.sub (i32.or ${byteAt(0)} ${LOWER_CASE}) ${char('a')})) 26))
      ${advance('$digit', 10)}))
    (br_if $done (i32.ge_u $digit $base))
    (if (i64.gt_u $n $limit) (then (local.set $overflows 1)))
    ${appendDigit('$radix')}
    (if (i64.gt_u (i64.extend_i32_u $digit) $n) (then (local.set $overflows 1)))
    ${advance('$at', 1)}
    (br $next)))
  (i32.store $end (select $text $at (i32.eq $at $first)))
  (i64.store ${SCRATCH} (select ${long(-1)} (select (i64.sub ${long(0)} $n) $n $isNegative) $overflows))
  (return 0)`;

/** Replaces tonumber's conversion of strtoul's 32-bit result. */
export const takeUnsigned = (): string => `(f64.convert_i64_u (i64.load ${SCRATCH}))`;

// ── writing ─────────────────────────────────────────────────────────────────

const WRITE_HEADER = `
  (param $text i32) (param $format i32) (param $arguments i32) (local $at i32) (local $digit i32) (local $count i32)
  (local $places i32) (local $n i64) (local $rest i64)`;

const writeByte = (byte: number | string): string => `(i32.store8 $text ${byte}) ${advance('$text', 1)}`;

/** Writes `$n` with at least `$count` digits and returns. A dot precedes the last `$places` digits, if any. */
const writeDigits = (base: number): string => `
  (local.set $at $text)
  (local.set $rest $n)
  (loop $measure
    ${advance('$at', 1)}
    (br_if $measure (i64.ne (local.tee $rest (i64.div_u $rest ${long(base)})) ${long(0)})))
  (if (i32.lt_u $at ${plus('$text', '$count')}) (then (local.set $at ${plus('$text', '$count')})))
  (i32.store8 (local.tee $at ${plus('$at', '(i32.ne $places 0)')}) 0)
  (loop $write
    (local.set $rest (i64.div_u $n ${long(base)}))
    (local.set $digit (i32.wrap_i64 (i64.sub $n (i64.mul $rest ${long(base)}))))
    (local.set $n $rest)
    (i32.store8 (local.tee $at ${plus('$at', -1)})
      ${base > 10 ? digitChar('$digit', char('a')) : plus('$digit', char('0'))})
    (if (i32.eqz (local.tee $places ${plus('$places', -1)})) (then
      (i32.store8 (local.tee $at ${plus('$at', -1)}) ${char('.')})))
    (br_if $write (i32.ne $at $text)))
  (return)`;

/**
 * sprintf, for Lua's "%.14g" where it has no exponent, and for "%f" and "%.0f" to "%.9f".
 *
 * The number is multiplied by an exact power of ten, and the product is rounded to an integer. Below 2^52, each half
 * between two integers is a double, so the product's own rounding cannot cross one. It can only land on one, and the C
 * library decides that case.
 */
export const writeDouble = (): string => `${WRITE_HEADER}
  (local $x f64) (local $scale f64) (local $rounded f64)
  (local.set $x (f64.abs (f64.load $arguments)))
  (local.set $scale ${real(1)})
  (local.set $at $format)
  (block $other
    (block $scaled
      (if (i32.eq $format ${NUMBER_FORMAT}) (then
        (br_if $other (i32.eqz (f64.lt $x ${real(1e14 - 1)})))
        (br_if $scaled (f64.eq $x (f64.nearest $x)))
        (br_if $other (f64.lt $x ${real(1e-4)}))
        ${whileTrue(`(f64.lt (f64.mul $x $scale) ${real(1e13)})`, `${tenfold('$scale')} ${advance('$places', 1)}`)}
        (br $scaled)))
      (local.set $digit 6)
      (if ${isChar(1, '.')} (then (br_if $other (i32.eqz ${isDigit(2)})) ${advance('$at', 2)}))
      (br_if $other (i32.eqz ${isChar(1, 'f')}))
      ${whileTrue('(i32.ne $places $digit)', `${tenfold('$scale')} ${advance('$places', 1)}`)})
    (br_if $other (i32.eqz (f64.lt (local.tee $x (f64.mul $x $scale)) ${real(2 ** 52)})))
    (br_if $other (f64.eq (f64.abs (f64.sub $x (local.tee $rounded (f64.nearest $x)))) ${real(0.5)}))
    (local.set $n (i64.trunc_f64_s $rounded))
    (if (i32.eq $format ${NUMBER_FORMAT}) (then
      ${whileTrue(
        `(i32.and (i32.ne $places 0) (i64.eq $n (i64.mul (local.tee $rest (i64.div_u $n ${long(10)})) ${long(10)})))`,
        `(local.set $n $rest) ${advance('$places', -1)}`,
      )}))
    (if (i64.lt_s (i64.load $arguments) ${long(0)}) (then ${writeByte(char('-'))}))
    (local.set $count ${plus('$places', 1)})
    ${writeDigits(10)})`;

/** The variant of sprintf without doubles, for "%s", and for "%jd" and "%jx" with an optional width such as "08". */
export const writeOther = (): string => `${WRITE_HEADER}
  (local.set $at $format)
  (if ${isChar(1, 's')} (then
    (local.set $at (i32.load $arguments))
    (drop (call ${MEMCPY} $text $at ${plus(`(call ${STRLEN} $at)`, 1)}))
    (return)))
  (if ${isChar(1, '0')} (then
    ${whileTrue(isDigit(1), `(local.set $count ${plus('(i32.mul $count 10)', '$digit')}) ${advance('$at', 1)}`)}))
  (if ${isChar(1, 'j')} (then
    (local.set $n (i64.load $arguments))
    (if ${isChar(2, 'x')} (then ${writeDigits(16)}))
    (if ${isChar(2, 'd')} (then
      (if (i64.lt_s $n ${long(0)}) (then
        ${writeByte(char('-'))}
        (local.set $n (i64.sub ${long(0)} $n))
        (local.set $count (i32.sub $count (i32.ne $count 0)))))
      ${writeDigits(10)}))))`;

/** C's cast of `$x` to `long` on x86-64, which gives LONG_MIN for a number out of range. */
const signed = (): string =>
  `(select (i64.trunc_sat_f64_s $x) ${long(-(2n ** 63n))} (f64.lt (f64.abs $x) ${real(2 ** 63)}))`;

/**
 * Code for string.format that stores the number `$x` as sprintf's argument, with 64 bits. The argument of %d and %i is
 * at offset 32 of the C stack frame, and that of the unsigned formats at 48.
 */
export const storeSigned = (): string => `(i64.store offset=32 $frame ${signed()})`;
export const storeUnsigned = (): string => `
  (i64.store offset=48 $frame (select ${signed()}
    (select (i64.trunc_sat_f64_u $x) ${long(0)} (f64.lt $x ${real(2 ** 64)}))
    (i32.eqz (f64.ge $x ${real(2 ** 63)}))))`;
