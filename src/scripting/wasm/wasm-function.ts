/**
 * Converts a JavaScript function to a WebAssembly function, the only kind that Lua's function table accepts. It builds
 * a tiny module that imports the function and exports it again.
 */
export function wasmFunction(fn: (...args: number[]) => unknown, type: readonly number[]): unknown {
  // biome-ignore format: a module, section by section
  const bytes = Uint8Array.from([
    0, 97, 115, 109, 1, 0, 0, 0,                // magic, version
    1, type.length + 2, 1, 96, ...type,         // types: one function
    2, 7, 1, 1, 101, 1, 102, 0, 0,              // imports: e.f, of that type
    7, 5, 1, 1, 102, 0, 0,                      // exports: the same function, as f
  ]);
  return new WebAssembly.Instance(new WebAssembly.Module(bytes), { e: { f: fn } }).exports.f;
}
