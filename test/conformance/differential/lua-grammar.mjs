/**
 * Generates random Lua scripts from templates. Each `$` placeholder is replaced by a value of its kind, which can be
 * another template.
 *
 *   note(string.find($s, $p, $i)) ─▶ note(string.find(ARGV[1] .. 'ab', '(%a+)', -1))
 *
 * A few placeholders get a value of the wrong kind, so that errors are compared too. Scripts record results with
 * `note`, at full precision and without table addresses. `keep` and `put` limit the size of values. Each statement has
 * its own lines, so that a failing script can be shrunk line by line.
 */
import { LINES, POOLS } from './commands.mjs';
import { makeRequest, parseLine } from './grammar.mjs';

const DEPTH = 3;
/** One placeholder in this many gets a value of a random kind. */
const MUTATION_RATE = 40;

/** Starts every script. `show` and `text` omit the sign of a NaN, which differs once it is parsed (DIFFERENCES.md). */
const PRELUDE = `
local out, a, b, c, d = {}, 7, 'word', {1, 'two', {3}}, false
local function weigh(v, left)
  left = left - 1
  if type(v) == 'string' then return left - #v / 50 end
  if type(v) ~= 'table' then return left end
  for key, value in next, v do
    left = weigh(value, weigh(key, left))
    if left < 0 then return left end
  end
  return left
end
local function keep(v) if weigh(v, 100) > 0 then return v end return 'heavy' end
local function put(t, key, value)
  local old = t[key]
  t[key] = value
  if weigh(t, 100) < 0 then t[key] = old end
end
local function show(v)
  if v ~= v then return 'nan' end
  if type(v) == 'number' then return string.format('%.17g', v) end
  if type(v) == 'string' then return '"' .. v .. '"' end
  if v == cjson.null then return 'null' end
  if type(v) == 'boolean' then return tostring(v) end
  if type(v) ~= 'table' then return type(v) end
  local parts = {}
  for key, value in next, v do parts[#parts + 1] = show(key) .. '=' .. show(value) end
  return '{' .. table.concat(parts, ',') .. '}'
end
local function note(...)
  for i = 1, select('#', ...) do
    local v = select(i, ...)
    if #out < 60 then out[#out + 1] = show(keep(v)) end
  end
  return ...
end
local function text(v)
  if v ~= v then return 'nan' end
  local kind = type(v)
  return (kind == 'number' or kind == 'string' or kind == 'boolean') and tostring(v) or kind
end
local function sorted(v)
  if type(v) ~= 'table' or v.err then return v end
  local all = {}
  for key, value in next, v.map or v.set or v do
    all[#all + 1] = show(v.map and {key, value} or v.set and key or value)
  end
  table.sort(all)
  return all
end
`
  .trim()
  .replaceAll(/\n */g, ' ');

/** Leaf values, used at the maximum nesting depth. */
// biome-ignore format: a table
const PLAIN = {
  n: ['0', '1', '-1', '2', '3', '10', '0.5', '-2.75', '1e15', '1e14', '99999999999999', '2^31', '-2^31', '2^32', '2^53',
      '2^53 + 1', '2^63', '-2^63', '1e300', '5e-324', '1/0', '-1/0', '0/0', '0x10', '1/3', '3.0', '#c', 'a', '#ARGV',
      '#KEYS', 'math.pi', 'math.huge', '-0', '255', '65536', '1e17', '123456789012'],
  s: ["''", "'a'", "'abc'", "'hello world'", "'10'", "'0x1F'", "' 7 '", "'1e3'", "'-3.5'", "'a,b,,c'", "'%d'",
      "'\\0\\255'",
      "'x\\r\\ny'", "'ERR'", "'WRONG way'", "'-x y'", '[[{"a":[1,2.5,null,true],"b":{}}]]', "'[1,2'", 'b', 'KEYS[1]',
      'KEYS[2]', 'ARGV[1]', 'ARGV[2]', 'ARGV[3]', "'k=v; key=value'", "'\\195\\164'", "('ab'):rep(40)", "'nan'",
      "'inf'"],
  t: ['{}', 'c', '{1, 2, 3}', "{'x', 'y'}", '{a = 1, b = 2}', '{1, nil, 3}', '{[1] = 1, [3] = 3}', 'KEYS', 'ARGV',
      "{'b', 'a', 'c'}", '{3, 1, 2}', '{{1}, {2}}', "{ok = 'fine'}", "{err = 'My error'}", "{err = 'short'}",
      '{double = 3.25}', "{big_number = '12345678901234567890'}", '{map = {x = 1}}', '{set = {y = true}}',
      "{verbatim_string = {string = 'text', format = 'txt'}}", '{0.1, 2^53, -1}', "{a = {b = {c = 'deep'}}}"],
  b: ['true', 'false', 'd', 'nil'],
  f: ['note', 'type', 'string.upper', 'string.len', 'math.floor', 'table.concat', 'unpack', 'redis.call',
      'cjson.encode', 'cjson.decode', 'redis.sha1hex', 'redis.error_reply', 'tonumber', 'assert', 'next', 'rawget',
      'function() end', 'function(...) return ... end', 'function(x) return x .. x end',
      "function(x) error('lost') end",
      'function(x) error({err = text(x)}) end', 'function(x, y) return x < y end', 'select', 'pcall'],
  x: ['a', 'b', 'c', 'd'],
  k: ['1', '2', '3', "'a'", "'b'", "'err'", "'ok'", "'map'", "'set'", "'big_number'", '-1', '1.5', 'true', 'a', 'b'],
  i: ['0', '1', '2', '3', '5', '-1', '-2', '10', '65', '97', '255', '256', '1.5', '-0.5', '16', '36', '2^30'],
  w: ['0', '1', '2', '3', '4', '6', '-1'],
  p: ["'a'", "'%a+'", "'(%w+)=(%w+)'", "'^%s*(.-)%s*$'", "'.'", "'()'", "'[^,]*'", "'%d'", "'[a-c]+'", "'%b()'",
      "'%f[%w]%w+'",
      "'(a*(.)%w(%s*))'", "'%'", "'[a'", "'(a'", "'%1'", "'.-'", "'l?o'", "'[%a%-]'", "'[]]'", "'x*'", "'%z'",
      "'(%a)%1'",
      "'[^%s]+$'", "'\\r\\n'"],
  r: ["'<%0>'", "'%1'", "'%2%1'", "''", "'%%'", "'%'", "'%9'", '{a = 1, abc = false, l = true}', 'string.upper',
      'function(x) return nil end', 'function(x, y) return y end', "{hello = 'bye', k = {}}", '$n'],
  q: ["'%d'", "'%5.2f'", "'%s|%s'", "'%q'", "'%x'", "'%X %o'", "'%c'", "'%i'", "'%g'", "'%e'", "'%.20s'", "'%-8s|'",
      "'%%'",
      "'%05d'", "'%+d'", "'%.3d'", "'%y'", "'%'", "'%.14g'", "'%.17g'", "'%10.4s|'", "'%u'", "'%#x'", "'%5c'", "'%.0f'",
      "'%123d'", "'% d'", "'%G'"],
};

/** Values that contain others. */
// biome-ignore format: a table
const NESTED = {
  n: ['$n + $n', '$n - $n', '$n * $n', '$n / $n', '$n % $n', '-$n', '$n ^ 2', '#$s', '#$t', 'math.floor($n)',
      'math.ceil($n)',
      'math.abs($n)', 'math.max($n, $n)', 'math.min($n, $n, $n)',
      'math.fmod($n, $n)', 'math.sqrt($n)', 'tonumber($s)',
      'tonumber($s, $i)', 'string.byte($s, $i)', 'string.len($s)', "select('#', $v, $v)", 'table.getn($t)',
      'table.maxn($t)',
      'bit.band($n, $n)', 'bit.bor($n, $n)', 'bit.bxor($n, $n)', 'bit.lshift($n, $n)', 'bit.arshift($n, $n)',
      'bit.tobit($n)',
      'bit.bswap($n)', 'bit.rol($n, $n)', 'bit.bnot($n)', 'math.modf($n)', 'math.ldexp($n, $w)',
      'struct.size($s)',
      '$b and $n or $n', '($f)($v)', '$t[$k]', 'math.frexp($n)', 'redis.REPL_ALL', 'redis.REDIS_VERSION_NUM'],
  s: ['$s .. $s', '$s .. $n', '$n .. $s', 'string.upper($s)', 'string.lower($s)', 'string.reverse($s)',
      'string.sub($s, $i, $i)',
      'string.rep($s, $w)', 'string.char($i, $i)', 'string.format($q, $v, $v)', 'text($v)', 'type($v)',
      'table.concat($t, $s)',
      'table.concat($t, $s, $i, $i)', 'string.gsub($s, $p, $r)', 'string.match($s, $p)', 'cjson.encode($v)',
      'cmsgpack.pack($v)',
      'redis.sha1hex($s)', 'bit.tohex($n, $i)', "struct.pack('>I2s', $n, $s)", '($s):sub($i)', '$b and $s or $s',
      '$t[$k]',
      "string.format('%.14g', math.exp($w))", "string.format('%.10g', math.log(1 + math.abs($w * $w)))",
      'redis.REDIS_VERSION', '($s):gsub($p, $r, $w)'],
  t: ['{$v, $v}', '{$v, $v, $v}', '{[$k] = $v, [$k] = $v}', '{a = $v, b = $v}', '{err = $s}', '{ok = $s}',
      // The sign of a NaN in this reply is a known difference (docs/reference/DIFFERENCES.md).
      '{double = (function(number) return number ~= number and 0 or number end)($n)}',
      '{map = $t}', '{set = $t}', '{big_number = $s}', '{verbatim_string = {string = $s, format = $s}}',
      'cjson.decode($s)',
      'redis.error_reply($s)', 'redis.status_reply($s)', '{$f($v)}', '{unpack($t)}', '{unpack($t, $w, $w)}',
      '{string.byte($s, 1, 5)}',
      '{cmsgpack.unpack(cmsgpack.pack($v, $v))}', '{string.find($s, $p, $i, $b)}', 'setmetatable($t, {__index = $t})',
      // Only Redis asks `__index` for this field (docs/reference/DIFFERENCES.md).
      "setmetatable($t, {__index = function(t, key) if key ~= 'ignore_error_stats_update' then return $v end end})",
      '{err = $s, ignore_error_stats_update = $b}',
      '{redis.pcall($c)}',
      "{struct.unpack('>I2s', $s)}", 'cjson.decode(cjson.encode($t))'],
  b: ['$v == $v', '$v ~= $v', '$n < $n', '$s < $s', '$n >= $n', 'not $v', '$v and $v', '$v or $v', 'rawequal($v, $v)',
      "redis.acl_check_cmd('get', $s)", 'next($t) == nil'],
  f: ["function(...) note(select('#', ...)) return $v end", 'function(x, y) return $v, x end',
      'function(x) $x = keep(x) return x end',
      'function(x) return redis.call($c) end'],
  r: ['$v', 'function(x) note(x) return $v end', '$t', '$s'],
};
/** Patterns for gmatch, which would match an anchored pattern forever. */
const NOT_ANCHORED = PLAIN.p.filter((pattern) => !pattern.includes('^%s'));
/** An error table without a string in `err` crashes Redis 7.0.15. */
const ERRORS = [
  'text($s)',
  '($n) + 0',
  "{err = 'My error'}",
  '{err = text($v)}',
  'redis.error_reply(text($v))',
  'nil',
  'true',
];
/** xpcall handlers run no commands, because the number of retries of a failing handler depends on the C stack depth. */
const HANDLERS = PLAIN.f.filter((handler) => handler !== 'redis.call');
const WORDS = { ...PLAIN, e: ERRORS, h: HANDLERS, m: NOT_ANCHORED, v: ['$n', '$s', '$t', '$b', '$x', '$s', '$n'] };

/** Statements; `$l` is a block of them. */
// biome-ignore format: a table
const STATEMENTS = [
  'note($v)', 'note($v, $v)', 'note($n, $s)', '$x = keep($v)', '$x = keep($v)', '$x, $x = keep($v), keep($v)',
  'note(pcall($f, $v))', 'note(pcall($f, $v, $v))', 'note(pcall($f))', 'put(c, $k, $v)', 'put($t, $k, $v)',
  'note(sorted(redis.pcall($g)))', 'note(redis.pcall($c))', 'note(redis.pcall($c))', 'note(redis.call($c))',
  'note(redis.call($c))', '$x = keep(redis.pcall($c))',
  'redis.call($c)', 'note(pcall(redis.call, $c))', 'note(redis.pcall($v, $v))', 'redis.setresp(3)', 'redis.setresp(2)',
  'note(pcall(redis.setresp, $n))', 'note(string.find($s, $p, $i))', 'note(string.gsub($s, $p, $r))',
  'note(string.match($s, $p, $i))',
  'note(string.format($q, $n))', 'note(string.format($q, $s))', 'note(string.format($q, $v, $v, $v))',
  'note(math.modf($n))',
  'note(math.frexp($n))', 'note(tonumber($v))', 'note(pcall(cjson.decode, $s))', 'note(pcall(cjson.encode, $t))',
  'note(cmsgpack.unpack(cmsgpack.pack($v, $v)))', 'note(pcall(struct.unpack, $s, $s))', 'note(struct.pack($s, $n, $s))',
  'if $b then\n$l\nend', 'if $b then\n$l\nelseif $b then\n$l\nelse\n$l\nend', 'for i = $w, $w do\n$l\nend',
  'for i = $w, $w, -1 do\nnote(i)\n$l\nend', 'for key, value in ipairs($t) do\nnote(key, value)\nend',
  'for key, value in pairs($t) do\nnote(key, value)\nend',
  'for word, more in string.gmatch($s, $m) do\nnote(word, more)\nend',
  'do\nlocal n = 0\nwhile n < 3 do n = n + 1\n$l\nend\nend',
  'do\nlocal n = 0\nrepeat n = n + 1\n$l\nuntil n > 2 or $b\nend',
  'note(pcall(function()\n$l\nreturn $v\nend))', 'note(pcall(function()\n$l\nend))',
  'note(xpcall(function()\n$l\nend, $h))',
  'note(pcall(error, $v))',  'note(pcall(assert, $b, $v))', 'note(pcall(assert, $v))',
  'note(table.remove($t, $w))', 'put(c, #c + 1, $v)', 'note(pcall(table.insert, $t, $w, $v))',
  'note(pcall(table.sort, $t))',
  'note(pcall(table.sort, $t, $f))', 'note(coroutine.resume(coroutine.create($f), $v))',
  'do\nlocal co = coroutine.create(function(x)\n$l\nnote(coroutine.yield($v))\n$l\nreturn x\nend)\n' +
    'note(coroutine.resume(co, $v))\nnote(coroutine.status(co))\nnote(coroutine.resume(co, $v))\nnote(coroutine.resume(co))\nend',
  'note(pcall(function() return setmetatable({}, {__add = $f, __concat = $f, __call = $f, __lt = $f}) + $v end))',
  'note(pcall(function() return setmetatable({}, {__concat = $f}) .. $v end))',
  'note(setmetatable({}, {__call = $f})($v))',
  'note(redis.set_repl(redis.REPL_ALL))', 'note(redis.replicate_commands(), redis.breakpoint(), redis.debug($v))',
  'note(pcall(redis.log, $v, $v))', 'note(pcall(loadstring($s) or type, $v))', "note(loadstring('return ' .. $s))",
  'math.randomseed($w)\nnote(math.random(), math.random($w + 2), math.random($w, 9))',
  'note(pcall(math.random, $i, $i))',
  'note(nosuch)', 'nosuch = 1', 'note(pcall(function() nosuch = $v end))', 'string.x = 1',
  'note(pcall(rawset, $v, $k, $v))',
  'note(rawget($t, $k))', 'note(getmetatable($t))', 'note(next($t))', 'error($e)', 'note($t.x.y)',
  'note(pcall(function() return $v.x.y end))',
  'note(pcall(function() return $v < $v end))', 'note(pcall(function() return $v + $v end))',
  'note(pcall(function() return $v .. $v end))',
  'note(unpack($t))', 'note(select($i, $v, $v, $v))', 'note(pcall(select, $v, $v))',
  'note(pcall(setmetatable, $v, $v))',
];
const ENDS = [
  'return out',
  'return out',
  'return out',
  'return out',
  'return $v',
  'return $t',
  'return $t',
  'return {$v, out}',
  'return redis.call($c)',
  'return redis.pcall($c)',
  'return {redis.pcall($c), $v}',
  '',
  'return $v, $v',
  'return error($e)',
  'return redis.error_reply($s)',
  'redis.setresp(3)\nreturn $t',
  'redis.setresp(3)\nreturn {$v, $b, redis.pcall($c)}',
];

/** Commands whose replies are random, depend on the clock or describe the server. */
const NONDETERMINISTIC =
  /RAND|SPOP|SCAN|TTL|EXPIRETIME|DUMP|FREQ|TIME x|MEMORY|COMMAND|SLOWLOG|LATENCY|FUNCTION|DEBUG|CLUSTER|RESTORE|WAIT/;
/** Commands that reply in hash table order. */
const BAGS = /^(SMEMBERS|SINTER|SUNION|SDIFF|HKEYS|HVALS|HGETALL|KEYS)$/i;
const COMMANDS = [...LINES.filter((line) => !NONDETERMINISTIC.test(line)), '(TYPE | PERSIST) key'].map(parseLine);
const OF_BAGS = ['(SMEMBERS | SINTER | SUNION | SDIFF) set', '(HKEYS | HVALS | HGETALL) hash', 'KEYS pattern'].map(
  parseLine,
);

export const quoted = (text) =>
  `'${text.replaceAll(/[^ -~]|['\\]/g, (c) => `\\${String(c.charCodeAt(0)).padStart(3, '0')}`)}'`;

/**
 * Redis' SORT fails if `errno` is still ERANGE from any earlier overflow or underflow, even one in the same script.
 * Parsing a cursor clears it, and read-only scripts may run SSCAN.
 */
const withErrnoCleared = (value) => `(function() redis.pcall('SSCAN', 'none', 0) return ${value} end)()`;

export class ScriptMaker {
  constructor(random) {
    this.random = random;
  }

  /** Generates a script. Its first line is the prelude. */
  script() {
    const lines = Array.from({ length: 1 + this.random.below(7) }, () =>
      this.#fill(this.random.pick(STATEMENTS), DEPTH),
    );
    return [PRELUDE, ...lines, this.#fill(this.random.pick(ENDS), DEPTH)].join('\n');
  }

  #fill(template, depth) {
    return template.replaceAll(/\$([a-z])/g, (_, kind) => this.#some(kind, depth));
  }

  #some(kind, depth) {
    const { random } = this;
    if (kind === 'c') return this.#command(COMMANDS);
    if (kind === 'g') return this.#command(OF_BAGS);
    if (kind === 'l')
      return depth < 2 ? 'note($n)'.replace('$n', random.below(9)) : this.#fill(random.pick(STATEMENTS), depth - 2);
    if (random.below(MUTATION_RATE) === 0 && !'eimwx'.includes(kind)) return this.#some('v', Math.min(depth, 1));
    const isNested = kind !== 'v' && depth > 0 && NESTED[kind] !== undefined && random.below(2) === 0;
    const made = this.#fill(random.pick((isNested ? NESTED : WORDS)[kind]), depth - 1);
    return isNested || /^[-\d'[{f]/.test(made) ? `(${made})` : made;
  }

  /** Arguments of redis.call. */
  #command(trees) {
    const { random } = this;
    const [name, ...args] = makeRequest(random.pick(trees), random, POOLS).map((arg) => arg.toString('latin1'));
    if (trees === COMMANDS && BAGS.test(name)) return this.#command(trees);
    // HELP has our own wording, which cannot be masked once a script has processed it. run.mjs compares its syntax.
    if (args.length === 1 && /^HELP$/i.test(args[0])) return this.#command(trees);
    const words = args.map((arg) => (/^-?[1-9]\d{0,18}$/.test(arg) && random.below(2) === 0 ? arg : quoted(arg)));
    return [/^SORT(_RO)?$/i.test(name) ? withErrnoCleared(quoted(name)) : quoted(name), ...words].join(', ');
  }
}
