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
 * program, and can end it by an exception. A function is named by its number in the program, of which
 * test/scripting/lua-source.test.ts has the digest; the cost is higher where one round may take long.
 */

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
const IMPORTED_FUNCTIONS = 27;
/** Addresses of the two numbers. */
export const COUNTER = 512;
export const WORK = 516;
/** luaV_execute, and `L->hookcount - 1` in it: the hook is called when that is 0. */
const INTERPRETER = 449;
const OWN_COUNT = Buffer.from('200028024041016b', 'hex');
/** luaS_newlstr, and the parameter with the rounds of its first loop: counted one by one they take twice as long. */
const NEW_STRING = 389;
const ITS_LENGTH = 2;

const HEADER_BYTES = 8;
const CODE_SECTION = 10;
const [LOOP, IF, END, CALL, DROP, LOAD, STORE] = [0x03, 0x04, 0x0b, 0x10, 0x1a, 0x28, 0x36];
const [LOCAL, NO_RESULT, CONST, LESS, ADD, SUB] = [0x20, 0x40, 0x41, 0x48, 0x6a, 0x6b];

/** Reads numbers as WebAssembly writes them, seven bits a byte. */
class Reader {
  constructor(
    readonly code: Buffer,
    public at: number,
  ) {}

  number(): number {
    let n = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.code[this.at++]!;
      n += (byte & 127) * scale;
      if (byte < 128) return n;
    }
  }

  skip(numbers: number): void {
    for (let i = 0; i < numbers; i++) this.number();
  }
}

/** The same program with its loops counted. */
export function countLoops(code: Buffer): Buffer {
  const reader = new Reader(code, HEADER_BYTES);
  for (;;) {
    const from = reader.at;
    const section = code[reader.at++];
    const length = reader.number();
    if (section === CODE_SECTION) {
      const bodies = countIn(reader);
      return Buffer.concat([code.subarray(0, from), prefixed(CODE_SECTION), sized(bodies), code.subarray(reader.at)]);
    }
    reader.at += length;
  }
}

const prefixed = (byte: number): Buffer => Buffer.from([byte]);

function countIn(reader: Reader): Buffer {
  const count = reader.number();
  const parts = [numberOf(count)];
  const round = Buffer.from(change(WORK, ADD, constant(1)));
  for (let fn = IMPORTED_FUNCTIONS; fn < IMPORTED_FUNCTIONS + count; fn++) {
    const length = reader.number();
    const cost = ENDLESS.get(fn);
    const body = reader.code.subarray(reader.at, reader.at + length);
    const head = cost === undefined ? round : Buffer.concat([round, lookOf(cost)]);
    const atOnce = fn === NEW_STRING ? Buffer.from(change(WORK, ADD, [LOCAL, ITS_LENGTH])) : null;
    parts.push(sized(counted(fn === INTERPRETER ? hookedByWork(body) : body, head, atOnce)));
    reader.at += length;
  }
  return Buffer.concat(parts);
}

function hookedByWork(body: Buffer): Buffer {
  const at = body.indexOf(OWN_COUNT);
  return Buffer.concat([body.subarray(0, at), Buffer.from(isNegative(WORK)), body.subarray(at + OWN_COUNT.length)]);
}

/** A function whose loops begin with `head`; if there is an `atOnce`, the first one has that in front instead. */
function counted(body: Buffer, head: Buffer, atOnce: Buffer | null): Buffer {
  const parts: Buffer[] = [];
  const reader = new Reader(body, 0);
  for (let groups = reader.number(); groups > 0; groups--) reader.skip(2); // its variables
  let from = 0;
  while (reader.at < body.length) {
    const { at } = reader;
    skipInstruction(reader);
    if (body[at] !== LOOP) continue;
    if (atOnce !== null && from === 0) parts.push(body.subarray(0, at), atOnce, body.subarray(at, reader.at));
    else parts.push(body.subarray(from, reader.at), head);
    from = reader.at;
  }
  return Buffer.concat([...parts, body.subarray(from)]);
}

/** counter = counter − cost; if (counter < 0) looked() */
function lookOf(cost: number): Buffer {
  const look = [IF, NO_RESULT, CALL, LOOKED_NUMBER, DROP, END];
  return Buffer.from([...change(COUNTER, SUB, constant(cost)), ...isNegative(COUNTER), ...look]);
}

function change(address: number, operation: number, by: readonly number[]): number[] {
  return [CONST, 0, ...load(address), ...by, operation, STORE, 2, ...numberOf(address)];
}

/** A signed number's last byte is below 64: one more byte keeps each of ours positive. */
const constant = (n: number): number[] => [CONST, (n & 127) | 128, (n >> 7) & 63];
const load = (address: number): number[] => [CONST, 0, LOAD, 2, ...numberOf(address)];
const isNegative = (address: number): number[] => [...load(address), CONST, 0, LESS];

function skipInstruction(reader: Reader): void {
  const op = reader.code[reader.at++]!;
  if (op === 0x44) reader.at += 8;
  else if (op === 0x43) reader.at += 4;
  else if (op === 0x0e) reader.skip(reader.number() + 1);
  else reader.skip(numbersBehind(op));
}

/** How many numbers stand behind an instruction: types of blocks, variables, functions, constants, places in memory. */
function numbersBehind(op: number): number {
  if (op === 0x11 || (op >= 0x28 && op <= 0x3e)) return 2;
  const hasOne = (op >= 0x02 && op <= 0x04) || op === 0x0c || op === 0x0d || op === CALL || (op >= 0x20 && op <= 0x24);
  return hasOne || (op >= 0x3f && op <= 0x42) || op === 0xfc ? 1 : 0;
}

function sized(bytes: Buffer): Buffer {
  return Buffer.concat([numberOf(bytes.length), bytes]);
}

function numberOf(n: number): Buffer {
  const bytes = [];
  for (; n > 127; n = Math.floor(n / 128)) bytes.push((n & 127) | 128);
  return Buffer.from([...bytes, n]);
}
