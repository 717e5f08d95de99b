/**
 * Converts a command's RESP reply to a Lua value, reading directly from the reply buffer.
 *
 *   $5 hello   "hello"          :7      7              $-1  *-1   false         _     nil
 *   +OK        {ok='OK'}        -ERR x  {err='ERR x'}  *2 …       {…, …}        #t    true
 *   ,3.5       {double=3.5}     %1 …    {map={…}}      ~1 …       {set={…=true}}
 *   (12        {big_number='12'}                       =7 txt:a   {verbatim_string={string='a',format='txt'}}
 *
 * The types in the last two rows, `_` and `#` occur only after `redis.setresp(3)`.
 */
import { viewOf } from '../base/bytes.js';
import { parseDouble, parseInteger } from '../base/numbers.js';
import type { Lua } from './lua.js';
import type { LuaValues } from './lua-values.js';

const CR = 13;
const DOLLAR = 36;
const COLON = 58;
const PLUS = 43;
const MINUS = 45;
const STAR = 42;
/** The length of CRLF in bytes. */
const END = 2;
/** The length of a verbatim string's format prefix, such as `txt`. */
const FORMAT = 3;
/** Lua stack slots to reserve for each nesting level of a reply. */
const STACK_SLOTS = 4;

export class FromReply {
  private buf: Buffer = Buffer.alloc(0);
  private view: DataView = viewOf(this.buf);
  private at = 0;
  private readonly ok: number;
  private readonly err: number;

  constructor(
    private readonly lua: Lua,
    private readonly values: LuaValues,
  ) {
    this.ok = values.name('ok');
    this.err = values.name('err');
  }

  /** Converts the reply at offset `at` of `buf` and pushes the result onto the Lua stack. */
  push(state: number, buf: Buffer, view: DataView, at: number): void {
    this.buf = buf;
    this.view = view;
    this.at = at;
    this.pushNext(state);
  }

  private pushNext(state: number): void {
    const { buf } = this;
    const type = buf[this.at]!;
    const from = this.at + 1;
    let end = from;
    while (buf[end] !== CR) end++;
    this.at = end + END;
    if (type === DOLLAR) this.pushBulk(state, parseInteger(buf, from, end - from));
    else if (type === COLON) this.values.pushNumber(state, this.integer(from, end));
    else if (type === STAR) this.pushArray(state, parseInteger(buf, from, end - from));
    else if (type === PLUS) this.pushLine(state, this.ok, from, end);
    else if (type === MINUS) this.pushError(state, from, end);
    else this.pushOther(state, from, end);
  }

  /**
   * Handles the less common reply types. This is a separate method because a function that contains closures allocates
   * on every call, which would slow down `pushNext`.
   */
  private pushOther(state: number, from: number, end: number): void {
    const { lua } = this;
    const { api } = lua;
    const type = String.fromCharCode(this.buf[from - 1]);
    switch (type) {
      case '_':
        return api.lua_pushnil(state);
      case '#':
        return api.lua_pushboolean(state, this.buf[from] === 116 ? 1 : 0);
      case ',':
        return this.pushNamed(state, 'double', () =>
          api.lua_pushnumber(state, parseDouble(this.buf, from, end - from)),
        );
      case '(':
        return this.pushNamed(state, 'big_number', () => lua.pushBytes(state, this.buf, from, end - from));
      case '%':
        return this.pushNamed(state, 'map', () =>
          this.pushPairs(state, parseInteger(this.buf, from, end - from), false),
        );
      case '~':
        return this.pushNamed(state, 'set', () =>
          this.pushPairs(state, parseInteger(this.buf, from, end - from), true),
        );
      case '|':
        return this.skipAttribute(state, parseInteger(this.buf, from, end - from));
      case '=':
        return this.pushVerbatim(state, parseInteger(this.buf, from, end - from));
      default:
        throw new Error(`unexpected RESP type '${type}' in a command reply`);
    }
  }

  /** Parses an integer. Above 2^53 the result is rounded to the nearest double, like a cast in C. */
  private integer(from: number, end: number): number {
    const n = parseInteger(this.buf, from, end - from);
    return Number.isFinite(n) ? n : Number(this.buf.toString('latin1', from, end));
  }

  private pushBulk(state: number, length: number): void {
    if (length < 0) return this.values.pushBoolean(state, false);
    this.lua.pushRange(state, this.buf, this.view, this.at, length);
    this.at += length + END;
  }

  private pushArray(state: number, count: number): void {
    const { values } = this;
    if (count < 0) return values.pushBoolean(state, false);
    values.reserve(state, STACK_SLOTS);
    this.lua.api.lua_createtable(state, count, 0);
    for (let i = 1; i <= count; i++) {
      this.pushNext(state);
      values.popIntoItem(state, i);
    }
  }

  /** Pushes a status or error reply as a table with one field. */
  private pushLine(state: number, name: number, from: number, end: number): void {
    const { lua, values } = this;
    values.reserve(state, STACK_SLOTS);
    lua.api.lua_createtable(state, 0, 1);
    values.pushName(state, name);
    lua.pushRange(state, this.buf, this.view, from, end - from);
    lua.api.lua_rawset(state, -3);
  }

  /** Pushes an error reply, flagged as already counted in the error statistics. */
  private pushError(state: number, from: number, end: number): void {
    this.pushLine(state, this.err, from, end);
    this.lua.api.lua_pushboolean(state, 1);
    this.lua.api.lua_setfield(state, -2, this.lua.name('ignore_error_stats_update'));
  }

  /** Pushes a table with the single field `name`. The `pushValue` callback pushes the field's value. */
  private pushNamed(state: number, name: string, pushValue: () => void): void {
    const { api } = this.lua;
    api.lua_checkstack(state, STACK_SLOTS);
    api.lua_createtable(state, 0, 1);
    pushValue();
    api.lua_setfield(state, -2, this.lua.name(name));
  }

  private pushPairs(state: number, count: number, isSet: boolean): void {
    const { api } = this.lua;
    api.lua_createtable(state, 0, count);
    for (let i = 0; i < count; i++) {
      this.pushNext(state);
      if (isSet) api.lua_pushboolean(state, 1);
      else this.pushNext(state);
      api.lua_rawset(state, -3);
    }
  }

  /** Skips a RESP3 attribute, which scripts do not see, and pushes the value that follows it. */
  private skipAttribute(state: number, pairs: number): void {
    for (let i = 0; i < pairs * 2; i++) {
      this.pushNext(state);
      this.lua.api.lua_settop(state, -2);
    }
    this.pushNext(state);
  }

  private pushVerbatim(state: number, length: number): void {
    const { lua } = this;
    const start = this.at;
    this.at += length + END;
    this.pushNamed(state, 'verbatim_string', () => {
      lua.api.lua_createtable(state, 0, 2);
      lua.pushBytes(state, this.buf, start + FORMAT + 1, length - FORMAT - 1);
      lua.api.lua_setfield(state, -2, lua.name('string'));
      lua.pushBytes(state, this.buf, start, FORMAT);
      lua.api.lua_setfield(state, -2, lua.name('format'));
    });
  }
}
