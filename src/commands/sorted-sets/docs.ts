/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocExtras, DocRow } from '../docs-syntax.js';

const FRACTIONS: DocExtras = { history: [['6.0.0', 'Accepts a fractional timeout.']] };

export const sortedSetDocs = (): readonly DocRow[] => [
  [
    'bzmpop',
    'O(K + M log N) for K keys and M results out of N members',
    'timeout:double numkeys:integer key#0* where(MIN | MAX) COUNT=count:integer?',
  ],
  ['bzpopmax', 'O(K + log N) for K keys and N members', 'key#0* timeout:double', FRACTIONS],
  ['bzpopmin', 'O(K + log N) for K keys and N members', 'key#0* timeout:double', FRACTIONS],
  [
    'zadd',
    'O(log N) per member, in a set of N',
    'key#0 condition(NX | XX)?@3.0.2 comparison(GT | LT)?@6.2.0 CH!change?@3.0.2 INCR!increment?@3.0.2 score_member{score:double member}*',
    {
      history: [
        ['2.4.0', 'Accepts multiple members.'],
        ['3.0.2', 'Adds the conditions NX and XX, and also CH and INCR.'],
        ['6.2.0', 'Adds the GT and LT options.'],
      ],
    },
  ],
  ['zcard', 'O(1)', 'key#0'],
  ['zcount', 'O(log N) for N members', 'key#0 min:double max:double'],
  ['zdiff', 'O(N log N) at most, for the N members of all sources', 'numkeys:integer key#0* WITHSCORES?'],
  ['zdiffstore', 'O(N log N) at most, for the N members of all sources', 'destination#0 numkeys:integer key#1*'],
  ['zincrby', 'O(log N) for N members', 'key#0 increment:integer member'],
  [
    'zinter',
    'O(S*K + M log M) for M results from K sources, the smallest with S members',
    'numkeys:integer key#0* WEIGHTS=weight:integer?* AGGREGATE=aggregate(SUM | MIN | MAX)? WITHSCORES?',
  ],
  ['zintercard', 'O(S*K) for K sources, the smallest with S members', 'numkeys:integer key#0* LIMIT=limit:integer?'],
  [
    'zinterstore',
    'O(S*K + M log M) for M results from K sources, the smallest with S members',
    'destination#0 numkeys:integer key#1* WEIGHTS=weight:integer?* AGGREGATE=aggregate(SUM | MIN | MAX)?',
  ],
  ['zlexcount', 'O(log N) for N members', 'key#0 min max'],
  [
    'zmpop',
    'O(K + M log N) for K keys and M results out of N members',
    'numkeys:integer key#0* where(MIN | MAX) COUNT=count:integer?',
  ],
  ['zmscore', 'O(K) for K given members', 'key#0 member*'],
  ['zpopmax', 'O(K log N) to remove K of N members', 'key#0 count:integer?'],
  ['zpopmin', 'O(K log N) to remove K of N members', 'key#0 count:integer?'],
  [
    'zrandmember',
    'O(K) for K results',
    'key#0 options{count:integer WITHSCORES?}?',
    { tips: 'nondeterministic_output' },
  ],
  [
    'zrange',
    'O(log N + K) to read K of N members',
    'key#0 start stop sortby(BYSCORE | BYLEX)?@6.2.0 REV?@6.2.0 LIMIT=offset_count{offset:integer count:integer}?@6.2.0 WITHSCORES?',
    { history: [['6.2.0', 'Adds the BYSCORE, BYLEX, REV and LIMIT options.']] },
  ],
  [
    'zrangebylex',
    'O(log N + K) to read K of N members',
    'key#0 min max LIMIT=offset_count{offset:integer count:integer}?',
    { deprecated: ['6.2.0', '`ZRANGE ... BYLEX`'] },
  ],
  [
    'zrangebyscore',
    'O(log N + K) to read K of N members',
    'key#0 min:double max:double WITHSCORES?@2.0.0 LIMIT=offset_count{offset:integer count:integer}?',
    {
      history: [['2.0.0', 'Adds the WITHSCORES option.']],
      deprecated: ['6.2.0', '`ZRANGE ... BYSCORE`'],
    },
  ],
  [
    'zrangestore',
    'O(log N + K log K) to store K of N members',
    'dst#0 src#1 min max sortby(BYSCORE | BYLEX)? REV? LIMIT=offset_count{offset:integer count:integer}?',
  ],
  ['zrank', 'O(log N) for N members', 'key#0 member'],
  [
    'zrem',
    'O(log N) per member, in a set of N',
    'key#0 member*',
    { history: [['2.4.0', 'Accepts multiple members.']] },
  ],
  ['zremrangebylex', 'O(K log N) to remove K of N members', 'key#0 min max'],
  ['zremrangebyrank', 'O(K log N) to remove K of N members', 'key#0 start:integer stop:integer'],
  ['zremrangebyscore', 'O(K log N) to remove K of N members', 'key#0 min:double max:double'],
  [
    'zrevrange',
    'O(log N + K) to read K of N members',
    'key#0 start:integer stop:integer WITHSCORES?',
    { deprecated: ['6.2.0', '`ZRANGE ... REV`'] },
  ],
  [
    'zrevrangebylex',
    'O(log N + K) to read K of N members',
    'key#0 max min LIMIT=offset_count{offset:integer count:integer}?',
    { deprecated: ['6.2.0', '`ZRANGE ... BYLEX REV`'] },
  ],
  [
    'zrevrangebyscore',
    'O(log N + K) to read K of N members',
    'key#0 max:double min:double WITHSCORES? LIMIT=offset_count{offset:integer count:integer}?',
    {
      history: [['2.1.6', 'Bounds can be exclusive.']],
      deprecated: ['6.2.0', '`ZRANGE ... BYSCORE REV`'],
    },
  ],
  ['zrevrank', 'O(log N) for N members', 'key#0 member'],
  [
    'zscan',
    'O(COUNT) per call; a compact encoding is returned whole',
    'key#0 cursor:integer MATCH=pattern:pattern? COUNT=count:integer?',
    { tips: 'nondeterministic_output' },
  ],
  ['zscore', 'O(1)', 'key#0 member'],
  [
    'zunion',
    'O(N log N) at most, for the N members of all sources',
    'numkeys:integer key#0* WEIGHTS=weight:integer?* AGGREGATE=aggregate(SUM | MIN | MAX)? WITHSCORES?',
  ],
  [
    'zunionstore',
    'O(N log N) at most, for the N members of all sources',
    'destination#0 numkeys:integer key#1* WEIGHTS=weight:integer?* AGGREGATE=aggregate(SUM | MIN | MAX)?',
  ],
];
