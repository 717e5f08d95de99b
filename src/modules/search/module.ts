import type { BuiltinModule } from '../module.js';
import { applyModuleArguments } from './commands/config.js';
import { searchDocs } from './commands/docs.js';
import { SEARCH_ROWS } from './commands/rows.js';
import { SETTINGS } from './schema/settings.js';
import { Search } from './search.js';

export const searchModule: BuiltinModule = {
  name: 'search',
  commands: { name: 'module', rows: SEARCH_ROWS, docs: searchDocs },
  settings: SETTINGS,
  start(context) {
    applyModuleArguments(context);
    return new Search(context);
  },
};
