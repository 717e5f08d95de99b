/** Each row takes out one safeguard of Search in a cluster. search-sim.mjs runs them. */

const SEARCH = 'modules/search/search.ts';
const CLUSTER = 'modules/search/cluster/';

// biome-ignore format: a table
export const SEARCH_MUTATIONS = [
  // invariant and name, file, original, replacement, and the first seed to try
  ['F1-moved-slot-stays',  SEARCH,                        'db.keysInSlot(slot) > 0',        'false', 28],
  ['F2-cover-not-checked', 'modules/shards/gather.ts',    'checkCover(outcome, topology)',  'null',  11],
  ['F2-migrate-not-held',  'modules/shards/holds.ts',     "['migrate', 'cluster|setslot']", '[]',    3],
  ['F2-imports-count',     'modules/shards/responder.ts', 'owned !== engine.size',          'false', 1],
  ['F3-no-tombstones',     `${CLUSTER}versions.ts`,       '...this.flushed, ...this.stored', '',     3],
  ['F4-cover-never-full',  'modules/shards/gather.ts',    'next === SLOT_COUNT',            'false', 1],
];
