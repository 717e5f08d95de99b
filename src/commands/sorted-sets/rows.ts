/** The command table rows for sorted set commands. See row.ts for the columns. */
import type { Row } from '../row.js';
import { zadd, zincrby } from './add.js';
import { zrandmember } from './random.js';
import { zdiff, zdiffstore, zinter, zintercard, zinterstore, zunion, zunionstore } from './combine.js';
import { zcard, zmscore, zrank, zrem, zrevrank, zscan, zscore } from './members.js';
import { bzmpop, bzpopmax, bzpopmin, zmpop, zpopmax, zpopmin } from './pop.js';
import {
  zrange,
  zrangebylex,
  zrangebyscore,
  zrangestore,
  zrevrange,
  zrevrangebylex,
  zrevrangebyscore,
} from './range.js';
import { zcount, zlexcount, zremrangebylex, zremrangebyrank, zremrangebyscore } from './count-remove.js';

// biome-ignore format: a table
export const SORTED_SET_ROWS: readonly Row[] = [
  // name              arity flags and categories                     keys                                  since    handler           summary
  ['bzmpop',           -5, 'write blocking @sortedset',               'RW access delete @2:numkeys',        '7.0.0', bzmpop,           'Pops members from the first non-empty sorted set, blocking while all are empty.'],
  ['bzpopmax',         -3, 'write noscript fast blocking @sortedset', 'RW access delete @1..-2',            '5.0.0', bzpopmax,         'Pops the highest-scoring member of the first non-empty sorted set, blocking while all are empty.'],
  ['bzpopmin',         -3, 'write noscript fast blocking @sortedset', 'RW access delete @1..-2',            '5.0.0', bzpopmin,         'Pops the lowest-scoring member of the first non-empty sorted set, blocking while all are empty.'],
  ['zadd',             -4, 'write denyoom fast @sortedset',           'RW update @1 member@3',              '1.2.0', zadd,             'Adds members with their scores, or updates the scores of existing ones.'],
  ['zcard',            2,  'readonly fast @sortedset',                'RO @1',                              '1.2.0', zcard,            'Counts the members of a sorted set.'],
  ['zcount',           4,  'readonly fast @sortedset',                'RO access @1',                       '2.0.0', zcount,           'Counts the members with scores between two bounds.'],
  ['zdiff',            -3, 'readonly @sortedset',                     'RO access @1:numkeys',               '6.2.0', zdiff,            'Returns the members of the first sorted set that are in none of the others.'],
  ['zdiffstore',       -4, 'write denyoom @sortedset',                'OW update @1; RO access @2:numkeys', '6.2.0', zdiffstore,       'Stores the members of the first sorted set that are in none of the others.'],
  ['zincrby',          4,  'write denyoom fast @sortedset',           'RW access update @1 member@3',       '1.2.0', zincrby,          "Adds an amount to a member's score, creating the member if needed."],
  ['zinter',           -3, 'readonly @sortedset',                     'RO access @1:numkeys',               '6.2.0', zinter,           'Returns the members common to all sorted sets, with aggregated scores.'],
  ['zintercard',       -3, 'readonly @sortedset',                     'RO access @1:numkeys',               '7.0.0', zintercard,       'Counts the members common to all sorted sets, up to an optional limit.'],
  ['zinterstore',      -4, 'write denyoom @sortedset',                'OW update @1; RO access @2:numkeys', '2.0.0', zinterstore,      'Stores the members common to all sorted sets, with aggregated scores.'],
  ['zlexcount',        4,  'readonly fast @sortedset',                'RO access @1',                       '2.8.9', zlexcount,        'Counts the members between two lexicographical bounds.'],
  ['zmpop',            -4, 'write @sortedset',                        'RW access delete @1:numkeys',        '7.0.0', zmpop,            'Pops members from the first non-empty sorted set.'],
  ['zmscore',          -3, 'readonly fast @sortedset',                'RO access @1 member@2',              '6.2.0', zmscore,          'Returns the scores of several members.'],
  ['zpopmax',          -2, 'write fast @sortedset',                   'RW access delete @1',                '5.0.0', zpopmax,          'Pops the members with the highest scores.'],
  ['zpopmin',          -2, 'write fast @sortedset',                   'RW access delete @1',                '5.0.0', zpopmin,          'Pops the members with the lowest scores.'],
  ['zrandmember',      -2, 'readonly @sortedset',                     'RO access @1',                       '6.2.0', zrandmember,      'Returns random members without removing them.'],
  ['zrange',           -4, 'readonly @sortedset',                     'RO access @1',                       '1.2.0', zrange,           'Returns a range of members by rank, score or lexicographical order.'],
  ['zrangebylex',      -4, 'readonly @sortedset',                     'RO access @1',                       '2.8.9', zrangebylex,      'Returns the members between two lexicographical bounds.'],
  ['zrangebyscore',    -4, 'readonly @sortedset',                     'RO access @1',                       '1.0.5', zrangebyscore,    'Returns the members with scores between two bounds.'],
  ['zrangestore',      -5, 'write denyoom @sortedset',                'OW update @1; RO access @2',         '6.2.0', zrangestore,      'Stores the result of a ZRANGE query in another key.'],
  ['zrank',            3,  'readonly fast @sortedset',                'RO access @1 member@2',              '2.0.0', zrank,            "Returns a member's rank, counted from the lowest score."],
  ['zrem',             -3, 'write fast @sortedset',                   'RW delete @1 member@2',              '1.2.0', zrem,             'Removes members from a sorted set, and deletes the key if none remain.'],
  ['zremrangebylex',   4,  'write @sortedset',                        'RW delete @1',                       '2.8.9', zremrangebylex,   'Removes the members between two lexicographical bounds.'],
  ['zremrangebyrank',  4,  'write @sortedset',                        'RW delete @1',                       '2.0.0', zremrangebyrank,  'Removes the members between two ranks.'],
  ['zremrangebyscore', 4,  'write @sortedset',                        'RW delete @1',                       '1.2.0', zremrangebyscore, 'Removes the members with scores between two bounds.'],
  ['zrevrange',        -4, 'readonly @sortedset',                     'RO access @1',                       '1.2.0', zrevrange,        'Returns the members between two ranks, highest score first.'],
  ['zrevrangebylex',   -4, 'readonly @sortedset',                     'RO access @1',                       '2.8.9', zrevrangebylex,   'Returns the members between two lexicographical bounds, in reverse order.'],
  ['zrevrangebyscore', -4, 'readonly @sortedset',                     'RO access @1',                       '2.2.0', zrevrangebyscore, 'Returns the members with scores between two bounds, highest first.'],
  ['zrevrank',         3,  'readonly fast @sortedset',                'RO access @1 member@2',              '2.0.0', zrevrank,         "Returns a member's rank, counted from the highest score."],
  ['zscan',            -3, 'readonly @sortedset',                     'RO access @1',                       '2.8.0', zscan,            'Returns the next batch of members with their scores, and a cursor.'],
  ['zscore',           3,  'readonly fast @sortedset',                'RO access @1 member@2',              '1.2.0', zscore,           "Returns a member's score."],
  ['zunion',           -3, 'readonly @sortedset',                     'RO access @1:numkeys',               '6.2.0', zunion,           'Returns the members of all sorted sets, with aggregated scores.'],
  ['zunionstore',      -4, 'write denyoom @sortedset',                'OW update @1; RO access @2:numkeys', '2.0.0', zunionstore,      'Stores the members of all sorted sets, with aggregated scores.'],
];
