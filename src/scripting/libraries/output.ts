/**
 * A growable buffer in which libraries build a Lua string. It is allocated in Lua's memory, so it counts against Lua's
 * limit and is copied only once.
 *
 *   restart() ─▶ reserve(n) ─▶ lua.u8[out.end++] = … ─▶ push()
 *
 * `reserve` may move the buffer and grow Lua's memory, so read `lua.u8` and `end` again after calling it. All libraries
 * share one buffer, because none of them calls back into Lua.
 */
import { copyBytes } from '../../base/bytes.js';
import type { Lua } from '../lua.js';

const SMALLEST = 4096;
/** Up to this length, a loop is faster than a call of `copyWithin`. */
const SHORT_BYTES = 64;
/**
 * A buffer larger than this is freed once its contents have been pushed. If an error prevents the push, the next
 * `restart` frees the buffer.
 */
const KEPT = 1024 * 1024;

export class Output {
  private start = 0;
  /** The address at which the allocated space ends. */
  limit = 0;
  /** The address of the next byte to write. */
  end = 0;

  constructor(private readonly lua: Lua) {}

  restart(): void {
    this.lua.addWork(this.length); // previous output counts as work, even after an error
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

  /** Ensures that `more` additional bytes fit. Raises a script error if memory runs out. */
  reserve(state: number, more: number): void {
    if (this.limit - this.end >= more) return;
    this.grow(state, more);
  }

  /** Doubles the capacity to amortise copying. If that fails, allocates only what is needed. */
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

  /** Appends bytes from Lua's memory. */
  copy(state: number, from: number, length: number): void {
    this.reserve(state, length);
    const { u8, view } = this.lua;
    if (length <= SHORT_BYTES) copyBytes(u8, view, this.end, u8, view, from, length);
    else u8.copyWithin(this.end, from, from + length);
    this.end += length;
  }

  /** Pushes the buffer's contents as a Lua string. */
  push(state: number): void {
    this.lua.api.lua_pushlstring(state, this.start, this.length);
    if (this.length > KEPT) this.release();
  }
}
