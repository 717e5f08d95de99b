import type { BuiltinModule } from '../module.js';
import { vectorSetDocs } from './commands/docs.js';
import { VECTOR_SET_ROWS } from './commands/rows.js';
import type { VectorSetsInstance } from './commands/similar.js';
import { VectorSets } from './vector-sets.js';

export const vectorSetsModule: BuiltinModule = {
  name: 'vector-sets',
  commands: { name: 'module', rows: VECTOR_SET_ROWS, docs: vectorSetDocs },
  types: { vectorset: ({ engine }) => new VectorSets(engine) },
  start: (context): VectorSetsInstance => ({ context }),
};
