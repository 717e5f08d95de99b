/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../../../commands/docs-syntax.js';

const OPTIONS =
  'RETENTION=retention:integer? CHUNK_SIZE=size:integer? DUPLICATE_POLICY=policy? ' +
  'ignore{IGNORE max-time-diff:integer max-value-diff:double}? labels{LABELS pair{label value}*}?';
const CREATE = `ENCODING=encoding? ${OPTIONS}`;
const COUNTER = `key#0 value:double TIMESTAMP=timestamp? ${CREATE}`;
const RANGE =
  'from to LATEST? FILTER_BY_TS=timestamp:integer?* values{FILTER_BY_VALUE min:double max:double}? ' +
  'COUNT=count:integer? buckets{ALIGN=align? AGGREGATION=aggregator duration:integer BUCKETTIMESTAMP=side? EMPTY?}?';
const FILTER = 'labels(WITHLABELS | SELECTED_LABELS=label*)? FILTER=filter*';
const MRANGE = `${RANGE} ${FILTER} group{GROUPBY=label REDUCE=reducer}?`;
const PER_RULE = 'O(R) for R rules';
const PER_SAMPLE = 'O(N) for N samples in the range';
const PER_SERIES = 'O(S) for S series with the rarest label';

export const seriesDocs = (): readonly DocRow[] => [
  ['ts.add', PER_RULE, `key#0 timestamp value:double ON_DUPLICATE=override? ${CREATE}`],
  ['ts.alter', 'O(L) for L labels', `key#0 ${OPTIONS}`],
  ['ts.create', 'O(L) for L labels', `key#0 ${CREATE}`],
  ['ts.createrule', PER_RULE, 'source#0 destination#0 AGGREGATION=aggregator duration:integer align:integer?'],
  ['ts.decrby', PER_RULE, COUNTER],
  ['ts.del', PER_SAMPLE, 'key#0 from to'],
  ['ts.deleterule', PER_RULE, 'source#0 destination#0'],
  ['ts.get', 'O(1)', 'key#0 LATEST?'],
  ['ts.incrby', PER_RULE, COUNTER],
  ['ts.info', 'O(C) for C chunks', 'key#0 DEBUG?'],
  ['ts.madd', `${PER_RULE}, per sample`, 'sample{key#0 timestamp value:double}*'],
  ['ts.mget', PER_SERIES, `LATEST? ${FILTER}`],
  ['ts.mrange', PER_SAMPLE, MRANGE],
  ['ts.mrevrange', PER_SAMPLE, MRANGE],
  ['ts.queryindex', PER_SERIES, 'filter*'],
  ['ts.range', PER_SAMPLE, `key#0 ${RANGE}`],
  ['ts.revrange', PER_SAMPLE, `key#0 ${RANGE}`],
];
