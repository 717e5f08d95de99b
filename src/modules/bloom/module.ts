import type { BuiltinModule } from '../module.js';
import { probabilisticDocs } from './commands/docs.js';
import { PROFILE_CHANGES } from './commands/profile-rows.js';
import { PROBABILISTIC_ROWS } from './commands/rows.js';
import { argumentError, conflictOf, directiveOf, SETTINGS } from './settings.js';
import { BloomFilters } from './types/bloom-filters.js';
import { CountMinSketches } from './types/count-min-sketches.js';
import { CuckooFilters } from './types/cuckoo-filters.js';
import { TDigests } from './types/t-digests.js';
import { TopKs } from './types/top-ks.js';

export const bloomModule: BuiltinModule = {
  name: 'bloom',
  commands: { name: 'module', rows: PROBABILISTIC_ROWS, docs: probabilisticDocs, changes: PROFILE_CHANGES },
  settings: SETTINGS,
  settingProfiles: ['redis-8'],
  conflictOf,
  directiveOf,
  argumentError,
  types: {
    'MBbloom--': ({ engine }) => new BloomFilters(engine.arena),
    'CMSk-TYPE': ({ engine }) => new CountMinSketches(engine.arena),
    MBbloomCF: ({ engine }) => new CuckooFilters(engine.arena),
    'TDIS-TYPE': ({ engine }) => new TDigests(engine.arena),
    'TopK-TYPE': ({ engine }) => new TopKs(engine.arena),
  },
};
