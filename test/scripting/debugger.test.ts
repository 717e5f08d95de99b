/** The Lua debugger, against sessions recorded from Redis (golden/debugger/record.mjs). */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { requestsOf, SESSIONS } from '../golden/debugger/sessions.mjs';
import { TestNode } from '../support/test-node.js';
import { maskDebuggerAdvice } from '../support/prose.mjs';

const RECORDED = readFileSync(new URL('../golden/debugger/sessions.txt', import.meta.url), 'latin1');

function connect(server) {
  const client = server.connect();
  const send = (...args) => {
    client.sendCommand(args);
    let text = client.take();
    for (let i = 0; i < 100 && text === ''; i++) {
      server.advance(1);
      text = client.take();
    }
    return text;
  };
  return { client, send };
}

function debug(server, mode, script) {
  const session = connect(server);
  session.send('SCRIPT', 'DEBUG', mode);
  return { ...session, first: session.send('EVAL', script, '0') };
}

test.each(['YES', 'SYNC'])('sessions in the mode %s equal those of Redis', (mode) => {
  const server = new TestNode();
  const lines = Object.keys(SESSIONS).flatMap((name) => {
    const { client, send } = connect(server);
    const replies = requestsOf(name, mode).flatMap((args) =>
      client.open
        ? [
            `> ${args[0] === 'EVAL' ? 'EVAL' : args.join(' ')}`,
            ...send(...args)
              .split('\r\n')
              .slice(0, -1),
          ]
        : [],
    );
    expect(client.open, name).toBe(false);
    return [`# ${name}`, ...replies.slice(6), ''];
  });
  expect(maskDebuggerAdvice(lines.join('\n'))).toBe(RECORDED);
});

describe('SCRIPT DEBUG YES', () => {
  test('the script and the other clients do not see each other, and no file changes', () => {
    const server = new TestNode('appendonly yes', 'save 3600 1', 'notify-keyspace-events KA', 'loadmodule rejson.so');
    const [other, subscriber] = [server.connect(), server.connect()];
    other.cmd('JSON.SET doc $ 1');
    const { send } = debug(server, 'YES', 'redis.call("flushall")\nreturn redis.call("publish", "c", "m")');
    expect(other.cmd('JSON.SET doc $ 2')).toBe('+OK\r\n');
    subscriber.cmd('PSUBSCRIBE *');
    server.advance(1100);
    const files = structuredClone(server.host.pages);
    expect(send('r', 'JSON.NUMINCRBY', 'doc', '.', '10')).toContain('<reply> "11"');
    expect(send('c')).toBe('*1\r\n+<endsession>\r\n:0\r\n');
    expect(other.cmd('JSON.GET doc')).toBe('$1\r\n2\r\n');
    expect(subscriber.take()).toBe('');
    expect(structuredClone(server.host.pages)).toEqual(files);
  });

  test("the user's permissions and the node's role apply", () => {
    const server = new TestNode('user default on nopass ~a* +@all', 'min-replicas-to-write 1');
    const { send } = debug(server, 'YES', 'return 1');
    expect(send('r', 'get', 'b')).toMatch(/<error> The user executing the script can't access/);
    expect(send('r', 'set', 'a', '1')).toContain('<error> -NOREPLICAS');
  });

  test('the script can inspect the cluster but not change it', () => {
    const server = new TestNode('cluster-enabled yes', 'compat redis-8');
    server.node.join();
    const { send } = debug(server, 'YES', 'return 1');
    expect(send('r', 'cluster', 'keyslot', 'x')).toContain('<reply> 16287');
    expect(send('r', 'cluster', 'addslots', '1')).toContain('cannot administer the cluster');
    expect(send('r', 'cluster', 'info')).toContain('cluster_slots_assigned:0');
    expect(send('r', 'info', 'everything')).toContain('<reply> "# Server');
  });

  test('the copy of a cluster node finds its keys', () => {
    const server = new TestNode('cluster-enabled yes');
    server.node.join();
    const other = server.connect();
    other.cmd('CLUSTER ADDSLOTSRANGE 0 16383');
    server.advance(3000);
    expect(server.connect().cmd('SET a 1')).toBe('+OK\r\n');
    expect(debug(server, 'YES', 'return 1').send('r', 'get', 'a')).toContain('<reply> "1"');
  });

  test('the copy has its own search indexes', () => {
    const server = new TestNode('loadmodule redisearch.so');
    const other = server.connect();
    other.cmd('FT.CREATE i SCHEMA t TEXT');
    other.cmd('HSET a t tea');
    const { send } = debug(server, 'YES', 'return 1');
    send('r', 'HSET', 'b', 't', 'tea');
    expect(send('r', 'FT.SEARCH', 'i', 'tea', 'LIMIT', '0', '0')).toContain('<reply> [2]');
    expect(other.cmd('FT.SEARCH i tea LIMIT 0 0')).toBe('*1\r\n:1\r\n');
  });

  test('a fifth session and a large dataset are refused', () => {
    const server = new TestNode();
    const sessions = Array.from({ length: 5 }, () => debug(server, 'YES', 'return 1'));
    expect(sessions[4].first).toMatch(/^-ERR 4 debugging sessions are open/);
    sessions[0].client.close();
    server.host.finishIteration();
    server.connect().cmd(`SETRANGE large ${128 << 20} x`);
    expect(sessions[4].send('EVAL', 'return 1', '0')).toMatch(/^-ERR .* exceeds 128 MiB/);
  });
});

describe('SCRIPT DEBUG SYNC', () => {
  test('other clients wait without BUSY errors, and the script runs on if its client leaves', () => {
    const server = new TestNode();
    const { client, send } = debug(server, 'SYNC', 'redis.call("incr", "n")\nredis.call("incr", "n")');
    const other = server.connect();
    server.advance(6000);
    send('s');
    expect(other.cmd('GET n')).toBe('');
    client.close();
    server.advance(200);
    expect(other.take()).toBe('$1\r\n2\r\n');
  });

  test('SIGTERM lets the script finish and then stops the server', () => {
    const server = new TestNode();
    const exitCodes = [];
    server.node.machine = { block() {}, crash() {}, cleanUp() {}, exit: (code) => exitCodes.push(code) };
    const { client, send } = debug(server, 'SYNC', 'redis.call("incr", "n")\nreturn redis.call("incr", "n")');
    send('s');
    server.node.server.shutdown.signal('SIGTERM');
    server.advance(200);
    expect([client.take(), exitCodes[0]]).toEqual(['*1\r\n+<endsession>\r\n:2\r\n', 0]);
  });

  test('a role change ends the session', () => {
    const server = new TestNode();
    const { client, send } = debug(server, 'SYNC', 'redis.call("incr", "n")\nreturn redis.call("incr", "n")');
    send('s');
    server.node.migration.abort();
    server.advance(100);
    expect(client.take()).toBe('*1\r\n+<endsession>\r\n:2\r\n');
  });
});

test.each(['YES', 'SYNC'])('the idle timeout does not end a session in the mode %s', (mode) => {
  const server = new TestNode('timeout 1');
  const { send } = debug(server, mode, 'return 7');
  server.advance(5000);
  expect(send('c')).toBe('*1\r\n+<endsession>\r\n:7\r\n');
});

test('an endless loop stops the script, and fails in eval', () => {
  const server = new TestNode('busy-reply-threshold 100');
  Object.assign(server.host, { clockReadMicros: 30_000, keepsClockReadTime: true });
  const { send } = debug(server, 'SYNC', 'while true do end');
  expect(send('c')).toContain('stop reason = timeout reached, infinite loop?');
  for (const code of ['while true do end', 'while true do pcall(function() while true do end end) end'])
    expect(send('e', code)).toContain('<error> script stopped: code entered in the debugger may run for 1000 ms');
  expect(send('a')).toContain('script aborted for user request');
  const stuck = "string.gsub('a', 'a', function() while true do end end)";
  expect(connect(server).send('EVAL', stuck, '0')).toContain('in a C function for too long');
});

test.each([
  'function(a, b)\nreturn a < b end',
  'function(a, b) return select(2, pcall(function()\nreturn a < b end)) end',
])('a breakpoint in a callback of C stops at the next line outside (%#)', (compare) => {
  const { send } = debug(
    new TestNode(),
    'SYNC',
    `local f = ${compare}\nlocal t = {3, 1, 2} table.sort(t, f)\nreturn t`,
  );
  send('s');
  send('b', '2');
  expect(send('c')).toContain('Stopped at 4, stop reason = break point');
  expect(send('p', 't')).toContain('{1; 2; 3}');
});

test('output and input are bounded', () => {
  const script =
    'local t = {} for i = 1, 99 do t[i] = t end\nfor i = 1, 9 do redis.debug(("x"):rep(2^20)) end\nreturn 1';
  const { client, send } = debug(new TestNode(), 'YES', script);
  send('b', '3');
  expect(send('c').slice(-200)).toMatch(/5 more lines exceed the limit.*Stopped at 3/s);
  expect(send('p', 't').length).toBeLessThan(400);
  send('e', 'x'.repeat(2 << 20));
  expect(client.open).toBe(false);
});

test('EVALSHA and an EVAL in a transaction are refused', () => {
  const client = new TestNode().connect();
  client.cmd('SCRIPT DEBUG SYNC');
  expect(client.cmd(`EVALSHA ${'0'.repeat(40)} 0`)).toBe('-ERR Please use EVAL instead of EVALSHA for debugging\r\n');
  client.cmd('MULTI');
  client.cmd('EVAL return 0');
  expect(client.cmd('EXEC')).toMatch(/cannot be debugged inside a transaction/);
});

describe.each(['YES', 'SYNC'])('the mode %s survives eval that', (mode) => {
  const STOPPED_IN_COROUTINE = `local outer = coroutine.create(function()
    KEYS.inner = coroutine.create(function()
      local text = string.rep('x', 100)
      redis.breakpoint()
      return text
    end)
    return pcall(coroutine.resume, KEYS.inner)
  end)
  KEYS.outer = outer
  return {coroutine.resume(outer)}`;

  test.each([
    'coroutine.resume(KEYS.inner)',
    'coroutine.resume(KEYS.outer)',
    'coroutine.resume(KEYS.inner) coroutine.resume(KEYS.outer) KEYS.inner, KEYS.outer = nil collectgarbage()',
    'collectgarbage() for i = 1, 10000 do KEYS[i] = {i} end',
    'coroutine.yield()',
    'coroutine.wrap(function() redis.breakpoint() coroutine.yield() end)()',
    'loadstring("redis.breakpoint()\\nreturn 1", "@user_script")()',
    'redis.pcall("script", "flush"), redis.pcall("function", "flush"), redis.pcall("eval", "return 1", 0)',
    'local t = {} t[t] = t return t',
    'error(setmetatable({}, {__index = function() error() end, __tostring = error}))',
    'local function f() return 1 + f() end f()',
    'local p = newproxy and newproxy(true) getmetatable(p).__gc = function() redis.debug(1) error() end',
  ])('runs %s', (code) => {
    const server = new TestNode();
    const { send } = debug(server, mode, STOPPED_IN_COROUTINE);
    expect(send('c')).toContain('Stopped at 5');
    send('eval', code);
    send('eval', 'collectgarbage()');
    expect(send('print', 'text')).toContain('xxxx');
    expect(send('trace')).toContain('return text');
    expect(send('c')).toMatch(/<endsession>\r\n\*4\r\n.*x{100}/s);
    expect(server.connect().run('EVAL', 'return 1', '0')).toBe(':1\r\n');
  });
});
