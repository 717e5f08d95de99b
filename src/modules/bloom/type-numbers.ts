import { moduleTypeNumber } from '../../keyspace/types/modules/module-type.js';
import type { BloomFilters } from './types/bloom-filters.js';
import type { CountMinSketches } from './types/count-min-sketches.js';
import type { CuckooFilters } from './types/cuckoo-filters.js';
import type { TDigests } from './types/t-digests.js';
import type { TopKs } from './types/top-ks.js';

export const BLOOM_TYPE = moduleTypeNumber<BloomFilters>('MBbloom--');
export const COUNT_MIN_TYPE = moduleTypeNumber<CountMinSketches>('CMSk-TYPE');
export const CUCKOO_TYPE = moduleTypeNumber<CuckooFilters>('MBbloomCF');
export const T_DIGEST_TYPE = moduleTypeNumber<TDigests>('TDIS-TYPE');
export const TOP_K_TYPE = moduleTypeNumber<TopKs>('TopK-TYPE');
