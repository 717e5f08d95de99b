/**
 * The libraries that Redis 7.0 provides besides `redis`: cjson, cmsgpack, struct and bit.
 *
 * They use Lua's C API and access its memory directly, so no JavaScript string or object is allocated per value.
 */
import type { Profile } from '../../base/profiles.js';
import type { Lua } from '../lua.js';
import { Bit } from './bit.js';
import { Cjson } from './cjson.js';
import { Cmsgpack } from './cmsgpack.js';
import { ArrayMetatable } from './json-arrays.js';
import { Output } from './output.js';
import { replaceFormat, replaceRep } from './string-format.js';
import { Struct } from './struct.js';
import { replaceToNumber } from './to-number.js';

/**
 * Pushes a table of the libraries by name, and replaces `tonumber`, `string.rep` and `string.format`. The table also
 * has cjson's `array_metatable` if the profile does.
 */
export function pushLibraries(lua: Lua, state: number, profile: Profile): void {
  const arrays = profile.cjsonArrayMetatable ? new ArrayMetatable(lua, state) : null;
  const output = new Output(lua);
  lua.releaseBuffers = () => output.release();
  replaceToNumber(lua, state);
  replaceRep(lua, state, output);
  replaceFormat(lua, state);
  const libraries = {
    cjson: new Cjson(lua, output, arrays),
    cmsgpack: new Cmsgpack(lua, output),
    struct: new Struct(lua, output),
    bit: new Bit(lua),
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
