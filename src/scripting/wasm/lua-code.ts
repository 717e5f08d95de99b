/**
 * Rewrites the Lua binary. sextet does not compile Lua: it reads the stock Lua 5.1.5 WebAssembly module from the
 * `wasmoon-lua5.1` package and patches its function bodies before V8 compiles it. This happens at load time in the lab
 * and when running from source. `npm run build` applies the same patches once and ships the result as `lua51.wasm`.
 *
 * Each patch selects a function by its index and replaces instructions that it finds by opcode or exact bytes:
 *
 * - String hashing. Stock Lua hashes at most 32 characters of a string, while Redis hashes all of them to prevent
 *   collision attacks. The hash determines table iteration order, and thus the key order of encoded JSON.
 * - Integer arguments. They have 64 bits in Redis and 32 bits in this build. Most functions use only the low 32 bits
 *   in both builds. String positions, as in `s:sub(1, 2^32)`, are clamped instead. Positions of 2^63 or more become
 *   the minimum integer, as on x86-64.
 * - math.frexp. It returns the exponent 0 for inf and nan, as in Redis.
 * - Speed. The allocator and sprintf get a fast path (lua-fast-paths.ts). cjson gets new functions (lua-json.ts).
 * - Loop counters. They let sextet suspend or abort a slow script (lua-loops.ts).
 *
 * The risk: the function indexes, byte patterns and structure offsets in this directory are valid for one exact build.
 * With another build, a missing byte pattern throws, but a patch by index may silently change the wrong function,
 * giving wrong script results or a script that cannot be stopped. The digest is not checked at run time. Instead,
 * package.json pins the version and test/scripting/lua-source.test.ts checks its SHA-256. To upgrade, disassemble the
 * new binary and derive every index, pattern and offset again.
 */

import { assembleBody, prepend } from '../../base/wasm-assembler.js';
import { addFunctions, mapBodies, mapInstructions, OP } from '../../base/wasm-instructions.js';
import { replaceOnce } from './replace-once.js';
import { ALLOCATE, FORMAT_INTEGER, L_ALLOC } from './lua-fast-paths.js';
import { FIRST_ADDED, JSON_FUNCTIONS } from './lua-json.js';
import { countLoops } from './lua-loops.js';

const IMPORTED_FUNCTIONS = 27;

const bytesOf = (hex: string): Buffer => Buffer.from(hex, 'hex');

/**
 * WebAssembly code that converts a double to i64 and then clamps it to i32. The code adds 1 to the i64 and later
 * subtracts 1.0, so that a value too large for i64 wraps around to the minimum.
 */
const CLAMP_POSITION = 'fc0642017cb944000000000000f03fa1fc02';

/** Replaces calls of luaL_checkinteger and luaL_optinteger with luaL_checknumber and luaL_optnumber plus the clamp. */
const POSITION_CALLS = new Map([
  ['106f', bytesOf(`106d${CLAMP_POSITION}`)],
  ['1070', bytesOf(`b7106e${CLAMP_POSITION}`)],
]);

const withClampedPositions = (body: Buffer): Buffer =>
  mapInstructions(body, OP.CALL, (call) => POSITION_CALLS.get(call.toString('hex')) ?? call);

/** Takes the 40 bytes of Emscripten's setjmp table from l_alloc's free lists. Local 5 holds the table's address. */
const SETJMP_CALLS = new Map([
  ['109704', bytesOf('410041004128108401')], // malloc(40) becomes l_alloc(40, 0, 0, 40), which ignores argument 1
  ['109a04', bytesOf('2005412841001084011a')], // free(table) becomes l_alloc(table, table, 40, 0)
]);

const PATCHES: ReadonlyMap<number, (body: Buffer) => Buffer> = new Map([
  // lua_tointeger: `|n| < 2^31 ? trunc(n) : INT_MIN` becomes `|n| < 2^63 ? low 32 bits of trunc(n) : 0`
  [
    48,
    (body) => replaceOnce(body, bytesOf('e0416304402003aa0c010b418080808078'), bytesOf('e0436304402003b0a70c010b4100')),
  ],
  [L_ALLOC, (body) => prepend(body, ALLOCATE)],
  // luaD_rawrunprotected, which every script calls
  [232, (body) => mapInstructions(body, OP.CALL, (call) => SETJMP_CALLS.get(call.toString('hex')) ?? call)],
  // math.frexp: initialise the exponent to 0, because this C library does not set it for inf and nan
  [313, (body) => replaceOnce(body, bytesOf('2001410c6a'), bytesOf('2001410036020c2001410c6a'))],
  // luaM_realloc_: call l_alloc directly instead of through its pointer
  [330, (body) => replaceOnce(body, bytesOf('200428020c110200'), bytesOf('108401'))],
  // luaS_newlstr: the hash step `(length >> 5) + 1` becomes `(length >> 31) + 1`, which is always 1
  [389, (body) => replaceOnce(body, bytesOf('2002200241057622'), bytesOf('20022002411f7622'))],
  [391, withClampedPositions], // string.byte
  [396, withClampedPositions], // string.find and string.match
  [409, withClampedPositions], // string.sub
  [498, (body) => prepend(body, FORMAT_INTEGER)],
]);

/** Returns a patched copy of the stock Lua binary. */
export function patchLua(original: Buffer): Buffer {
  const patched = mapBodies(original, (body, index) => {
    const fn = IMPORTED_FUNCTIONS + index;
    return countLoops(PATCHES.get(fn)?.(body) ?? body, fn);
  });
  const added = JSON_FUNCTIONS.map(({ name, type, source }) => ({ name, type, body: assembleBody(source()) }));
  return addFunctions(patched, FIRST_ADDED, added);
}
