/**
 * The bytes that a library writes before they become a string of Lua. They lie in Lua's own memory, so its limit holds
 * for them too, and nothing is copied but once.
 *
 *   restart() ─▶ reserve(n) ─▶ lua.u8[out.end++] = … ─▶ push()
 *
 * `reserve` may move them and let Lua's memory grow: `lua.u8` and `end` are read again after it. One is enough for all
 * libraries of a Lua, because none of them calls back.
 */
import type { Lua } from '../lua.js';

const SMALLEST = 4096;
/** Memory beyond this is given back; where an error came in between, with the next use. */
const KEPT = 1024 * 1024;

export class Output {
  private start = 0;
  private limit = 0;
  /** The place of the next byte. */
  end = 0;

  constructor(private readonly lua: Lua) {}

  restart(): void {
    this.lua.worked(this.length); // also what an error has left unfinished
    if (this.limit - this.start > KEPT) this.release();
    this.end = this.start;
  }

  release(): void {
    this.lua.api.free(this.start);
    this.start = this.end = this.limit = 0;
  }

  get length(): number {
    return this.end - this.start;
  }

  /** Makes sure of room for so many more bytes; where there is no memory, that is an error of the script. */
  reserve(state: number, more: number): void {
    if (this.limit - this.end >= more) return;
    this.grow(state, more);
  }

  /** Doubles the room, so that many small gains cost no more than a few great ones; or takes as much as is left. */
  private grow(state: number, more: number): void {
    const { lua, start, length } = this;
    const needed = length + more;
    let size = Math.max(SMALLEST, needed, (this.limit - start) * 2);
    let at = this.allocate(size);
    if (at === 0) at = this.allocate((size = needed));
    if (at === 0) lua.raise(state, 'not enough memory');
    lua.u8.copyWithin(at, start, start + length);
    lua.api.free(start);
    this.start = at;
    this.end = at + length;
    this.limit = at + size;
  }

  private allocate(size: number): number {
    return size < this.lua.maxBytes ? this.lua.api.malloc(size) : 0;
  }

  byte(state: number, byte: number): void {
    this.reserve(state, 1);
    this.lua.u8[this.end++] = byte;
  }

  /** Appends bytes that lie in Lua's memory. */
  copy(state: number, from: number, length: number): void {
    this.reserve(state, length);
    this.lua.u8.copyWithin(this.end, from, from + length);
    this.end += length;
  }

  /** Pushes all that was written as a string. */
  push(state: number): void {
    this.lua.api.lua_pushlstring(state, this.start, this.length);
    if (this.length > KEPT) this.release();
  }
}
