import type { BuiltinModule } from '../module.js';
import { vectorSetDocs } from './commands/docs.js';
import { VECTOR_SET_ROWS } from './commands/rows.js';
import type { VectorSetsInstance } from './commands/similar.js';
import { VectorSets } from './vector-sets.js';

export const vectorSetsModule: BuiltinModule = {
  name: 'vector-sets',
  commands: { name: 'module', rows: VECTOR_SET_ROWS, docs: vectorSetDocs },
  settings: [
    ['vset-force-single-threaded-execution', 'yes/no', 'no', null, 'No effect in sextet, which has one thread.'],
  ],
  settingProfiles: ['redis-8'],
  types: { vectorset: ({ engine }) => new VectorSets(engine) },
  start: (context): VectorSetsInstance => ({ context }),
};
