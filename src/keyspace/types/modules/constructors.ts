/** The class of each module type. The lab has no modules, so scripts/build-lab.mjs empties this table. */
import type { CompileRegex } from '../../../base/host.js';
import type { Arena } from '../../arena.js';
import type { KeyHasher } from '../../hash.js';
import { BloomFilters } from '../bloom/bloom-filters.js';
import { CountMinSketches } from '../count-min/count-min-sketches.js';
import { CuckooFilters } from '../cuckoo/cuckoo-filters.js';
import { JsonType } from '../json/json-type.js';
import { TDigests } from '../t-digest/t-digests.js';
import { TopKs } from '../top-k/top-ks.js';
import {
  BLOOM_TYPE,
  COUNT_MIN_TYPE,
  CUCKOO_TYPE,
  JSON_TYPE,
  type ModuleType,
  T_DIGEST_TYPE,
  TOP_K_TYPE,
} from './module-type.js';

export type Constructor = new (arena: Arena, hasher: KeyHasher, compileRegex: CompileRegex | undefined) => ModuleType;

export const CONSTRUCTORS = {
  [JSON_TYPE]: JsonType,
  [BLOOM_TYPE]: BloomFilters,
  [CUCKOO_TYPE]: CuckooFilters,
  [COUNT_MIN_TYPE]: CountMinSketches,
  [TOP_K_TYPE]: TopKs,
  [T_DIGEST_TYPE]: TDigests,
} satisfies Record<number, Constructor>;
