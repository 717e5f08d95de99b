/**
 * The commands that copies.test.ts draws: the writes of any-write.ts, and a template for every other command that has
 * to do with data. The placeholders are those of any-write.ts. `q:name` is a key of a module's type.
 */
import { NEWER_TEMPLATES, TEMPLATES } from '../../persistence/any-write.js';

const list = (text: string): string[] => text.split(/\n|;/).flatMap((each) => each.trim() || []);

/** Reads whose reply depends only on their keys, so that a tracking client may cache it. */
export const CACHEABLE: readonly string[] = list(`
  GET s; GETRANGE s 1 5; SUBSTR s 0 2; STRLEN s; MGET s S; LCS s S; DIGEST s; EXISTS k; TYPE k; EXPIRETIME k
  PEXPIRETIME k; BITCOUNT s; BITFIELD_RO s GET u8 0; BITPOS s 1; GETBIT s n; PFCOUNT {t}p; PFCOUNT {t}p {t}q
  LINDEX l 1; LLEN l; LPOS l m; LRANGE l 0 3; SORT_RO l ALPHA
  HEXISTS h m; HGET h m; HGETALL h; HKEYS h; HLEN h; HSTRLEN h m; HVALS h; HEXPIRETIME h FIELDS 1 m
  HPEXPIRETIME h FIELDS 2 m a; SCARD t; SDIFF t T; SINTER t T; SINTERCARD 2 t T; SISMEMBER t m; SMEMBERS t
  SMISMEMBER t m n; SUNION t T; ZCARD z; ZCOUNT z 0 n; ZDIFF 2 z Z; ZINTER 2 z Z; ZINTERCARD 2 z Z; ZLEXCOUNT z - +
  ZMSCORE z m a; ZRANGE z 0 3; ZRANGEBYLEX z - +; ZRANGEBYSCORE z 0 n; ZRANK z m; ZREVRANGE z 0 3
  ZREVRANGEBYLEX z + -; ZREVRANGEBYSCORE z n 0; ZREVRANK z m; ZSCORE z m; ZUNION 2 z Z; GEODIST z m a; GEOHASH z m
  GEOPOS z m; GEORADIUS_RO z 14 38 500 km; GEORADIUSBYMEMBER_RO z a 500 km; GEOSEARCH z FROMLONLAT 14 38 BYRADIUS 500 km
  XINFO GROUPS x; XINFO STREAM x; XLEN x; XPENDING x g; XRANGE x i +; XREAD STREAMS x i; XREVRANGE x + i
  VCARD q:v; VDIM q:v; VEMB q:v m; VGETATTR q:v m; VISMEMBER q:v m; VRANGE q:v - + 5; VINFO q:v; VLINKS q:v m
  VSIM q:v VALUES 2 n 1; ARCOUNT q:ar; ARGET q:ar 1; ARGETRANGE q:ar 0 9; ARGREP q:ar - + MATCH m; ARINFO q:ar
  ARLASTITEMS q:ar 2; ARLEN q:ar; ARMGET q:ar 0 1; ARNEXT q:ar; AROP q:ar 0 9 SUM; ARSCAN q:ar 0 9
  JSON.ARRINDEX q:json $.a 1; JSON.ARRLEN q:json $.a; JSON.GET q:json $.o; JSON.MGET q:json $.n; JSON.OBJKEYS q:json
  JSON.OBJLEN q:json; JSON.RESP q:json; JSON.STRLEN q:json $.s; JSON.TYPE q:json $.b
  BF.CARD q:bf; BF.DEBUG q:bf; BF.EXISTS q:bf m; BF.INFO q:bf; BF.MEXISTS q:bf m n; BF.SCANDUMP q:bf 0; CF.COUNT q:cf m
  CF.DEBUG q:cf; CF.EXISTS q:cf m; CF.INFO q:cf; CF.MEXISTS q:cf m n; CF.SCANDUMP q:cf 0; CMS.INFO q:cms
  CMS.QUERY q:cms m; TOPK.COUNT q:topk m; TOPK.INFO q:topk; TOPK.LIST q:topk; TOPK.QUERY q:topk m
  TDIGEST.BYRANK q:td 1; TDIGEST.BYREVRANK q:td 1; TDIGEST.CDF q:td n; TDIGEST.MAX q:td; TDIGEST.MIN q:td
  TDIGEST.QUANTILE q:td 0.5; TDIGEST.RANK q:td n; TDIGEST.REVRANK q:td n; TDIGEST.TRIMMED_MEAN q:td 0.1 0.9
  TS.GET q:ts; TS.RANGE q:ts - +; TS.REVRANGE q:ts - + COUNT 2; FT.SUGGET q:sug m; FT.SUGLEN q:sug
`);

/** These run on a connection of their own, which may stay blocked while other commands run. */
export const BLOCKING: readonly string[] = list(`
  BLPOP l L 1; BRPOP l 1; BLMOVE l L LEFT RIGHT 1; BRPOPLPUSH l L 1; BLMPOP 1 2 l L LEFT COUNT 2; BZPOPMIN z Z 1
  BZPOPMAX z 1; BZMPOP 1 2 z Z MAX; XREAD BLOCK 900 STREAMS x $; XREADGROUP GROUP g m BLOCK 900 STREAMS x >
  XREADGROUP GROUP g m BLOCK 900 NOACK STREAMS x >
`);

/** The state of a group takes several commands to build, so these are drawn more often. */
const STREAMS = list(`
  XADD x * m v; XADD x * m v; XGROUP CREATE x g 0 MKSTREAM; XREADGROUP GROUP g m COUNT 2 STREAMS x >
  XREADGROUP GROUP g m STREAMS x 0; XREADGROUP GROUP g m COUNT 1 STREAMS x i; XDEL x i
`);

const OTHERS = list(`
  XREADGROUP GROUP g m NOACK COUNT 1 STREAMS x >; XCLAIM x g m 0 i IDLE n RETRYCOUNT n; XCLAIM x g m 5 i JUSTID LASTID i
  XAUTOCLAIM x g m n i JUSTID; XSETID x i ENTRIESADDED n MAXDELETEDID i; XSETID x i ENTRIESADDED 3
  XGROUP SETID x g i ENTRIESREAD n; XGROUP SETID x g $; XTRIM x MAXLEN 0; XTRIM x MINID ~ i LIMIT 4
  XADD x NOMKSTREAM MAXLEN ~ 2 * m v; XINFO CONSUMERS x g; XPENDING x g - + 9; XACKDEL x g DELREF IDS 1 i
  XACKDEL x g IDS 1 i; XDELEX x ACKED IDS 1 i; XTRIM x MAXLEN ~ 2 ACKED; XTRIM x MAXLEN 2 DELREF
  DUMP k; RESTORE k n PAYLOAD REPLACE; RESTORE k 0 PAYLOAD; RESTORE-ASKING k W PAYLOAD ABSTTL REPLACE; KEYS *; DBSIZE
  TTL k; PTTL k; OBJECT ENCODING k; OBJECT FREQ k; OBJECT IDLETIME k; OBJECT REFCOUNT k; MEMORY USAGE k; HSCAN h 0
  HTTL h FIELDS 1 m; HPTTL h FIELDS 1 m; SRANDMEMBER t 2; SSCAN t 0; ZRANDMEMBER z 2; ZSCAN z 0; PFDEBUG GETREG {t}p
  EVAL_RO return(1) 1 k; FUNCTION LOAD REPLACE LIBRARY; FUNCTION DELETE lib; FUNCTION FLUSH; FUNCTION DUMP
  FUNCTION LIST
  FUNCTION RESTORE LIBRARIES REPLACE; FCALL append 1 s v; FCALL_RO append 1 s v; CLUSTER FLUSHSLOT 15891
  VADD q:v VALUES 2 n n m; VADD q:v VALUES 2 n 1 m SETATTR {"a":1}; VREM q:v m; VSETATTR q:v m {"b":2}; VRANDMEMBER q:v
  ARSET q:ar n v m; ARMSET q:ar 1 v 2 n; ARDEL q:ar 1; ARDELRANGE q:ar 2 n; ARINSERT q:ar v m; ARRING q:ar 4 m m
  ARSEEK q:ar n; JSON.SET q:json $ {"a":[1,2],"n":1,"s":"x","b":true,"o":{}}; JSON.SET q:json $.o.p n
  JSON.MSET q:json $.n n; JSON.MERGE q:json $ {"o":{"r":1.5}}; JSON.ARRAPPEND q:json $.a n
  JSON.ARRINSERT q:json $.a 0 n
  JSON.ARRPOP q:json $.a; JSON.ARRTRIM q:json $.a 0 1; JSON.CLEAR q:json $.o; JSON.DEL q:json $.o.p
  JSON.FORGET q:json $.a[0]; JSON.NUMINCRBY q:json $.n 0.1; JSON.NUMMULTBY q:json $.n 2; JSON.NUMPOWBY q:json $.n 1
  JSON.STRAPPEND q:json $.s "y"; JSON.TOGGLE q:json $.b; JSON.DEBUG MEMORY q:json
  BF.ADD q:bf m; BF.INSERT q:bf CAPACITY 2 ITEMS m n; BF.MADD q:bf m n; BF.RESERVE q:bf 0.1 2; CF.ADD q:cf m
  CF.ADDNX q:cf m; CF.COMPACT q:cf; CF.DEL q:cf m; CF.INSERT q:cf CAPACITY 4 ITEMS m n n n; CF.INSERTNX q:cf ITEMS m n
  CF.RESERVE q:cf 4; CMS.INCRBY q:cms m n; CMS.INITBYDIM q:cms 8 2; CMS.INITBYPROB q:cms 0.3 0.3
  CMS.MERGE q:cms 1 q:cms
  TOPK.RESERVE q:topk 2 3 2 0.9; TOPK.ADD q:topk m n n; TOPK.INCRBY q:topk m 9; TDIGEST.CREATE q:td COMPRESSION 10
  TDIGEST.ADD q:td n n n n n n n n; TDIGEST.MERGE q:td 1 q:td; TDIGEST.RESET q:td; TDIGEST.INFO q:td
  TS.CREATE q:ts LABELS a b; TS.ADD q:ts * n; TS.ADD q:ts W n ON_DUPLICATE SUM; TS.MADD q:ts * n q:ts W n
  TS.INCRBY q:ts n; TS.DECRBY q:ts n; TS.ALTER q:ts RETENTION n; TS.DEL q:ts 0 W; TS.INFO q:ts; TS.DELETERULE q:ts q:ts
  TS.CREATERULE q:ts q:ts AGGREGATION avg 100; TS.MGET FILTER a=b; TS.MRANGE - + FILTER a=b; TS.MREVRANGE - + FILTER a=b
  TS.QUERYINDEX a=b; FT.SUGADD q:sug m n; FT.SUGADD q:sug m 1 INCR PAYLOAD v; FT.SUGDEL q:sug m
  FT.CREATE idx PREFIX 1 {t}h SCHEMA a TAG b NUMERIC g TEXT; FT._CREATEIFNX idx SCHEMA a TAG
  FT.ALTER idx SCHEMA ADD m TEXT; FT._ALTERIFNX idx SCHEMA ADD c TAG; FT.DROPINDEX idx; FT.DROPINDEX idx DD
  FT.DROP idx KEEPDOCS; FT._DROPINDEXIFX idx; FT._DROPIFX idx; FT._LIST; FT.INFO idx; FT.SEARCH idx *
  FT.AGGREGATE idx * LOAD 1 a; FT.EXPLAIN idx m; FT.EXPLAINCLI idx m; FT.PROFILE idx SEARCH QUERY *; FT.TAGVALS idx a
  FT.ALIASADD alias idx; FT._ALIASADDIFNX alias idx; FT.ALIASUPDATE alias idx; FT.ALIASDEL alias; FT._ALIASDELIFX alias
  FT.SYNUPDATE idx 1 m m; FT.SYNDUMP idx; FT.DICTADD dict m m; FT.DICTDEL dict m; FT.DICTDUMP dict; FT.SPELLCHECK idx m
  FT.ADD idx h 1 REPLACE FIELDS a m; FT.DEL idx h; FT.GET idx h; FT.MGET idx h H
`);

export const ALL_TEMPLATES: readonly string[] = [
  ...[TEMPLATES, NEWER_TEMPLATES, CACHEABLE, BLOCKING, OTHERS].flat(),
  ...Array.from({ length: 8 }, () => STREAMS).flat(),
];

/** Commands without a template, by the reason. A name also stands for its subcommands. */
// biome-ignore format: a table
export const EXCUSED: Readonly<Record<string, string>> = {
  'The test wraps the drawn commands in these':
    'multi exec eval',
  'They run the same code as a drawn command':
    'evalsha evalsha_ro',
  'They concern a connection, and no data':
    'auth client echo hello ping quit reset discard watch unwatch wait waitaof asking readonly readwrite monitor script ' +
    'psubscribe publish pubsub punsubscribe spublish ssubscribe subscribe sunsubscribe unsubscribe ft.cursor',
  'They concern one server, and no data':
    'acl command commandlog config debug hotkeys info lastsave latency lolwut memory module pfselftest role shutdown ' +
    'slowlog time function|kill function|stats ft.config ft._dump',
  'They make the copies':
    'bgrewriteaof bgsave save failover psync replconf replicaof slaveof sync',
  'They need a second shard or server; the cluster simulation runs them':
    'cluster clusterscan migrate trimslots',
  'They need the chunks of an earlier reply':
    'bf.loadchunk cf.loadchunk',
  'It needs a vector index, and reads as FT.SEARCH does':
    'ft.hybrid',
};
