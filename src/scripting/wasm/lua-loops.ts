/**
 * Loops of Lua's C code are counted, because its own count of instructions says little about time.
 *
 *   while true do local t = huge .. 'x' end               four instructions a round, and a tenth of a second
 *   string.find(('a'):rep(40), ('a*'):rep(20) .. 'b')     one instruction, a pattern that explodes: years
 *
 *   each loop, the interpreter's too     work = work + 1
 *   before each instruction              if (work ≥ 0) call the hook                       in place of Lua's own count
 *   each loop that can be endless        counter = counter − cost; if (counter < 0) call `looked`
 *
 * Both numbers lie in Lua's memory below all that C uses, so all threads share them. `looked` is an import of the
 * program, and can end it by an exception. The cost is higher where one round may take long.
 */
import { exchanged, mapInstructions, numberOf, OP } from './instructions.js';

// biome-ignore format: a table
const ENDLESS: ReadonlyMap<number, number> = new Map([
  // function  cost of a round
  [396,        1000],             // string.find and string.match: the places where a match may begin, and plain texts
  [400,        1000],             // string.gmatch, the same
  [401,        1000],             // string.gsub, the same
  [402,        1],                // the match itself
  [428,        1],                // table.insert: the elements that move
  [432,        100],              // table.sort
]);

/** The import that is called: C would ask by it which clock there is, and no script can make it ask. */
export const LOOKED = '_emscripten_get_now_is_monotonic';
const LOOKED_NUMBER = 5;
/** Addresses of the two numbers. */
export const COUNTER = 512;
export const WORK = 516;
/** luaV_execute, and `L->hookcount - 1` in it: the hook is called when that is 0. */
const INTERPRETER = 449;
const OWN_COUNT = Buffer.from('200028024041016b', 'hex');
/** luaS_newlstr, and the parameter with the rounds of its first loop: counted one by one they take twice as long. */
const NEW_STRING = 389;
const ITS_LENGTH = 2;

const { LOOP, IF, END, CALL, DROP, LOAD, STORE, LOCAL, CONST, LESS, ADD, SUB } = OP;
const NO_RESULT = 0x40;

/** The body of the function with this number, with its loops counted. */
export function countLoops(body: Buffer, fn: number): Buffer {
  const cost = ENDLESS.get(fn);
  const head = [...change(WORK, ADD, constant(1)), ...(cost === undefined ? [] : lookOf(cost))];
  const hooked = fn === INTERPRETER ? exchanged(body, OWN_COUNT, Buffer.from(isNegative(WORK))) : body;
  return mapInstructions(hooked, LOOP, (loop, index) => {
    const countsAtOnce = fn === NEW_STRING && index === 0;
    return Buffer.from(countsAtOnce ? [...change(WORK, ADD, [LOCAL, ITS_LENGTH]), ...loop] : [...loop, ...head]);
  });
}

/** counter = counter − cost; if (counter < 0) looked() */
function lookOf(cost: number): number[] {
  const look = [IF, NO_RESULT, CALL, LOOKED_NUMBER, DROP, END];
  return [...change(COUNTER, SUB, constant(cost)), ...isNegative(COUNTER), ...look];
}

function change(address: number, operation: number, by: readonly number[]): number[] {
  return [CONST, 0, ...load(address), ...by, operation, STORE, 2, ...numberOf(address)];
}

/** A signed number's last byte is below 64: one more byte keeps each of ours positive. */
const constant = (n: number): number[] => [CONST, (n & 127) | 128, (n >> 7) & 63];
const load = (address: number): number[] => [CONST, 0, LOAD, 2, ...numberOf(address)];
const isNegative = (address: number): number[] => [...load(address), CONST, 0, LESS];
