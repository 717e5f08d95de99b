/**
 * The encoding of function libraries in RDB files and FUNCTION DUMP payloads.
 *
 *   FUNCTION2      │ code │                                                7.0 and later
 *   FUNCTION_PRE_GA│ name │ engine │ 0 or 1 │ description? │ code │        7.0 release candidates, without a shebang
 */
import { viewOf } from '../../base/bytes.js';
import { MORE, OK, type RdbInput, RdbString } from '../rdb-input.js';
import { OPCODE } from '../rdb-layout.js';
import type { RdbOutput } from '../rdb-output.js';
import { Libraries } from './libraries.js';

export function isLibrary(opcode: number): boolean {
  return opcode === OPCODE.FUNCTION2 || opcode === OPCODE.FUNCTION_PRE_GA;
}

export function writeLibrary(out: RdbOutput, code: Uint8Array): void {
  out.byte(OPCODE.FUNCTION2);
  out.string(code, viewOf(code), 0, code.length);
}

/** Reads the library code that follows an opcode. Returns a copy, MORE or BAD. */
export function readCode(input: RdbInput, opcode: number): Uint8Array | number {
  return opcode === OPCODE.FUNCTION2 ? readStringCopy(input) : readPreGaCode(input);
}

function readStringCopy(input: RdbInput): Uint8Array | number {
  const text = new RdbString();
  const r = input.text(text);
  return r === OK ? text.copy() : r;
}

/**
 * Reads a library in the format used by the Redis 7.0 release candidates. As in Redis, a shebang line is generated from
 * the library name and engine, and the description is discarded.
 */
function readPreGaCode(input: RdbInput): Uint8Array | number {
  const name = readStringCopy(input);
  if (typeof name === 'number') return name;
  const engine = readStringCopy(input);
  if (typeof engine === 'number') return engine;
  const hasDescription = input.length();
  if (hasDescription < 0) return hasDescription;
  const description = hasDescription === 0 ? engine : readStringCopy(input);
  if (typeof description === 'number') return description;
  const code = readStringCopy(input);
  if (typeof code === 'number') return code;
  return Buffer.concat([Buffer.from('#!'), engine, Buffer.from(' name='), name, Buffer.from('\n'), code]);
}

/**
 * Reads the libraries in a FUNCTION DUMP payload whose footer has been removed. Returns an error message if the payload
 * is invalid.
 */
export function readPayload(input: RdbInput): Libraries | string {
  const found = new Libraries();
  for (;;) {
    const opcode = input.byte();
    if (opcode === MORE) return found;
    if (!isLibrary(opcode)) return 'given type is not a function';
    const code = readCode(input, opcode);
    if (typeof code === 'number') return 'Failed loading library payload';
    const loaded = found.load(code, 'append');
    if (!loaded.ok) return loaded.why;
  }
}
