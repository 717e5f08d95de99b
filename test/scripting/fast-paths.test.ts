/** The fast paths in the Lua binary and in cjson.decode give the same results as the general code that they bypass. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { PROFILES } from '../../src/base/profiles.js';
import { pushLibraries } from '../../src/scripting/libraries/libraries.js';
import { GLOBALS, Lua } from '../../src/scripting/lua.js';
import { LUA_MODULE } from './lua-module.js';

const lua = new Lua(LUA_MODULE, 64 * 1024 * 1024);
const { api, state } = lua;
pushLibraries(lua, state, PROFILES['redis-7.0']);
api.lua_setfield(state, GLOBALS, lua.name('libraries'));

/** Runs Lua code with string arguments, and returns its result or its error as text. */
function run(source: string, ...args: string[]): string {
  expect(lua.load(Buffer.from(source, 'latin1'), '=test')).toBeNull();
  for (const arg of args) lua.pushText(state, arg);
  api.lua_pcall(state, args.length, 1, 0);
  const text = lua.text(state, -1);
  api.lua_settop(state, -2);
  return text;
}

describe('cjson.decode builds the table that assignments build', () => {
  const keys = fc.array(fc.stringMatching(/^[a-f]{0,2}$/), { maxLength: 24, size: 'max' });

  test('an object has the same key order, also with repeated keys and after more keys are added', () => {
    const source = `
      local json, keys, later = ...
      local decoded, assigned, i = libraries.cjson.decode(json), {}, 0
      for key in keys:gmatch('(%a*),') do assigned[key] = i; i = i + 1 end
      local function show(t)
        local text = libraries.cjson.encode(t)
        for key in later:gmatch('(%a*),') do t[key] = (t[key] or 0) + 100; text = text .. libraries.cjson.encode(t) end
        return text
      end
      return show(decoded) .. '|' .. show(assigned)`;
    const list = (names: string[]): string => names.map((name) => `${name},`).join('');
    fc.assert(
      fc.property(keys, keys, (first, later) => {
        const json = `{${first.map((key, i) => `"${key}":${i}`).join(',')}}`;
        const [decoded, assigned] = run(source, json, list(first), list(later)).split('|');
        expect(decoded).toBe(assigned);
      }),
      { numRuns: 300 },
    );
  });

  test('an array has the same length after an element is removed', () => {
    const source = `
      for n = 1, 35 do for hole = 1, n do
        local assigned = {}
        for i = 1, n do assigned[i] = i end
        local decoded = libraries.cjson.decode('[' .. table.concat(assigned, ',') .. ']')
        if table.concat(decoded, ',') ~= table.concat(assigned, ',') then return 'content of ' .. n end
        decoded[hole], assigned[hole] = nil, nil
        if #decoded ~= #assigned then return 'length of ' .. n .. ' without ' .. hole end
      end end
      return 'same'`;
    expect(run(source)).toBe('same');
  });

  test('an object can be a metatable', () => {
    expect(run('return setmetatable({}, libraries.cjson.decode(...)).a', '{"__index":{"a":"found"}}')).toBe('found');
  });

  test('values survive the garbage collections that run during a large document', () => {
    const nested = (depth: number): unknown => (depth === 0 ? [] : [`level ${depth}`, { inner: nested(depth - 1) }]);
    const json = JSON.stringify(Array.from({ length: 1000 }, (_, i) => [`item ${i}`, nested(i % 12), [[i]]]));
    expect(run('return libraries.cjson.encode(libraries.cjson.decode(...))', json)).toBe(json.replaceAll('[]', '{}'));
  });
});

test.each([
  ['0', '0'],
  ['7', '7'],
  ['10', '10'],
  ['2^32', '4294967296'],
  ['1e14 - 1', '99999999999999'],
  ['1e14', '1e+14'],
  ['-5', '-5'],
  ['-tonumber("0")', '-0'],
  ['tonumber("-0")', '-0'],
  ['tonumber("-12")', '-12'],
  ['tonumber("012")', '12'],
  ['tonumber("9007199254740993") - 2^53', '0'],
  ['0.5', '0.5'],
  ['1/0', 'inf'],
])('%s is converted to the string %s', (expression, text) => {
  expect(run(`return (${expression}) .. ''`)).toBe(text);
});

test('blocks keep their content while they are resized and reused', () => {
  const source = `
    local kept = {}
    for round = 1, 1200 do
      local t = {}
      for i = 1, round % 70 do t[i] = string.char(65 + i % 26):rep(round % 600) end
      for i = #t, 5, -1 do if round % 3 == 0 then t[i] = nil end end
      t.length = round % 600 -- the rehash shrinks the array part
      for i, text in ipairs(kept[round % 97] or {}) do
        if text ~= string.char(65 + i % 26):rep(kept[round % 97].length) then return 'damaged' end
      end
      kept[round % 97] = t
    end
    return 'intact'`;
  expect(run(source)).toBe('intact');
});

test("the binary's own functions work on the new memory after the old one is released", () => {
  lua.releaseFreeMemory();
  expect(run('return libraries.bit.tohex(libraries.bit.bor(0xf0, ...))', '15')).toBe('000000ff');
});
