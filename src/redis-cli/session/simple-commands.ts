/**
 * The common commands whose only key is their first argument. A long script runs faster for them, without the server's
 * table of commands. A command that is missing here only takes the slower way.
 */
import { keySlot } from '../../slots/key-slot.js';
import type { Args } from './reply-stream.js';

const READS = new Set(
  (
    'get strlen getrange getbit exists type ttl pttl hget hmget hgetall hexists hlen hstrlen llen lindex scard ' +
    'sismember smismember zcard zscore zmscore zrank zrevrank zcount xlen'
  ).split(' '),
);
const OTHERS = new Set(
  (
    'set setex psetex setnx getset getdel getex append setrange setbit incr decr incrby decrby incrbyfloat del ' +
    'unlink expire pexpire expireat pexpireat persist dump restore hset hmset hsetnx hdel hincrby hincrbyfloat hkeys ' +
    'hvals lpush rpush lpop rpop lrange lrem lset ltrim sadd srem spop smembers zadd zincrby zrem zrange zrevrange ' +
    'zrangebyscore zremrangebyscore xadd xdel xtrim xrange pfadd geoadd'
  ).split(' '),
);
const TAKE_MORE_KEYS = /^(del|unlink|exists)$/;

/** True for a command that changes nothing and does not block. `name` is in lower case. */
export function isSimpleRead(name: string): boolean {
  return READS.has(name) || name === 'ping' || name === 'echo';
}

export function slotOfSimpleCommand(name: string, args: Args): number | null {
  const key = args[1];
  if (!Buffer.isBuffer(key) || !(READS.has(name) || OTHERS.has(name))) return null;
  return args.length > 2 && TAKE_MORE_KEYS.test(name) ? null : keySlot(key, 0, key.length);
}
