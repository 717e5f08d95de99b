/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../../../commands/docs-syntax.js';

export const vectorSetDocs = (): readonly DocRow[] => [
  [
    'vadd',
    'O(log N)',
    'key#0 REDUCE=dim:integer? format(FP32 | VALUES) vector element CAS? quant_type(NOQUANT | BIN | Q8)? ' +
      'EF=build-exploration-factor:integer? SETATTR=attributes? M=numlinks:integer?',
  ],
  ['vcard', 'O(1)', 'key#0'],
  ['vdim', 'O(1)', 'key#0'],
  ['vemb', 'O(D) for D dimensions', 'key#0 element RAW?'],
  ['vgetattr', 'O(1)', 'key#0 element'],
  ['vinfo', 'O(1)', 'key#0'],
  ['vismember', 'O(1)', 'key#0 element'],
  ['vlinks', 'O(M) for M links', 'key#0 element WITHSCORES?'],
  ['vrandmember', 'O(K) for K results', 'key#0 count:integer?'],
  ['vrange', 'O(log N + K) for K results', 'key#0 start end count:integer?'],
  ['vrem', 'O(log N)', 'key#0 element'],
  ['vsetattr', 'O(1)', 'key#0 element json'],
  [
    'vsim',
    'O(log N), or O(N) with TRUTH',
    'key#0 format(ELE | FP32 | VALUES) vector_or_element WITHSCORES? WITHATTRIBS? COUNT=count:integer? ' +
      'EPSILON=max_distance:double? EF=search-exploration-factor:integer? FILTER=expression? ' +
      'FILTER-EF=max-filtering-effort:integer? TRUTH? NOTHREAD?',
  ],
];
