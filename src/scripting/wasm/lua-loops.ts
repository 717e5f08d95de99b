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

/**
 * The name of the import that is repurposed for the timeout check. The original import is a clock function that no
 * script can reach.
 */
export const TIMEOUT_IMPORT = '_emscripten_get_now_is_monotonic';
const TIMEOUT_IMPORT_INDEX = 5;
/** The addresses of the timeout counter and the work counter. */
export const COUNTER = 512;
export const WORK = 516;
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
