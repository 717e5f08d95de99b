/**
 * Stock Lua's WebAssembly, with the one number in it that Redis has changed, and with its loops counted.
 *
 * Lua looks at no more than 32 characters of a long string for its hash; Redis looks at all of them, so that nobody can
 * make many keys alike. The order of a table hangs on it, and so does that of each JSON object. The step from one
 * character to the next is (length >> 5) + 1 in C; here 5 becomes 31, and the step is always 1.
 */

import { countLoops } from './lua-loops.js';

/** local.get length · i32.const 5 · i32.shr_u · local.tee step · i32.gt_u · if: found once, in luaS_newlstr. */
const HASH_STEP = Buffer.from('2002200241057622054b0440', 'hex');
const SHIFT_AT = 5;
const NO_STEP = 31;

/** The program for our scripts. */
export function asInRedis(original: Buffer): Buffer {
  const code = Buffer.from(original);
  const at = code.indexOf(HASH_STEP);
  if (at < 0 || code.indexOf(HASH_STEP, at + 1) >= 0) throw new Error('this is another Lua than the one we know');
  code[at + SHIFT_AT] = NO_STEP;
  return countLoops(code);
}
