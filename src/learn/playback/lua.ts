/**
 * Compiles the Lua WebAssembly module for simulated nodes. It applies the same patch as the server, so scripts behave
 * identically in the browser.
 */
import type { WasmModule } from '../../base/host.js';
import { patchLua } from '../../scripting/wasm/lua-code.js';

export function luaFrom(packaged: ArrayBuffer): WasmModule {
  return new WebAssembly.Module(patchLua(Buffer.from(packaged)));
}
