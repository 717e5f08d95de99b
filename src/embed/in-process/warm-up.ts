/**
 * The option `warmUp`. V8 compiles JavaScript and WebAssembly functions at their first call, which makes the first use
 * of a command take up to tens of milliseconds. All servers of a process share that code, so a temporary server takes
 * the first calls, and the user's server has no trace of them.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { encodeRequest } from '../../resp/reply-reader.js';
import { unintercepted } from '../../server/net/unintercepted.js';
import type { RealHost } from '../../server/real-host.js';
import { keepAlive } from '../calls.js';
import { resolveLike } from '../like.js';
import type { CommonOptions } from '../public.js';
import { EmbeddedServer } from './server.js';
import { VirtualClock } from './virtual-clock.js';

/** Uses the syntax and the libraries of the scripts of job queues and rate limiters. */
const SCRIPT = `
--[[ A long comment. ]]
local call = redis.call -- a short one
local function fieldsOf(job, ...)
  local list = { ... }
  for name, value in pairs(job) do
    if type(value) == "table" then value = cjson.encode(value) elseif not value then break end
    table.insert(list, name)
    list[#list + 1] = tostring(value)
  end
  return list
end
local job = cmsgpack.unpack(cmsgpack.pack(cjson.decode(ARGV[1])))
call('HSET', KEYS[1], unpack(fieldsOf(job, 'at', call('TIME')[1])))
for i = 1, 3 do call('ZADD', 'due', bit.band(i, 0xfff) * 2 ^ 12 + math.floor(-i / 2) % 7 + 0.5, KEYS[1] .. ':' .. i) end
for _, id in ipairs(call('ZRANGEBYSCORE', 'due', 0, '+inf', 'LIMIT', 0, 2)) do
  call('RPUSH', 'wait', string.format('%s %d', id:sub(1, 3):gsub('j', 'k'), tonumber(id:match('%d+'))))
end
while call('LLEN', 'wait') >= 1 and job.id ~= nil or false do call('RPOPLPUSH', 'wait', 'active') end
repeat until pcall(function() return call('XADD', 'events', 'MAXLEN', '~', 100, '*', 'event', 'added') end)
return { call('HGETALL', KEYS[1]), call('GET', 'none'), call('SET', 'lock', 1, 'PX', 1000), table.concat({ 1, 2 }) }`;

const COMMANDS = `INFO, INFO, CLIENT SETNAME a, SELECT 1, PING, SET k v EX 60 NX, GET k, MSET a 1 b 2, MGET a b, INCR a,
  INCRBYFLOAT a 0.5, EXPIRE a 60, TTL a, EXISTS a, TYPE a, HSET h a 1, HINCRBY h a 1, HMGET h a, HGETALL h, HDEL h a,
  LPUSH l a b c, LRANGE l 0 -1, LREM l 1 b, BLPOP l 1, LTRIM l 0 1, SADD s a 1, SMEMBERS s, SREM s a, ZADD z 1 a 2.5 b,
  ZRANGE z 0 -1 WITHSCORES, ZREM z a, BZPOPMIN z 1, XADD x * a 1, XRANGE x - +, XREAD STREAMS x 0, XGROUP CREATE x g 0,
  XREADGROUP GROUP g c STREAMS x >, BLPOP none 0.001, WATCH k, MULTI, DEL k, EXEC, SCAN 0 MATCH a*, KEYS *, FLUSHALL,
  HELLO 3, SUBSCRIBE news, PUBLISH news a, QUIT`;

let warmedUp: Promise<unknown> | undefined;

/** Call this before the user's server starts, whose clock and clients would otherwise wait. */
export async function warmUp(realHost: RealHost, options: CommonOptions): Promise<void> {
  // What keeps this server from starting also stops the user's, which reports it.
  warmedUp ??= keepAlive(runWarmUp(realHost, options)).catch(() => {});
  await warmedUp;
}

/** Returns the replies. */
export async function runWarmUp(realHost: RealHost, options: CommonOptions): Promise<string> {
  const context = { realHost, clock: new VirtualClock() };
  const server = new EmbeddedServer(context, { compat: resolveLike(options).compat ?? 'redis-7.0' });
  const requests = [
    ['SCRIPT', 'LOAD', `do ${SCRIPT} end `.repeat(10)],
    ['EVAL', SCRIPT, '1', 'job', '{"id":1,"name":"a","delay":0.5,"at":1700000000000,"options":{"tags":[true]}}'],
    ...COMMANDS.split(/,\s+/).map((line) => line.split(' ')),
  ];
  try {
    await server.start();
    let replies = '';
    const socket = unintercepted(() => connect(server.port, server.host)).on('data', (bytes) => (replies += bytes));
    socket.write(Buffer.concat(requests.map((args) => encodeRequest(args))));
    await once(socket, 'close');
    return replies;
  } finally {
    server.kill(); // `close` would write the code cache before the tests have added to it
  }
}
