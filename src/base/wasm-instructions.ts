/**
 * A minimal reader and writer for the WebAssembly binary format, just enough for lua-code.ts to patch function bodies.
 *
 *   module = header, sections       code section = count, bodies       body = size, locals, instructions
 *
 * Branches refer to enclosing blocks rather than byte offsets, so a replacement may be longer than the original. The
 * decoder knows only the opcodes that the pinned Lua binary uses, and would misread others such as SIMD.
 */

// biome-ignore format: a table
export const OP = {
  BLOCK: 0x02, LOOP: 0x03, IF: 0x04, END: 0x0b, RETURN: 0x0f, CALL: 0x10, CALL_INDIRECT: 0x11, DROP: 0x1a,
  LOCAL: 0x20, LOAD: 0x28, STORE: 0x36, CONST: 0x41, LESS: 0x48, ADD: 0x6a, SUB: 0x6b,
} as const;

const HEADER_BYTES = 8;
const FUNCTION_SECTION = 3;
const EXPORT_SECTION = 7;
const CODE_SECTION = 10;

/** Reads unsigned LEB128 numbers. */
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

  /** Reads a length-prefixed byte sequence. */
  sized(): Buffer {
    const length = this.number();
    return this.code.subarray(this.at, (this.at += length));
  }
}

/**
 * Returns a copy of the module in which each function body is replaced by the result of `change`. The `index` argument
 * starts at 0 and does not count imported functions.
 */
export function mapBodies(code: Buffer, change: (body: Buffer, index: number) => Buffer): Buffer {
  const program = new Reader(code, HEADER_BYTES);
  while (code[program.at++] !== CODE_SECTION) program.sized();
  const before = code.subarray(0, program.at);
  const section = new Reader(program.sized(), 0);
  const bodies = Array.from({ length: section.number() }, (_, index) => sized(change(section.sized(), index)));
  return Buffer.concat([before, sized(Buffer.concat([leb128(bodies.length), ...bodies])), code.subarray(program.at)]);
}

export interface AddedFunction {
  /** The name under which the function is exported. */
  readonly name: string;
  /** The index of its signature in the module's type section. */
  readonly type: number;
  readonly body: Buffer;
}

/** Returns a copy of the module with more functions. `firstIndex` is the number of functions that it has so far. */
export function addFunctions(code: Buffer, firstIndex: number, added: readonly AddedFunction[]): Buffer {
  const exported = added.map(({ name }, i) =>
    Buffer.concat([sized(Buffer.from(name)), leb128(0), leb128(firstIndex + i)]),
  );
  const items = new Map([
    [FUNCTION_SECTION, added.map(({ type }) => leb128(type))],
    [EXPORT_SECTION, exported],
    [CODE_SECTION, added.map(({ body }) => sized(body))],
  ]);
  const parts = [code.subarray(0, HEADER_BYTES)];
  for (const program = new Reader(code, HEADER_BYTES); program.at < code.length; ) {
    const id = program.number();
    const section = new Reader(program.sized(), 0);
    const more = items.get(id);
    const content = more && [leb128(section.number() + more.length), section.code.subarray(section.at), ...more];
    parts.push(leb128(id), sized(content ? Buffer.concat(content) : section.code));
  }
  return Buffer.concat(parts);
}

/** Splits a body into the declarations of its `count` locals, which form `groups` runs of one type, and the rest. */
export function splitLocals(body: Buffer): {
  groups: number;
  count: number;
  declarations: Buffer;
  instructions: Buffer;
} {
  const reader = new Reader(body, 0);
  const groups = reader.number();
  const from = reader.at;
  let count = 0;
  for (let i = 0; i < groups; i++, reader.skip(1)) count += reader.number();
  return { groups, count, declarations: body.subarray(from, reader.at), instructions: body.subarray(reader.at) };
}

/**
 * Returns a copy of `body` in which each instruction with opcode `op` is replaced by the result of `change`. The
 * `index` argument numbers the matching instructions from 0.
 */
export function mapInstructions(body: Buffer, op: number, change: (old: Buffer, index: number) => Buffer): Buffer {
  const parts: Buffer[] = [];
  const reader = new Reader(body, body.length - splitLocals(body).instructions.length);
  let from = 0;
  for (let index = 0; reader.at < body.length; ) {
    const { at } = reader;
    skipInstruction(reader);
    if (body[at] !== op) continue;
    parts.push(body.subarray(from, at), change(body.subarray(at, reader.at), index++));
    from = reader.at;
  }
  return Buffer.concat([...parts, body.subarray(from)]);
}

function skipInstruction(reader: Reader): void {
  const op = reader.code[reader.at++]!;
  if (op === 0x44) reader.at += 8;
  else if (op === 0x43) reader.at += 4;
  else if (op === 0x0e) reader.skip(reader.number() + 1);
  else reader.skip(immediateCount(op));
}

/** Returns the number of LEB128 immediates that follow an opcode. */
function immediateCount(op: number): number {
  if (op === OP.CALL_INDIRECT || (op >= OP.LOAD && op <= 0x3e)) return 2;
  const controls = (op >= OP.BLOCK && op <= OP.IF) || op === 0x0c || op === 0x0d || op === OP.CALL;
  return controls || (op >= OP.LOCAL && op <= 0x24) || (op >= 0x3f && op <= 0x42) || op === 0xfc ? 1 : 0;
}

function sized(bytes: Buffer): Buffer {
  return Buffer.concat([leb128(bytes.length), bytes]);
}

export function leb128(n: number): Buffer {
  const bytes = [];
  for (; n > 127; n = Math.floor(n / 128)) bytes.push((n & 127) | 128);
  return Buffer.from([...bytes, n]);
}
