/**
 * Loads the Lua 5.1 WebAssembly module from the build output. When sextet runs from source, the npm package's module is
 * loaded and patched instead.
 *
 * Compilation takes a few milliseconds, so it is deferred until the first script runs.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { WasmModule } from '../base/host.js';
import { patchLua } from '../scripting/wasm/lua-code.js';
import { hasDistFile, readDistFile } from './dist-files.js';

const PACKAGED = 'wasmoon-lua5.1/dist/liblua5.1.wasm';

export function compileLua(): WasmModule {
  if (hasDistFile('lua51.wasm')) return new WebAssembly.Module(readDistFile('lua51.wasm'));
  return new WebAssembly.Module(patchLua(readFileSync(createRequire(import.meta.url).resolve(PACKAGED))));
}
