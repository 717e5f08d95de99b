/**
 * Random commands on hashes with field TTLs, sets, lists and streams, and the comparison of their replies.
 *
 * In a template, `a|b` is a choice, `~` is an empty choice, and `,` joins the words of one choice. Capital placeholders
 * are filled in by POOLS. Times are far in the future or in the past, so that no result depends on the clock.
 */
import { ReplyError } from '../../support/resp.mjs';

const POOLS = {
  H: ['h1', 'h2', 'h3'],
  S: ['s1', 's2', 's3'],
  L: ['l1', 'l2'],
  X: ['x1', 'x2'],
  F: ['a', 'b', 'c', 'd', 'e', 'f', 'g', '7', '12'],
  V: ['1', '2', '3', '40', 'v', 'w', 'word', 'long'.repeat(20)],
  G: ['g1', 'g2'],
  C: ['alice', 'bob'],
  SECONDS: ['4000000000', '4000000001', '3900000000', '1'],
  MS: ['4000000000000', '4000000000499', '4000000000500', '3900000000001', '1'],
};

// biome-ignore format: a table
const COMMON = [
  'HSET H F V F V', 'HSET H F V', 'HSETNX H F V', 'HDEL H F F', 'HINCRBY H F 3', 'HINCRBYFLOAT H F 0.5',
  'HEXPIREAT H SECONDS ~|NX|XX|GT|LT|XX,GT FIELDS 2 F F', 'HPEXPIREAT H MS ~|~|NX|LT FIELDS 3 F F F',
  'HPERSIST H FIELDS 2 F F', 'HGETDEL H FIELDS 2 F F', 'HGETEX H ~|PERSIST|PXAT,MS|EXAT,SECONDS FIELDS 2 F F',
  'HSETEX H ~|~|FNX|FXX|NX|XX ~|KEEPTTL|PXAT,MS|EXAT,SECONDS FIELDS 2 F V F V',
  'HEXPIRETIME|HPEXPIRETIME H FIELDS 2 F F',
  'HLEN H', 'HMGET H F F', 'OBJECT ENCODING H|S|L', 'COPY H H REPLACE', 'RENAME H H', 'PEXPIREAT H|X 4100000000000',
  'SADD S V', 'SADD S V F V', 'SADD S 1 2 3 4 5 6 7', 'SREM S V V', 'SMOVE S S V', 'SINTERSTORE S S S', 'SCARD S',
  'RPUSH|LPUSH L V', 'RPUSH L V V V', 'LPOP|RPOP L ~|2', 'LREM L 1 V', 'LINSERT L BEFORE V V', 'LRANGE L 0 -1',
  'XADD X NEXT F V', 'XADD X NEXT F V', 'XADD X MAXLEN 8 NEXT F V', 'XDEL X ID', 'XGROUP CREATE X G 0|$ MKSTREAM',
  'XREADGROUP GROUP G C COUNT 2 ~|~|NOACK STREAMS X >', 'XREADGROUP GROUP G C COUNT 3 STREAMS X 0', 'XACK X G ID ID',
  'XCLAIM X G C 0 ID ID ~|FORCE|JUSTID', 'XAUTOCLAIM X G C 0 0 COUNT 2', 'XGROUP DELCONSUMER X G C',
  'XREAD STREAMS X +', 'XPENDING X G - + 10', 'XINFO CONSUMERS X G',
];

// biome-ignore format: a table
const REDIS_8 = [
  'HGETEX H FIELDS 1 F PXAT MS', 'HSETEX H FIELDS 1 F V FXX KEEPTTL', 'XDELEX X ~|KEEPREF|DELREF|ACKED IDS 2 ID ID',
  'XACKDEL X G ~|DELREF|ACKED IDS 2 ID ID', 'XNACK X G SILENT|FAIL|FATAL IDS 2 ID ID ~|FORCE|RETRYCOUNT,5',
  'XTRIM X MAXLEN,4|MINID,ID DELREF|ACKED', 'XADD X DELREF|ACKED MAXLEN 6 NEXT F V', 'XPENDING X G',
  'XCFGSET X IDMP-MAXSIZE 2|3',
];

/** Returns a function that draws the next command, as an array of arguments. */
export function commandSource(random, isRedis8) {
  const templates = isRedis8 ? [...COMMON, ...REDIS_8] : COMMON;
  const pick = (items) => items[Math.floor(random() * items.length)];
  let last = 0;
  const fill = (word) => {
    if (word === 'NEXT') return `${++last}-0`;
    if (word === 'ID') return `${Math.max(1, last - Math.floor(random() * 12))}-0`;
    return Object.hasOwn(POOLS, word) ? pick(POOLS[word]) : word;
  };
  return () =>
    pick(templates)
      .split(' ')
      .flatMap((word) => pick(word.split('|')).split(','))
      .filter((word) => word !== '~')
      .map(fill);
}

/** Small limits, so that the commands above reach every encoding. */
export const SMALL_LIMITS = {
  'hash-max-listpack-entries': 6,
  'set-max-intset-entries': 6,
  'set-max-listpack-entries': 8,
  'list-max-listpack-size': 6,
  'stream-node-max-entries': 4,
};

/** Formats a decoded reply as one line. Idle times and timestamps near the present are masked. */
export function formatReply(command, reply) {
  const hasIdleColumn = /^(XPENDING|XREADGROUP)$/i.test(command);
  const format = (item) => {
    if (item instanceof ReplyError) return `-${item.message}`;
    if (!Array.isArray(item)) return String(item).replace(/^(1[7-9]|2\d)\d{11}(-\d+)?$/, '<now>');
    const isIdle = (i) =>
      typeof item[i] === 'number' &&
      item[i] >= 0 &&
      (['idle', 'inactive'].includes(item[i - 1]) || (hasIdleColumn && i === 2 && item.length === 4));
    return `[${item.map((each, i) => (isIdle(i) ? '<idle>' : format(each))).join(' ')}]`;
  };
  return format(reply);
}
