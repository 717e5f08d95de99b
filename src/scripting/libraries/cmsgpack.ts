/**
 * The `cmsgpack` library, compatible with Redis 7.0: converts between Lua values and MessagePack.
 *
 *   pack(1, 'a')  "\1\xa1a"       unpack("\1\xa1a")  1, 'a'       unpack_one("\1\2\3", 1)  2, 2       next offset first
 *                                                                 unpack_limit("\1\2\3", 2)  2, 1, 2
 */
import type { Lua, Native } from '../lua.js';
import { asInt } from './json-settings.js';
import { truncated } from './int64.js';
import { MessagePacker } from './message-packer.js';
import { MessageUnpacker } from './message-unpacker.js';
import type { Output } from './output.js';

const INT_MAX = 2 ** 31 - 1;
const TEXTS = {
  _NAME: 'cmsgpack',
  _VERSION: 'lua-cmsgpack 0.4.0',
  _COPYRIGHT: 'Copyright (C) 2012, Salvatore Sanfilippo',
  _DESCRIPTION: 'MessagePack C implementation for Lua',
};

export class Cmsgpack {
  private readonly packer: MessagePacker;
  private readonly unpacker: MessageUnpacker;

  constructor(
    private readonly lua: Lua,
    private readonly output: Output,
  ) {
    this.packer = new MessagePacker(lua, output);
    this.unpacker = new MessageUnpacker(lua);
  }

  push(state: number): void {
    const { lua } = this;
    lua.pushNatives(state, this.natives());
    for (const [name, text] of Object.entries(TEXTS)) {
      lua.pushText(state, text);
      lua.api.lua_setfield(state, -2, lua.name(name));
    }
  }

  private natives(): Record<string, Native> {
    return {
      pack: (state) => this.pack(state),
      unpack: (state) => this.unpack(state, 0, 0),
      unpack_one: (state) => this.unpackFrom(state, 1, this.optional(state, 2)),
      unpack_limit: (state) => {
        const limit = truncated(this.lua.api.luaL_checknumber(state, 2));
        return this.unpackFrom(state, limit, this.optional(state, 3));
      },
    };
  }

  private optional(state: number, i: number): number {
    const { api } = this.lua;
    return api.lua_type(state, i) <= 0 ? 0 : truncated(api.luaL_checknumber(state, i));
  }

  private pack(state: number): number {
    const { lua, output } = this;
    const { api } = lua;
    const count = api.lua_gettop(state);
    if (count === 0) api.luaL_argerror(state, 0, lua.name('MessagePack pack needs input.'));
    if (api.lua_checkstack(state, count) === 0) {
      api.luaL_argerror(state, 0, lua.name('Too many arguments for MessagePack pack.'));
    }
    output.restart();
    for (let i = 1; i <= count; i++) this.packer.packArgument(state, i);
    output.push(state);
    return 1;
  }

  private unpackFrom(state: number, limit: number, offset: number): number {
    const { api } = this.lua;
    if (api.lua_gettop(state) > 1) api.lua_settop(state, 1);
    return this.unpack(state, limit, offset);
  }

  /**
   * Unpacks up to `limit` values, starting at byte `offset`. The first result is the next value's offset, or -1 at the
   * end of the input. If `limit` and `offset` are both 0, all values are unpacked and no offset is returned.
   */
  private unpack(state: number, limit: number, offset: number): number {
    const { lua, unpacker } = this;
    const { api } = lua;
    const at = lua.stringArgument(state, 1);
    const length = lua.lastLength;
    if (offset < 0 || limit < 0) {
      const [from, to] = [asInt(offset), length];
      lua.raise(state, `Invalid request to unpack with offset of ${from} and limit of ${to}.`);
    }
    if (offset > length) lua.raise(state, `Start offset ${asInt(offset)} greater than input length ${length}.`);
    const isAll = limit === 0 && offset === 0;
    unpacker.begin(at + offset, at + length);
    let count = 0;
    for (const max = isAll ? INT_MAX : limit; unpacker.left > 0 && count < max; count++) unpacker.unpack(state);
    if (isAll) return count;
    api.luaL_checkstack(state, 1, lua.name('in function mp_unpack_full'));
    api.lua_pushnumber(state, unpacker.left === 0 ? -1 : length - unpacker.left);
    api.lua_insert(state, 2);
    return count + 1;
  }
}
