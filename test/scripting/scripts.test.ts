/**
 * Compares script replies with those recorded from Redis 7.0.15. Handwritten tests cover side effects and known
 * differences.
 */
import { describe, expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';
import { playOnNode } from '../support/play-on-node.js';
import { LONG } from '../support/tries.js';

playOnNode('scripts');
playOnNode('functions');
playOnNode('cjson');
playOnNode('script-libraries');
playOnNode('script-integers');

describe('a script in a transaction', () => {
  test('runs at EXEC, and its error does not abort the other commands', () => {
    const client = new TestNode().connect();
    client.run('MULTI');
    client.run('EVAL', "redis.call('set','a',1) return redis.call('incr','a')", '0');
    client.run('EVAL', 'x', '0');
    client.run('GET', 'a');
    expect(client.run('EXEC')).toMatch(/^\*3\r\n:2\r\n-ERR Error compiling script .*\r\n\$1\r\n2\r\n$/);
  });
});

test('MONITOR shows a script before its commands, and also shows a script that fails to compile', () => {
  const server = new TestNode();
  const [monitor, client] = [server.connect(), server.connect()];
  monitor.run('MONITOR');
  client.run('EVAL', "return redis.call('ping')", '0');
  client.run('EVAL', 'x', '0');
  const propagated = monitor.take().match(/\[0 \w+.*/g);
  expect(propagated?.map((line) => line.replace(/\d+\.\S+\]/, 'client]').trim())).toEqual([
    '[0 client] "EVAL" "return redis.call(\'ping\')" "0"',
    '[0 lua] "ping"',
    '[0 client] "EVAL" "x" "0"',
  ]);
});

test('EVALSHA accepts an upper-case digest, but not other bytes that differ only in the case bit', () => {
  const client = new TestNode().connect();
  const digest = client.run('SCRIPT', 'LOAD', 'return 1').split('\r\n')[1] ?? '';
  const looksAlike = (text: string): string => String.fromCharCode(...Buffer.from(text, 'latin1').map((c) => c & ~32));
  expect(client.run('EVALSHA', digest.toUpperCase(), '0')).toBe(':1\r\n');
  expect(client.run('EVALSHA', looksAlike(digest), '0')).toMatch(/^-NOSCRIPT /);
  for (const i of [0, 7, 39]) {
    const wrong = digest.slice(0, i) + looksAlike('0') + digest.slice(i + 1);
    expect(client.run('EVALSHA', wrong, '0')).toMatch(/^-NOSCRIPT /);
  }
});

test.each([
  ['redis', 'nil'],
  ['cjson', 'nil'],
  ["''", 'table'],
  ['_G', 'table'],
])('a script cannot store state in the metatable of %s', (shared, type) => {
  const client = new TestNode().connect();
  expect(client.run('EVAL', `return type(getmetatable(${shared}))`, '0')).toContain(`\r\n${type}\r\n`);
  expect(client.run('EVAL', `getmetatable(${shared}).x = 1`, '0')).toMatch(/^-ERR /);
  expect(client.run('EVAL', `rawset(getmetatable(${shared}), 'x', 1)`, '0')).toMatch(/^-ERR /);
});

test('KEYS and ARGV are correct even if the previous script modified them', () => {
  const client = new TestNode().connect();
  const tell =
    'local t = {#KEYS, #ARGV, getmetatable(KEYS) and 1 or 0, KEYS.x or 0} ' +
    'for _, list in pairs({KEYS, ARGV}) do for _, v in pairs(list) do t[#t + 1] = v end end ' +
    "return table.concat(t, ' ')";
  const ask = (): string => client.run('EVAL', tell, '2', 'a', 'b', 'c');
  const answer = '$13\r\n2 1 0 0 a b c\r\n';
  expect(ask()).toBe(answer);
  for (const spoil of [
    'KEYS[1] = nil',
    'KEYS[2] = nil',
    'KEYS[3] = 1',
    "KEYS.x = 'x'",
    'for i = 1, 9 do KEYS[i] = i ARGV[i] = i end',
    "KEYS.x = 'x' KEYS.x = nil",
    'setmetatable(KEYS, {__index = function() return 1 end})',
    'ARGV[1] = KEYS KEYS[1] = ARGV',
    'table.remove(KEYS) table.remove(ARGV)',
  ]) {
    expect(client.run('EVAL', spoil, '2', 'one', 'two', 'three')).toBe('$-1\r\n');
    expect(ask()).toBe(answer);
  }
  expect(client.run('EVAL', tell, '1', 'a')).toBe('$9\r\n1 0 0 0 a\r\n');
  expect(client.run('EVAL', tell, '0')).toBe('$7\r\n0 0 0 0\r\n');
  expect(ask()).toBe(answer);
});

test('the math.random sequence continues across scripts, functions and SCRIPT FLUSH', () => {
  const client = new TestNode().connect();
  const draw = 'return {math.random(100),math.random(100)}';
  client.run('FUNCTION', 'LOAD', `#!lua name=l\nredis.register_function('f', function() ${draw} end)`);
  const drawn = [client.run('EVAL', draw, '0'), client.run('FCALL', 'f', '0')];
  client.cmd('SCRIPT FLUSH');
  drawn.push(client.run('EVAL', draw, '0'));
  expect(drawn).toEqual(['*2\r\n:40\r\n:85\r\n', '*2\r\n:36\r\n:45\r\n', '*2\r\n:32\r\n:89\r\n']);
});

// biome-ignore format: a table
test.each([
  ['pairs(nil)',                                        'expected, got nil)'],
  ['pairs()',                                           'expected, got no value)'],
  ['redis.log(0/0, 1)',                                 '-ERR Invalid debug level.'],
  ["return {verbatim_string = {string = 'a'}}",         '*0\r\n'],
  ["return {set = {a = 1}, big_number = '7'}",          '$1\r\n7\r\n'],
])('the reply to EVAL "%s" contains %j', (script, answer) => {
  expect(new TestNode().connect().run('EVAL', script, '0')).toContain(answer);
});

test('the format of a verbatim string returned by a script is padded or truncated to three characters', () => {
  const client = new TestNode().connect();
  client.cmd('HELLO 3');
  const formats = ["'txt'", "'10'", "'markdown'", "'a\\0b'"];
  const replies = formats.map((format) =>
    client.run('EVAL', `return {verbatim_string = {string = 'x', format = ${format}}}`, '0'),
  );
  expect(replies).toEqual(['txt', '10 ', 'mar', 'a  '].map((format) => `=5\r\n${format}:x\r\n`));
});

test('tostring shows the sign of a NaN', () => {
  // The processor decides which of the two is negative.
  const script = "local t = {tostring(0/0), tostring(-(0/0))} table.sort(t) return table.concat(t, ' ')";
  expect(new TestNode().connect().run('EVAL', script, '0')).toBe('$8\r\n-nan nan\r\n');
});

test.each(['1', 'error', 'function() return true end'])('a returned error ignores the __index %s', (index) => {
  const client = new TestNode().connect();
  expect(client.run('EVAL', `return setmetatable({err = 'X y'}, {__index = ${index}})`, '0')).toBe('-X y\r\n');
  expect(client.cmd('INFO errorstats')).toContain('errorstat_X:count=1');
});

test('an error returned by a script is counted in errorstats unless ignore_error_stats_update is true', () => {
  const client = new TestNode().connect();
  for (const received of ['true', 'false', 'nil'])
    client.run('EVAL', `return {err = 'X y', ignore_error_stats_update = ${received}}`, '0');
  expect(client.cmd('INFO errorstats')).toContain('errorstat_X:count=2');
});

test('a multi-line script error is counted in errorstats under its first word', () => {
  const client = new TestNode().connect();
  client.run('EVAL', "error({err = 'x\\r\\ny'})", '0');
  expect(client.cmd('INFO errorstats')).toContain('errorstat_x:count=1');
});

test('small commands in a script do not read the clock, but a large command is timed individually', () => {
  const server = new TestNode();
  const client = server.connect();
  server.host.clockReadMicros = 1000; // each clock read advances the time by 1 ms
  const looksAt = (script: string): number => {
    const before = server.host.nowMs;
    expect(client.run('EVAL', script, '1', 'k')).toBe('$-1\r\n');
    return server.host.nowMs - before;
  };
  const none = looksAt('return nil');
  expect(looksAt("for i = 1, 9 do redis.call('SET', KEYS[1], i) end")).toBe(none);
  expect(looksAt("redis.call('SET', KEYS[1], ('x'):rep(7e4))")).toBe(none + 2);
});

describe('differences from Redis', () => {
  const ask = (...words: string[]): string => new TestNode().connect().run(...words);

  test('MIGRATE is not allowed in a script', () => {
    const reply = ask('EVAL', "return redis.pcall('migrate','127.0.0.1','1','k',0,1000)", '0');
    expect(reply).toBe('-ERR This Redis command is not allowed from script\r\n');
  });

  test.runIf(LONG)('a script that exceeds the memory limit fails, and the next script runs', () => {
    const client = new TestNode().connect();
    expect(client.run('EVAL', "local s = 'x' while true do s = s .. s end", '0')).toContain('not enough memory');
    expect(client.run('EVAL', 'return 1', '0')).toBe(':1\r\n');
  });

  test('tostring(cjson.null) prints the null address as "0"', () => {
    expect(ask('EVAL', 'return tostring(cjson.null)', '0')).toBe('$11\r\nuserdata: 0\r\n');
  });

  test('a decoded or returned NaN has no sign', () => {
    expect(ask('EVAL', 'return {double = 0/0}', '0')).toBe('$3\r\nnan\r\n');
    expect(ask('EVAL', "return tostring(cjson.decode('-nan'))", '0')).toBe('$3\r\nnan\r\n');
  });

  test('math.sin is rounded by another C library', () => {
    expect(ask('EVAL', "return ('%.17g'):format(math.sin(0.117))", '0')).toContain('0.11673324714446585'); // Redis: …84
  });

  test('the level of an error cannot name a caller of pcall', () => {
    expect(ask('EVAL', "return select(2, pcall(function() error('x', 3) end))", '0')).toBe('$1\r\nx\r\n');
  });

  test('cjson.encode rejects a sparse array of two billion elements without trying to encode it', () => {
    const script = 'local c = cjson.new() c.encode_sparse_array(false, 0) return c.encode({[2^31 - 1] = 1})';
    expect(ask('EVAL', script, '0')).toContain('not enough memory');
  });

  test('string.rep rejects a result that cannot fit in memory without trying to build it', () => {
    const client = new TestNode().connect();
    expect(client.run('EVAL', "return string.rep('x', 1e9)", '0')).toContain('not enough memory');
    expect(client.run('EVAL', "return string.rep('1234567890', 2^31 - 1)", '0')).toContain('not enough memory');
    expect(client.run('EVAL', "return #string.rep('x', 1e7)", '0')).toBe(':10000000\r\n');
  });

  test('a stack overflow in C fails the script, and the next script runs', () => {
    const client = new TestNode().connect();
    const explode = "return string.find(string.rep('a', 300000), string.rep('a?', 300000))";
    expect(client.run('EVAL', explode, '0')).toContain('stack');
    expect(client.run('EVAL', 'return 1', '0')).toBe(':1\r\n');
  });
});

describe('lua-enable-deprecated-api', () => {
  const NOT_YOURS = "'setfenv' cannot change environment of given object";
  const server = new TestNode('lua-enable-deprecated-api yes');

  // The replies match Redis, except for the last two: newproxy hides its metatable, and shared functions are read-only.
  // biome-ignore format: a table
  test.each([
    ['return type(newproxy(true))',                                       '$8\r\nuserdata\r\n'],
    ['local e = {} setfenv(1, e) y = 2 return e.y',                       ':2\r\n'],
    ['local f = function() return a end setfenv(f, {a = 3}) return f()',  ':3\r\n'],
    ['return getfenv() == _G and getfenv(pcall) == _G and 1',             ':1\r\n'],
    ['getfenv(1).x = 5',                                                  'Attempt to modify a readonly table'],
    ['setfenv(pcall, {})',                                                NOT_YOURS],
    ['setfenv(9, {})',                                                    "bad argument #1 to 'setfenv' (invalid level)"],
    ['setfenv(1)',                                       "bad argument #2 to 'setfenv' (table expected, got no value)"],
    ['return getmetatable(newproxy(true))',                               '$-1\r\n'],
    ['load(function() setfenv(2, {}) end)',                               NOT_YOURS],
  ])('when enabled: %s', (script, answer) => expect(server.connect().run('EVAL', script, '0')).toContain(answer));

  test('the deprecated functions are undefined by default', () => {
    const client = new TestNode().connect();
    for (const name of ['newproxy', 'getfenv', 'setfenv'])
      expect(client.run('EVAL', `return ${name}`, '0')).toContain(`nonexistent global variable '${name}'`);
  });
});

test('the fields of a thrown table are read without its metatable', () => {
  const client = new TestNode().connect();
  const script = "error(setmetatable({err = 'ERR x'}, {__index = function(_, key) redis.call('incr', key) end}))";
  expect(client.run('EVAL', script, '0')).toMatch(/^-ERR x /);
  expect(client.run('DBSIZE')).toBe(':0\r\n');
});

test('a script with a shebang but without allow-oom is rejected when memory usage exceeds maxmemory', () => {
  const client = new TestNode('maxmemory 1').connect();
  expect(client.run('EVAL', "#!lua\nreturn redis.call('set', 'a', 1)", '0')).toBe(
    "-OOM command not allowed when used memory > 'maxmemory'.\r\n",
  );
});

test.each(['noeviction', 'allkeys-random'])(
  'with %s, a script in a transaction still runs after an earlier command exceeded maxmemory',
  (policy) => {
    const client = new TestNode('maxmemory 8mb', `maxmemory-policy ${policy}`).connect();
    client.run('MULTI');
    client.run('SETRANGE', 'big', '9999999', 'x');
    client.run('EVAL', "redis.call('set', 'a', 1) return redis.call('strlen', 'big')", '0');
    expect(client.run('EXEC')).toBe('*2\r\n:10000000\r\n:10000000\r\n');
  },
);

test('KEYS and ARGV are correct if they differ from those of the previous script in one byte', () => {
  const client = new TestNode().connect();
  const same = 'abcdefghijk';
  for (let i = 0; i < same.length; i++)
    for (const text of [same, `${same.slice(0, i)}_${same.slice(i + 1)}`])
      expect(client.run('EVAL', 'return KEYS[1] .. ARGV[1]', '1', text, text)).toBe(`$22\r\n${text}${text}\r\n`);
});

test('a command receives any number of integer arguments, and a long reply keeps its elements', () => {
  const source = `
    local numbers = {-tonumber('0'), 0.5}
    for i = 1, 2000 do numbers[#numbers + 1] = (-1) ^ i * (1e14 - i) end
    redis.call('RPUSH', 'list', unpack(numbers))
    return table.concat(redis.call('LRANGE', 'list', 0, -1), ' ')`;
  const integers = Array.from({ length: 2000 }, (_, i) => (-1) ** (i + 1) * (1e14 - i - 1));
  expect(new TestNode().connect().run('EVAL', source, '0').split('\r\n')[1]).toBe(`-0 0.5 ${integers.join(' ')}`);
});
