/**
 * Passes random values through Lua's libraries on Redis and sextet, and compares results and errors.
 *
 *   node test/conformance/differential/libraries.mjs [--cases 5000] [--seed 1]
 *
 * A case is one of SCRIPTS with valid or corrupted arguments. The Lua function `show` prints results with full
 * precision and in table order, because that order also determines the JSON output. Tables with table keys are sorted,
 * because their order depends on addresses. Every other case is a call of the standard library from lua-calls.mjs.
 */
import { parseArgs } from 'node:util';
import { compareWithRedis, CONFIG } from './server-pair.mjs';
import { Random } from './grammar.mjs';
import { CALL_SCRIPT, LUA_CALLS } from './lua-calls.mjs';

const { values: options } = parseArgs({
  options: { cases: { type: 'string', default: '5000' }, seed: { type: 'string', default: '1' } },
});
const SHOWN = 15;

const SHOW = `
local function show(v)
  if type(v) == 'number' then return string.format('%.17g', v) end
  if type(v) ~= 'table' then return type(v) .. ' ' .. (v == cjson.null and 'null' or tostring(v)) end
  local parts, hasTableAsKey = {}, false
  for key, value in pairs(v) do
    parts[#parts + 1] = show(key) .. '=' .. show(value)
    hasTableAsKey = hasTableAsKey or type(key) == 'table'
  end
  if hasTableAsKey then table.sort(parts) end
  return '{' .. table.concat(parts, ',') .. '}'
end
local function all(...)
  local shown = {}
  for i = 1, select('#', ...) do shown[i] = show((select(i, ...))) end
  return shown
end
local function value(text) return loadstring('return ' .. text)() end
`;

/** Each script with the generator of its arguments. */
const SCRIPTS = [
  ['return all(pcall(cjson.encode, value(ARGV[1])))', (random) => [luaValue(random, 3)]],
  ['return all(pcall(cmsgpack.pack, value(ARGV[1])))', (random) => [luaValue(random, 3)]],
  ['return all(pcall(cjson.decode, ARGV[1]))', (random) => [mutated(random, jsonText(random, 3))]],
  ['return all(pcall(cmsgpack.unpack, ARGV[1]))', (random) => [mutated(random, packedValue(random, 3))]],
  ['return all(pcall(cmsgpack.unpack_limit, ARGV[1], value(ARGV[2])))', limitedValues],
  ['return all(pcall(struct.pack, ARGV[1], value(ARGV[2])))', (random) => structure(random)],
  ['return all(pcall(struct.unpack, ARGV[1], ARGV[2], value(ARGV[3])))', structureBytes],
  ['return all(pcall(struct.size, ARGV[1]))', (random) => [structure(random)[0]]],
  ['return all(pcall(bit[ARGV[1]], value(ARGV[2])))', bitOperation],
  [
    `local c = cjson.new() c[ARGV[1]](value(ARGV[2]))
     return {all(pcall(c.encode, value(ARGV[3]))), all(pcall(c.decode, ARGV[4]))}`,
    (random) => [...setting(random), luaValue(random, 3), mutated(random, jsonText(random, 3))],
  ],
];

const STANDARD_CALL = [CALL_SCRIPT, (random) => [random.pick(Object.values(LUA_CALLS))(random)]];

// ── Inputs ───────────────────────────────────────────────────────────────────

const NUMBERS =
  '0 1 -1 2 7 10 31 32 127 128 255 256 65535 65536 -32 -33 -128 -129 -32768 -32769 2147483647 2147483648 -2147483648 ' +
  '-2147483649 4294967295 4294967296 9007199254740991 9007199254740993 1e15 1e14 99999999999999 0.1 -0.5 1.5 3.14159 ' +
  '1e-5 0.0001 1e100 1e300 -1e-300 5e-324 123456789.12345678 2^62 2^63 -2^63 2^64';

function luaNumber(random) {
  if (random.below(20) === 0) return random.pick(['1/0', '-1/0', '0/0', '-0']);
  if (random.below(3) > 0) return random.pick(NUMBERS.split(' '));
  return String((random.chance() - 0.5) * 10 ** (random.below(40) - 15));
}

function bytes(random, most) {
  const kind = random.pick(['letters', 'letters', 'any']);
  const length = random.below(8) === 0 ? random.below(most) : random.below(9);
  const byte = () => (kind === 'any' ? random.below(256) : 97 + random.below(26));
  return String.fromCharCode(...Array.from({ length }, byte));
}

const luaString = (text) => `'${[...text].map((c) => `\\${String(c.charCodeAt(0)).padStart(3, '0')}`).join('')}'`;

function luaKey(random) {
  const kind = random.below(6);
  if (kind === 0) return luaNumber(random).replace('0/0', '7');
  if (kind === 1) return String(1 + random.below(14));
  return kind === 2 && random.below(8) === 0 ? 'true' : luaString(bytes(random, 20));
}

function luaValue(random, depth) {
  const kind = random.below(depth === 0 ? 5 : 9);
  if (kind < 2) return luaNumber(random);
  if (kind < 4) return luaString(bytes(random, 400));
  if (kind === 4) return random.pick(['true', 'false', 'nil', 'cjson.null', 'true', 'false', 'pcall']);
  const parts = Array.from({ length: random.below(7) }, () =>
    kind < 7 ? luaValue(random, depth - 1) : `[${luaKey(random)}]=${luaValue(random, depth - 1)}`,
  );
  return `{${parts.join(',')}}`;
}

const ODD_JSON =
  '007 0x1F -0x1p3 inf -Infinity nan +5 .5 5. 1e400 1e-400 1e tru nul 12345678901234567890 -0 1E+2'.split(' ');
const ESCAPES = [
  '\\n',
  '\\/',
  '\\"',
  '\\\\',
  '\\u0041',
  '\\u00e9',
  '\\u20AC',
  '\\ud83d\\ude00',
  '\\u0000',
  '\\ud83d',
  '\\x',
];

function jsonString(random) {
  const parts = Array.from({ length: random.below(4) }, () =>
    random.below(3) === 0 ? random.pick(ESCAPES) : bytes(random, 60).replaceAll(/["\\]/g, ''),
  );
  return `"${parts.join('')}"`;
}

function jsonText(random, depth) {
  const blank = random.below(6) === 0 ? ' \n' : '';
  const kind = random.below(depth === 0 ? 5 : 9);
  if (kind === 0) return blank + random.pick(ODD_JSON);
  if (kind === 1) return String((random.chance() - 0.5) * 10 ** (random.below(40) - 15)) + blank;
  if (kind === 2) return random.pick(['true', 'false', 'null', '0', '17']) + blank;
  if (kind < 5) return jsonString(random);
  const parts = Array.from({ length: random.below(6) }, () =>
    kind < 7 ? jsonText(random, depth - 1) : `${jsonString(random)}:${blank}${jsonText(random, depth - 1)}`,
  );
  return kind < 7 ? `[${parts.join(',')}]` : `{${parts.join(`${blank},`)}}`;
}

function packedValue(random, depth) {
  const kind = random.below(depth === 0 ? 4 : 6);
  const mark = String.fromCharCode(0xc0 + random.below(32));
  if (kind === 0) return String.fromCharCode(random.below(256));
  if (kind === 1) return mark + String.fromCharCode(...Array.from({ length: 8 }, () => random.below(256)));
  if (kind === 2) return mark + '\0'.repeat(random.below(5)) + String.fromCharCode(random.below(8)) + bytes(random, 9);
  const text = bytes(random, 30).slice(0, 31);
  if (kind === 3) return String.fromCharCode(0xa0 + text.length) + text;
  const length = random.below(5);
  const values = Array.from({ length: kind === 4 ? length : length * 2 }, () => packedValue(random, depth - 1));
  return String.fromCharCode((kind === 4 ? 0x90 : 0x80) + length) + values.join('');
}

/** Inserts, deletes or replaces a byte in one input out of five. */
function mutated(random, text) {
  if (random.below(5) > 0) return text;
  const at = random.below(text.length + 1);
  const instead = random.pick(['', '', '}', ']', ',', '"', '\0', '\xff', ' ', '1', 'e']);
  return text.slice(0, at) + instead + text.slice(at + random.below(2));
}

function limitedValues(random) {
  const values = Array.from({ length: random.below(5) }, () => packedValue(random, 1)).join('');
  return [values, `${random.below(5) - 1}, ${random.pick(['nil', '0', '1', '2', '9', '-1', '1.7'])}`];
}

const OPTIONS = 'b B h H i I l L T f d s x i3 I5 i8 i9 i16 I16 i32 c c2 c0 > < ! !1 !2 !4 !8 !16 !3 q = i33'.split(' ');

function structure(random) {
  const format = Array.from({ length: random.below(7) }, () => random.pick(OPTIONS));
  const values = format.map((option) => {
    const isText = /^[sc]/.test(option) !== (random.below(40) === 0);
    return isText ? luaString(bytes(random, 20)) : luaNumber(random);
  });
  return [
    format.join(''),
    values.filter((_, i) => /^[a-zA-Z]/.test(format[i]) && format[i] !== 'x').join(',') || 'nil',
  ];
}

function structureBytes(random) {
  const data = Array.from({ length: random.below(60) }, () => random.pick([0, 1, 3, 127, 128, 255, random.below(256)]));
  return [structure(random)[0], String.fromCharCode(...data), random.pick(['nil', 'nil', '1', '2', '5', '0', '-1'])];
}

function bitOperation(random) {
  const name = random.pick('tobit bnot band bor bxor lshift rshift arshift rol ror bswap tohex'.split(' '));
  const count = random.below(12) === 0 ? random.below(4) : 2;
  return [name, Array.from({ length: count }, () => luaNumber(random)).join(',') || 'nil'];
}

function setting(random) {
  const settings = [
    ['encode_sparse_array', ['true', 'true, 1, 0', 'true, 3, 5', 'false, 2, 2']],
    ['encode_max_depth', ['1', '2']],
    ['decode_max_depth', ['1', '2']],
    ['encode_number_precision', Array.from({ length: 14 }, (_, i) => String(i + 1))],
    ['encode_keep_buffer', ['false', 'true']],
    ['encode_invalid_numbers', ['true', "'null'"]],
    ['decode_invalid_numbers', ['false']],
  ];
  const [name, values] = random.pick(settings);
  return [name, random.pick(values)];
}

// ── Comparison ───────────────────────────────────────────────────────────────

await compareWithRedis(CONFIG, async (servers) => {
  const clients = await Promise.all(servers.map((server) => server.connect()));
  const random = new Random(Number(options.seed));
  const counts = { passed: 0, failed: 0 };
  for (let i = 0; i < Number(options.cases); i++) {
    const [script, makeArguments] = i % 2 === 0 ? random.pick(SCRIPTS) : STANDARD_CALL;
    const args = makeArguments(random).map((text) => Buffer.from(text, 'latin1'));
    const [theirs, ours] = await Promise.all(
      clients.map((client) => client.callRaw('EVAL', SHOW + script, 0, ...args)),
    );
    counts[theirs.equals(ours) ? 'passed' : 'failed']++;
    if (theirs.equals(ours) || counts.failed > SHOWN) continue;
    const shown = args.map((arg) => JSON.stringify(arg.toString('latin1')));
    console.log(`case ${i}: ${script === CALL_SCRIPT ? '' : script}\n  ${shown.join(' ')}`);
    for (const [name, reply] of Object.entries({ redis: theirs, ours })) {
      console.log(`  ${name.padEnd(5)} ${JSON.stringify(reply.toString('latin1')).slice(0, 600)}`);
    }
  }
  for (const client of clients) client.close();
  return counts;
});
