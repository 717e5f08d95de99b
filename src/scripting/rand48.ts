/**
 * The generator for `math.random` in scripts. It is `drand48`, as in Redis, so a seed yields the same sequence.
 *
 * The 48-bit state is stored in three 16-bit parts. All scripts and functions of a node share it.
 */
import { asInt } from './libraries/json-settings.js';
import type { Lua } from './lua.js';

const MULTIPLIER = [0xe66d, 0xdeec, 5] as const;
const PART = 0x1_0000;
const LOWEST = 0x330e;
const LARGEST = 0x7fff_ffff;

export class Rand48 {
  private low = LOWEST;
  private middle = 0xabcd;
  private high = 0x1234;

  seed(n: number): void {
    this.low = LOWEST;
    this.middle = n & 0xffff;
    this.high = (n >>> 16) & 0xffff;
  }

  /** Returns the next number in [0, 1). */
  draw(): number {
    const [a, b, c] = MULTIPLIER;
    const low = this.low * a + 0xb;
    const middle = this.middle * a + this.low * b + Math.floor(low / PART);
    const high = this.high * a + this.middle * b + this.low * c + Math.floor(middle / PART);
    this.low = low % PART;
    this.middle = middle % PART;
    this.high = high % PART;
    return ((this.high * 0x8000 + (this.middle >> 1)) % LARGEST) / LARGEST;
  }
}

/** Implements math.random. Returns a number in [0, 1), or an integer if the script passes a range. */
export function random(lua: Lua, state: number, rng: Rand48): number {
  const { api } = lua;
  const count = api.lua_gettop(state);
  const drawn = rng.draw();
  if (count > 2) return lua.raise(state, 'wrong number of arguments');
  if (count === 0) {
    api.lua_pushnumber(state, drawn);
    return 1;
  }
  const first = asInt(api.luaL_checknumber(state, 1));
  const [from, to] = count === 1 ? [1, first] : [first, asInt(api.luaL_checknumber(state, 2))];
  if (from > to) return api.luaL_argerror(state, count, lua.name('interval is empty'));
  api.lua_pushnumber(state, Math.floor(drawn * (to - from + 1)) + from);
  return 1;
}
