/**
 * Assembles the fast paths of lua-fast-paths.ts. It reads a subset of the WebAssembly text format: folded instructions,
 * named locals and labels, and functions by index. It validates nothing, because V8 validates the patched module.
 */
import { leb128, OP, splitLocals } from './instructions.js';

type Expression = string | Expression[];

// biome-ignore format: a table
const OPCODES: Readonly<Record<string, number>> = {
  block: 0x02, loop: 0x03, if: 0x04, br: 0x0c, br_if: 0x0d, return: 0x0f, call: 0x10, drop: 0x1a, select: 0x1b,
  'local.get': 0x20, 'local.set': 0x21, 'local.tee': 0x22,
  'i32.load': 0x28, 'i64.load': 0x29, 'f64.load': 0x2b,
  'i32.store': 0x36, 'i32.store8': 0x3a,
  'i32.const': 0x41, 'i64.const': 0x42,
  'i32.eqz': 0x45, 'i32.ne': 0x47, 'i32.lt_u': 0x49,
  'i64.eqz': 0x50, 'i64.ge_u': 0x5a, 'f64.ne': 0x62,
  'i32.add': 0x6a, 'i32.sub': 0x6b, 'i32.and': 0x71, 'i32.shr_u': 0x76,
  'i64.div_u': 0x80, 'i64.rem_u': 0x82,
  'i32.wrap_i64': 0xa7, 'i64.trunc_f64_s': 0xb0, 'f64.convert_i64_s': 0xb9,
};
const VALUE_TYPES: Readonly<Record<string, number>> = { i32: 0x7f, i64: 0x7e };
const NO_RESULT = 0x40;

/**
 * Returns a function body that runs `source` before the instructions of `body`. The source starts with a
 * `(param $name type)` for each parameter and a `(local $name type)` for each local that it adds.
 */
export function prepend(body: Buffer, source: string): Buffer {
  const { groups, count, declarations, instructions } = splitLocals(body);
  const expressions = parse(source);
  const parameters = expressions.filter(([head]) => head === 'param');
  const locals = expressions.filter(([head]) => head === 'local');
  const indexes = new Map([
    ...parameters.map(([, name], i) => [name, i] as const),
    ...locals.map(([, name], i) => [name, parameters.length + count + i] as const),
  ]);
  const code = expressions.slice(parameters.length + locals.length).flatMap((each) => emit(each, indexes, []));
  const added = locals.flatMap(([, , type]) => [1, VALUE_TYPES[type as string]!]);
  return Buffer.concat([leb128(groups + locals.length), declarations, Buffer.from([...added, ...code]), instructions]);
}

function parse(source: string): Expression[] {
  const open: Expression[][] = [[]];
  const spaced = source.replaceAll('(', ' ( ').replaceAll(')', ' ) ').replaceAll('\n', ' ');
  for (const token of spaced.split(' ').filter((word) => word !== '')) {
    if (token === '(') open.push([]);
    else {
      const finished = token === ')' ? open.pop()! : token;
      open.at(-1)!.push(finished);
    }
  }
  return open[0]!;
}

/** `labels` has the names of the enclosing blocks, innermost first. */
function emit(expression: Expression, locals: ReadonlyMap<Expression, number>, labels: readonly string[]): number[] {
  const [name, ...rest] = expression as [string, ...Expression[]];
  const op = OPCODES[name];
  if (op === undefined) throw new Error(`unknown WebAssembly instruction ${name}`);
  const immediate = rest.find((each) => typeof each === 'string') ?? '';
  const operands = rest.filter((each) => typeof each !== 'string');
  const all = (list: readonly Expression[], inside = labels): number[] =>
    list.flatMap((each) => emit(each, locals, inside));
  const block = (list: readonly Expression[]): number[] => [
    op,
    NO_RESULT,
    ...all(list, [immediate, ...labels]),
    OP.END,
  ];
  if (op === OP.BLOCK || op === OP.LOOP) return block(operands);
  if (op === OP.IF) return [...all(operands.slice(0, 1)), ...block(operands[1]!.slice(1))]; // (if condition (then …))
  const code = [...all(operands), op];
  if (name.startsWith('local.')) return [...code, ...leb128(locals.get(immediate)!)];
  if (name.startsWith('br')) return [...code, labels.indexOf(immediate)];
  if (name.endsWith('.const')) return [...code, ...signedLeb128(BigInt(immediate))];
  if (op >= OP.LOAD && op < OP.CONST) return [...code, 0, ...leb128(Number(immediate.replace('offset=', '')))];
  return op === OP.CALL ? [...code, ...leb128(Number(immediate))] : code;
}

function signedLeb128(n: bigint): number[] {
  const low = Number(n & 127n);
  return n >= -64n && n < 64n ? [low] : [low | 128, ...signedLeb128(n >> 7n)];
}
