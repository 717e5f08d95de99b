/**
 * json_decode and json_encode agree with the general code of cjson. That code handles a value that is nested in more
 * than JSON_LEVELS arrays.
 */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { PROFILES } from '../../src/base/profiles.js';
import { pushLibraries } from '../../src/scripting/libraries/libraries.js';
import { GLOBALS, Lua } from '../../src/scripting/lua.js';
import { LuaValues } from '../../src/scripting/lua-values.js';
import { JSON_LEVELS } from '../../src/scripting/wasm/lua-api.js';
import { LUA_MODULE } from './lua-module.js';

const lua = new Lua(LUA_MODULE, 64 * 1024 * 1024);
const { api, state } = lua;
pushLibraries(lua, state, PROFILES['redis-7.0']);
api.lua_setfield(state, GLOBALS, lua.name('libraries'));

const PRELUDE = `
  local cjson, levels = libraries.cjson.new(), ${JSON_LEVELS + 1}
  local function encode_slowly(value)
    for _ = 1, levels do value = { value } end
    return cjson.encode(value):sub(levels + 1, -levels - 1)
  end
  local function decode_slowly(text)
    local value = cjson.decode(('['):rep(levels) .. text .. ('\\n]'):rep(levels))
    for _ = 1, levels do assert(#value == 1); value = value[1] end
    return value
  end
  local function show(value)
    if type(value) == 'number' then return ('%.17g'):format(value) end
    if type(value) ~= 'table' then return type(value) .. tostring(value) end
    local text = '{' .. #value
    for key, item in pairs(value) do text = text .. ' ' .. show(key) .. '=' .. show(item) end
    return text .. '}'
  end
  local function try(f, ...) local ok, result = pcall(f, ...); return ok and show(result) or 'error' end
`;

function run(source: string, argument = ''): string {
  expect(lua.load(Buffer.from(PRELUDE + source, 'latin1'), '=test')).toBeNull();
  lua.pushText(state, argument);
  api.lua_pcall(state, 1, 1, 0);
  const text = lua.text(state, -1);
  api.lua_settop(state, -2);
  return text;
}

const COMPARE = 'local function compare(a, b) return a == b and "same" or a .. " is not " .. b end';
const text = fc.string({ unit: fc.constantFrom(...'ab"/\\\n\r\t\b\x7f\xe9 ') }).map((each) => JSON.stringify(each));
// biome-ignore format: a list
const scalar = fc.oneof(text, fc.maxSafeInteger().map(String), fc.nat(999).map(String), fc.double().map(String),
  fc.constantFrom('true', 'false', 'null', '0', '-0', '007', '0x1f', '1e2', '1.', '999999999999999', '9007199254740993',
    '123456789012345678901', 'nan', 'inf'));
const space = fc.constantFrom('', '', '', ' ', '\n\t\r');
const { document } = fc.letrec<{ document: string }>((tie) => {
  const many = (item: fc.Arbitrary<string>) =>
    fc.oneof(fc.array(item, { maxLength: 3 }), fc.array(item, { maxLength: 20, size: 'max' }));
  const pair = fc
    .tuple(space, fc.nat(200), space, tie('document'))
    .map(([a, key, b, value]) => `${a}"${key}"${b}:${value}`);
  const value = fc.oneof(
    { maxDepth: 2 },
    scalar,
    many(tie('document')).map((items) => `[${items}]`),
    many(pair).map((pairs) => `{${pairs}}`),
  );
  return { document: fc.tuple(space, value, space).map((parts) => parts.join('')) };
});

test('decoding gives the same values in the same order, and rejects the same damaged documents', () => {
  const source = `${COMPARE} return compare(try(cjson.decode, ...), try(decode_slowly, ...))`;
  fc.assert(
    fc.property(document, fc.nat(), fc.constantFrom('', ...',:"}{x0\\\v'), (json, seed, damage) => {
      expect(run(source, json)).toBe('same');
      const at = seed % json.length;
      expect(run(source, json.slice(0, at) + damage + json.slice(at + 1))).toBe('same');
    }),
    { numRuns: 500 },
  );
});

test('encoding gives the same text, also with holes and mixed keys', () => {
  const source = `${COMPARE}
    local ok, value = pcall(cjson.decode, ...)
    if not ok then return 'same' end
    local changes = { function() end }
    if type(value) == 'table' then
      changes[2] = function() value[#value + 1] = 1 end
      changes[3] = function() value[1] = nil end
      changes[4] = function() value.key = true end
    end
    for _, change in ipairs(changes) do
      change()
      local result = compare(try(cjson.encode, value), try(encode_slowly, value))
      if result ~= 'same' then return result end
    end
    return 'same'`;
  fc.assert(
    fc.property(document, (json) => void expect(run(source, json)).toBe('same')),
    { numRuns: 500 },
  );
});

test('the depth limits and the sparse ratio apply', () => {
  const source = `
    cjson.decode_max_depth(2); cjson.encode_max_depth(2); cjson.encode_sparse_array(false, 2^30, 0)
    return table.concat({ try(cjson.decode, '[[]]'), try(cjson.decode, '[[[]]]'), try(cjson.encode, {{}}),
      try(cjson.encode, {{{}}}), try(cjson.encode, { 1, 2, 3, 4 }) }, '|'), cjson.encode_sparse_array(false, 2, 10)`;
  expect(run(source)).toBe('{1 1={0}}|error|string[{}]|error|error');
  expect(run('cjson.encode(1); cjson.encode_max_depth(1); return try(cjson.encode, {{}})')).toBe('error');
});

test('an ordinary document is not declined, and encoding never passes the end of its buffer', () => {
  const json = `{"a":[1,-2.5,true,false,null,{},${'['.repeat(50)}"${'\\/'.repeat(99)}"${']'.repeat(50)}]}`;
  lua.pushText(state, json);
  const at = lua.stringAt(state, -1);
  expect(api.json_decode(state, at, JSON_LEVELS)).toBe(at + json.length);
  const value = new LuaValues(lua).top(state);
  const buffer = api.malloc(1024);
  let end = 0;
  for (let size = 0; size <= 512; size++) {
    lua.u8.fill(0, buffer, buffer + 1024);
    end = api.json_encode(value, buffer, buffer + size, JSON_LEVELS);
    expect(lua.u8.subarray(buffer + size, buffer + 1024).some(Boolean)).toBe(false);
  }
  expect(lua.u8.toString('latin1', buffer, end)).toBe(json);
  api.lua_settop(state, -3);
});
