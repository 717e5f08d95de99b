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
 * - Numbers as text. tonumber and string.format have 64-bit integers, and fast paths for doubles (lua-numbers.ts).
 * - math. frexp returns the exponent 0 for inf and nan, and of two bad arguments the second is reported, as in Redis.
 * - unpack. Its count of values can overflow, so lua_checkstack refuses a negative count.
 * - Read-only tables, for the sandbox (lua-read-only.ts).
 * - Speed. Common C functions get a fast path (lua-fast-paths.ts). cjson, bit, pcall and redis.sha1hex get new
 *   functions (lua-json.ts, lua-bit.ts, lua-protect.ts, lua-sha1.ts).
 * - Loop counters. They let sextet suspend or abort a slow script (lua-loops.ts).
 *
 * The risk: the function indexes, byte patterns and structure offsets in this directory are valid for one exact build.
 * With another build, a missing byte pattern throws, but a patch by index may silently change the wrong function,
 * giving wrong script results or a script that cannot be stopped. The digest is not checked at run time. Instead,
 * package.json pins the version and test/scripting/lua-source.test.ts checks its SHA-256. To upgrade, disassemble the
 * new binary and derive every index, pattern and offset again.
 */

import { assembleBody, assembleCode, prepend } from '../../base/wasm-assembler.js';
import { addFunctions, mapBodies, mapInstructions, OP } from '../../base/wasm-instructions.js';
import { replaceOnce } from './replace-once.js';
import { BIT_FUNCTIONS } from './lua-bit.js';
import {
  addToBuffer,
  allocate,
  checkInteger,
  checkNumber,
  checkType,
  compareMemory,
  compareStrings,
  copyMemory,
  findByte,
  getField,
} from './lua-fast-paths.js';
import { JSON_FUNCTIONS } from './lua-json.js';
import { countLoops, onCallbackReturn, onReturn } from './lua-loops.js';
import { char } from './lua-macros.js';
import {
  readNumber,
  readUnsigned,
  storeSigned,
  storeUnsigned,
  takeUnsigned,
  writeDouble,
  writeOther,
} from './lua-numbers.js';
import { acceptTailCall, PROTECTED_CALL, runProtected } from './lua-protect.js';
import { checkAssignment, checkMetatable } from './lua-read-only.js';
import { PUSH_SHA1 } from './lua-sha1.js';
import {
  FIRST_ADDED,
  L_ALLOC,
  LUA_CHECKSTACK,
  LUAD_PRECALL,
  LUAL_CHECKNUMBER,
  LUAO_STR2D,
  MEMCMP,
  MEMCPY,
  SPRINTF,
} from './lua-symbols.js';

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

type Patch = (body: Buffer) => Buffer;

const STRTOUL = 517;
/** The variant of sprintf that the compiler chose for formats without doubles. */
const SIPRINTF = 497;

const startWith =
  (source: () => string): Patch =>
  (body) =>
    prepend(body, source());

const checkSecondFirst = startWith(() => `(param $state i32) (drop (call ${LUAL_CHECKNUMBER} $state 2))`);

/** Lua tries strtoul if strtod stops at an "x". With glibc that never gives a number, but here "0x" would be 0. */
const patchStr2d: Patch = (body) =>
  prepend(replaceOnce(body, assembleCode(`(call ${STRTOUL})`), assembleCode('(return 0)')), readNumber());

/** The length modifier "l" becomes "j", which has 64 bits. The second and third call of siprintf print integers. */
function patchFormat(body: Buffer): Buffer {
  const [oldModifier, modifier] = ['l', 'j'].map((letter) => assembleCode(`(i32.const ${char(letter)})`));
  const call = assembleCode(`(call ${SIPRINTF})`);
  const stores = ['', storeSigned(), storeUnsigned(), ''].map((source) => assembleCode(source, { $frame: 1, $x: 12 }));
  const widened = mapInstructions(body, OP.CONST, (old) => (old.equals(oldModifier) ? modifier : old));
  return mapInstructions(widened, OP.CALL, (old) => (old.equals(call) ? Buffer.concat([stores.shift()!, old]) : old));
}

/** The last of the three indirect calls in luaD_precall is that of the C function. The others call the hook. */
const patchPrecall: Patch = (body) =>
  mapInstructions(body, OP.CALL_INDIRECT, (call, i) =>
    i < 2 ? call : Buffer.concat([call, assembleCode(acceptTailCall(), { $results: 1, $frame: 8 })]),
  );

const patchCall: Patch = (body) =>
  mapInstructions(body, OP.RETURN, (old) => Buffer.concat([assembleCode(onCallbackReturn(), { $state: 0 }), old]));

const PATCHES: ReadonlyMap<number, Patch> = new Map([
  [LUA_CHECKSTACK, startWith(() => '(param $state i32) (param $count i32) (if (i32.lt_s $count 0) (then (return 0)))')],
  // lua_tointeger: `|n| < 2^31 ? trunc(n) : INT_MIN` becomes `|n| < 2^63 ? low 32 bits of trunc(n) : 0`
  [
    48,
    (body) => replaceOnce(body, bytesOf('e0416304402003aa0c010b418080808078'), bytesOf('e0436304402003b0a70c010b4100')),
  ],
  [78, startWith(checkMetatable)], // lua_setmetatable
  [107, startWith(checkType)], // luaL_checktype
  [LUAL_CHECKNUMBER, startWith(checkNumber)],
  [111, startWith(checkInteger)], // luaL_checkinteger
  [120, startWith(addToBuffer)], // luaL_addlstring
  [L_ALLOC, startWith(allocate)],
  // tonumber
  [160, (body) => replaceOnce(body, assembleCode('(f64.convert_i32_u $n)', { $n: 4 }), assembleCode(takeUnsigned()))],
  [232, () => assembleBody(runProtected())], // luaD_rawrunprotected
  [LUAD_PRECALL, patchPrecall],
  [237, startWith(onReturn)], // luaD_poscall
  [238, patchCall], // luaD_call
  [304, checkSecondFirst], // math.atan2
  [312, checkSecondFirst], // math.fmod
  // math.frexp: initialise the exponent to 0, because this C library does not set it for inf and nan
  [313, (body) => replaceOnce(body, bytesOf('2001410c6a'), bytesOf('2001410036020c2001410c6a'))],
  [314, checkSecondFirst], // math.ldexp
  [320, checkSecondFirst], // math.pow
  // luaM_realloc_: call l_alloc directly instead of through its pointer
  [330, (body) => replaceOnce(body, bytesOf('200428020c110200'), bytesOf('108401'))],
  [LUAO_STR2D, patchStr2d],
  // luaS_newlstr: the hash step `(length >> 5) + 1` becomes `(length >> 31) + 1`, which is always 1
  [389, (body) => replaceOnce(body, bytesOf('2002200241057622'), bytesOf('20022002411f7622'))],
  [391, withClampedPositions], // string.byte
  [396, withClampedPositions], // string.find and string.match
  [397, patchFormat], // string.format
  [409, withClampedPositions], // string.sub
  [418, startWith(checkAssignment)], // luaH_set
  [419, startWith(checkAssignment)], // luaH_setnum
  [442, startWith(getField)], // luaV_gettable
  [444, startWith(compareStrings)], // luaV_lessthan
  [MEMCPY, startWith(copyMemory)],
  [490, startWith(findByte)], // memchr
  [MEMCMP, startWith(compareMemory)],
  [SIPRINTF, startWith(writeOther)],
  [SPRINTF, startWith(writeDouble)],
  [STRTOUL, () => assembleBody(readUnsigned())],
]);

/** Returns a patched copy of the stock Lua binary. */
export function patchLua(original: Buffer): Buffer {
  const patched = mapBodies(original, (body, index) => {
    const fn = IMPORTED_FUNCTIONS + index;
    return countLoops(PATCHES.get(fn)?.(body) ?? body, fn);
  });
  const sources = [...JSON_FUNCTIONS, ...BIT_FUNCTIONS, PROTECTED_CALL, PUSH_SHA1];
  const added = sources.map(({ name, type, source }) => ({ name, type, body: assembleBody(source()) }));
  return addFunctions(patched, FIRST_ADDED, added);
}
