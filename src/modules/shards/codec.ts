/**
 * Encodes plain data as a stream of tokens, so that a large value is written and read in slices.
 *
 *   { id: [1.5, null] }  ──▶  o2:s2:ida2:n1.5:c2:
 *
 * A token is a letter, a number and a colon. The number is the value, a length, or an index of CONSTANTS. Plain data
 * consists of byte strings, numbers, booleans, null, undefined, arrays, Float64Arrays, Maps and simple objects.
 */
const CONSTANTS: readonly unknown[] = [false, true, null, undefined];
const MAX_TOKEN_LENGTH = 32;
const CHUNK_BYTES = 64 << 10;
const TOKEN_BYTES = 16;

function kindOf(value: object): string {
  if (Array.isArray(value)) return 'a';
  return value instanceof Float64Array ? 'd' : value instanceof Map ? 'm' : 'o';
}

function childrenOf(value: object): ArrayLike<unknown> {
  if (Array.isArray(value) || value instanceof Float64Array) return value;
  const children: unknown[] = [];
  if (value instanceof Map) for (const [key, item] of value) children.push(key, item);
  else for (const key in value) children.push(key, value[key as keyof object]);
  return children;
}

function assemble(kind: string, children: unknown[]): unknown {
  if (kind === 'a') return children;
  if (kind === 'd') return Float64Array.from(children as number[]);
  const entries: [string, unknown][] = [];
  for (let i = 0; i < children.length; i += 2) entries.push([children[i] as string, children[i + 1]]);
  return kind === 'm' ? new Map(entries) : Object.fromEntries(entries);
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

function scalarToken(value: unknown): string {
  if (typeof value === 'string') return `s${value.length}:${value}`;
  return typeof value === 'number' ? `n${Object.is(value, -0) ? '-0' : value}:` : `c${CONSTANTS.indexOf(value)}:`;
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

  nextChunk(): string {
    const { stack } = this;
    if (stack.length === 0) {
      stack.push({ children: this.queue, at: 0 });
      this.queue = [];
    }
    const tokens: string[] = [];
    for (let bytes = 0; stack.length > 0 && bytes < CHUNK_BYTES; ) {
      const top = stack[stack.length - 1];
      const value = top.children[top.at++];
      if (top.at === top.children.length) stack.pop();
      bytes += tokenSize(value);
      if (typeof value === 'object' && value !== null) {
        const children = childrenOf(value);
        tokens.push(`${kindOf(value)}${children.length}:`);
        if (children.length > 0) stack.push({ children, at: 0 });
      } else tokens.push(scalarToken(value));
    }
    return tokens.join('');
  }
}

export class Decoder {
  private text = '';
  /** The length that `text` must reach before its first token is complete. */
  private needed = 0;
  private decodedBytes = 0;
  private readonly stack: { readonly kind: string; readonly length: number; readonly children: unknown[] }[] = [];

  /** The size of the incomplete value. */
  get bytes(): number {
    return this.decodedBytes + this.text.length;
  }

  /** Returns the values that the chunk completes, or null if it is malformed. */
  read(chunk: string): unknown[] | null {
    const values: unknown[] = [];
    this.text += chunk;
    if (this.text.length < this.needed) return values;
    this.needed = 0;
    try {
      const end = this.readTokens(this.text, values);
      this.text = this.text.slice(end);
      return end < 0 ? null : values;
    } catch (error) {
      if (error instanceof TypeError || error instanceof RangeError) return null; // a key that is not a string
      throw error;
    }
  }

  /** Returns the offset of the first incomplete token, or -1 for an invalid one. */
  private readTokens(text: string, values: unknown[]): number {
    for (let at = 0; ; ) {
      const start = text.indexOf(':', at) + 1;
      if (start === 0) return text.length - at > MAX_TOKEN_LENGTH ? -1 : at;
      const kind = text[at];
      const number = Number(text.slice(at + 1, start - 1));
      if (kind !== 'n' && !('scadmo'.includes(kind) && Number.isInteger(number) && number >= 0)) return -1;
      const end = kind === 's' ? start + number : start;
      if (end > text.length) {
        this.needed = end - at;
        return at;
      }
      this.decodedBytes += TOKEN_BYTES + end - start;
      if (kind === 's') this.add(text.slice(start, end), values);
      else if (kind === 'n' || kind === 'c') this.add(kind === 'n' ? number : CONSTANTS[number], values);
      else if (number === 0) this.add(assemble(kind, []), values);
      else this.stack.push({ kind, length: number, children: [] });
      at = end;
    }
  }

  private add(value: unknown, values: unknown[]): void {
    for (const { stack } = this; stack.length > 0; stack.pop()) {
      const { kind, length, children } = stack[stack.length - 1];
      if (children.push(value) < length) return;
      value = assemble(kind, children);
    }
    this.decodedBytes = 0;
    values.push(value);
  }
}
