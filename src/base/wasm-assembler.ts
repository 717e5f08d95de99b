/**
 * Assembles kernels and the fast paths of the Lua binary. It reads a subset of the WebAssembly text format:
 * folded instructions, named locals and labels, functions by index, and line comments. As an extension, the operand
 * `$name` stands for `(local.get $name)`, and `7` for `(i32.const 7)`. V8 validates the result.
 */
import { leb128, OP, splitLocals } from './wasm-instructions.js';

type Expression = string | Expression[];

// biome-ignore format: a table
const OPCODES: Readonly<Record<string, number>> = {
  block: 0x02, loop: 0x03, if: 0x04, br: 0x0c, br_if: 0x0d, return: 0x0f, call: 0x10, drop: 0x1a, select: 0x1b,
  'local.get': 0x20, 'local.set': 0x21, 'local.tee': 0x22, 'global.get': 0x23, 'global.set': 0x24,
  'i32.load': 0x28, 'i64.load': 0x29, 'f64.load': 0x2b, 'i32.load8_u': 0x2d, 'i32.load16_u': 0x2f,
  'i32.store': 0x36, 'i64.store': 0x37, 'i32.store8': 0x3a,
  'i32.const': 0x41, 'i64.const': 0x42, 'f64.const': 0x44,
  'i32.eqz': 0x45, 'i32.eq': 0x46, 'i32.ne': 0x47, 'i32.lt_s': 0x48, 'i32.lt_u': 0x49, 'i32.gt_u': 0x4b,
  'i32.le_u': 0x4d, 'i32.ge_u': 0x4f,
  'i64.eqz': 0x50, 'i64.eq': 0x51, 'i64.ne': 0x52, 'i64.lt_s': 0x53, 'i64.gt_u': 0x56, 'i64.ge_u': 0x5a,
  'f64.eq': 0x61, 'f64.ne': 0x62, 'f64.lt': 0x63, 'f64.gt': 0x64, 'f64.ge': 0x66,
  'i32.clz': 0x67, 'i32.add': 0x6a, 'i32.sub': 0x6b, 'i32.mul': 0x6c,
  'i32.and': 0x71, 'i32.or': 0x72, 'i32.xor': 0x73,
  'i32.shl': 0x74, 'i32.shr_s': 0x75, 'i32.shr_u': 0x76, 'i32.rotl': 0x77, 'i32.rotr': 0x78,
  'i64.ctz': 0x7a, 'i64.xor': 0x85, 'i64.add': 0x7c, 'i64.sub': 0x7d, 'i64.mul': 0x7e, 'i64.div_u': 0x80,
  'i64.rem_u': 0x82, 'i64.and': 0x83, 'i64.shr_u': 0x88,
  'i32.wrap_i64': 0xa7, 'i64.extend_i32_u': 0xad, 'i64.trunc_f64_s': 0xb0, 'i64.reinterpret_f64': 0xbd,
  'f64.convert_i32_u': 0xb8, 'f64.convert_i64_s': 0xb9, 'f64.convert_i64_u': 0xba,
  'f64.store': 0x39, 'f32.add': 0x92, 'f64.add': 0xa0, 'f64.convert_i32_s': 0xb7, 'f64.promote_f32': 0xbb,
  'f64.abs': 0x99, 'f64.neg': 0x9a, 'f64.nearest': 0x9e, 'f64.sub': 0xa1, 'f64.mul': 0xa2, 'f64.div': 0xa3,
};
/** Instructions of several bytes that take no immediate in the text. */
// biome-ignore format: a table
const LONG_OPCODES: Readonly<Record<string, readonly number[]>> = {
  'i64.trunc_sat_f64_s': [0xfc, 6], 'i64.trunc_sat_f64_u': [0xfc, 7], 'memory.copy': [0xfc, 10, 0, 0],
};
const SIMD_PREFIX = 0xfd;
// biome-ignore format: a table
const SIMD_OPCODES: Readonly<Record<string, number>> = {
  'v128.load': 0x00, 'v128.load8x8_s': 0x01, 'v128.load8x8_u': 0x02, 'v128.load16x4_s': 0x03, 'v128.store': 0x0b,
  'i32x4.splat': 0x11, 'i32x4.extract_lane': 0x1b, 'f32x4.extract_lane': 0x1f, 'f64x2.extract_lane': 0x21,
  'i8x16.splat': 0x0f, 'i8x16.eq': 0x23, 'i8x16.add': 0x6e,
  'i16x8.sub': 0x91, 'i16x8.extadd_pairwise_i8x16_s': 0x7c,
  'v128.and': 0x4e, 'v128.or': 0x50, 'v128.xor': 0x51,
  'i8x16.swizzle': 0x0e, 'i8x16.popcnt': 0x62, 'i8x16.max_u': 0x79,
  'i16x8.mul': 0x95, 'i16x8.extadd_pairwise_i8x16_u': 0x7d, 'i32x4.extadd_pairwise_i16x8_u': 0x7f,
  'i32x4.shl': 0xab, 'i32x4.shr_u': 0xad, 'i32x4.add': 0xae, 'i32x4.dot_i16x8_s': 0xba,
  'f32x4.add': 0xe4, 'f32x4.sub': 0xe5, 'f32x4.mul': 0xe6, 'f64x2.add': 0xf0, 'f64x2.sub': 0xf1, 'f64x2.mul': 0xf2,
};
const VALUE_TYPES: Readonly<Record<string, number>> = { i32: 0x7f, i64: 0x7e, f64: 0x7c, v128: 0x7b };
const NO_RESULT = 0x40;
const UNREACHABLE = 0x00;
/** Whether an instruction's first argument is a label, an index or a constant. */
const hasImmediate = (name: string): boolean =>
  ['local.', 'global.', 'br', 'block', 'loop', 'call', '.const', '_lane'].some((part) => name.includes(part));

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

/**
 * Returns instructions to put in the middle of a function. `locals` names the function's own locals by their indexes.
 * An instruction without operands takes them from the stack.
 */
export function assembleCode(source: string, locals: Readonly<Record<string, number>> = {}): Buffer {
  const indexes = new Map(Object.entries(locals));
  return Buffer.from(parse(source).flatMap((each) => emit(each, indexes, [])));
}

/** Returns the body of a new function. The source is as for `prepend`, and must end with a `return`. */
export function assembleBody(source: string): Buffer {
  return prepend(Buffer.from([0, UNREACHABLE, OP.END]), source);
}

/**
 * Assembles a module that imports `env.memory` and exports the given functions. Their sources are as for `prepend`.
 * They return nothing.
 */
export function assembleModule(functions: Readonly<Record<string, string>>): Uint8Array<ArrayBuffer> {
  const sized = (bytes: Uint8Array | number[]): number[] => [...leb128(bytes.length), ...bytes];
  const text = (name: string): number[] => sized(Buffer.from(name));
  const section = (id: number, items: number[][]): number[] => [
    id,
    ...sized([...leb128(items.length), ...items.flat()]),
  ];
  const sources = Object.values(functions);
  const types = sources.map((source) => {
    const parameters = parse(source).filter(([head]) => head === 'param');
    return [0x60, ...sized(parameters.map(([, , type]) => VALUE_TYPES[type as string]!)), 0];
  });
  const imports = [[...text('env'), ...text('memory'), 2, 0, 0]];
  const indexes = sources.map((_, i) => [...leb128(i)]);
  const exported = Object.keys(functions).map((name, i) => [...text(name), 0, ...leb128(i)]);
  const bodies = sources.map((source) => sized(prepend(Buffer.from([0, OP.END]), source)));
  const sections = [
    section(1, types),
    section(2, imports),
    section(3, indexes),
    section(7, exported),
    section(10, bodies),
  ];
  return Uint8Array.from([...Buffer.from('\0asm'), 1, 0, 0, 0, ...sections.flat()]);
}

function parse(source: string): Expression[] {
  const open: Expression[][] = [[]];
  const lines = source.split('\n').map((line) => line.split(';;')[0]);
  const spaced = lines.join(' ').replaceAll('(', ' ( ').replaceAll(')', ' ) ');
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
  if (typeof expression === 'string')
    return emit([expression.startsWith('$') ? 'local.get' : 'i32.const', expression], locals, labels);
  const [name, ...rest] = expression as [string, ...Expression[]];
  if (name in LONG_OPCODES) return [...rest.flatMap((each) => emit(each, locals, labels)), ...LONG_OPCODES[name]!];
  const op = name in SIMD_OPCODES ? SIMD_PREFIX : OPCODES[name];
  if (op === undefined) throw new Error(`unknown WebAssembly instruction ${name}`);
  const [first] = rest;
  const immediate = typeof first === 'string' && (hasImmediate(name) || first.startsWith('offset=')) ? first : '';
  const operands = immediate === '' ? rest : rest.slice(1);
  const all = (list: readonly Expression[], inside = labels): number[] =>
    list.flatMap((each) => emit(each, locals, inside));
  const block = (list: readonly Expression[]): number[] => [
    op,
    NO_RESULT,
    ...all(list, [immediate, ...labels]),
    OP.END,
  ];
  if (op === OP.BLOCK || op === OP.LOOP) return block(operands);
  // (if condition (then …))
  if (op === OP.IF) return [...all(operands.slice(0, 1)), ...block((operands[1] as Expression[]).slice(1))];
  const code = [...all(operands), op];
  if (op === SIMD_PREFIX) return [...code, ...simdSuffix(SIMD_OPCODES[name]!, immediate)];
  if (name.startsWith('local.')) return [...code, ...leb128(locals.get(immediate)!)];
  if (name.startsWith('br')) return [...code, labels.indexOf(immediate)];
  if (name === 'f64.const') return [...code, ...new Uint8Array(Float64Array.of(Number(immediate)).buffer)];
  if (name.endsWith('.const')) return [...code, ...signedLeb128(BigInt(immediate))];
  if (op >= OP.LOAD && op < OP.CONST) return [...code, ...memoryArgument(immediate)];
  return op === OP.CALL || name.startsWith('global.') ? [...code, ...leb128(Number(immediate))] : code;
}

function memoryArgument(immediate: string): number[] {
  return [0, ...leb128(Number(immediate.replace('offset=', '')))];
}

/** The opcode, followed by the offset of a memory access or by a lane number. */
function simdSuffix(op: number, immediate: string): number[] {
  if (op <= SIMD_OPCODES['v128.store']!) return [op, ...memoryArgument(immediate)];
  return immediate === '' ? [...leb128(op)] : [op, Number(immediate)];
}

function signedLeb128(n: bigint): number[] {
  const low = Number(n & 127n);
  return n >= -64n && n < 64n ? [low] : [low | 128, ...signedLeb128(n >> 7n)];
}
