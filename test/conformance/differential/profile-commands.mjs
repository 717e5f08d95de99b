/** The grammar of the commands and options that the profiles add. See grammar.mjs for the notation. */

const linesOf = (text) =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');

const EXPIRY = 'EX time | PX time | EXAT moment | PXAT moment';
const DIGEST = '(aceee8f5de193e29 | 9555E8555C62DCFD | 2d06800538d394c2 | x)';
const VERTICES = 'lon lat 13 39 16 38.5 15 (36 | 38)';

const FIELDS = 'FIELDS (1 (x | a | 1) | 2 (x | y) (a | element) | number element+)';
/** Fields get only absolute expiry times, so that payloads and digests can be compared. */
const FIELD_EXPIRY = 'EXAT moment | PXAT moment | EX (0 | -1) | PX x';
const IDS = 'IDS (1 id | 2 id id | number id+)';
const REFERENCES = '(KEEPREF | DELREF | ACKED)';

const BOTH = `
  SET key value (IFEQ value | NX | XX | GET | KEEPTTL | ${EXPIRY})+
  MSETEX (1 string value | 2 string value key value | number string value) (NX | XX | KEEPTTL | ${EXPIRY})*
  (ZRANK | ZREVRANK) zset element WITHSCORE
  ZSCAN zset 0 COUNT 100000 (NOSCORES | NOVALUES)
  HSET hash x value y value a value 1 value
  (HEXPIREAT | HPEXPIREAT) hash moment event? ${FIELDS}
  (HEXPIRE | HPEXPIRE) hash (0 | -1 | x | 9223372036854775807) event? ${FIELDS}
  (HEXPIRETIME | HPEXPIRETIME | HTTL | HPTTL | HPERSIST | HGETDEL) hash ${FIELDS}
  HGETEX hash (PERSIST | ${FIELD_EXPIRY})? ${FIELDS}
  HSETEX hash (FNX | FXX | NX)? (KEEPTTL | ${FIELD_EXPIRY})? FIELDS (1 x value | 2 a value element value | number x y)
  WAITAOF (0 | 1 | x | 2) (0 | x) (1 | -1 | x)
`;

export const PROFILE_LINES = {
  'redis-7.0': [],
  'valkey-9': linesOf(`${BOTH}
    DELIFEQ key value
    BITCOUNT string index
    GEOSEARCH map BYPOLYGON (4 | 4 | 4 | number) ${VERTICES} (ASC | DESC | WITHDIST | WITHCOORD | COUNT number)*
    GEOSEARCHSTORE zset map BYPOLYGON 4 ${VERTICES}
  `),
  'redis-8': linesOf(`${BOTH}
    SET key value ((IFEQ | IFNE) value | (IFDEQ | IFDNE) ${DIGEST} | NX | XX | KEEPTTL)+
    DELEX key ((IFEQ | IFNE | bad) value | (IFDEQ | IFDNE) ${DIGEST})?
    DIGEST key
    INCREX string (BYINT integer)? (SATURATE | LBOUND integer | UBOUND integer | ENX | PERSIST | ${EXPIRY})*
    INCREX string BYFLOAT float (SATURATE | LBOUND float | UBOUND float | ENX | PERSIST | EX time)*
    (XDELEX stream | XACKDEL stream group) ${REFERENCES}? ${IDS}
    XNACK stream group (SILENT | FAIL | FATAL) ${IDS} (RETRYCOUNT read | FORCE)*
    XTRIM stream (MAXLEN count | MINID id) ${REFERENCES}
    XCFGSET stream (IDMP-DURATION count | IDMP-MAXSIZE count)+
    BITOP (DIFF | DIFF1 | ANDOR | ONE) string string+
    (ZUNION | ZINTER) 2 zset key (WEIGHTS weight weight)? AGGREGATE COUNT WITHSCORES
  `),
};
