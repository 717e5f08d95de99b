/**
 * Lua for the nodes of a show, from the bytes of its package. A server reads them from a file; a page fetches them,
 * and must get the same Lua out of them.
 */
import type { WasmModule } from '../../base/host.js';
import { patchLua } from '../../scripting/wasm/lua-code.js';

export function luaFrom(packaged: ArrayBuffer): WasmModule {
  return new WebAssembly.Module(patchLua(Buffer.from(packaged)));
}
