/** The command table rows of the bloom module. See row.ts for the columns. */
import type { Row } from '../../../commands/row.js';
import { bfAdd, bfCard, bfDebug, bfExists, bfInfo, bfInsert, bfMadd, bfMexists, bfReserve } from './bloom.js';
import { bfLoadchunk, bfScandump, cfLoadchunk, cfScandump } from './chunks.js';
import { cmsIncrby, cmsInfo, cmsInitbydim, cmsInitbyprob, cmsMerge, cmsQuery } from './count-min.js';
import {
  cfAdd,
  cfAddnx,
  cfCompact,
  cfCount,
  cfDebug,
  cfDel,
  cfExists,
  cfInfo,
  cfInsert,
  cfInsertnx,
  cfMexists,
  cfReserve,
} from './cuckoo.js';
import {
  tdigestAdd,
  tdigestByrank,
  tdigestByrevrank,
  tdigestCdf,
  tdigestCreate,
  tdigestInfo,
  tdigestMax,
  tdigestMerge,
  tdigestMin,
  tdigestQuantile,
  tdigestRank,
  tdigestReset,
  tdigestRevrank,
  tdigestTrimmedMean,
} from './t-digest.js';
import { topkAdd, topkCount, topkIncrby, topkInfo, topkList, topkQuery, topkReserve } from './top-k.js';

const WRITE = 'write denyoom module';
const QUICK = `${WRITE} quick`;
const FAST_WRITE = 'write module fast';
const READ = 'readonly module';
const FAST_READ = 'readonly module fast';
/** Redis gives every key of these commands the same flags, whether the command reads or writes it. */
const KEY = 'RW access update @1';
/** RedisBloom 2.8 does not declare the sources of a merge, so they escape ACL rules and slot checks. */
const MERGE_KEYS = `${KEY}; RO access @2:numkeys`;

// biome-ignore format: a table
export const PROBABILISTIC_ROWS: readonly Row[] = [
  // name                  arity flags       keys        since    handler             summary
  ['bf.add',               -1,   QUICK,      KEY,        '1.0.0', bfAdd,              'Adds an item to a Bloom filter, creating the filter if needed.'],
  ['bf.card',              -1,   FAST_READ,  KEY,        '1.0.0', bfCard,             'Returns the number of items that were added to a Bloom filter.'],
  ['bf.debug',             -1,   FAST_READ,  KEY,        '1.0.0', bfDebug,            'Describes the layers of a Bloom filter.'],
  ['bf.exists',            -1,   FAST_READ,  KEY,        '1.0.0', bfExists,           'Tests whether a Bloom filter may contain an item.'],
  ['bf.info',              -1,   FAST_READ,  KEY,        '1.0.0', bfInfo,             'Returns the size and the settings of a Bloom filter.'],
  ['bf.insert',            -1,   WRITE,      KEY,        '1.0.0', bfInsert,           'Adds items to a Bloom filter, with options for creating it.'],
  ['bf.loadchunk',         -1,   WRITE,      KEY,        '1.0.0', bfLoadchunk,        'Restores a piece of a Bloom filter from BF.SCANDUMP.'],
  ['bf.madd',              -1,   WRITE,      KEY,        '1.0.0', bfMadd,             'Adds items to a Bloom filter, creating the filter if needed.'],
  ['bf.mexists',           -1,   FAST_READ,  KEY,        '1.0.0', bfMexists,          'Tests whether a Bloom filter may contain each of several items.'],
  ['bf.reserve',           -1,   WRITE,      KEY,        '1.0.0', bfReserve,          'Creates an empty Bloom filter.'],
  ['bf.scandump',          -1,   FAST_READ,  KEY,        '1.0.0', bfScandump,         'Returns the next piece of a Bloom filter.'],
  ['cf.add',               -1,   WRITE,      KEY,        '1.0.0', cfAdd,              'Adds an item to a cuckoo filter, creating the filter if needed.'],
  ['cf.addnx',             -1,   WRITE,      KEY,        '1.0.0', cfAddnx,            'Adds an item to a cuckoo filter unless the filter may contain it.'],
  ['cf.compact',           -1,   FAST_WRITE, KEY,        '1.0.0', cfCompact,          'Moves the items of a cuckoo filter into its older sub-filters.'],
  ['cf.count',             -1,   FAST_READ,  KEY,        '1.0.0', cfCount,            'Estimates how often an item occurs in a cuckoo filter.'],
  ['cf.debug',             -1,   FAST_READ,  KEY,        '1.0.0', cfDebug,            'Describes a cuckoo filter in one line.'],
  ['cf.del',               -1,   FAST_WRITE, KEY,        '1.0.0', cfDel,              'Removes one occurrence of an item from a cuckoo filter.'],
  ['cf.exists',            -1,   FAST_READ,  KEY,        '1.0.0', cfExists,           'Tests whether a cuckoo filter may contain an item.'],
  ['cf.info',              -1,   FAST_READ,  KEY,        '1.0.0', cfInfo,             'Returns the size and the settings of a cuckoo filter.'],
  ['cf.insert',            -1,   WRITE,      KEY,        '1.0.0', cfInsert,           'Adds items to a cuckoo filter, with options for creating it.'],
  ['cf.insertnx',          -1,   WRITE,      KEY,        '1.0.0', cfInsertnx,         'Adds the items that a cuckoo filter does not contain.'],
  ['cf.loadchunk',         -1,   WRITE,      KEY,        '1.0.0', cfLoadchunk,        'Restores a piece of a cuckoo filter from CF.SCANDUMP.'],
  ['cf.mexists',           -1,   FAST_READ,  KEY,        '1.0.0', cfMexists,          'Tests whether a cuckoo filter may contain each of several items.'],
  ['cf.reserve',           -1,   WRITE,      KEY,        '1.0.0', cfReserve,          'Creates an empty cuckoo filter.'],
  ['cf.scandump',          -1,   FAST_READ,  KEY,        '1.0.0', cfScandump,         'Returns the next piece of a cuckoo filter.'],
  ['cms.incrby',           -1,   WRITE,      KEY,        '2.0.0', cmsIncrby,          'Increases the counts of items in a count-min sketch.'],
  ['cms.info',             -1,   READ,       KEY,        '2.0.0', cmsInfo,            'Returns the dimensions and the total count of a count-min sketch.'],
  ['cms.initbydim',        -1,   WRITE,      KEY,        '2.0.0', cmsInitbydim,       'Creates a count-min sketch with a given width and depth.'],
  ['cms.initbyprob',       -1,   WRITE,      KEY,        '2.0.0', cmsInitbyprob,      'Creates a count-min sketch with a given accuracy.'],
  ['cms.merge',            -1,   WRITE,      MERGE_KEYS, '2.0.0', cmsMerge,           'Stores the weighted sum of count-min sketches.'],
  ['cms.query',            -1,   READ,       KEY,        '2.0.0', cmsQuery,           'Estimates the counts of items in a count-min sketch.'],
  ['topk.add',             -1,   WRITE,      KEY,        '2.0.0', topkAdd,            'Counts items in a top-k list, and returns the items that they displace.'],
  ['topk.count',           -1,   READ,       KEY,        '2.0.0', topkCount,          'Estimates the counts of items in a top-k list.'],
  ['topk.incrby',          -1,   WRITE,      KEY,        '2.0.0', topkIncrby,         'Counts items in a top-k list a given number of times.'],
  ['topk.info',            -1,   READ,       KEY,        '2.0.0', topkInfo,           'Returns the settings of a top-k list.'],
  ['topk.list',            -1,   READ,       KEY,        '2.0.0', topkList,           'Returns the items of a top-k list.'],
  ['topk.query',           -1,   READ,       KEY,        '2.0.0', topkQuery,          'Tests whether items are in a top-k list.'],
  ['topk.reserve',         -1,   WRITE,      KEY,        '2.0.0', topkReserve,        'Creates an empty top-k list.'],
  ['tdigest.add',          -1,   WRITE,      KEY,        '2.4.0', tdigestAdd,         'Adds observations to a t-digest.'],
  ['tdigest.byrank',       -1,   READ,       KEY,        '2.4.0', tdigestByrank,      'Estimates the observations with the given ranks.'],
  ['tdigest.byrevrank',    -1,   READ,       KEY,        '2.4.0', tdigestByrevrank,   'Estimates the observations with the given ranks from the top.'],
  ['tdigest.cdf',          -1,   READ,       KEY,        '2.4.0', tdigestCdf,         'Estimates the fraction of the observations below each value.'],
  ['tdigest.create',       -1,   WRITE,      KEY,        '2.4.0', tdigestCreate,      'Creates an empty t-digest.'],
  ['tdigest.info',         -1,   READ,       KEY,        '2.4.0', tdigestInfo,        'Returns the size and the settings of a t-digest.'],
  ['tdigest.max',          -1,   READ,       KEY,        '2.4.0', tdigestMax,         'Returns the largest observation of a t-digest.'],
  ['tdigest.merge',        -1,   WRITE,      MERGE_KEYS, '2.4.0', tdigestMerge,       'Merges t-digests into a destination key.'],
  ['tdigest.min',          -1,   READ,       KEY,        '2.4.0', tdigestMin,         'Returns the smallest observation of a t-digest.'],
  ['tdigest.quantile',     -1,   READ,       KEY,        '2.4.0', tdigestQuantile,    'Estimates the observations at the given quantiles.'],
  ['tdigest.rank',         -1,   READ,       KEY,        '2.4.0', tdigestRank,        'Estimates the number of observations below each value.'],
  ['tdigest.reset',        -1,   WRITE,      KEY,        '2.4.0', tdigestReset,       'Removes all observations from a t-digest.'],
  ['tdigest.revrank',      -1,   READ,       KEY,        '2.4.0', tdigestRevrank,     'Estimates the number of observations above each value.'],
  ['tdigest.trimmed_mean', -1,   READ,       KEY,        '2.4.0', tdigestTrimmedMean, 'Estimates the mean of the observations between two quantiles.'],
];
