/**
 * The hash of redis.sha1hex, as a function that lua-code.ts adds to the Lua binary. base/sha1.ts explains the
 * algorithm, but takes three times as long as Redis.
 *
 * HOT path (benchmark: lua).
 */
import { type AddedSource, advance, char, digitChar, plus, swapBytes, whileTrue } from './lua-macros.js';
import { LUA_PUSHLSTRING, MEMCPY, SCRATCH, TAKES_3 } from './lua-symbols.js';

const BLOCK = 64;
const LENGTH_BYTES = 8;
const START = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0];
const CONSTANTS = [0x5a827999, 0x6ed9eba1, 0x8f1bbcdc, 0xca62c1d6];
const ROUNDS = 80;
/** A round needs only the last 16 words of the schedule. */
const WORDS = 16;
const WORD_DIGITS = 8;

const times = (count: number, text: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => text(i)).join(' ');
const xor = (...operands: string[]): string => operands.reduce((a, b) => `(i32.xor ${a} ${b})`);
const word = (i: number): string => `$w${i % WORDS}`;

/** The five variables change roles from round to round, instead of moving their values. */
function round(i: number): string {
  const [a, b, c, d, e] = START.map((_, k) => `$v${(k + ROUNDS - i) % START.length}`);
  const group = Math.floor(i / 20);
  const choice = xor(d, `(i32.and ${b} ${xor(c, d)})`);
  const majority = `(i32.or (i32.and ${b} ${c}) (i32.and ${d} (i32.or ${b} ${c})))`;
  const mixed = [choice, xor(b, c, d), majority, xor(b, c, d)][group];
  const next =
    i < WORDS
      ? swapBytes(`(i32.load offset=${4 * i} $at)`)
      : `(i32.rotl ${xor(word(i - 3), word(i - 8), word(i - 14), word(i))} 1)`;
  const sum = [e, `(local.tee ${word(i)} ${next})`, `${CONSTANTS[group] | 0}`, mixed, `(i32.rotl ${a} 5)`];
  return `(local.set ${e} ${sum.reduce((x, y) => plus(x, y))}) (local.set ${b} (i32.rotl ${b} 30))`;
}

/** Copies the last partial block to `$tail`, below the C stack pointer, and pads it up to `$tailEnd`. */
const putTail = (): string => `
  (local.set $tail (i32.sub (global.get 0) ${2 * BLOCK}))
  ${times((2 * BLOCK) / 8, (i) => `(i64.store offset=${8 * i} $tail (i64.const 0))`)}
  (local.set $end (i32.sub ${plus('$at', '$length')} (local.tee $i (i32.and $length ${BLOCK - 1}))))
  (i32.store8 ${plus(`(call ${MEMCPY} $tail $end $i)`, '$i')} 0x80)
  (local.set $tailEnd ${plus('$tail', `(select ${BLOCK} ${2 * BLOCK} (i32.lt_u $i ${BLOCK - LENGTH_BYTES}))`)})
  (i32.store ${plus('$tailEnd', -8)} ${swapBytes('(i32.shr_u $length 29)')})
  (i32.store ${plus('$tailEnd', -4)} ${swapBytes('(i32.shl $length 3)')})`;

const writeHex = (k: number): string => `
  (local.set $i ${WORD_DIGITS})
  ${whileTrue(
    '$i',
    `${advance('$i', -1)}
     (local.set $v0 (i32.and $h${k} 15))
     (i32.store8 offset=${SCRATCH + k * WORD_DIGITS} $i ${digitChar('$v0', char('a'))})
     (local.set $h${k} (i32.shr_u $h${k} 4))`,
  )}`;

/** Pushes the digest of the `$length` bytes at `$at`, in hexadecimal. */
const pushSha1 = (): string => `
  (param $state i32) (param $at i32) (param $length i32) (local $end i32) (local $tail i32) (local $tailEnd i32)
  (local $i i32)
  ${times(START.length, (k) => `(local $h${k} i32) (local $v${k} i32)`)}
  ${times(WORDS, (i) => `(local ${word(i)} i32)`)}
  ${times(START.length, (k) => `(local.set $h${k} ${START[k] | 0})`)}
  ${putTail()}
  (loop $block
    (if (i32.eq $at $end) (then (local.set $at $tail) (local.set $end -1)))
    ${times(START.length, (k) => `(local.set $v${k} $h${k})`)}
    ${times(ROUNDS, round)}
    ${times(START.length, (k) => `(local.set $h${k} ${plus(`$h${k}`, `$v${k}`)})`)}
    (br_if $block (i32.ne (local.tee $at ${plus('$at', BLOCK)}) $tailEnd)))
  ${times(START.length, writeHex)}
  (call ${LUA_PUSHLSTRING} $state ${SCRATCH} ${START.length * WORD_DIGITS})
  (return 1)`;

export const PUSH_SHA1: AddedSource = { name: 'push_sha1', type: TAKES_3, source: pushSha1 };
