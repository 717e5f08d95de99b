/** The ACL categories and key flags of RedisBloom 8 and valkey-bloom. Types that Valkey lacks follow Redis. */
import { BOTH, family, type ProfileChange, REDIS, VALKEY } from '../../../commands/profile-rows.js';

const BLOOM_READS = family('bf', 'card debug exists info mexists scandump');
const READ_KEY = 'RO access @1';

// biome-ignore format: a table
export const PROFILE_CHANGES: readonly ProfileChange[] = [
  [BOTH,   BLOOM_READS,                                            { flags: '+@read +@bloom' }],
  [REDIS,  BLOOM_READS,                                            { keys: READ_KEY }],
  [BOTH,   family('bf', 'add insert loadchunk madd reserve'),      { flags: '+@write +@bloom' }],
  [BOTH,   family('bf', 'card info reserve'),                      { flags: '+@fast' }],
  [VALKEY, family('bf', 'add exists insert madd mexists'),         { flags: '+@fast' }],
  [BOTH,   family('cf', 'count debug exists info mexists scandump'), { flags: '+@read +@cuckoo', keys: READ_KEY }],
  [BOTH,   family('cf', 'add addnx compact del insert insertnx loadchunk reserve'), { flags: '+@write +@cuckoo' }],
  [BOTH,   family('cms', 'info query'),                            { flags: '+@read +@cms', keys: READ_KEY }],
  [BOTH,   family('cms', 'incrby initbydim initbyprob merge'),     { flags: '+@write +@cms' }],
  [BOTH,   family('topk', 'count info list query'),                { flags: '+@read +@topk', keys: READ_KEY }],
  [BOTH,   family('topk', 'add incrby reserve'),                   { flags: '+@write +@topk' }],
  [BOTH,   family('tdigest', 'byrank byrevrank cdf info max min quantile rank revrank'),
           { flags: '+@read +@fast +@tdigest', keys: READ_KEY }],
  [BOTH,   'tdigest.trimmed_mean',                                 { flags: '+@read +@tdigest', keys: READ_KEY }],
  [BOTH,   family('tdigest', 'add create merge reset'),            { flags: '+@write +@tdigest' }],
  [BOTH,   'cf.info cf.reserve cms.info cms.initbydim cms.initbyprob topk.info topk.reserve tdigest.create tdigest.reset',
           { flags: '+@fast' }],
];
