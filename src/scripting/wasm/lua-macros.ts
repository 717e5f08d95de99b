/** Pieces of assembler text that the patches of the Lua binary share. Each argument is an expression or a `$local`. */
import { STATE_BASE, STATE_TOP, VALUE_BYTES, VALUE_TYPE } from './lua-layout.js';

type Operand = string | number;

export const char = (text: string): number => text.charCodeAt(0);
export const plus = (a: string, n: Operand): string => `(i32.add ${a} ${n})`;
export const advance = (name: string, n: number): string => `(local.set ${name} ${plus(name, n)})`;
export const field = (offset: number, of: string): string => `(i32.load offset=${offset} ${of})`;
export const byteField = (offset: number, of: string): string => `(i32.load8_u offset=${offset} ${of})`;
export const typeOf = (value: string): string => field(VALUE_TYPE, value);
export const copyValue = (to: string, from: string): string =>
  `(i64.store ${to} (i64.load ${from})) (i32.store offset=${VALUE_TYPE} ${to} ${typeOf(from)})`;
export const swapBytes = (n: string): string =>
  `(i32.or (i32.rotr (i32.and ${n} 0xff00ff) 8) (i32.and (i32.rotl ${n} 8) 0xff00ff))`;
/** Repeats `body` while `condition` holds. */
export const whileTrue = (condition: string, body: string): string =>
  `(loop $again (if ${condition} (then ${body} (br $again))))`;

/** The address of the value at the positive stack index `i` of `$state`. It may be above the top. */
export const argument = (i: Operand): string =>
  plus(field(STATE_BASE, '$state'), `(i32.mul (i32.sub ${i} 1) ${VALUE_BYTES})`);
/** The number of values in the stack frame of `$state`, like lua_gettop. */
export const stackSize = (): string =>
  `(i32.shr_u (i32.sub ${field(STATE_TOP, '$state')} ${field(STATE_BASE, '$state')}) ${Math.log2(VALUE_BYTES)})`;

/** The character of a digit of up to 35. `letterA` is the character of 10. */
export const digitChar = (digit: string, letterA: Operand): string =>
  plus(digit, `(select ${char('0')} (i32.sub ${letterA} 10) (i32.lt_u ${digit} 10))`);

/** A function that lua-code.ts adds to the binary and exports. `type` is an index in the binary's type section. */
export interface AddedSource {
  readonly name: string;
  readonly type: number;
  /** A function, so that a server with a patched binary does not build the text. */
  readonly source: () => string;
}
