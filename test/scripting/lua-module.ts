/** The patched Lua 5.1 module, compiled once per test worker. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { WasmModule } from '../../src/base/host.js';
import { patchLua } from '../../src/scripting/wasm/lua-code.js';

const path = createRequire(import.meta.url).resolve('wasmoon-lua5.1/dist/liblua5.1.wasm');

export const LUA_MODULE: WasmModule = new WebAssembly.Module(patchLua(readFileSync(path)));
