/**
 * Reads and writes Lua values directly in Lua's memory, because a WebAssembly call per value would dominate the cost.
 *
 * wasm/lua-layout.ts has the offsets, and lua-values.test.ts checks these reads against the C API. An address is
 * valid only until Lua runs or its API is called.
 */
import { type Lua, REGISTRY, TYPE } from './lua.js';
import {
  CALL_TOP,
  NODE_BYTES,
  NODE_KEY,
  NODE_NEXT,
  STATE_BASE,
  STATE_CALL,
  STATE_TOP,
  STRING_DATA,
  STRING_HASH,
  STRING_LENGTH,
  TABLE_ARRAY,
  TABLE_ARRAY_LENGTH,
  TABLE_COLOR,
  TABLE_METATABLE,
  TABLE_NODES,
  TABLE_NODES_LOG,
  VALUE_BYTES,
  VALUE_TYPE,
  VALUE_UPPER_HALF,
} from './wasm/lua-layout.js';

type Address = number;

/** LUAI_MAXCSTACK: the number of values that a native function may have on the stack. */
const MAX_STACK = 8000;
/** The collector's bit for a table that it has marked. */
const BLACK = 4;

/** The null address, returned for a missing or nil value. */
export const NOTHING = 0;

export class LuaValues {
  private readonly double = new Float64Array(1);
  private readonly halves = new Uint32Array(this.double.buffer);

  constructor(private readonly lua: Lua) {}

  // ── the stack ─────────────────────────────────────────────────────────────

  count(state: Address): number {
    const { view } = this.lua;
    return (view.getUint32(state + STATE_TOP, true) - view.getUint32(state + STATE_BASE, true)) / VALUE_BYTES;
  }

  /** Returns the address of the value at the 1-based stack index `i`. */
  argument(state: Address, i: number): Address {
    return this.lua.view.getUint32(state + STATE_BASE, true) + (i - 1) * VALUE_BYTES;
  }

  top(state: Address): Address {
    return this.lua.view.getUint32(state + STATE_TOP, true) - VALUE_BYTES;
  }

  /** Pops the top value. */
  drop(state: Address): void {
    this.lua.view.setUint32(state + STATE_TOP, this.top(state), true);
  }

  /** Pops all values of the current stack frame. */
  clear(state: Address): void {
    const { view } = this.lua;
    view.setUint32(state + STATE_TOP, view.getUint32(state + STATE_BASE, true), true);
  }

  /** Like lua_checkstack, but calls it only if the space is not yet reserved. */
  reserve(state: Address, slots: number): boolean {
    const { view, api } = this.lua;
    const wanted = view.getUint32(state + STATE_TOP, true) + slots * VALUE_BYTES;
    const reserved = view.getUint32(view.getUint32(state + STATE_CALL, true) + CALL_TOP, true);
    const limit = view.getUint32(state + STATE_BASE, true) + MAX_STACK * VALUE_BYTES;
    return (wanted < reserved && wanted <= limit) || api.lua_checkstack(state, slots) !== 0;
  }

  /** Pushes a copy of the value at the given address. */
  push(state: Address, value: Address): void {
    const { view } = this.lua;
    const at = view.getUint32(state + STATE_TOP, true);
    this.copy(at, value);
    view.setUint32(state + STATE_TOP, at + VALUE_BYTES, true);
  }

  /** Pushes a string that `name` has interned. */
  pushName(state: Address, name: Address): void {
    this.pushWord(state, TYPE.STRING, name);
  }

  pushBoolean(state: Address, value: boolean): void {
    this.pushWord(state, TYPE.BOOLEAN, value ? 1 : 0);
  }

  private pushWord(state: Address, type: number, word: number): void {
    const { view } = this.lua;
    const at = view.getUint32(state + STATE_TOP, true);
    view.setUint32(at, word, true);
    view.setInt32(at + VALUE_TYPE, type, true);
    view.setUint32(state + STATE_TOP, at + VALUE_BYTES, true);
  }

  /**
   * Pushes a number without checking for stack space. Lua guarantees a native function 20 free slots (LUA_MINSTACK).
   */
  pushNumber(state: Address, n: number): void {
    const { view } = this.lua;
    const at = view.getUint32(state + STATE_TOP, true);
    view.setFloat64(at, n, true);
    view.setInt32(at + VALUE_TYPE, TYPE.NUMBER, true);
    view.setUint32(state + STATE_TOP, at + VALUE_BYTES, true);
  }

  // ── values ────────────────────────────────────────────────────────────────

  /** Copies a value to a stack slot, or into a table that the collector has not marked yet. */
  copy(to: Address, value: Address): void {
    const { view } = this.lua;
    // Copy the payload as two integers. Copying it as a double could corrupt a pointer whose bits look like a NaN.
    view.setInt32(to, view.getInt32(value, true), true);
    view.setInt32(to + VALUE_UPPER_HALF, view.getInt32(value + VALUE_UPPER_HALF, true), true);
    view.setInt32(to + VALUE_TYPE, view.getInt32(value + VALUE_TYPE, true), true);
  }

  type(value: Address): number {
    return this.lua.view.getInt32(value + VALUE_TYPE, true);
  }

  number(value: Address): number {
    return this.lua.view.getFloat64(value, true);
  }

  boolean(value: Address): boolean {
    return this.lua.view.getInt32(value, true) !== 0;
  }

  /** Returns the address of a string's bytes. */
  bytes(value: Address): Address {
    return this.lua.view.getUint32(value, true) + STRING_DATA;
  }

  length(value: Address): number {
    const { view } = this.lua;
    return view.getUint32(view.getUint32(value, true) + STRING_LENGTH, true);
  }

  /** Whether a value is the string of the `length` bytes at `offset` in `other`. */
  isString(value: Address, other: DataView, offset: number, length: number): boolean {
    if (this.type(value) !== TYPE.STRING || this.length(value) !== length) return false;
    const { view } = this.lua;
    const at = this.bytes(value);
    let i = length; // compare from the end, where keys usually differ
    for (; i >= 4; i -= 4) if (view.getInt32(at + i - 4, true) !== other.getInt32(offset + i - 4, true)) return false;
    for (; i > 0; i--) if (view.getUint8(at + i - 1) !== other.getUint8(offset + i - 1)) return false;
    return true;
  }

  /** Decodes a string as latin1. */
  text(value: Address): string {
    const at = this.bytes(value);
    return this.lua.u8.toString('latin1', at, at + this.length(value));
  }

  // ── tables ────────────────────────────────────────────────────────────────

  /** Interns a string for use with `field` and returns its address. A registry reference keeps it alive. */
  name(text: string): Address {
    const { lua } = this;
    const { api, state } = lua;
    lua.pushText(state, text);
    const name = lua.view.getUint32(this.top(state), true);
    api.luaL_ref(state, REGISTRY);
    return name;
  }

  /** Returns the value of a string-keyed field, or NOTHING. */
  field(table: Address, name: Address): Address {
    const { view } = this.lua;
    const t = view.getUint32(table, true);
    const hash = view.getUint32(name + STRING_HASH, true);
    let node = view.getUint32(t + TABLE_NODES, true) + (hash & (this.nodeCount(table) - 1)) * NODE_BYTES;
    for (; node !== 0; node = view.getUint32(node + NODE_NEXT, true)) {
      const isName = this.type(node + NODE_KEY) === TYPE.STRING && view.getUint32(node + NODE_KEY, true) === name;
      if (isName) return this.type(node) === TYPE.NIL ? NOTHING : node;
    }
    return NOTHING;
  }

  /** Returns the value at the 1-based index `i`, or NOTHING. */
  item(table: Address, i: number): Address {
    const { view } = this.lua;
    const at = i <= this.arrayLength(table) ? this.inArray(table, i) : this.inNodes(table, i);
    return at === NOTHING || view.getInt32(at + VALUE_TYPE, true) === TYPE.NIL ? NOTHING : at;
  }

  private inNodes(table: Address, i: number): Address {
    const { view } = this.lua;
    this.double[0] = i;
    const hash = (this.halves[0]! + this.halves[1]!) >>> 0;
    const t = view.getUint32(table, true);
    let node = view.getUint32(t + TABLE_NODES, true) + (hash % ((this.nodeCount(table) - 1) | 1)) * NODE_BYTES;
    for (; node !== 0; node = view.getUint32(node + NODE_NEXT, true)) {
      if (this.type(node + NODE_KEY) === TYPE.NUMBER && view.getFloat64(node + NODE_KEY, true) === i) return node;
    }
    return NOTHING;
  }

  /** Whether a table has an array part of exactly `length` slots, an empty hash part and no metatable. */
  isPlainList(table: Address, length: number): boolean {
    if (this.arrayLength(table) !== length || this.nodeCount(table) !== 1) return false;
    return this.type(this.node(table, 0)) === TYPE.NIL && !this.hasMetatable(table);
  }

  hasMetatable(table: Address): boolean {
    const { view } = this.lua;
    return view.getUint32(view.getUint32(table, true) + TABLE_METATABLE, true) !== 0;
  }

  /** Pops a value into index `i` of the table below it, like lua_rawseti. */
  popIntoItem(state: Address, i: number): void {
    const { view, api } = this.lua;
    const value = this.top(state);
    const table = value - VALUE_BYTES;
    // A table that the collector has already marked needs the API's write barrier.
    const isMarked = (view.getUint8(view.getUint32(table, true) + TABLE_COLOR) & BLACK) !== 0;
    if (isMarked || i > this.arrayLength(table)) return api.lua_rawseti(state, -2, i);
    this.copy(this.inArray(table, i), value);
    this.drop(state);
  }

  /** Returns the size of a table's array part, which may contain nils. */
  arrayLength(table: Address): number {
    const { view } = this.lua;
    return view.getInt32(view.getUint32(table, true) + TABLE_ARRAY_LENGTH, true);
  }

  inArray(table: Address, i: number): Address {
    const { view } = this.lua;
    return view.getUint32(view.getUint32(table, true) + TABLE_ARRAY, true) + (i - 1) * VALUE_BYTES;
  }

  /** Returns the number of nodes in a table's hash part, including unused nodes, whose value is nil. */
  nodeCount(table: Address): number {
    const { view } = this.lua;
    return 1 << view.getUint8(view.getUint32(table, true) + TABLE_NODES_LOG);
  }

  /** Returns the address of hash node `i`. A node starts with its value, so this is also the value's address. */
  node(table: Address, i: number): Address {
    const { view } = this.lua;
    return view.getUint32(view.getUint32(table, true) + TABLE_NODES, true) + i * NODE_BYTES;
  }

  // In the following methods, a position is a 1-based slot number in the order of Lua's `next`: first the array part,
  // then the hash nodes.

  /** Returns the first position at or after `i` that holds a value, or 0 if there is none. */
  nextPosition(table: Address, i: number): number {
    const { view } = this.lua;
    const numbered = this.arrayLength(table);
    let position = i;
    for (let at = this.inArray(table, i) + VALUE_TYPE; position <= numbered; position++, at += VALUE_BYTES)
      if (view.getInt32(at, true) !== TYPE.NIL) return position;
    const positions = numbered + this.nodeCount(table);
    for (
      let at = this.node(table, position - numbered - 1) + VALUE_TYPE;
      position <= positions;
      position++, at += NODE_BYTES
    )
      if (view.getInt32(at, true) !== TYPE.NIL) return position;
    return 0;
  }

  valueAt(table: Address, position: number): Address {
    const numbered = this.arrayLength(table);
    const value = position <= numbered ? this.inArray(table, position) : this.node(table, position - numbered - 1);
    return this.type(value) === TYPE.NIL ? NOTHING : value;
  }

  /** Returns the address of the key at `position`. Returns NOTHING for the array part, whose keys are not stored. */
  keyAt(table: Address, position: number): Address {
    const numbered = this.arrayLength(table);
    return position <= numbered ? NOTHING : this.node(table, position - numbered - 1) + NODE_KEY;
  }
}
