/**
 * The server keeps running when Lua runs out of memory or cannot be created, and function libraries keep their state.
 */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { TestNode } from '../support/test-node.js';

const MB = 1024 * 1024;
const ARGUMENT = 'a'.repeat(300_000);
/** Lua code that fills Lua's memory almost completely. The data is kept in a linked list that starts at `keep[1]`. */
const FILL = `
  local n = 0
  local function fill(size) while true do n = n + 1 keep[1] = {keep[1], size > 0 and ('x'):rep(size) .. n} end end
  for _, size in ipairs{1e5, 1e3, 10, 0} do pcall(fill, size) end
  fill(0)`;
const LIBRARY = `#!lua name=lib
  local calls, kept = 0, {false}
  redis.register_function('count', function() calls = calls + 1 return calls end)
  redis.register_function('length', function(_, args) return #args[1] end)
  redis.register_function('waste', function() local keep = {false} ${FILL} end)
  redis.register_function('hoard', function() local keep = kept ${FILL} end)
  redis.register_function('big', function(_, args) return #('x'):rep(args[1]) end)`;

afterEach(() => void vi.restoreAllMocks());

/** Makes the system refuse memory long before Lua's own limit of 1 GiB, which would take seconds to reach. */
function limitLuaMemory(bytes: number): void {
  const { prototype } = Reflect.get(WebAssembly, 'Memory') as { prototype: WebAssembly.Memory };
  const { grow } = prototype;
  vi.spyOn(prototype, 'grow').mockImplementation(function (this: WebAssembly.Memory, pages) {
    if (this.buffer.byteLength + pages * 65_536 > bytes) throw new RangeError('Maximum memory size exceeded');
    return grow.call(this, pages);
  });
}

// After a memory has grown once, V8 checks every access to any typed array of the process.
test.each([
  ['an argument of 100 KB', "return redis.call('SET', 'k', ARGV[1])", 100_000],
  ['a reply of 5,000 elements', "return #redis.call('LRANGE', 'list', 0, -1)", 1],
])("Lua's initial memory is enough for scripts with %s", (_, script, bytes) => {
  const { prototype } = Reflect.get(WebAssembly, 'Memory') as { prototype: WebAssembly.Memory };
  const grow = vi.spyOn(prototype, 'grow');
  const client = new TestNode().connect();
  client.run('RPUSH', 'list', ...Array.from({ length: 5000 }, (_, i) => String(i).padEnd(40, 'x')));
  for (let i = 0; i < 20; i++) expect(client.run('EVAL', script, '0', String(i).padEnd(bytes, 'x'))).toMatch(/^[+:]/);
  expect(grow).not.toHaveBeenCalled();
});

describe('when Lua runs out of memory', () => {
  function start() {
    limitLuaMemory(24 * MB);
    const client = new TestNode().connect();
    client.run('FUNCTION', 'LOAD', LIBRARY);
    return client;
  }

  test.each([
    ['local variables', `local keep = {false} ${FILL}`],
    ['ARGV', `local keep = ARGV ${FILL}`],
    ['ARGV inside pcall', `local keep = ARGV pcall(function() ${FILL} end) return 'not enough memory'`],
  ])('the next script runs normally after a script has filled the memory through %s', (_, script) => {
    const client = start();
    const sha = client.run('SCRIPT', 'LOAD', 'return #ARGV[1]').split('\r\n')[1] ?? '';
    expect(client.run('EVAL', script, '0', 'x')).toContain('not enough memory');
    expect(client.run('EVALSHA', sha, '0', ARGUMENT)).toBe(':300000\r\n');
  });

  test.each([
    ['EVAL', 'return #ARGV[1]'],
    ['FCALL', 'length'],
  ])("%s returns an error if its arguments do not fit in Lua's memory", (command, program) => {
    const client = start();
    for (const size of [30 * MB, 12 * MB]) {
      expect(client.run(command, program, '0', Buffer.alloc(size))).toBe('-ERR not enough memory\r\n');
      expect(client.run(command, program, '0', ARGUMENT)).toBe(':300000\r\n');
    }
  });

  test.each(['EVAL', 'FCALL'])(
    "%s returns an error if a coroutine's stack cannot grow, and later scripts still run",
    (command) => {
      const client = start();
      const script = `
      collectgarbage('stop')
      local keep, first, second = {false}, coroutine.create(function() end), coroutine.create(function() end)
      local function resume(...)
        coroutine.resume(first, ...) -- grows the caller's own stack while there is memory
        pcall(function() ${FILL} end)
        coroutine.resume(second, ...)
      end
      resume(('x'):rep(7000):byte(1, -1))`;
      client.run('FUNCTION', 'LOAD', `#!lua name=other\nredis.register_function('f', function() ${script} end)`);
      expect(client.cmd('FCALL count 0')).toBe(':1\r\n');
      expect(client.run(command, command === 'EVAL' ? script : 'f', '0')).toBe('-ERR not enough memory\r\n');
      expect(client.run('EVAL', 'return 1', '0')).toBe(':1\r\n');
      // If a function breaks the Lua instance, the local variables of all libraries are reset.
      expect(client.cmd('FCALL count 0')).toBe(command === 'EVAL' ? ':2\r\n' : ':1\r\n');
    },
  );

  test('EVAL returns an error for a script that is too large to compile', () => {
    const client = start();
    expect(client.run('EVAL', `return '${'x'.repeat(10 * MB)}'`, '0')).toContain('not enough memory');
    expect(client.run('EVAL', 'return #ARGV[1]', '0', ARGUMENT)).toBe(':300000\r\n');
  });

  test('the garbage left by a failed function is collected, and libraries keep their local variables', () => {
    const client = start();
    expect(client.cmd('FCALL count 0')).toBe(':1\r\n');
    expect(client.cmd('FCALL waste 0')).toContain('not enough memory');
    expect(client.run('FCALL', 'length', '0', ARGUMENT)).toBe(':300000\r\n');
    expect(client.cmd('FCALL count 0')).toBe(':2\r\n');
  });

  test('FCALL and FUNCTION LOAD fail while a library holds all memory, and work again once it is deleted', () => {
    const client = start();
    const other = `#!lua name=other\nlocal text = '${ARGUMENT}' redis.register_function('f', function() return #text end)`;
    expect(client.cmd('FCALL hoard 0')).toContain('not enough memory');
    expect(client.run('FCALL', 'length', '0', ARGUMENT)).toContain('not enough memory');
    expect(client.run('FUNCTION', 'LOAD', other)).toContain('not enough memory');
    expect(client.cmd('FUNCTION DELETE lib')).toBe('+OK\r\n');
    expect(client.run('FUNCTION', 'LOAD', other)).toBe('$5\r\nother\r\n');
    expect(client.cmd('FCALL f 0')).toBe(':300000\r\n');
  });
});

test('library state is preserved after a function temporarily allocates 40 MB', () => {
  const server = new TestNode();
  const client = server.connect();
  client.run('FUNCTION', 'LOAD', LIBRARY);
  expect(client.cmd('FCALL count 0')).toBe(':1\r\n');
  expect(client.cmd('FCALL big 0 40000000')).toBe(':40000000\r\n');
  server.advance(1000);
  expect(client.cmd('FCALL count 0')).toBe(':2\r\n');
  expect(server.node.scripting.functions.usedBytes).toBeLessThan(MB);
});

test("a command's arguments are outside Lua's memory, so that the command cannot keep that memory alive", () => {
  const server = new TestNode();
  const sizes: number[] = [];
  server.node.checks.inspectWith({
    afterCommand: (request) => void (request.is(0, 'set') && sizes.push(request.buf.buffer.byteLength)),
  });
  const script = "redis.call('SET', 'a', 12) redis.call('SET', 'b', ARGV[1]) return #redis.call('GET', 'b')";
  expect(server.connect().run('EVAL', script, '0', ARGUMENT)).toBe(':300000\r\n');
  expect(sizes.map((bytes) => bytes < MB)).toEqual([true, true]);
});

describe('after Lua has needed 100 MB', () => {
  const STATEFUL = `#!lua name=stateful
    local kept, resume
    local function build(byte)
      local parts, part = {}, string.char(byte):rep(1e3):rep(1e3)
      for i = 1, 100 do parts[i] = part .. i end
      return parts
    end
    local last = {}
    redis.register_function('build', function(_, args) local parts = build(args[1]) last = {#parts, ('y'):rep(2e5)} end)
    redis.register_function('collect', function() build(65) collectgarbage() end)
    redis.register_function('hide', function() return {hidden = build(65)} end)
    redis.register_function('keep', function() kept = build(65) end)
    redis.register_function('drop', function() kept = nil end)
    redis.register_function('state', function()
      resume = resume or coroutine.wrap(function() for i = 1, 100 do coroutine.yield(i) end end)
      local _, failure = pcall(error, 'caught', 0)
      local json = cjson.encode(cjson.decode('[1.5]'))
      return ('%d %s %s %s %d'):format(resume(), failure, json, rawget(last, 1) or 0, tonumber(redis.call('INCR', 'n')))
    end)`;

  function start() {
    const server = new TestNode();
    const client = server.connect();
    const onRelease = (server.node.compaction.onRelease = vi.fn());
    expect(client.run('FUNCTION', 'LOAD', STATEFUL)).toContain('\nstateful\r');
    const reported = () => Number(/used_memory_vm_total:(\d+)/.exec(client.cmd('INFO memory'))?.[1]) / MB;
    const expectRelease = () => {
      expect(reported()).toBeGreaterThan(90);
      onRelease.mockClear();
      for (let i = 0; i < 1000 && onRelease.mock.calls.length === 0; i++) server.advance(1000);
      expect(onRelease.mock.calls[0]?.[0]).toBeGreaterThan(90 * MB);
      expect(reported()).toBeLessThan(2);
    };
    return { server, client, reported, expectRelease };
  }

  test('INFO reports the memory of functions until it is released, and libraries keep their state', () => {
    const { client, expectRelease } = start();
    for (const [i, call] of ['build 0 65', 'collect 0', 'build 0 0', 'hide 0'].entries()) {
      client.cmd(`FCALL ${call}`);
      expectRelease();
      expect(client.cmd('FCALL state 0')).toContain(`${i + 1} caught [1.5] 100 ${i + 1}`);
    }
  });

  test.each(['FCALL drop 0', 'FUNCTION DELETE stateful'])('the data of a library is released by %s', (command) => {
    const { server, client, expectRelease } = start();
    client.run('FUNCTION', 'LOAD', LIBRARY);
    client.cmd('FCALL keep 0');
    server.advance(1000);
    client.cmd(command);
    expectRelease();
    expect(client.cmd('FCALL count 0')).toBe(':1\r\n');
  });

  test.each(['return #t', 'return {hidden = t}', 'ARGV[1] = t'])('a script that ends with `%s` releases it', (end) => {
    const { client, expectRelease } = start();
    const sha = client.run('SCRIPT', 'LOAD', 'return 7').split('\r\n')[1] ?? '';
    client.run('EVAL', `local t, s = {}, ('x'):rep(1e3):rep(1e3) for i = 1, 100 do t[i] = s .. i end ${end}`, '0', 'a');
    expectRelease();
    expect(client.run('EVALSHA', sha, '0')).toBe(':7\r\n');
  });
});

describe('when the Lua interpreter cannot be created', () => {
  const CANNOT_CREATE = /^-ERR Cannot create the Lua interpreter: Out of memory/;

  function breakLua(server: TestNode): void {
    vi.spyOn(server.host, 'luaModule').mockImplementation(() => {
      throw new RangeError('Out of memory');
    });
  }

  test('the error names --jitless instead of the memory limits if the runtime has no WebAssembly', () => {
    const server = new TestNode();
    vi.stubGlobal('WebAssembly', undefined);
    try {
      expect(server.connect().run('EVAL', 'return 1', '0')).toMatch(/no WebAssembly\. .* without --jitless\.\r\n$/);
    } finally {
      vi.unstubAllGlobals();
    }
  });

  test.each([
    ['EVAL', 'return 1', '0'],
    ['SCRIPT', 'LOAD', 'return 1'],
    ['FUNCTION', 'LOAD', LIBRARY],
  ])('%s %s returns an error, and works once Lua is available', (...command) => {
    const server = new TestNode('maxmemory 1gb');
    const client = server.connect();
    breakLua(server);
    expect(client.run(...command)).toMatch(CANNOT_CREATE);
    vi.restoreAllMocks();
    expect(client.run(...command)).toMatch(/^[:$]/);
  });

  test('libraries from an RDB file are kept, and can be called once Lua is available', () => {
    const server = new TestNode('enable-debug-command yes');
    const client = server.connect();
    client.run('FUNCTION', 'LOAD', LIBRARY);
    const dump = client.cmd('FUNCTION DUMP');
    client.cmd('SAVE');
    client.cmd('FUNCTION FLUSH');
    server.advance(200);
    breakLua(server);
    expect(client.cmd('DEBUG RELOAD NOSAVE')).toBe('+OK\r\n');
    expect(client.cmd('FUNCTION DUMP')).toBe(dump);
    expect(client.cmd('FCALL count 0')).toMatch(CANNOT_CREATE);
    expect(client.cmd('FUNCTION LIST')).toMatch(CANNOT_CREATE);
    vi.restoreAllMocks();
    expect(client.cmd('FCALL count 0')).toBe(':1\r\n');
  });
});

test('pcall keeps nothing alive of a script that has failed', () => {
  const client = new TestNode().connect();
  const hold = "local big = ('x'):rep(4e6)";
  for (const script of [`${hold} pcall(function() end) error()`, `pcall(function() ${hold} error() end)`]) {
    client.run('EVAL', script, '0');
    const kilobytes = client.run('EVAL', "collectgarbage() collectgarbage() return collectgarbage('count')", '0');
    expect(Number(kilobytes.slice(1))).toBeLessThan(1000);
  }
});
