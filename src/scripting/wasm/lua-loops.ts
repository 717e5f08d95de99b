/**
 * Inserts counters into the loops of the Lua binary. Lua's own instruction count is a poor measure of time, as these
 * examples show:
 *
 *   while true do local t = huge .. 'x' end               four instructions per iteration, but 100 ms
 *   string.find(('a'):rep(40), ('a*'):rep(20) .. 'b')     one instruction that backtracks for years
 *
 * The following code is inserted:
 *
 *   in every loop, including the VM's    work = work + 1
 *   before each Lua instruction          if (work ≥ 0) call the hook            (replaces Lua's own count)
 *   in potentially unbounded loops       counter = counter − cost; if (counter < 0) call the timeout check
 *
 * Both counters are at fixed addresses below the memory that the C code uses, so all Lua threads share them. The
 * timeout check reuses an import of the module and aborts the loop by throwing. Loops with slow iterations have a
 * higher cost.
 *
 * The function indexes and addresses are valid only for the pinned binary. lua-code.ts describes the risk.
 */
import { mapInstructions, leb128, OP } from '../../base/wasm-instructions.js';
import { COUNTER, ON_YIELDABLE, WORK } from './lua-api.js';
import {
  CALL_FUNCTION,
  CLOSURE_IS_C,
  STATE_BASE_CALLS,
  STATE_CALL,
  STATE_HOOK_MASK,
  STATE_OPEN_CALLS,
} from './lua-layout.js';
import { byteField, field } from './lua-macros.js';
import { replaceOnce } from './replace-once.js';

// biome-ignore format: a table
const ENDLESS: ReadonlyMap<number, number> = new Map([
  // function  cost per iteration
  [396,        1000],             // string.find and string.match: start positions, and plain search
  [400,        1000],             // string.gmatch: start positions
  [401,        1000],             // string.gsub: start positions
  [402,        1],                // the pattern matcher
  [428,        1],                // table.insert: shifting elements
  [432,        100],              // table.sort
]);

/** The function index of `TIMEOUT_IMPORT`. */
const TIMEOUT_IMPORT_INDEX = 5;
/**
 * `INTERPRETER` is the function index of luaV_execute. `OWN_COUNT` is the code in that function that computes
 * `L->hookcount - 1`. Lua calls the hook when the result is 0.
 */
const INTERPRETER = 449;
const OWN_COUNT = Buffer.from('200028024041016b', 'hex');
/**
 * The function index of luaS_newlstr, and the index of its length parameter. The length is added to the work counter
 * once before the hash loop, because counting each byte would halve the speed of that loop.
 */
const NEW_STRING = 389;
const ITS_LENGTH = 2;

const { LOOP, IF, END, CALL, DROP, LOAD, STORE, LOCAL, CONST, LESS, ADD, SUB } = OP;
const NO_RESULT = 0x40;

/** Returns the body of function `fn` with loop counters inserted. */
export function countLoops(body: Buffer, fn: number): Buffer {
  const cost = ENDLESS.get(fn);
  const head = [...change(WORK, ADD, constant(1)), ...(cost === undefined ? [] : timeoutCheck(cost))];
  const hooked = fn === INTERPRETER ? replaceOnce(body, OWN_COUNT, Buffer.from(isNegative(WORK))) : body;
  return mapInstructions(hooked, LOOP, (loop, index) => {
    const countsAtOnce = fn === NEW_STRING && index === 0;
    return Buffer.from(countsAtOnce ? [...change(WORK, ADD, [LOCAL, ITS_LENGTH]), ...loop] : [...loop, ...head]);
  });
}

/** Emits code that subtracts `cost` from the timeout counter and calls the timeout check if the result is negative. */
function timeoutCheck(cost: number): number[] {
  const onHook = [IF, NO_RESULT, CALL, TIMEOUT_IMPORT_INDEX, DROP, END];
  return [...change(COUNTER, SUB, constant(cost)), ...isNegative(COUNTER), ...onHook];
}

function change(address: number, operation: number, by: readonly number[]): number[] {
  return [CONST, 0, ...load(address), ...by, operation, STORE, 2, ...leb128(address)];
}

/** Emits `i32.const n` for 0 ≤ n < 8192, as two bytes of signed LEB128. */
const constant = (n: number): number[] => [CONST, (n & 127) | 128, (n >> 7) & 63];
const load = (address: number): number[] => [CONST, 0, LOAD, 2, ...leb128(address)];
const isNegative = (address: number): number[] => [...load(address), CONST, 0, LESS];

// ── the end of a call that cannot be suspended ──────────────────────────────

const hookMask = (): string => byteField(STATE_HOOK_MASK, '$state');
const callCount = (offset: number): string => `(i32.load16_u offset=${offset} $state)`;

const hookIfYieldable = (condition: string | number): string => `
  (if (i32.and ${hookMask()} ${ON_YIELDABLE}) (then
    (if (i32.le_u ${callCount(STATE_OPEN_CALLS)} ${callCount(STATE_BASE_CALLS)}) (then
      (if ${condition} (then
        (i32.store8 offset=${STATE_HOOK_MASK} $state (i32.xor ${hookMask()} ${ON_YIELDABLE}))
        (i32.store ${WORK} 0)))))))`;

/** luaD_poscall, for the return of a C function such as table.sort. */
export const onReturn = (): string => `(param $state i32) (param $results i32) ${hookIfYieldable(1)}`;

/** Code for the end of luaD_call, for the return of a metamethod or an iterator to a Lua function. */
export function onCallbackReturn(): string {
  const caller = field(CALL_FUNCTION, field(STATE_CALL, '$state'));
  return hookIfYieldable(`(i32.eqz ${byteField(CLOSURE_IS_C, `(i32.load ${caller})`)})`);
}
