/**
 * Reads the start of an RDB file to get its aux fields and to find out whether it contains any keys.
 *
 *   REDIS0010 ▸ AUX name value ▸ AUX … ▸ FUNCTION2 code ▸ …     only aux fields are collected
 *                                         EOF                   no keys
 *                                         anything else         keys, or corruption that the loader will report
 */
import { isLibrary, readCode } from './functions/library-encoding.js';
import { ModuleValueSkipper } from './inspect/module-value.js';
import { MORE, moduleName, OK, RdbInput, RdbString } from './rdb-input.js';
import { MAGIC_BYTES, OPCODE } from './rdb-layout.js';

export type RdbContent = 'keys' | 'none' | 'not-known-yet';

export interface Peek {
  readonly content: RdbContent;
  readonly aux: ReadonlyMap<string, string>;
}

/**
 * Inspects `head`, the first bytes of an RDB file. The result's `content` is 'not-known-yet' if more bytes are needed.
 */
export function peek(head: Uint8Array): Peek {
  const aux = new Map<string, string>();
  return { content: contentOf(head, aux), aux };
}

function contentOf(head: Uint8Array, aux: Map<string, string>): RdbContent {
  const input = new RdbInput(false);
  const text = new RdbString();
  input.accept(head.subarray(MAGIC_BYTES));
  for (;;) {
    const opcode = input.byte();
    if (opcode === MORE) return 'not-known-yet';
    if (opcode === OPCODE.EOF) return 'none';
    let r: number;
    if (opcode === OPCODE.AUX) r = readAux(input, text, aux);
    else if (opcode === OPCODE.MODULE_AUX) r = skipModuleAux(input);
    else if (isLibrary(opcode)) r = skipLibrary(input, opcode);
    else return 'keys';
    if (r !== OK) return r === MORE ? 'not-known-yet' : 'keys';
  }
}

function readAux(input: RdbInput, text: RdbString, aux: Map<string, string>): number {
  const r = input.text(text);
  if (r !== OK) return r;
  const name = text.toString();
  const ofValue = input.text(text);
  if (ofValue === OK) aux.set(name, text.toString());
  return ofValue;
}

function skipModuleAux(input: RdbInput): number {
  return moduleName(input) === MORE ? MORE : new ModuleValueSkipper().step(input);
}

function skipLibrary(input: RdbInput, opcode: number): number {
  const code = readCode(input, opcode);
  return typeof code === 'number' ? code : OK;
}
