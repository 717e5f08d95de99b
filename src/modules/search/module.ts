import type { BuiltinModule } from '../module.js';
import { defaultsOf, directiveOf, directiveValue, warnOfArguments } from './commands/config.js';
import { searchDocs } from './commands/docs.js';
import { SEARCH_ROWS } from './commands/rows.js';
import { ALL_SETTINGS, conflictOf, STARTUP_SETTINGS } from './schema/settings.js';
import { Search } from './search.js';
import { AUX_FORMAT } from './storage/records.js';
import { SuggestionTrees } from './suggestions/suggestion-trees.js';

export const searchModule: BuiltinModule = {
  name: 'search',
  commands: { name: 'module', rows: SEARCH_ROWS, docs: searchDocs },
  settings: ALL_SETTINGS,
  startupSettings: STARTUP_SETTINGS,
  defaultsOf,
  conflictOf,
  directiveOf,
  directiveValue,
  types: { trietype0: ({ engine }) => new SuggestionTrees(engine) },
  aux: AUX_FORMAT,
  start(context) {
    warnOfArguments(context);
    return new Search(context);
  },
};
