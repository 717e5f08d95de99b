/**
 * Encodes plain data as lines of JSON, so that a large value is written and read in slices.
 *
 *   { a: [1, NaN] }  ──▶  [["object",2],"a",["array",2],1,["number","NaN"]]
 *
 * A line is a list of tokens, and a value may span lines. Plain data consists of byte strings, numbers, booleans, null,
 * undefined, arrays, Float64Arrays, Maps and objects without methods.
 */
const LINE_BYTES = 64 << 10;
const TOKEN_BYTES = 16;

function kindOf(value: object): string {
  if (Array.isArray(value)) return 'array';
  return value instanceof Float64Array ? 'doubles' : value instanceof Map ? 'map' : 'object';
}

function childrenOf(value: object): ArrayLike<unknown> {
  if (Array.isArray(value) || value instanceof Float64Array) return value;
  const children: unknown[] = [];
  if (value instanceof Map) for (const [key, item] of value) children.push(key, item);
  else for (const key in value) children.push(key, value[key as keyof object]);
  return children;
}

function assemble(kind: unknown, children: unknown[]): unknown {
  if (kind === 'array') return children;
  if (kind === 'doubles') return Float64Array.from(children as number[]);
  const entries: [string, unknown][] = [];
  for (let i = 0; i < children.length; i += 2) entries.push([children[i] as string, children[i + 1]]);
  return kind === 'map' ? new Map(entries) : Object.fromEntries(entries);
}

/** About the heap that the value takes. */
export function sizeOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return tokenSize(value);
  const children = childrenOf(value);
  let bytes = TOKEN_BYTES;
  for (let i = 0; i < children.length; i++) bytes += sizeOf(children[i]);
  return bytes;
}

const tokenSize = (value: unknown): number => TOKEN_BYTES + (typeof value === 'string' ? value.length : 0);

function scalarToken(value: unknown): unknown {
  if (value === undefined) return ['undefined'];
  if (Object.is(value, -0)) return ['number', '-0'];
  return typeof value === 'number' && !Number.isFinite(value) ? ['number', String(value)] : value;
}

export class Encoder {
  private queue: unknown[] = [];
  private readonly stack: { readonly children: ArrayLike<unknown>; at: number }[] = [];

  get isEmpty(): boolean {
    return this.stack.length === 0 && this.queue.length === 0;
  }

  /** The value must not change until it has been encoded. */
  add(value: unknown): void {
    this.queue.push(value);
  }

  nextLine(): string {
    const { stack } = this;
    if (stack.length === 0) {
      stack.push({ children: this.queue, at: 0 });
      this.queue = [];
    }
    const tokens: unknown[] = [];
    for (let bytes = 0; stack.length > 0 && bytes < LINE_BYTES; ) {
      const top = stack[stack.length - 1];
      const value = top.children[top.at++];
      if (top.at === top.children.length) stack.pop();
      bytes += tokenSize(value);
      if (typeof value === 'object' && value !== null) {
        const children = childrenOf(value);
        tokens.push([kindOf(value), children.length]);
        if (children.length > 0) stack.push({ children, at: 0 });
      } else tokens.push(scalarToken(value));
    }
    return JSON.stringify(tokens);
  }
}

export class Decoder {
  /** The size of the incomplete value. */
  bytes = 0;
  private readonly stack: { readonly kind: unknown; readonly length: unknown; readonly children: unknown[] }[] = [];

  /** Returns the values that the line completes, or null if it is malformed. */
  read(line: string): unknown[] | null {
    const values: unknown[] = [];
    try {
      for (const token of JSON.parse(line)) this.readToken(token, values);
    } catch (error) {
      if (error instanceof SyntaxError || error instanceof TypeError) return null;
      throw error;
    }
    return values;
  }

  private readToken(token: unknown, values: unknown[]): void {
    const { stack } = this;
    let value = token;
    this.bytes += tokenSize(token);
    if (Array.isArray(token)) {
      const [kind, detail] = token;
      if (kind === 'undefined') value = undefined;
      else if (kind === 'number') value = Number(detail);
      else if (detail === 0) value = assemble(kind, []);
      else return void stack.push({ kind, length: detail, children: [] });
    }
    for (; stack.length > 0; stack.pop()) {
      const { kind, length, children } = stack[stack.length - 1];
      if (children.push(value) !== length) return;
      value = assemble(kind, children);
    }
    this.bytes = 0;
    values.push(value);
  }
}
