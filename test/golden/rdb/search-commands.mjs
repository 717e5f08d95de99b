/** The commands behind search.rdb, which `node test/conformance/modules/search-storage.mjs --record` writes. */
const linesOf = (text) =>
  text
    .trim()
    .split(/\n(?! )/)
    .map((line) => line.split(/\s+/));

export const SETUP = linesOf(`
FT.CREATE texts PREFIX 2 a: b: FILTER @n>1 LANGUAGE german LANGUAGE_FIELD l SCORE 0.5 SCORE_FIELD s PAYLOAD_FIELD p
  TEMPORARY 100000 STOPWORDS 2 x yy SCHEMA t AS u TEXT WEIGHT 2.5 NOSTEM SORTABLE n NUMERIC SORTABLE g GEO
  x TEXT NOINDEX y TEXT PHONETIC dm:en z TEXT WITHSUFFIXTRIE w TEXT INDEXEMPTY m TEXT INDEXMISSING q TEXT SORTABLE UNF
FT.CREATE tags NOOFFSETS NOFIELDS NOFREQS STOPWORDS 0 SCHEMA a TAG b TAG SEPARATOR ; CASESENSITIVE SORTABLE
FT.CREATE shapes NOHL MAXTEXTFIELDS SKIPINITIALSCAN SCHEMA round GEOSHAPE plane GEOSHAPE FLAT
FT.CREATE vectors SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2
  v AS h VECTOR HNSW 12 TYPE FLOAT16 DIM 4 DISTANCE_METRIC IP M 11 EF_CONSTRUCTION 33 EF_RUNTIME 22
FT.CREATE documents ON JSON SCHEMA $.a AS a TAG $..b AS b TEXT
  $.v[*] AS v VECTOR FLAT 6 TYPE FLOAT64 DIM 1 DISTANCE_METRIC COSINE
FT.ALTER tags SCHEMA ADD c TAG WITHSUFFIXTRIE
FT.ALIASADD alias texts
FT.SYNUPDATE texts g1 hello
FT.SYNUPDATE texts 2 hello
FT.DICTADD words bar foo
FT.SUGADD completions Hello 2 PAYLOAD p
FT.SUGADD completions help 1
HSET a:1 t hello n 2 b X;y c z v aaaaaaaa
HSET a:2 t hello n 1 b x v AAAAAAAA
JSON.SET j $ {"a":"x,y","o":{"b":"running"},"v":[[1],[-1]]}
`);

export const INDEXES = SETUP.filter(([name]) => name === 'FT.CREATE').map(([, index]) => index);

/** Together, their replies depend on every kind of definition. */
export const QUERIES = [
  ...linesOf(`
FT.SEARCH alias @u:hello NOCONTENT
FT.SEARCH tags @b:{X} NOCONTENT
FT.SEARCH tags @c:{z} NOCONTENT
FT.SEARCH documents run NOCONTENT
FT.SEARCH shapes * LIMIT 0 0
FT.SYNDUMP texts
FT.DICTDUMP words
FT.SUGGET completions he WITHPAYLOADS`),
  ['FT.SEARCH', 'vectors', '*=>[KNN 1 @v $q]', ...'NOCONTENT PARAMS 2 q AAAAAAAB DIALECT 2'.split(' ')],
];
