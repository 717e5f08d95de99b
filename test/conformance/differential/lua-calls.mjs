/**
 * Random calls of Lua's standard library, for libraries.mjs and test/scripting/library-calls.test.ts.
 *
 * A call is the body of a Lua function. `CALL_SCRIPT` runs it and returns its results or its error, with all bits of
 * each number. Most numbers lie where a conversion changes its method: at powers of ten and two, and at rounding ties.
 */

export const CALL_SCRIPT = `
local function show(v)
  if v ~= v then return 'nan' end -- the sign of a computed NaN depends on the processor
  if type(v) == 'number' then return string.format('%.17g ', v) .. struct.pack('>d', v) end
  if type(v) == 'table' then return 'table of ' .. #v end
  return type(v) == 'function' and 'function' or type(v) .. ' ' .. tostring(v)
end
local function all(...)
  local shown = {}
  for i = 1, select('#', ...) do shown[i] = show((select(i, ...))) end
  return shown
end
local call, why = loadstring(ARGV[1], '=call')
return call and all(pcall(call)) or why`;

const words = (text) => text.split(/\s+/);
const several = (count, draw) => Array.from({ length: count }, draw);
const quoted = (text) =>
  `('${text.replaceAll(/[^\w .%+-]/g, (c) => `\\${String(c.charCodeAt(0)).padStart(3, '0')}`)}')`;
const digits = (random, most, alphabet = '0123456789') =>
  several(random.below(most + 1), () => random.pick(alphabet)).join('');

// ── Values ───────────────────────────────────────────────────────────────────

const EDGES =
  words(`0 -(0*1) 1 2 7 31 32 33 255 0.5 1.5 2.5 0.125 0.1 2.675 1e-4 1e-5 0.00009999999999999995 1e13 1e14 1e15
  99999999999999.5 9.99999999999995 999999.99999999 2^31 2^32 2^52 2^53 2^63 2^64 1e22 1e23 1e308 5e-324 1/0`);

function number(random) {
  const magnitude = random.pick([
    () => random.pick(EDGES),
    () => `(${random.pick(EDGES)}) * (1 + ${random.below(5) - 2} * 2^-52)`,
    () => `${random.pick(EDGES)} + ${random.below(5) - 2} / 2`,
    () => random.below(1000),
    () => `0${digits(random, 19)}`,
    () => `0${digits(random, 13)}.${digits(random, 9)}5`,
    () => `${random.below(2 ** 30)} / 2^${random.below(24)}`,
    () => random.chance() * 10 ** (random.below(26) - 8),
  ])();
  return `${random.below(4) === 0 ? '-' : ''}(${magnitude})`;
}

const ODD_TEXTS =
  words(`0x 0X 0x. 0x.8 0x1. 0xp1 0x1p 0x1p+ 0x1P-2 0xg 0x0x 1x 00x1 x . .. 1..2 .e1 1e 1e+ e5 1e5x 1f 1,5 1_0
  inf Inf INFINITY infinit infinityx nan NaN nan() nan(a_1) nan( nanx n i - + --1 +-1 1- 1e309 1e-324
  2.4703282292062328e-324
  1.7976931348623158e308 1.7976931348623159e308 1e99999999999999999999 0e99999999999999999999 0x1p1024 0x1p-1075
  9007199254740993 9007199254740992.5 9007199254740993.0000000000000000001 18446744073709551615 18446744073709551616`);

function numberText(random) {
  const hex = (most) => digits(random, most, '0123456789abcdefABCDEF');
  const exponent = (mark, most) => `${random.pick(mark)}${random.pick(['', '+', '-'])}${random.below(most)}`;
  const body = random.pick([
    () => random.pick(ODD_TEXTS),
    () => random.pick(ODD_TEXTS),
    () => digits(random, 21),
    () => `${digits(random, 11)}.${digits(random, 9)}`,
    () => `${digits(random, 3)}.${digits(random, 24)}`,
    () => `${digits(random, 9)}.${digits(random, 12)}${exponent('eE', random.pick([30, 340]))}`,
    () => `${digits(random, 400)}.${digits(random, 900)}`,
    () => `0.${'0'.repeat(random.below(400))}${digits(random, 20)}`,
    () => `0x${hex(20)}`,
    () => `0X${hex(9)}.${hex(16)}${exponent('pP', random.pick([30, 1100]))}`,
    () => digits(random, 15, '019afgzZ'),
  ])();
  const rarely = (choices) => (random.below(6) === 0 ? random.pick(choices) : '');
  const sign = random.pick(['', '', '', '-', '+']);
  return (
    rarely([' ', '\t\n', '\v\f\r', '\0', '\xa0', '- ']) + sign + body + rarely([' ', ' \n', '\0', '\0x', ' 1', '\x85'])
  );
}

const text = (random) =>
  quoted(digits(random, random.pick([3, 12, 130, 1100]), random.pick(['ab', 'ab:,1 \0"\n\xe9'])));

/** A value that is usually drawn by `draw`, and otherwise of any type. */
function mostly(random, draw) {
  if (random.below(10) > 0) return draw(random);
  return random.pick(['nil', 'true', '{}', 'type', "'x'", "''", "'12'", "' 0x10 '", "'1.5'", '3']);
}

/** A list of arguments, which is sometimes too short. */
function list(random, ...draws) {
  const count = random.below(12) === 0 ? random.below(draws.length) : draws.length;
  return draws
    .slice(0, count)
    .map((draw) => mostly(random, draw))
    .join(', ');
}

const small = (random) => String(random.below(14) - 4);

// ── Calls ────────────────────────────────────────────────────────────────────

function directive(random) {
  const kind = random.pick(random.below(20) === 0 ? 'jlhaF%.' : 'dddixxXoucffffgGeEssq');
  const flags = random.pick(['', '', '', '0', digits(random, 2, '-+ #0'), digits(random, 7, '-+ #0')]);
  const width = random.pick(['', '', random.below(24), random.below(120)]);
  const precision = random.pick(['', '', `.${random.below(10)}`, `.${random.below(20)}`, '.']);
  // C leaves "0" and "#" undefined for characters and strings.
  return `%${'cs'.includes(kind) ? flags.replaceAll(/[0#]/g, '') : flags}${width}${precision}${kind}`;
}

function format(random) {
  const directives = several(1 + random.below(2), () => directive(random));
  const values = directives.map((each) => ('sq'.includes(each.at(-1)) && random.below(3) > 0 ? text : number));
  return `string.format(${quoted(directives.join(':'))}, ${list(random, ...values) || 'nil'})`;
}

/** The C libraries round the other functions differently in the last bit, so only their first digits are compared. */
const EXACT_MATH = words('abs ceil floor sqrt modf frexp ldexp deg rad fmod max min');
const ROUNDED_MATH = words('acos asin atan atan2 cos cosh exp log log10 pow sin sinh tan tanh');

const ORDERS = [
  '',
  ', function(a, b) return a > b end',
  ', function(a, b) return a >= b end',
  ', function(a, b) return true end',
  ', function(a, b) return tostring(a) < tostring(b) end',
  ', function(a, b) n = n + 1 return n % 3 == 0 end',
  ", function(a, b) n = n + 1 if n == 9 then error('stop') end return a < b end",
  ', math.max',
  ', 5',
];

function sort(random) {
  const items = several(random.below(random.pick([6, 40])), () => random.pick([small, small, number])(random));
  const shown = random.below(4) === 0 ? items.map(() => text(random)) : items;
  if (random.below(10) === 0) shown.push("'x'");
  return `local t, n = {${shown.join(', ')}}, 0
    local ok, why = pcall(function() table.sort(t${random.pick(ORDERS)}) end) return ok, why, n, unpack(t)`;
}

const SHARED_TABLES = words(`_G math string table bit cjson redis coroutine getmetatable('') getmetatable(_G) {1,2}`);
const USES = [
  't.x = 1',
  't[1] = nil',
  't[nil] = 1',
  't.floor = 1',
  'setmetatable({}, {__newindex = t}).x = 1',
  'rawset(t, 1, 2)',
  'setmetatable(t, nil)',
  'setmetatable(t, 1)',
  'table.insert(t, 1)',
  'table.insert(t, 1, 2, 3)',
  'table.remove(t)',
  'table.sort(t)',
  "return rawget(t, 'floor'), #t, type(getmetatable(t)), type(next(t))",
  'return pcall(cjson.encode, t)',
  'local n = 0 table.foreach(t, function() n = n + 1 end) return n > 0',
];

const PROTECTED = [
  'function(...) return ... end',
  "function(...) return select('#', ...) end",
  'function(e) error(e) end',
  'function(e) error({err = e}) end',
  "function() error('deep', 2) end",
  'function(...) return pcall(function(...) return pcall(...) end, ...) end',
  'function() return coroutine.running() == outer end',
  'function() return type(coroutine.running()) end',
  'function() return unpack({}, 1, 300) end',
  'setmetatable({}, {__call = function(_, ...) return ... end})',
  'math.floor',
  'function(...) return error((...), 0) end',
  'pcall',
  'redis.call',
  'nil',
];

function protectedCall(random) {
  const call = () => `pcall(${[random.pick(PROTECTED), ...several(random.below(3), () => mostly(random, small))]})`;
  const body = random.pick([`return ${call()}`, `local a, b = ${call()} return a, b, ${call()}`, `${call()} return 1`]);
  const source = `local outer = coroutine.running() ${body}`;
  return random.below(4) === 0 ? `return coroutine.wrap(function() ${source} end)()` : source;
}

const numberString = (random) => quoted(numberText(random));
const base = (random) => random.pick([2, 8, 10, 16, 16, 16, 36, random.below(39)]);
const items = (random) => `{${several(random.below(6), () => random.pick([number, text])(random))}}`;
const needle = (random) => quoted(digits(random, 11, 'ab'));
/** Keeps the call out of tail position, so that an error names the function. */
const returning = (draw) => (random) => `return (function(...) return ... end)(${draw(random)})`;
const calling = (name, ...draws) => returning((random) => `${name}(${list(random, ...draws)})`);
const callingOneOf =
  (library, names, ...draws) =>
  (random) =>
    calling(`${library}.${random.pick(names)}`, ...draws)(random);

/** Each kind of call, with the function that draws one. */
export const LUA_CALLS = {
  tonumber: calling('tonumber', numberString),
  'tonumber with a base': calling('tonumber', numberString, base),
  'the sign of a parsed number': returning((random) => `tostring(tonumber(${numberString(random)}))`),
  'arithmetic on strings': returning((random) => `${numberString(random)} * 1`),
  'number literals': (random) => `return ${numberText(random).replaceAll(/[^\w.+-]/g, '')}`,
  'numbers as text': (random) => `local x = ${number(random)} return tostring(x), x .. '', pcall(cjson.encode, {x})`,
  'string.format': returning(format),
  'string.format with a plain directive': returning(
    (random) => `string.format('%${random.pick(words('.0f .1f .2f .3f .9f f d 05d x 08x s'))}', ${number(random)})`,
  ),
  'numbers as arguments of a command': (random) =>
    `redis.call('DEL', 'list') redis.call('RPUSH', 'list', ${list(random, number, text, number, number) || 0})
     return unpack(redis.call('LRANGE', 'list', 0, -1))`,
  bit: callingOneOf(
    'bit',
    words('tobit bnot band bor bxor lshift rshift arshift rol ror bswap'),
    number,
    number,
    number,
  ),
  'bit.tohex': calling('bit.tohex', number, (random) => random.below(21) - 10),
  'exact math': callingOneOf('math', EXACT_MATH, number, (random) => random.pick([number, small])(random)),
  'rounded math': (random) =>
    `local x = math.${random.pick(ROUNDED_MATH)}(${list(random, number, small)}) return x ~= x or ('%.9g'):format(x)`,
  'table.sort': sort,
  'table.concat': calling('table.concat', items, text),
  unpack: calling('unpack', items, small, (random) => random.pick([small(random), 9000, 2 ** 31 - 1, 2 ** 31 - 2])),
  'string.rep': calling('string.rep', text, small),
  'string.find': calling('string.find', text, needle, small, () => 'true'),
  'string.gsub': calling('string.gsub', text, needle, text),
  'string comparison': (random) => `local s = ${text(random)} return s .. ${text(random)} < s .. ${text(random)}`,
  'shared tables': (random) => `local t = ${random.pick(SHARED_TABLES)} ${random.pick(USES)}`,
  pcall: protectedCall,
  'redis.sha1hex': calling('redis.sha1hex', text),
  'redis.status_reply': (random) => `local t = redis.status_reply(${list(random, text)}) return t.ok, t.err`,
};
