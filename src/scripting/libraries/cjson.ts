/**
 * The `cjson` library, compatible with Redis 7.0: JSON encoding, decoding and their settings.
 *
 *   cjson.encode({1,'a',cjson.null})  [1,"a",null]         cjson.decode('{"a":[1]}').a[1]  1
 *
 * `cjson.new()` returns a copy of the library with independent settings.
 */
import { type Lua, type Native, SHARED } from '../lua.js';
import type { ArrayMetatable } from './json-arrays.js';
import { JsonDecoder } from './json-decoder.js';
import { JsonEncoder } from './json-encoder.js';
import { pushSettings, SETTING, SettingFunctions } from './json-settings.js';
import type { Output } from './output.js';

const ONE_ARGUMENT = 'expected 1 argument';
const MAX_DIGITS = 14;

export class Cjson {
  private readonly encoder: JsonEncoder;
  private readonly decoder: JsonDecoder;
  private readonly settings: SettingFunctions;
  private readonly functions: readonly (readonly [string, number])[];

  constructor(
    private readonly lua: Lua,
    private readonly output: Output,
    private readonly arrays: ArrayMetatable | null,
  ) {
    this.encoder = new JsonEncoder(lua, output, arrays);
    this.decoder = new JsonDecoder(lua, output, arrays);
    this.settings = new SettingFunctions(lua);
    this.functions = Object.entries(this.natives()).map(([name, native]) => [name, lua.register(native)]);
  }

  /** Pushes a new cjson table with its own settings. */
  push(state: number): void {
    const { lua } = this;
    const { api } = lua;
    api.lua_createtable(state, 0, this.functions.length + 3);
    pushSettings(lua, state);
    for (const [name, registered] of this.functions) {
      lua.pushSharing(state, registered, -1);
      api.lua_setfield(state, -3, lua.name(name));
    }
    api.lua_settop(state, -2);
    api.lua_pushlightuserdata(state, 0);
    api.lua_setfield(state, -2, lua.name('null'));
    for (const [name, text] of Object.entries({ _NAME: 'cjson', _VERSION: '2.1.0' })) {
      lua.pushText(state, text);
      api.lua_setfield(state, -2, lua.name(name));
    }
  }

  private natives(): Record<string, Native> {
    const { settings } = this;
    const of = (state: number, which: number): number => this.settingsOf(state) + which;
    /** Builds a settings function that takes `count` optional arguments and returns the resulting values. */
    const sets =
      (count: number, set: (state: number) => void): Native =>
      (state) => {
        settings.fill(state, count);
        set(state);
        return count;
      };
    return {
      encode: (state) => this.encode(state),
      decode: (state) => this.decode(state),
      encode_sparse_array: sets(3, (state) => {
        settings.offOn(state, 1, of(state, SETTING.SPARSE_CONVERT));
        settings.atMost(state, 2, of(state, SETTING.SPARSE_RATIO), 0);
        settings.atMost(state, 3, of(state, SETTING.SPARSE_SAFE), 0);
      }),
      encode_max_depth: sets(1, (state) => settings.atMost(state, 1, of(state, SETTING.ENCODE_DEPTH), 1)),
      decode_max_depth: sets(1, (state) => settings.atMost(state, 1, of(state, SETTING.DECODE_DEPTH), 1)),
      encode_number_precision: sets(1, (state) =>
        settings.integer(state, 1, of(state, SETTING.PRECISION), 1, MAX_DIGITS),
      ),
      encode_keep_buffer: sets(1, (state) => settings.offOn(state, 1, of(state, SETTING.KEEP_BUFFER))),
      encode_invalid_numbers: sets(1, (state) => settings.offOnNull(state, 1, of(state, SETTING.ENCODE_INVALID))),
      decode_invalid_numbers: sets(1, (state) => settings.offOn(state, 1, of(state, SETTING.DECODE_INVALID))),
      ...(this.arrays !== null && {
        decode_array_with_array_mt: sets(1, (state) => settings.offOn(state, 1, of(state, SETTING.ARRAY_METATABLE))),
      }),
      new: (state) => {
        this.push(state);
        return 1;
      },
    };
  }

  private settingsOf(state: number): number {
    return this.lua.api.lua_touserdata(state, SHARED);
  }

  private encode(state: number): number {
    const { lua, output } = this;
    const settings = this.settingsOf(state);
    if (lua.api.lua_gettop(state) !== 1) lua.api.luaL_argerror(state, 1, lua.name(ONE_ARGUMENT));
    this.encoder.encode(state, settings);
    output.push(state);
    if (lua.view.getInt32(settings + SETTING.KEEP_BUFFER, true) === 0) output.release();
    return 1;
  }

  private decode(state: number): number {
    const { lua } = this;
    if (lua.api.lua_gettop(state) !== 1) lua.api.luaL_argerror(state, 1, lua.name(ONE_ARGUMENT));
    this.decoder.decode(state, this.settingsOf(state));
    return 1;
  }
}
