/**
 * The scripts of `--parts scripts`: typical application scripts, each called by EVALSHA with its own key.
 *
 *   get        one command          limiter    a rate limit of 100 per minute
 *   swap       compare-and-set      json       reads, changes and writes a JSON value
 *   loop       ten commands
 */
import { createHash } from 'node:crypto';
import { encode } from '../../test/support/resp.mjs';

export const LIMITER_SCRIPT = `
  local n = redis.call('INCR', KEYS[1])
  if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
  return {n <= tonumber(ARGV[1]) and 1 or 0, redis.call('PTTL', KEYS[1])}`;

/** [name, source, arguments after the key] */
const SCRIPTS = [
  ['get', "return redis.call('GET', KEYS[1])", []],
  [
    'swap',
    `local old = redis.call('GET', KEYS[1])
     if old and old ~= ARGV[1] then return 0 end
     redis.call('SET', KEYS[1], ARGV[2])
     return 1`,
    ['one', 'one'],
  ],
  [
    'loop',
    `local n = 0
     for i = 1, 10 do n = redis.call('INCR', KEYS[1]) end
     return n`,
    [],
  ],
  ['limiter', LIMITER_SCRIPT, ['100', '60000']],
  [
    'json',
    `local old = redis.call('GET', KEYS[1])
     local cart = old and cjson.decode(old) or {items = {{id = 1, name = 'a book'}}, total = 0}
     cart.total = cart.total + tonumber(ARGV[1])
     redis.call('SET', KEYS[1], cjson.encode(cart))
     return cart.total`,
    ['5'],
  ],
];

/** Loads the scripts and calls each by its SHA-1. */
export const SCRIPT_PLAN = {
  prepare: SCRIPTS.map(([, text]) => encode('SCRIPT', 'LOAD', text)),
  calls: Object.fromEntries(
    SCRIPTS.map(([name, text, args]) => [
      name,
      { words: ['EVALSHA', createHash('sha1').update(text).digest('hex'), '1', `${name}:__rand_int__`, ...args] },
    ]),
  ),
};
