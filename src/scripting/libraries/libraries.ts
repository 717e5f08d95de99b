/**
 * The libraries that Redis 7.0 provides besides `redis`: cjson, cmsgpack, struct and bit.
 *
 * They use Lua's C API and access its memory directly, so no JavaScript string or object is allocated per value.
 */
import type { Profile } from '../../base/profiles.js';
import type { Lua } from '../lua.js';
import { BIT_FUNCTIONS } from '../wasm/lua-bit.js';
import { Cjson } from './cjson.js';
import { Cmsgpack } from './cmsgpack.js';
import { ArrayMetatable } from './json-arrays.js';
import { Output } from './output.js';
import { replaceRep } from './string-rep.js';
import { Struct } from './struct.js';

/**
 * Pushes a table of the libraries by name, and replaces `string.rep`. The table also has cjson's `array_metatable` if
 * the profile does.
 */
export function pushLibraries(lua: Lua, state: number, profile: Profile): void {
  const arrays = profile.cjsonArrayMetatable ? new ArrayMetatable(lua, state) : null;
  const output = new Output(lua);
  lua.releaseBuffers = () => output.release();
  replaceRep(lua, state, output);
  const libraries = {
    cjson: new Cjson(lua, output, arrays),
    cmsgpack: new Cmsgpack(lua, output),
    struct: new Struct(lua, output),
    bit: { push: () => pushBit(lua, state) },
  };
  lua.api.lua_createtable(state, 0, 4);
  for (const [name, library] of Object.entries(libraries)) {
    library.push(state);
    lua.api.lua_setfield(state, -2, lua.name(name));
  }
  if (arrays === null) return;
  arrays.push(state);
  lua.api.lua_setfield(state, -2, lua.name('array_metatable'));
}

function pushBit(lua: Lua, state: number): void {
  lua.api.lua_createtable(state, 0, BIT_FUNCTIONS.length);
  for (const { name } of BIT_FUNCTIONS) {
    lua.pushExported(state, name);
    lua.api.lua_setfield(state, -2, lua.name(name));
  }
}
