/**
 * Formats Lua values and command replies as Redis' debugger shows them. Both functions stop soon after `limit`
 * characters, because a table that contains itself several times has an enormous text. The caller cuts the result.
 */
import { quote } from '../../base/quoting.js';
import { type Lua, TYPE } from '../lua.js';

const MAX_DEPTH = 10;
const CR = 13;
const BRACKETS: Readonly<Record<string, readonly [string, string]>> = {
  '*': ['[', ']'],
  '~': ['~(', ')'],
  '%': ['{', '}'],
};

/** Describes the value at the positive stack index `i`. Calls no metamethod. */
export function describeValue(lua: Lua, state: number, i: number, limit: number, depth = 0): string {
  const { api } = lua;
  if (depth === MAX_DEPTH || api.lua_checkstack(state, 2) === 0) return '<max recursion level reached! Nested table?>';
  const type = api.lua_type(state, i);
  switch (type) {
    case TYPE.NIL:
      return 'nil';
    case TYPE.BOOLEAN:
      return String(api.lua_toboolean(state, i) !== 0);
    case TYPE.NUMBER:
      return formatSixDigits(api.lua_tonumber(state, i));
    case TYPE.STRING: {
      const at = lua.stringAt(state, i);
      return quote(lua.u8.subarray(at, at + Math.min(lua.lastLength, limit)));
    }
    case TYPE.TABLE:
      return describeTable(lua, state, i, limit, depth + 1);
    default: {
      const name = type === TYPE.LIGHT_USERDATA ? 'light-userdata' : lua.cText(api.lua_typename(state, type));
      return `"${name}@0x${api.lua_topointer(state, i).toString(16)}"`;
    }
  }
}

function describeTable(lua: Lua, state: number, i: number, limit: number, depth: number): string {
  const { api } = lua;
  const key = api.lua_gettop(state) + 1;
  const entries: [key: string, value: string][] = [];
  let [isArray, index, left] = [true, 0, limit];
  for (api.lua_pushnil(state); api.lua_next(state, i) !== 0; api.lua_settop(state, key)) {
    isArray &&= api.lua_type(state, key) === TYPE.NUMBER && api.lua_tonumber(state, key) === ++index;
    if (left < 0) continue; // the remaining keys still decide between the two notations
    const name = describeValue(lua, state, key, left, depth);
    if (!isArray) left -= name.length;
    const value = left < 0 ? '' : describeValue(lua, state, key + 1, left, depth);
    left -= value.length + 2;
    entries.push([name, value]);
  }
  return `{${entries.map(([name, value]) => (isArray ? value : `[${name}]=${value}`)).join('; ')}}`;
}

/** C's `%g`. */
function formatSixDigits(x: number): string {
  if (!Number.isFinite(x)) return x > 0 ? 'inf' : x < 0 ? '-inf' : 'nan';
  const [digits = 0, exponent = 0] = x.toExponential(5).split('e').map(Number);
  if (exponent >= -4 && exponent < 6) return String(Number(x.toPrecision(6)));
  return `${digits}e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`;
}

/** Describes the RESP reply that starts at `at`. */
export function describeReply(buf: Buffer, at: number, limit: number): string {
  let text = '';
  const next = (): void => {
    const header = buf.subarray(at, buf.indexOf(CR, at));
    const [type, rest] = [header.toString('latin1', 0, 1), header.toString('latin1', 1)];
    const brackets = BRACKETS[type];
    at += header.length + 2;
    if ((type === '$' || type === '*') && rest === '-1') text += 'NULL';
    else if (brackets !== undefined) {
      const isMap = type === '%';
      text += brackets[0];
      for (let i = 0; i < Number(rest) * (isMap ? 2 : 1) && text.length <= limit; i++) {
        if (i > 0) text += isMap && i % 2 === 1 ? ' => ' : ',';
        next();
      }
      text += brackets[1];
    } else if (type === '$' || type === '=') {
      text += quote(buf.subarray(at, at + Math.min(Number(rest), limit)));
      at += Number(rest) + 2;
    } else if (type === '+' || type === '-') text += quote(header);
    else if (type === '#') text += rest === 't' ? '#true' : '#false';
    else text += type === '_' ? '(null)' : type === ',' ? `(double) ${rest}` : rest;
  };
  next();
  return text;
}
