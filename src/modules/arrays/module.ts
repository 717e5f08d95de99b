import type { BuiltinModule } from '../module.js';
import { ArrayType } from './array-type.js';
import { arrayDocs } from './commands/docs.js';
import { ARRAY_ROWS } from './commands/rows.js';
import { conflictOf, SETTINGS } from './settings.js';

export const arraysModule: BuiltinModule = {
  name: 'arrays',
  commands: { name: 'array', rows: ARRAY_ROWS, docs: arrayDocs },
  settings: SETTINGS,
  settingProfiles: ['redis-8'],
  conflictOf,
  types: { array: (context) => new ArrayType(context) },
};
