/** What code outside the modules may import of TimeSeries. It loads no other file of the module. */
import type { Engine } from '../../keyspace/engine.js';
import { moduleTypeNumber } from '../../keyspace/types/modules/module-type.js';
import type { SeriesLinks } from './storage/rules.js';
import type { SeriesStore } from './storage/store.js';

export type { RuleDefinition, SeriesLinks } from './storage/rules.js';

/** Returns the compaction rules and the source of the series in a record. */
export function seriesLinksAt(engine: Engine, r: number): SeriesLinks {
  return engine.values.modules.get(moduleTypeNumber<SeriesStore>('TSDB-TYPE')).links(r);
}
