import type { BuiltinModule } from '../module.js';
import { ArrayType } from './array-type.js';
import { arrayDocs } from './commands/docs.js';
import { ARRAY_ROWS } from './commands/rows.js';

export const arraysModule: BuiltinModule = {
  name: 'arrays',
  commands: { name: 'array', rows: ARRAY_ROWS, docs: arrayDocs },
  types: { array: (context) => new ArrayType(context) },
};
