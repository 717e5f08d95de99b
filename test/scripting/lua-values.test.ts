/** `LuaValues` reads Lua's memory directly. Its results must agree with Lua's C API for every table layout. */
import { describe, expect, test } from 'vitest';
import { Lua, TYPE } from '../../src/scripting/lua.js';
import { LuaValues, NOTHING } from '../../src/scripting/lua-values.js';
import { LUA_MODULE } from './lua-module.js';

const lua = new Lua(LUA_MODULE, 64 * 1024 * 1024);
const { api, state } = lua;
const values = new LuaValues(lua);

/** Evaluates a Lua expression and pushes its value. */
function push(expression: string): number {
  expect(lua.load(Buffer.from(`return ${expression}`, 'latin1'), '=test')).toBeNull();
  api.lua_call(state, 0, 1);
  return values.top(state);
}

describe('LuaValues reads the same type and content as the Lua C API', () => {
  test.each([
    ['nil', TYPE.NIL, null],
    ['true', TYPE.BOOLEAN, true],
    ['false', TYPE.BOOLEAN, false],
    ['-0.1', TYPE.NUMBER, -0.1],
    ['1e300', TYPE.NUMBER, 1e300],
    ["''", TYPE.STRING, ''],
    ["'a\\0\\255'", TYPE.STRING, 'a\0\xff'],
    ['{}', TYPE.TABLE, null],
  ])('%s', (expression, type, content) => {
    const value = push(expression);
    expect(values.type(value)).toBe(api.lua_type(state, -1));
    expect(values.type(value)).toBe(type);
    if (type === TYPE.BOOLEAN) expect(values.boolean(value)).toBe(content);
    if (type === TYPE.NUMBER) expect(values.number(value)).toBe(content);
    if (type === TYPE.STRING) expect(values.text(value)).toBe(content);
  });
});

test('LuaValues.push(), drop(), count() and argument() agree with the Lua C API', () => {
  const before = api.lua_gettop(state);
  for (const expression of ['-0.1', "'text'", '{}', 'false']) {
    values.push(state, push(expression));
    expect(api.lua_rawequal(state, -1, -2)).toBe(1);
    api.lua_settop(state, -3);
  }
  values.pushNumber(state, 12.5);
  expect(api.lua_gettop(state)).toBe(before + 1);
  expect(values.count(state)).toBe(before + 1);
  expect(api.lua_tonumber(state, -1)).toBe(12.5);
  expect(values.argument(state, before + 1)).toBe(values.top(state));
  values.drop(state);
  expect(api.lua_gettop(state)).toBe(before);
});

describe('reading tables with LuaValues', () => {
  const MADE = [
    '{}',
    '{1, 2, 3}',
    '{1, nil, 3}',
    '{[1] = 1, [2] = 2, [3] = 3}',
    '{[3] = 3, [2] = 2, [1] = 1, one = 1, two = 2}',
    '{one = 1, two = false, three = nil}',
    '(function() local t = {} for i = 1, 100 do t[i] = i; t["k" .. i] = i end t[50] = nil; t.k7 = nil; return t end)()',
    '(function() local t = {} for i = 100, 1, -1 do t[i] = i end return t end)()',
  ];

  test.each(MADE)('item() and field() match the Lua C API for %s', (expression) => {
    const table = push(expression);
    for (let i = 1; i <= 101; i++) {
      api.lua_rawgeti(state, -1, i);
      const wanted = api.lua_type(state, -1) === TYPE.NIL ? null : api.lua_tonumber(state, -1);
      api.lua_settop(state, -2);
      const found = values.item(table, i);
      expect(found === NOTHING ? null : values.number(found)).toBe(wanted);
    }
    for (const name of ['one', 'two', 'three', 'k1', 'k7', 'k100']) {
      api.lua_getfield(state, -1, lua.name(name));
      const wanted = api.lua_type(state, -1);
      api.lua_settop(state, -2);
      const found = values.field(values.top(state), values.name(name));
      expect(found === NOTHING ? TYPE.NIL : values.type(found)).toBe(wanted);
    }
  });

  test.each(MADE)('iteration order matches lua_next for %s', (expression) => {
    const table = push(expression);
    const wanted: string[] = [];
    for (api.lua_pushnil(state); api.lua_next(state, -2) !== 0; api.lua_settop(state, -2)) {
      api.lua_pushvalue(state, -2); // lua_tolstring converts a number in place, so use a copy
      wanted.push(lua.text(state, -1));
      api.lua_settop(state, -2);
    }
    const found: string[] = [];
    for (let i = values.nextPosition(table, 1); i !== 0; i = values.nextPosition(table, i + 1)) {
      const key = values.keyAt(table, i);
      if (key === NOTHING) found.push(String(i));
      else found.push(values.type(key) === TYPE.STRING ? values.text(key) : String(values.number(key)));
    }
    expect(found).toEqual(wanted);
  });
});
