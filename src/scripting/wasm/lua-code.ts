/**
 * Stock Lua's WebAssembly, changed where that of Redis behaves otherwise, and with its loops counted.
 *
 * Lua looks at no more than 32 characters of a long string for its hash; Redis looks at all of them, so that nobody can
 * make many keys alike. The order of a table hangs on it, and so does that of each JSON object.
 *
 * An integer argument has 64 bits there and 32 here. Most functions keep the lower 32 of it, there and so here. Places
 * in a string keep all, as in `s:sub(1, 2^32)`: here they become the nearest that fits. From 2^63 on a number is the
 * lowest integer, as x86-64 has it.
 *
 * A function is named by its number in the program, of which test/scripting/lua-source.test.ts has the digest.
 */

import { exchanged, mapBodies, mapInstructions, OP } from './instructions.js';
import { countLoops } from './lua-loops.js';

const IMPORTED_FUNCTIONS = 27;

const bytesOf = (hex: string): Buffer => Buffer.from(hex, 'hex');

/** A number becomes the nearest of 64 bits; + 1, so that the highest is the lowest; − 1.0; the nearest of 32 bits. */
const AS_PLACE = 'fc0642017cb944000000000000f03fa1fc02';

/** Calls of luaL_checkinteger and luaL_optinteger, and those of luaL_checknumber and luaL_optnumber in their stead. */
const PLACE_CALLS = new Map([
  ['106f', bytesOf(`106d${AS_PLACE}`)],
  ['1070', bytesOf(`b7106e${AS_PLACE}`)],
]);

const withPlaces = (body: Buffer): Buffer =>
  mapInstructions(body, OP.CALL, (call) => PLACE_CALLS.get(call.toString('hex')) ?? call);

const CHANGES: ReadonlyMap<number, (body: Buffer) => Buffer> = new Map([
  // lua_tointeger: |n| < 2^31 ? trunc(n) : lowest; becomes |n| < 2^63 ? the lower half of trunc(n) : 0
  [
    48,
    (body) => exchanged(body, bytesOf('e0416304402003aa0c010b418080808078'), bytesOf('e0436304402003b0a70c010b4100')),
  ],
  // math.frexp: the exponent begins as 0, because this C library does not set that of inf and nan
  [313, (body) => exchanged(body, bytesOf('2001410c6a'), bytesOf('2001410036020c2001410c6a'))],
  // luaS_newlstr: the step from one character to the next is (length >> 5) + 1; 5 becomes 31
  [389, (body) => exchanged(body, bytesOf('2002200241057622'), bytesOf('20022002411f7622'))],
  [391, withPlaces], // string.byte
  [396, withPlaces], // string.find and string.match
  [409, withPlaces], // string.sub
]);

/** The program for our scripts. */
export function asInRedis(original: Buffer): Buffer {
  return mapBodies(original, (body, index) => {
    const fn = IMPORTED_FUNCTIONS + index;
    return countLoops(CHANGES.get(fn)?.(body) ?? body, fn);
  });
}
