/**
 * Stores the sandbox's bytecode in a custom section of the Lua binary, at build time.
 *
 * Parsing the sandbox runs Lua's lexer and parser often enough for V8 to optimize them. That takes tens of milliseconds
 * on V8's threads, which then keep several megabytes. The bytecode has line numbers, so errors are the same.
 */
import { GLOBALS, Lua } from '../lua.js';
import { SANDBOX, SANDBOX_NAME } from '../sandbox.js';
import { leb128 } from '../../base/wasm-instructions.js';
import { patchLua } from './lua-code.js';

const CUSTOM_SECTION = 0;
const MAX_BYTES = 64 * 1024 * 1024;

/** Returns the contents of `lua51.wasm`. */
export function buildLuaBinary(original: Buffer): Buffer {
  const binary = patchLua(original);
  const bytecode = dumpSandbox(new Lua(new WebAssembly.Module(binary), MAX_BYTES));
  const section = Buffer.concat([Buffer.from([SANDBOX_NAME.length]), Buffer.from(SANDBOX_NAME), bytecode]);
  return Buffer.concat([binary, Buffer.from([CUSTOM_SECTION]), leb128(section.length), section]);
}

function dumpSandbox(lua: Lua): Buffer {
  const { api, state } = lua;
  api.lua_getfield(state, GLOBALS, lua.name('string'));
  api.lua_getfield(state, -1, lua.name('dump'));
  const error = lua.load(Buffer.from(SANDBOX, 'latin1'), SANDBOX_NAME);
  if (error !== null) throw new Error(error);
  api.lua_call(state, 1, 1);
  return Buffer.from(lua.text(state, -1), 'latin1');
}
