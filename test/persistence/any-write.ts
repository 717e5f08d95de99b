/**
 * Generates random keyspace changes: every write command, plus the server's background activity.
 *
 *   anyWrite(server, { what, x, y })      three numbers define one change; fast-check generates and shrinks them
 *
 * There are few keys, so that commands collide: four of each type in the slot of {t} and in other slots, and more in
 * {t} alone so that its table splits and merges. Some commands get a key of the wrong type.
 */
import fc from 'fast-check';
import { NO_EXPIRY } from '../../src/keyspace/entry.js';
import { Request } from '../../src/resp/request.js';
import { keySlot } from '../../src/slots/key-slot.js';
import { Eviction } from '../../src/keyspace/maintenance/eviction.js';
import { Expiry } from '../../src/keyspace/maintenance/expiry.js';
import { type CommandRunner, START_MS } from '../support/command-runner.js';

export interface Draw {
  readonly what: number;
  readonly x: number;
  readonly y: number;
}

/**
 * Placeholders: s, l, h, t, z and x are keys by type (x is a stream), and k is any key. A capital letter is a second
 * key. m is a member, n a number, v a value and i a stream ID.
 */
// biome-ignore format: a table
export const TEMPLATES: readonly string[] = [
  'SET s v', 'SET s v KEEPTTL', 'SET s v PX n', 'SET k v GET', 'SETNX s v', 'SETEX s n v', 'PSETEX s n v',
  'GETSET s v', 'GETDEL s', 'GETEX s PX n', 'GETEX s PERSIST', 'APPEND s v', 'SETRANGE s n v', 'INCR s', 'DECR s',
  'INCRBY s n', 'DECRBY s n', 'INCRBYFLOAT s 1.5', 'MSET s v S v', 'MSETNX s v S v',
  'LPUSH l v m', 'RPUSH l m v m', 'LPUSHX l v', 'RPUSHX l v', 'LPOP l', 'RPOP l 2', 'LINSERT l BEFORE m v',
  'LSET l 0 v', 'LREM l 1 m', 'LTRIM l 1 -2', 'LMOVE l L LEFT RIGHT', 'LMOVE l l LEFT RIGHT', 'RPOPLPUSH l L',
  'LMPOP 2 l L RIGHT', 'RPUSH l a b c d e f g h i j v v v',
  'HSET h m v', 'HMSET h m v n v', 'HSETNX h m v', 'HDEL h m', 'HINCRBY h n n', 'HINCRBYFLOAT h n 0.25',
  'HSET h a 1 b 2 c 3 d 4 e 5 f 6 g v', 'HSET h m v m v m v m v m v m v m v m v', 'HDEL h m m m m',
  'SADD t m', 'SADD t n', 'SADD t 1 2 3 4 5 6 7 8 m', 'SADD t m m m m m m m m m m m m', 'SREM t m',
  'SREM t m m m m', 'SPOP t', 'SPOP t 3', 'SMOVE t T m',
  'SINTERSTORE t T t', 'SUNIONSTORE t T t', 'SDIFFSTORE t T t', 'SUNIONSTORE k T t',
  'ZADD z n m', 'ZADD z 1 a 2 b 3 c 4 d 5 e 6 f n v', 'ZINCRBY z 1.5 m', 'ZADD z n m n m n m n m n m n m n m n m',
  'ZREM z m', 'ZPOPMIN z', 'ZPOPMAX z 2',
  'ZMPOP 2 z Z MIN', 'ZREMRANGEBYRANK z 0 1', 'ZREMRANGEBYSCORE z 0 n', 'ZREMRANGEBYLEX z [a [c',
  'ZUNIONSTORE z 2 Z z', 'ZINTERSTORE z 2 Z z', 'ZDIFFSTORE z 2 Z z', 'ZRANGESTORE z Z 0 3',
  'SETBIT s n 1', 'BITFIELD s SET u8 n n', 'BITFIELD s INCRBY i5 #3 n', 'BITOP XOR s S s', 'BITOP NOT S s',
  'PFADD {t}p m n v', 'PFADD {t}q n', 'PFMERGE {t}q {t}p', 'PFDEBUG TODENSE {t}p', 'DEL {t}p {t}q',
  'GEOADD z 13.36 38.11 m', 'GEOADD z 15.08 37.5 n 13.5 38 a', 'GEOSEARCHSTORE z Z FROMLONLAT 14 38 BYRADIUS 500 km',
  'GEORADIUS z 14 38 500 km STORE Z', 'GEORADIUSBYMEMBER z m 500 km STOREDIST Z',
  'XADD x * m v n v', 'XADD x * m v n v', 'XADD x * m v', 'XADD x * n n m v m v', 'XADD x MAXLEN 6 * m v',
  'XADD x MINID ~ i * m v', 'XDEL x i', 'XDEL x i i i', 'XTRIM x MAXLEN 5', 'XTRIM x MAXLEN ~ 3', 'XTRIM x MINID i',
  'XSETID x i', 'XGROUP CREATE x g 0 MKSTREAM', 'XGROUP CREATE x 7 i', 'XGROUP SETID x g i', 'XGROUP DESTROY x g',
  'XGROUP CREATECONSUMER x g m', 'XGROUP DELCONSUMER x g m', 'XREADGROUP GROUP g m COUNT 4 STREAMS x >',
  'XREADGROUP GROUP g m STREAMS x >', 'XREADGROUP GROUP 7 m STREAMS x >', 'XACK x g i i', 'XCLAIM x g m 0 i i FORCE',
  'XAUTOCLAIM x g m 0 0 COUNT 3',
  'SORT l ALPHA STORE L', 'SORT t ALPHA DESC STORE l', 'SORT z ALPHA LIMIT 0 3 STORE k',
  'DEL k', 'DEL k K', 'UNLINK k', 'EXPIRE k 1', 'PEXPIRE k n', 'EXPIREAT k 1', 'PEXPIREAT k 1', 'PERSIST k',
  'RENAME k K', 'RENAMENX k K', 'COPY k K', 'COPY k K REPLACE', 'COPY k K DB 1 REPLACE', 'MOVE k 1', 'MOVE k 0',
  'SELECT 0', 'SELECT 1', 'SELECT 2', 'SWAPDB 0 1', 'SWAPDB 1 2', 'FLUSHDB', 'FLUSHALL',
  'GET k', 'TOUCH k', 'SCAN 0', 'RANDOMKEY', 'SET u v', 'SET u v', 'SET u v', 'SET u v', 'DEL u', 'DEL u', 'UNLINK u',
];

/** The write commands of newer profiles. W is a time in the near future. newer-profiles.test.ts runs them. */
// biome-ignore format: a table
export const NEWER_TEMPLATES: readonly string[] = [
  'HEXPIRE h 1 FIELDS 2 m m', 'HPEXPIRE h n FIELDS 3 m a b', 'HEXPIREAT h 1 FIELDS 1 m', 'HPEXPIREAT h W LT FIELDS 1 m',
  'HPERSIST h FIELDS 3 m m a', 'HGETEX h PX n FIELDS 2 m c', 'HGETEX h PERSIST FIELDS 1 m', 'HGETDEL h FIELDS 2 m m',
  'HSETEX h PX n FIELDS 4 m v m v m v m v', 'HSETEX h KEEPTTL FIELDS 2 m v m v', 'HSETEX h FNX PX n FIELDS 1 m v',
  'HSETEX h PXAT 1 FIELDS 1 m v', 'HMGET h m m a', 'HRANDFIELD h 3',
  'XNACK x g FAIL IDS 3 i i i', 'XNACK x g FATAL IDS 2 i i FORCE', 'XNACK x 7 SILENT IDS 2 i i FORCE',
  'XACKDEL x g ACKED IDS 2 i i', 'XDELEX x DELREF IDS 2 i i', 'XTRIM x MAXLEN 4 ACKED', 'XTRIM x MINID ~ i DELREF',
  'XREADGROUP GROUP g m COUNT 3 CLAIM 0 STREAMS x >', 'XADD x IDMP m n * m v', 'XADD x IDMPAUTO p * m v',
  'XCFGSET x IDMP-MAXSIZE 2', 'XIDMPRECORD x p n i',
  'DELEX k', 'DELEX s IFNE v', 'DELIFEQ s v', 'INCREX s PX n', 'MSETEX 2 s v k v PX n', 'SET s v IFNE v',
];

/** Write commands without a template: RESTORE is handled below, and the others need a complete node. */
export const ELSEWHERE: ReadonlySet<string> = new Set(
  'restore restore-asking migrate blpop brpop blmove brpoplpush blmpop bzpopmin bzpopmax bzmpop trimslots'.split(' '),
);

/** Changes that do not come from a template. */
const BESIDES: readonly ((server: CommandRunner, draw: Draw) => void)[] = [
  (server, { x }) => void (server.now += x % 2000),
  (server) => new Expiry(server.engine).run(() => false),
  (server, { x }) => evict(server, x),
  (server, { x }) => server.engine.dropSlot(x % 4 === 0 ? keySlot(Buffer.from('{t}'), 0, 3) : x % 16384),
  (server) => void server.engine.lazyFree.work(() => true),
  (server) => server.engine.freeEmptyDirectories(),
  (server, draw) => replaceAll(server, draw),
  (server, draw) => restore(server, draw),
];

function evict(server: CommandRunner, x: number): void {
  const eviction = new Eviction(server.engine);
  eviction.policy = x % 2 === 0 ? 'allkeys-lru' : 'volatile-random';
  eviction.evictOne(x % 3 === 0);
}

function restore(server: CommandRunner, { x, y }: Draw): void {
  const reply = server.runBytes(['DUMP', fillIn('k', x, y)]);
  const from = reply.indexOf('\n') + 1;
  if (reply.length > from) server.run('RESTORE', fillIn('K', x + 1, y), '0', reply.subarray(from, -2), 'REPLACE');
}

/** Simulates a swapdb full sync, which loads keys into temporary databases. */
function replaceAll({ engine }: CommandRunner, { x, y }: Draw): void {
  const spare = engine.openTempDatabases();
  for (let i = 0; i < x % 50; i++) {
    const db = spare.database(i % spare.databaseCount);
    const set = Request.of('SET', fillIn('k', x + i, y), fillIn('v', x, y + i));
    db.setString(db.find(set, 1), set, 1, 2, i % 3 === 0 ? engine.now + x : NO_EXPIRY);
  }
  if (y % 3 === 0) engine.swapInTempDatabases();
  else if (y % 3 === 1) engine.dropTempDatabases();
}

const DRAWS = TEMPLATES.length + BESIDES.length;

export const aDraw: fc.Arbitrary<Draw> = fc.record({
  what: fc.nat(DRAWS - 1),
  x: fc.nat(1 << 16),
  y: fc.nat(1 << 16),
});
/** A change, or null for a step of the concurrent reader. */
export const aTurn = fc.oneof({ weight: 4, arbitrary: aDraw }, { weight: 1, arbitrary: fc.constant(null) });

export function isFlush({ what }: Draw): boolean {
  return TEMPLATES[what]?.startsWith('FLUSH') ?? false;
}

export function anyWrite(server: CommandRunner, draw: Draw): void {
  const template = TEMPLATES[draw.what % DRAWS];
  if (template === undefined) BESIDES[(draw.what % DRAWS) - TEMPLATES.length]!(server, draw);
  else server.run(...argsOf(template, draw));
}

export function argsOf(template: string, { x, y }: Draw): string[] {
  const [name, ...rest] = template.split(' ');
  return [name!, ...rest.map((word, i) => fillIn(word, x + i * 7, y + i * 11))];
}

function fillIn(word: string, x: number, y: number): string {
  if (word === 'v') return 'v'.repeat(y % 5 === 0 ? y % 300 : y % 30);
  if (word === 'm') return `m${y % 40}`;
  if (word === 'n') return `${1 + (y % 1000)}`;
  if (word === 'u') return `{t}u${x % 200}`;
  if (word === 'W') return `${START_MS + (y % 5000)}`;
  if (word === 'i') return `${START_MS}-${y % 30}`;
  if (!/^[slhtzxk]$/i.test(word)) return word;
  const type = word.toLowerCase() === 'k' ? 'slhtzx'[x % 6]! : word.toLowerCase();
  const number = (word === word.toLowerCase() ? x >> 3 : y >> 3) % 8;
  return number < 4 ? `{t}${type}${number}` : `${type}${number}`;
}
