import { asInt } from './json-settings.js';
import type { Output } from './output.js';
import { GLOBALS, type Lua } from '../lua.js';

/**
 * Replaces `string.rep` with a version that cannot stall the server. Standard Lua appends one copy at a time, which
 * takes ten seconds for a gigabyte and never calls the hook that suspends scripts. This version doubles the string in
 * each step, and fails immediately if the result cannot fit in memory.
 */
export function replaceRep(lua: Lua, state: number, output: Output): void {
  const { api } = lua;
  api.lua_getfield(state, GLOBALS, lua.name('string'));
  lua.pushNative(state, (thread) => repeat(lua, thread, output));
  api.lua_setfield(state, -2, lua.name('rep'));
  api.lua_settop(state, -2);
}

function repeat(lua: Lua, state: number, output: Output): number {
  const from = lua.stringArgument(state, 1);
  const length = lua.lastLength;
  const count = Math.max(0, asInt(lua.api.luaL_checknumber(state, 2)));
  const total = length * count;
  // Twice the size is needed, because the buffer is copied to create the Lua string.
  if (total * 2 > lua.maxBytes) lua.raise(state, 'not enough memory');
  output.restart();
  output.reserve(state, total);
  const start = output.end;
  if (total > 0) output.copy(state, from, length);
  while (output.length < total) output.copy(state, start, Math.min(output.length, total - output.length));
  output.push(state);
  return 1;
}
