/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../../../commands/docs-syntax.js';

export const arrayDocs = (): readonly DocRow[] => [
  ['arcount', 'O(1)', 'key#0'],
  ['ardel', 'O(N) for N indexes', 'key#0 index:integer*'],
  ['ardelrange', 'O(N) for N elements in the range', 'key#0 range{start:integer end:integer}*'],
  ['arget', 'O(1)', 'key#0 index:integer'],
  ['argetrange', 'O(N) for N positions', 'key#0 start:integer end:integer'],
  [
    'argrep',
    'O(N) for N elements in the range',
    'key#0 start end predicate(exact{EXACT string} | match{MATCH string} | glob{GLOB pattern} | re{RE pattern})* ' +
      'options(AND | OR | LIMIT=limit:integer | WITHVALUES | NOCASE)?*',
  ],
  ['arinfo', 'O(1), or O(N) for N slices with FULL', 'key#0 FULL?'],
  ['arinsert', 'O(N) for N values', 'key#0 value*'],
  ['arlastitems', 'O(N) for N values', 'key#0 count:integer REV?'],
  ['arlen', 'O(1)', 'key#0'],
  ['armget', 'O(N) for N values', 'key#0 index:integer*'],
  ['armset', 'O(N) for N values', 'key#0 data{index:integer value}*'],
  ['arnext', 'O(1)', 'key#0'],
  [
    'arop',
    'O(N) for N elements in the range',
    'key#0 start:integer end:integer operation(SUM | MIN | MAX | AND | OR | XOR | match{MATCH value} | USED)',
  ],
  ['arring', 'O(N) for N values, plus the elements if the size changes', 'key#0 size:integer value*'],
  ['arscan', 'O(N) for N elements in the range', 'key#0 start:integer end:integer LIMIT=limit:integer?'],
  ['arseek', 'O(1)', 'key#0 index:integer'],
  ['arset', 'O(N) for N values', 'key#0 index:integer value*'],
];
