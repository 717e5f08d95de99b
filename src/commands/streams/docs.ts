/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocExtras, DocRow } from '../docs-syntax.js';

const TRIM =
  'trim{strategy(MAXLEN | MINID@6.2.0) operator(=!equal | ~!approximately)? threshold LIMIT=count:integer?@6.2.0}';
const NONDETERMINISTIC: DocExtras = { tips: 'nondeterministic_output' };
const OPEN_RANGES: DocExtras = { history: [['6.2.0', 'Accepts exclusive ranges.']] };

export const streamDocs = (): readonly DocRow[] => [
  ['xack', 'O(1) for each message ID processed.', 'key#0 group id*'],
  [
    'xadd',
    'O(1) when adding a new entry, O(N) when trimming where N being the number of entries evicted.',
    `key#0 NOMKSTREAM?@6.2.0 ${TRIM}? id_or_auto(*!auto_id | id) field_value{field value}*`,
    {
      ...NONDETERMINISTIC,
      history: [
        ['6.2.0', 'Adds the `NOMKSTREAM`, `MINID` and `LIMIT` options.'],
        ['7.0.0', 'Accepts `<ms>-*`, which generates only the sequence number.'],
      ],
      keyNote: 'UPDATE instead of INSERT because of the optional trimming feature',
    },
  ],
  [
    'xautoclaim',
    'O(1) if COUNT is small.',
    'key#0 group consumer min-idle-time start COUNT=count:integer? JUSTID?',
    { ...NONDETERMINISTIC, history: [['7.0.0', 'Also returns the IDs of pending entries that were deleted.']] },
  ],
  [
    'xclaim',
    'O(log N) with N being the number of messages in the PEL of the consumer group.',
    'key#0 group consumer min-idle-time id* IDLE=ms:integer? TIME=unix-time-milliseconds:unix-time? RETRYCOUNT=count:integer? FORCE? JUSTID? LASTID=id?',
    NONDETERMINISTIC,
  ],
  ['xdel', 'O(1) for each single item to delete in the stream, regardless of the stream size.', 'key#0 id*'],
  ['xgroup', 'Depends on subcommand.', ''],
  [
    'xgroup|create',
    'O(1)',
    'key#0 groupname id(id | $!new_id) MKSTREAM? ENTRIESREAD=entries_read:integer?',
    { history: [['7.0.0', 'Adds the `ENTRIESREAD` option.']] },
  ],
  ['xgroup|createconsumer', 'O(1)', 'key#0 groupname consumername'],
  ['xgroup|delconsumer', 'O(1)', 'key#0 groupname consumername'],
  [
    'xgroup|destroy',
    "O(N) where N is the number of entries in the group's pending entries list (PEL).",
    'key#0 groupname',
  ],
  ['xgroup|help', 'O(1)', ''],
  [
    'xgroup|setid',
    'O(1)',
    'key#0 groupname id(id | $!new_id) ENTRIESREAD=entries_read:integer?',
    { history: [['7.0.0', 'Adds the `ENTRIESREAD` option.']] },
  ],
  ['xinfo', 'Depends on subcommand.', ''],
  ['xinfo|consumers', 'O(1)', 'key#0 groupname', NONDETERMINISTIC],
  ['xinfo|groups', 'O(1)', 'key#0', { history: [['7.0.0', 'Reports `entries-read` and `lag`.']] }],
  ['xinfo|help', 'O(1)', ''],
  [
    'xinfo|stream',
    'O(1)',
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
    'O(N) with N being the number of elements returned, so asking for a small fixed number of entries per call is O(1). O(M), where M is the total number of entries scanned when used with the IDLE filter. When the command returns just the summary and the list of consumers is small, it runs in O(1) time; otherwise, an additional O(N) time for iterating every consumer.',
    'key#0 group filters{IDLE=min-idle-time:integer?@6.2.0 start end count:integer consumer?}?',
    { ...NONDETERMINISTIC, history: [['6.2.0', 'Adds the `IDLE` option and exclusive ranges.']] },
  ],
  [
    'xrange',
    'O(N) with N being the number of elements being returned. If N is constant (e.g. always asking for the first 10 elements with COUNT), you can consider it O(1).',
    'key#0 start end COUNT=count:integer?',
    OPEN_RANGES,
  ],
  [
    'xread',
    'For each stream mentioned: O(N) with N being the number of elements being returned, it means that XREAD-ing with a fixed COUNT is O(1). Note that when the BLOCK option is used, XADD will pay O(M) time in order to serve the M clients blocked on the stream getting new data.',
    'COUNT=count:integer? BLOCK=milliseconds:integer? STREAMS=streams{key#0* id*}',
  ],
  [
    'xreadgroup',
    'For each stream mentioned: O(M) with M being the number of elements returned. If M is constant (e.g. always asking for the first 10 elements with COUNT), you can consider it O(1). On the other side when XREADGROUP blocks, XADD will pay the O(N) time in order to serve the N clients blocked on the stream getting new data.',
    'GROUP=group_consumer{group consumer} COUNT=count:integer? BLOCK=milliseconds:integer? NOACK? STREAMS=streams{key#0* id*}',
  ],
  [
    'xrevrange',
    'O(N) with N being the number of elements returned. If N is constant (e.g. always asking for the first 10 elements with COUNT), you can consider it O(1).',
    'key#0 end start COUNT=count:integer?',
    OPEN_RANGES,
  ],
  [
    'xsetid',
    'O(1)',
    'key#0 last-id ENTRIESADDED=entries_added:integer?@7.0.0 MAXDELETEDID=max_deleted_entry_id?@7.0.0',
    { history: [['7.0.0', 'Accepts the counters `entries_added` and `max_deleted_entry_id`.']] },
  ],
  [
    'xtrim',
    'O(N), with N being the number of evicted entries. Constant times are very small however, since entries are organized in macro nodes containing multiple entries that can be released with a single deallocation.',
    `key#0 ${TRIM}`,
    { ...NONDETERMINISTIC, history: [['6.2.0', 'Adds the `MINID` and `LIMIT` options.']] },
  ],
  ['xackdel', 'O(1) for each ID.', 'key#0 group condition(KEEPREF | DELREF | ACKED)? IDS=ids{numids:integer id*}'],
  ['xcfgset', 'O(1)', 'key#0 IDMP-DURATION=duration:integer? IDMP-MAXSIZE=maxsize:integer?'],
  ['xdelex', 'O(1) for each ID.', 'key#0 condition(KEEPREF | DELREF | ACKED)? IDS=ids{numids:integer id*}'],
  ['xidmprecord', 'O(1)', 'key#0 pid iid stream-id'],
  [
    'xnack',
    'O(1) for each ID.',
    'key#0 group mode(SILENT | FAIL | FATAL) IDS=ids{numids:integer id*} RETRYCOUNT=count:integer? FORCE?',
  ],
];
