import type { BuiltinModule } from '../module.js';
import { directiveOf, directiveValue, warnOfUnusedArguments } from './commands/config.js';
import { searchDocs } from './commands/docs.js';
import { SEARCH_ROWS } from './commands/rows.js';
import { SETTINGS } from './schema/settings.js';
import { Search } from './search.js';
import { AUX_FORMAT } from './storage/records.js';
import { SuggestionTrees } from './suggestions/suggestion-trees.js';

export const searchModule: BuiltinModule = {
  name: 'search',
  commands: { name: 'module', rows: SEARCH_ROWS, docs: searchDocs },
  settings: SETTINGS,
  directiveOf,
  directiveValue,
  types: { trietype0: ({ engine }) => new SuggestionTrees(engine) },
  aux: AUX_FORMAT,
  start(context) {
    warnOfUnusedArguments(context);
    return new Search(context);
  },
};
