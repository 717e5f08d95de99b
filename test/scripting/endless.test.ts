/**
 * Endless scripts. Most can be suspended, so other clients get BUSY and can kill them. A script inside a single C call
 * cannot be suspended and is aborted after ten seconds of CPU time, unless it has written.
 */
import { describe, expect, test, vi } from 'vitest';
import { TestNode, type TestConnection } from '../support/test-node.js';

/** Creates a server and two clients. `lookMicros` is the virtual time that passes on each clock read. */
function started(lookMicros = 5000) {
  const server = new TestNode('busy-reply-threshold 500');
  server.host.clockReadMicros = lookMicros;
  server.host.keepsClockReadTime = true;
  return { server, client: server.connect(), other: server.connect() };
}

function nextReply(server: TestNode, client: TestConnection): string {
  for (let turn = 0; turn < 1000; turn++) {
    const received = client.take();
    if (received !== '') return received;
    server.advance(1);
  }
  throw new Error('no answer');
}

// biome-ignore format: a table
const STOPPED: [string, string][] = [
  ['a loop',                         'while true do end'],
  ['a loop under pcall',             'while true do pcall(function() while true do end end) end'],
  ['a coroutine',                    'coroutine.wrap(function() while true do end end)()'],
  ['a loop of gsub callbacks',       "while true do ('abc'):gsub('.', function() for i = 1, 9999 do end end) end"],
  ['a loop of sorts',                'while true do table.sort({3, 1, 2}, function(a, b) for i = 1, 9999 do end return a < b end) end'],
  ['a loop of metamethods',          'local t = setmetatable({}, {__index = function() for i = 1, 9999 do end end}) while true do local x = t.x end'],
  ['a loop of C metamethods',        "local t = setmetatable({}, {__index = table.foreach}) t[1] = 1 local function f() for i = 1, 99999 do end end while true do local x = t[f] end"],
  ['a loop of iterators',            'for _ in function() for i = 1, 99999 do end return 1 end do end'],
  ['a loop of long sorts',           'local t = {} for i = 1, 999 do t[i] = i end while true do table.sort(t, function(a, b) return math.abs(a) > b end) end'],
  ['a loop of short pcalls',         'local function f() end while true do pcall(f) end'],
  ['a loop of failing pcalls',       'while true do pcall(error) pcall(function() error() end) end'],
  ['a loop under nested pcalls',     'local function f(n) if n > 0 then return pcall(f, n - 1) end while true do end end pcall(f, 9)'],
  ['a loop under pcall of pcall',    'pcall(pcall, pcall, function() while true do end end)'],
  ['a loop under a pcall handler',   'xpcall(function() error(function() while true do end end) end, pcall)'],
  ['a loop of library calls',        "while true do bit.tohex(bit.bor(tonumber('1.5'), tonumber('f', 16), ('%.3f'):format(0.1))) end"],
  ['a loop of commands',             "while true do redis.call('get', 'x') end"],
];

describe('a long-running script makes other clients get BUSY', () => {
  test.each(STOPPED)('SCRIPT KILL stops %s', (_, script) => {
    const { server, client, other } = started();
    client.run('EVAL', script, '0');
    other.run('GET', 'k');
    expect(nextReply(server, other)).toMatch(/^-BUSY Redis is busy running a script/);
    expect(other.run('SCRIPT', 'KILL')).toBe('+OK\r\n');
    expect(nextReply(server, client)).toMatch(/^-ERR Script killed by user with SCRIPT KILL/);
    expect(client.run('EVAL', 'return 1', '0')).toBe(':1\r\n');
  });

  test('a script that runs a few slow commands is suspended between those commands', () => {
    const { server, client, other } = started(30_000);
    expect(client.run('EVAL', "for i = 1, 30 do redis.call('keys', '*') end return 'done'", '0')).toBe('');
    other.run('GET', 'k');
    expect(nextReply(server, other)).toMatch(/^-BUSY/);
    expect(nextReply(server, client)).toBe('$4\r\ndone\r\n');
  });

  test('FUNCTION KILL stops an endless function', () => {
    const { server, client, other } = started();
    const text = "#!lua name=lib\nredis.register_function('f', function() while true do end end)";
    client.run('FUNCTION', 'LOAD', text);
    client.run('FCALL', 'f', '0');
    other.run('GET', 'k');
    expect(nextReply(server, other)).toMatch(/^-BUSY .* FUNCTION KILL or SHUTDOWN NOSAVE/);
    expect(other.run('FUNCTION', 'KILL')).toBe('+OK\r\n');
    expect(nextReply(server, client)).toMatch(/^-ERR Script killed by user with SCRIPT KILL/);
  });
});

// biome-ignore format: a table
const HEAVY: [string, string][] = [
  ['concatenation',           's = s .. i'],
  ['string.rep',              "local r = ('x'):rep(2e5)"],
  ['string comparison',       'for k = 1, 8 do local r = s < s end'],
  ['tonumber',                'tonumber(s)'],
  ['tonumber with a base',    'tonumber(s, 16)'],
  ['a plain search',          "for k = 1, 8 do s:find('x', 1, true) end"],
  ['cmsgpack.pack',           'cmsgpack.pack(t)'],
  ['loadstring',              'loadstring(s)'],
  ['table.remove',            'table.remove(t, 1)'],
  ['collectgarbage',          'collectgarbage()'],
  ['redis.sha1hex',           'redis.sha1hex(s)'],
  ['cjson.decode',            'cjson.decode(s)'],
  ['a failing cjson.encode',  'pcall(cjson.encode, {t, type})'],
  ['work in a coroutine',     'coroutine.wrap(function() return s:upper() end)()'],
];

test.each(HEAVY)('a script with few but expensive instructions is suspended: %s', (_, round) => {
  const { server, client, other } = started(60_000);
  const made = "local s, t = (' '):rep(2e5) .. 1, {} for i = 1, 11e4 do t[i] = i end";
  const script = `${made} redis.call('set', 'k', 'v') for i = 1, 8 do ${round} redis.log(3, 'round') end return 1`;
  const logged = vi.spyOn(server.node, 'log');
  const stopped = vi.spyOn(server.node.migration, 'resumeExecSoon');
  client.run('EVAL', script, '0');
  expect(nextReply(server, client)).toBe(':1\r\n');
  const firstRound = logged.mock.invocationCallOrder[logged.mock.calls.findIndex(([, text]) => text === 'round')]!;
  expect(stopped.mock.invocationCallOrder.filter((at) => at > firstRound).length).toBeGreaterThanOrEqual(6);
  expect(other.run('GET', 'k')).toBe('$1\r\nv\r\n');
});

test('a sort that outlasts its time slice reads the clock rarely, and is suspended when it returns', () => {
  const { server, client } = started(60_000);
  const clock = vi.spyOn(server.host, 'workMs');
  const logged = vi.spyOn(server.node, 'log');
  const script = `local t, n = {}, 0 for i = 1, 3000 do t[i] = i * 7919 % 3001 end redis.call('set', 'k', 'v')
    table.sort(t, function(a, b) n = n + 1 if n == 1 then redis.log(3, 'sorting') end return a < b end)
    redis.log(3, 'sorted') return n`;
  const messages = (): string[] => logged.mock.calls.map(([, text]) => text).filter((text) => text.startsWith('sort'));
  client.run('EVAL', script, '0');
  while (messages().length === 0) server.advance(1);
  expect(messages()).toEqual(['sorting']);
  const comparisons = Number(nextReply(server, client).slice(1));
  expect(clock.mock.calls.length).toBeLessThan(comparisons / 50);
});

const LETTERS = "local s = ('a'):rep(200000) ";

// biome-ignore format: a table
const ENDED: [string, string][] = [
  ['gsub with a function',           "('x'):gsub('.', function() while true do end end)"],
  ['sort with a function',           'table.sort({3, 1, 2}, function() while true do end end)'],
  ['a metamethod',                   'return setmetatable({}, {__index = function() while true do end end}).x'],
  ['a backtracking pattern',         `${LETTERS} return s:find(('a*'):rep(20) .. 'b')`],
  ['backtracking in gsub',           `${LETTERS} return s:gsub(('a*'):rep(20) .. 'b', '')`],
  ['backtracking under pcall',       `${LETTERS} while true do pcall(s.find, s, ('a*'):rep(20) .. 'b') end`],
  ['a quadratic plain search', "local s = ('a'):rep(5e6) return s:find(('a'):rep(1e5) .. 'b', 1, true)"],
];

// biome-ignore format: a table
test.each([
  ['a callback', "('x'):gsub('.', function() for i = 1, 1e6 do end end)"],
  ['a loop in C', "('a'):rep(2000):find('a*b')"],
])('a script is not aborted in %s because the process was suspended', (_, work) => {
  const { server, client } = started(20_000_000);
  server.host.cpuShare = 0.0001;
  const script = `redis.call('incr', 'n'); ${work} return redis.call('incr', 'n')`;
  expect(client.run('EVAL', script, '0') || nextReply(server, client)).toBe(':2\r\n');
});

// biome-ignore format: a table
describe.each([
  ['a callback of sort', 'table.sort({3, 1, 2}, function(a, b) for i = 1, 1e6 do end return a < b end)'],
  ['a metamethod',       'local x = setmetatable({}, {__index = function() for i = 1, 3e6 do end end}).x'],
  ['a pattern',          "('a'):rep(3000):find('a*b')"],
])('a script that exceeds the time limit in %s', (_, work) => {
  const script = `redis.call('incr', 'n'); ${work} return redis.call('incr', 'n')`;

  test('finishes if it has written, and the log says once why the server is silent', () => {
    const { server, client } = started(5_000_000);
    const logged = vi.spyOn(server.node, 'log');
    expect(client.run('EVAL', script, '0') || nextReply(server, client)).toBe(':2\r\n');
    expect(logged.mock.calls.filter(([, text]) => text.includes('SIGKILL'))).toHaveLength(1);
    expect(client.run('EVAL', work, '0') || nextReply(server, client)).toContain('script stopped');
  });

  test('finishes in a transaction that has written', () => {
    const { server, client } = started(5_000_000);
    for (const command of [['MULTI'], ['INCR', 'n'], ['EVAL', `${work} return redis.call('incr', 'n')`, '0']])
      client.run(...command);
    let reply = client.run('EXEC');
    while (reply.split('\r\n').length < 4) reply += nextReply(server, client);
    expect(reply).toBe('*2\r\n:1\r\n:2\r\n');
  });

  test('finishes as a function that has written', () => {
    const { server, client } = started(0);
    client.run('FUNCTION', 'LOAD', `#!lua name=lib\nredis.register_function('f', function() ${script} end)`);
    server.host.clockReadMicros = 5_000_000;
    expect(client.run('FCALL', 'f', '0') || nextReply(server, client)).toBe(':2\r\n');
  });
});

describe('a script that hangs inside a single C function call', () => {
  test.each(ENDED)('is aborted with an error: %s', (_, script) => {
    const { server, client } = started(1_000_000);
    const reply = client.run('EVAL', script, '0') || nextReply(server, client);
    expect(reply).toMatch(/^-ERR .*script stopped: it was in a C function for too long/);
    expect(client.run('EVAL', 'return 1', '0')).toBe(':1\r\n');
  });

  test('FUNCTION LOAD rejects a library that hangs, and keeps the other libraries', () => {
    const { client } = started(100_000);
    client.run('FUNCTION', 'LOAD', "#!lua name=good\nredis.register_function('f', function() return 7 end)");
    for (const pattern of ["('a*'):rep(20) .. 'b'", "('a?'):rep(300000)"]) {
      const text = `#!lua name=bad\nlocal s = ('a'):rep(300000) s:find(${pattern})`;
      expect(client.run('FUNCTION', 'LOAD', text)).toMatch(
        /^-ERR Error registering functions: ERR (script stopped|.*stack)/,
      );
      expect(client.run('FCALL', 'f', '0')).toBe(':7\r\n');
    }
  });
});
