/** Debugging sessions: a script, which gets the key `k` and the argument `arg`, and the debugger commands to send. */
const FUNCTIONS = `local function add(a, b)
  local sum = a + b
  return sum
end
local total = 0
for i = 1, 3 do
  total = add(total, i)
end
redis.call('set', KEYS[1], total)
local value = redis.call('get', KEYS[1])
return {total, value}
`;
const VALUES = `local t = {1, 'two', {3}, true}
local m = {name = 'a\\n"b'}
local n, big, none, sparse = 1 / 3, 2 ^ 53, nil, {[2] = 0.00001}
local deep = {} deep[1] = deep
redis.debug(t, n, 'x', false, {})
redis.debug()
return 1`;
const REPLIES = `redis.call('rpush', 'l', 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11)
redis.call('lrange', 'l', 0, 1)
redis.call('get', 'none')
redis.pcall('incr', 'l')
redis.pcall('nothing')
redis.pcall({})
redis.setresp(3)
redis.call('hset', 'h', 'f', 'v') redis.call('hgetall', 'h')
redis.call('sadd', 's', 'm') redis.call('smembers', 's')
redis.call('zincrby', 'z', 1.5, 'm') redis.call('get', 'none')
redis.call('echo', string.rep('x', 300))
return redis.call('incr', 'l')`;
const PROTECTED = `local outer = 'o'
local ok, e = pcall(function()
  local inner = 1
  error('boom')
end)
local next_value = coroutine.wrap(function()
  coroutine.yield(1)
end)
local v = next_value()
return {e, v}`;

const steps = (n) => Array(n).fill('s').join();

export const SESSIONS = {
  'stepping through calls and loops': [FUNCTIONS, `n,STEP,next,${steps(22)}`],
  breakpoints: [FUNCTIONS, 'b,b 3,b 3,b 9 99 x -4,b,c,t,p,p total,p none,c,p sum,b -3,c,b 0,b,c'],
  listings: [FUNCTIONS, 'l,l 9,l 2 1,l 0 0,l 50,l x,b 4,w,c'],
  values: [VALUES, 'p,p KEYS,p ARGV,b 5,c,p,p a b,s,s,c'],
  replies: [REPLIES, steps(12)],
  'the length limit': ['return 1', `m,m 5,e ('x'):rep(100),r echo ${'y'.repeat(70)},m 0,e ('x'):rep(300),m x,c`],
  'eval and redis': [
    'return redis.call("get", KEYS[1])',
    'e 1 + 2,e KEYS,e local a = 1,e (,e missing,e,e redis.call("ping"),r get k,r set k new,r get,r nothing,r,c',
  ],
  'redis.breakpoint': ['for i = 1, 9 do\n  if i == 7 then redis.breakpoint() end\n  local x = i\nend', 'c,p i,c'],
  'a loop on one line': ['local n = 0\nwhile n < 3 do n = n + 1 end\nrepeat n = n - 1 until n == 0', steps(12)],
  'pcall and coroutines': [PROTECTED, `b 4,c,p outer,p,t,${steps(9)}`],
  abort: ['redis.call("set", KEYS[1], "written")\nreturn 1', 's,a'],
  'unknown commands': ['return 1', 'x,ping,s 1'],
  'a shebang and CRLF': ['#!lua\r\nlocal a = 1\r\nreturn a\r\n\r\n', 'w,s,s'],
  'an empty script': ['', 'b 1,c'],
  'a syntax error': ['return (', ''],
  'a refused script': ['#!lua flags=no-writes\nreturn redis.call("del", KEYS[1])', 's'],
  FLUSHALL: ['redis.call("flushall")\nreturn redis.call("dbsize")', 'r dbsize,c'],
};

/** Returns the requests of a session. Those that follow the end of the script are not sent. */
export function requestsOf(name, mode) {
  const [script, commands] = SESSIONS[name];
  const typed = commands.split(',').map((command) => command.split(' '));
  return [['FLUSHALL'], ['SET', 'k', 'old'], ['SCRIPT', 'DEBUG', mode], ['EVAL', script, '1', 'k', 'arg'], ...typed];
}
