/**
 * Stock Lua's WebAssembly, changed where that of Redis behaves otherwise, and with its loops counted.
 *
 * Lua looks at no more than 32 characters of a long string for its hash; Redis looks at all of them, so that nobody can
 * make many keys alike. The order of a table hangs on it, and so does that of each JSON object.
 *
 * An integer argument has 64 bits there and 32 here, where a bigger one would become the lowest: `s:sub(1, 2^32)` would
 * be empty. It becomes the nearest that fits.
 */

import { countLoops } from './lua-loops.js';

/** Instructions that are found once, and as many bytes that take their place. */
const CHANGES = [
  // luaS_newlstr: the step from one character to the next is (length >> 5) + 1; 5 becomes 31
  ['2002200241057622054b0440', '20022002411f7622054b0440'],
  // lua_tointeger: |n| < 2^31 ? trunc(n) : lowest; becomes |n| < 2^63 ? trunc_sat(n) : lowest
  ['e0416304402003aa0c010b4180808080780b20024110', 'e04363047f2003fc02054180808080780b0b20024110'],
] as const;

/** The program for our scripts. */
export function asInRedis(original: Buffer): Buffer {
  const code = Buffer.from(original);
  for (const [before, after] of CHANGES) {
    const old = Buffer.from(before, 'hex');
    const at = code.indexOf(old);
    if (at < 0 || code.indexOf(old, at + 1) >= 0) throw new Error('this is another Lua than the one we know');
    code.set(Buffer.from(after, 'hex'), at);
  }
  return countLoops(code);
}
