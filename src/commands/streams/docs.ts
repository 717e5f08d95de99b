/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocExtras, DocRow } from '../docs-syntax.js';

const TRIM =
  'trim{strategy(MAXLEN | MINID@6.2.0) operator(=!equal | ~!approximately)? threshold LIMIT=count:integer?@6.2.0}';
const NONDETERMINISTIC: DocExtras = { tips: 'nondeterministic_output' };
const OPEN_RANGES: DocExtras = { history: [['6.2.0', 'Accepts exclusive ranges.']] };

export const streamDocs = (): readonly DocRow[] => [
  ['xack', 'O(log P) per ID for P pending entries', 'key#0 group id*'],
  [
    'xadd',
    'O(log N) at most, for N entries, plus the cost of XTRIM',
    `key#0 NOMKSTREAM?@6.2.0 ${TRIM}? id_or_auto(*!auto_id | id) field_value{field value}*`,
    {
      ...NONDETERMINISTIC,
      history: [
        ['6.2.0', 'Adds the `NOMKSTREAM`, `MINID` and `LIMIT` options.'],
        ['7.0.0', 'Accepts `<ms>-*`, which generates only the sequence number.'],
      ],
      keyNote: 'MAXLEN and MINID can remove entries',
    },
  ],
  [
    'xautoclaim',
    'O(log N + log P) per entry examined, for N entries and P pending ones',
    'key#0 group consumer min-idle-time start COUNT=count:integer? JUSTID?',
    { ...NONDETERMINISTIC, history: [['7.0.0', 'Also returns the IDs of pending entries that were deleted.']] },
  ],
  [
    'xclaim',
    'O(log N + log P) per entry examined, for N entries and P pending ones',
    'key#0 group consumer min-idle-time id* IDLE=ms:integer? TIME=unix-time-milliseconds:unix-time? RETRYCOUNT=count:integer? FORCE? JUSTID? LASTID=id?',
    NONDETERMINISTIC,
  ],
  ['xdel', 'O(log N) per ID for N entries', 'key#0 id*'],
  ['xgroup', 'See each subcommand.', ''],
  [
    'xgroup|create',
    'O(log G) for G groups',
    'key#0 groupname id(id | $!new_id) MKSTREAM? ENTRIESREAD=entries_read:integer?',
    { history: [['7.0.0', 'Adds the `ENTRIESREAD` option.']] },
  ],
  ['xgroup|createconsumer', 'O(log C) for C consumers', 'key#0 groupname consumername'],
  ['xgroup|delconsumer', 'O(K log P) to drop K of P pending entries', 'key#0 groupname consumername'],
  ['xgroup|destroy', 'O(C+P) for C consumers and P pending entries', 'key#0 groupname'],
  ['xgroup|help', 'O(1)', ''],
  [
    'xgroup|setid',
    'O(log G) for G groups',
    'key#0 groupname id(id | $!new_id) ENTRIESREAD=entries_read:integer?',
    { history: [['7.0.0', 'Adds the `ENTRIESREAD` option.']] },
  ],
  ['xinfo', 'See each subcommand.', ''],
  ['xinfo|consumers', 'O(C) for C consumers', 'key#0 groupname', NONDETERMINISTIC],
  ['xinfo|groups', 'O(G) for G groups', 'key#0', { history: [['7.0.0', 'Reports `entries-read` and `lag`.']] }],
  ['xinfo|help', 'O(1)', ''],
  [
    'xinfo|stream',
    'O(1), or the size of the reply with FULL',
    'key#0 FULL=full{COUNT=count:integer?}?',
    {
      history: [
        ['6.0.0', 'Adds the `FULL` option.'],
        ['7.0.0', 'Reports the maximum deleted ID, the entries added, and the progress of each group.'],
      ],
    },
  ],
  ['xlen', 'O(1)', 'key#0'],
  [
    'xpending',
    'O(log P + K) to examine K of P pending entries; the summary visits each consumer',
    'key#0 group filters{IDLE=min-idle-time:integer?@6.2.0 start end count:integer consumer?}?',
    { ...NONDETERMINISTIC, history: [['6.2.0', 'Adds the `IDLE` option and exclusive ranges.']] },
  ],
  ['xrange', 'O(log N + K) to read K of N entries', 'key#0 start end COUNT=count:integer?', OPEN_RANGES],
  [
    'xread',
    'O(log N + K) per stream, to read K of N entries',
    'COUNT=count:integer? BLOCK=milliseconds:integer? STREAMS=streams{key#0* id*}',
  ],
  [
    'xreadgroup',
    'The cost of XREAD, plus O(log P) per result for P pending entries',
    'GROUP=group_consumer{group consumer} COUNT=count:integer? BLOCK=milliseconds:integer? NOACK? STREAMS=streams{key#0* id*}',
  ],
  ['xrevrange', 'O(log N + K) to read K of N entries', 'key#0 end start COUNT=count:integer?', OPEN_RANGES],
  [
    'xsetid',
    'O(1)',
    'key#0 last-id ENTRIESADDED=entries_added:integer?@7.0.0 MAXDELETEDID=max_deleted_entry_id?@7.0.0',
    { history: [['7.0.0', 'Accepts the counters `entries_added` and `max_deleted_entry_id`.']] },
  ],
  [
    'xtrim',
    'O(K) for K entries dropped, plus updating the index of nodes',
    `key#0 ${TRIM}`,
    { ...NONDETERMINISTIC, history: [['6.2.0', 'Adds the `MINID` and `LIMIT` options.']] },
  ],
  [
    'xackdel',
    'O(log N) per ID for N entries, plus a lookup in each group concerned',
    'key#0 group condition(KEEPREF | DELREF | ACKED)? IDS=ids{numids:integer id*}',
  ],
  ['xcfgset', 'O(1)', 'key#0 IDMP-DURATION=duration:integer? IDMP-MAXSIZE=maxsize:integer?'],
  [
    'xdelex',
    'O(log N) per ID for N entries, plus a lookup in each group concerned',
    'key#0 condition(KEEPREF | DELREF | ACKED)? IDS=ids{numids:integer id*}',
  ],
  ['xidmprecord', 'O(1)', 'key#0 pid iid stream-id'],
  [
    'xnack',
    'O(log P) per ID for P pending entries',
    'key#0 group mode(SILENT | FAIL | FATAL) IDS=ids{numids:integer id*} RETRYCOUNT=count:integer? FORCE?',
  ],
];
