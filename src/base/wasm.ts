/** Encodes and starts small WebAssembly modules, for inner loops that need 64-bit words. */

export const I32 = 0x7f;
export const I64 = 0x7e;
export const FUNCTION = 0x60;
export const END = 0x0b;
const PAGE_BYTES = 1 << 16;

export function get(local: number): number[] {
  return [0x20, local];
}

export function set(local: number): number[] {
  return [0x21, local];
}

export function section(kind: number, ...items: readonly number[][]): number[] {
  const content = [...number(items.length), ...items.flat()];
  return [kind, ...number(content.length), ...content];
}

export function named(name: string, kind: number, index: number): number[] {
  return [name.length, ...Buffer.from(name), kind, index];
}

/** Encodes an unsigned LEB128 number. */
export function number(n: number): number[] {
  return n < 128 ? [n] : [(n & 127) | 128, ...number(n >>> 7)];
}

/** Returns the exports of a module, or null if the runtime cannot compile it or reserve its memory. */
export function instantiate<Exports>(binary: Uint8Array): Exports | null {
  return ifSupported(() => new WebAssembly.Instance(new WebAssembly.Module(binary)).exports as unknown as Exports);
}

/** Like `instantiate`, for a module that imports `env.memory`. */
export function instantiateWithMemory<Exports>(
  binary: Uint8Array,
  bytes: number,
): { program: Exports; buffer: ArrayBuffer } | null {
  return ifSupported(() => {
    const memory = new WebAssembly.Memory({ initial: Math.ceil(bytes / PAGE_BYTES) });
    const instance = new WebAssembly.Instance(new WebAssembly.Module(binary), { env: { memory } });
    return { program: instance.exports as unknown as Exports, buffer: memory.buffer };
  });
}

function ifSupported<T>(create: () => T): T | null {
  if (typeof WebAssembly === 'undefined') return null;
  try {
    return create();
  } catch (error) {
    if (error instanceof RangeError || error instanceof WebAssembly.CompileError) return null;
    throw error;
  }
}
