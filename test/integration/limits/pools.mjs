/**
 * The grammar of the limits fuzzer: the commands of the differential fuzzer, plus commands that amplify their input.
 * Any argument is occasionally replaced by a very long string or a large number.
 */
import { LINES, POOLS as SMALL } from '../../conformance/differential/commands.mjs';

const LENGTHS = [100, 5_000, 70_000, 1 << 20, 5 << 20, 9 << 20, 17 << 20, 40 << 20];
/** One argument in this many is long. The longest sizes are the rarest. */
const LONG = 60;
const NUMBERS = [
  '536870911',
  '536870912',
  '-2147483648',
  '-9223372036854775807',
  '100000000',
  '4294967295',
  '20000000',
];

/** Caches the long arguments, which are sent many times. */
const WORDS = new Map();

function longWord(random) {
  const length = LENGTHS[Math.min(random.below(LENGTHS.length), random.below(LENGTHS.length))];
  const fill = random.pick(['x', '7', '\r', '\xff']);
  const name = `${length}${fill}`;
  if (!WORDS.has(name)) WORDS.set(name, Buffer.alloc(length, fill, 'latin1'));
  return WORDS.get(name);
}

const grown = (pool) => (random) => {
  const n = random.below(LONG);
  if (n === 0) return longWord(random);
  return n === 1 ? Buffer.from(random.pick(NUMBERS)) : pool(random);
};

export const POOLS = {
  ...Object.fromEntries(Object.entries(SMALL).map(([name, pool]) => [name, grown(pool)])),
  huge: longWord,
  big: (random) => Buffer.from(random.pick(NUMBERS)),
  fresh: (random) => Buffer.from(`fresh:${random.below(1 << 30)}`),
};

const MORE = `
  SET string huge
  SET fresh huge
  (APPEND | SETNX | GETSET) string huge
  SETRANGE string big value
  MSET fresh huge fresh huge fresh huge
  (RPUSH | LPUSH) list huge huge huge
  (SADD | PUBLISH | SUBSCRIBE | SPUBLISH) set huge huge
  HSET hash huge huge element huge
  ZADD zset 1 huge 2 huge
  COPY key fresh
  RENAME string fresh
  (EXPIRE | PEXPIRE) string 100000
  PERSIST string
  MGET string string string string string string string string string string string string string string string
  SRANDMEMBER set (-100000 | big)
  HRANDFIELD hash (-100000 | big) (WITHVALUES)?
  ZRANDMEMBER zset (-100000 | big) (WITHSCORES)?
  LCS string string (LEN | IDX)?
  CLIENT SETNAME huge
  (ECHO | PING | NOSUCH | huge) huge
  (SUBSCRIBE | PSUBSCRIBE | SSUBSCRIBE | UNSUBSCRIBE) huge fresh
  (CONFIG SET requirepass | CONFIG GET | CONFIG SET | CLIENT | OBJECT | COMMAND INFO | AUTH x | HELLO 3 SETNAME) huge
  (WATCH | KEYS | DEL | TYPE | OBJECT ENCODING | MEMORY USAGE) huge
  SCAN 0 MATCH huge COUNT 100
  (SLOWLOG GET | CLIENT LIST | INFO | MEMORY STATS | DEBUG OBJECT string | DEBUG DIGEST)
  (CONFIG SET slowlog-log-slower-than 0 | CONFIG SET latency-monitor-threshold 1)
  DEBUG POPULATE 100000 fresh
  (FLUSHALL | FLUSHALL ASYNC)
`;

/** Commands that block, or that change the server's role or connections. */
const LEFT_OUT = /^(BLPOP|BLMOVE|BRPOPLPUSH|BLMPOP|\(BLPOP|\(BZPOP|BZMPOP|CLIENT \(UNBLOCK|\(READONLY)/;

export const HUGE_LINES = [...LINES, ...MORE.split('\n')]
  .map((line) => line.trim())
  .filter((line) => line !== '' && !LEFT_OUT.test(line));
