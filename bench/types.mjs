/**
 * The commands of `--parts streams,types`, for types that redis-benchmark has no default test for.
 *
 * `prepare` creates the keys in each round, `before` runs before each run, and `share` scales the request count. Each
 * run reads a group from the start, and there are more entries than requests. redis-benchmark replaces `__rand_int__`
 * with twelve digits.
 */
import { encode } from '../test/support/resp.mjs';

const RANDOM = '__rand_int__';

/** Returns an EVAL request that runs a command `times` times. */
const often = (times, ...call) => encode('EVAL', `for i = 1, ${times} do redis.call(${call.join(', ')}) end`, '0');

export const STREAMS = {
  prepare: [
    often(200_000, "'XADD'", "'log'", "i .. '-0'", "'sensor'", 'i', "'place'", "'hall'", "'value'", 'i * 0.5'),
    encode('XGROUP', 'CREATE', 'log', 'done', '0'),
    encode('EVAL', "redis.call('XREADGROUP', 'GROUP', 'done', 'one', 'COUNT', 200000, 'STREAMS', 'log', '>')", '0'),
  ],
  calls: {
    XADD: { words: ['XADD', 'new', '*', 'sensor', RANDOM, 'place', 'hall', 'value', '12.5'] },
    XREAD: { words: ['XREAD', 'COUNT', '10', 'STREAMS', 'log', '100000-0'], share: 0.3 },
    XREADGROUP: {
      words: ['XREADGROUP', 'GROUP', 'workers', 'one', 'COUNT', '1', 'STREAMS', 'log', '>'],
      before: [encode('XGROUP', 'DESTROY', 'log', 'workers'), encode('XGROUP', 'CREATE', 'log', 'workers', '0')],
      share: 0.4,
    },
    XACK: { words: ['XACK', 'log', 'done', `${RANDOM}-0`] },
    XRANGE_100: { words: ['XRANGE', 'log', '100000-0', '+', 'COUNT', '100'], share: 0.06 },
  },
};

const MIB = 1 << 20;

export const TYPES = {
  prepare: [
    encode('EVAL', `redis.call('SET', 'bits', string.rep('sextet', ${Math.ceil(MIB / 6)}))`, '0'),
    encode('COPY', 'bits', 'more'),
    often(1000, "'RPUSH'", "'list'", '(i * 7919) % 1000'),
    often(
      20_000,
      "'GEOADD'",
      "'places'",
      '13 + (i * 7919 % 20000) / 10000',
      '52 + (i * 104729 % 20000) / 10000',
      "'p' .. i",
    ),
    often(10_000, "'PFADD'", "'seen'", 'i'),
  ],
  calls: {
    SETBIT: { words: ['SETBIT', `flags:${RANDOM}`, '100', '1'] },
    BITCOUNT_1M: { words: ['BITCOUNT', 'bits'], share: 0.004 },
    BITOP_1M: { words: ['BITOP', 'XOR', 'both', 'bits', 'more'], share: 0.002 },
    PFADD: { words: ['PFADD', 'visits', RANDOM] },
    PFCOUNT: { words: ['PFCOUNT', 'seen'] },
    GEOADD: { words: ['GEOADD', 'taxis', '13.4', '52.5', RANDOM] },
    GEOSEARCH_100: {
      words: ['GEOSEARCH', 'places', 'FROMLONLAT', '14', '53', 'BYRADIUS', '500', 'km', 'COUNT', '100', 'ANY'],
      share: 0.06,
    },
    SORT_1000: { words: ['SORT', 'list'], share: 0.01 },
  },
};
