/** The list of built-in modules. A program passes it to its nodes in `ConfigEnv`; the lab passes none. */
import { arraysModule } from './arrays/module.js';
import { bloomModule } from './bloom/module.js';
import { groupsWith } from './groups.js';
import { jsonModule } from './json/module.js';
import type { BuiltinModule } from './module.js';
import { searchModule } from './search/module.js';
import { timeseriesModule } from './timeseries/module.js';
import { vectorSetsModule } from './vector-sets/module.js';

export const BUILTIN_MODULES: readonly BuiltinModule[] = [
  jsonModule,
  bloomModule,
  searchModule,
  timeseriesModule,
  vectorSetsModule,
  arraysModule,
];

/** The commands of the core and of all modules. */
export const ALL_GROUPS = groupsWith(BUILTIN_MODULES);
