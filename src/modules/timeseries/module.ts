import type { BuiltinModule } from '../module.js';
import { seriesDocs } from './commands/docs.js';
import { SERIES_ROWS } from './commands/rows.js';
import { compactArrived } from './compaction.js';
import { TimeSeries } from './instance.js';
import { argumentError, directiveOf, SETTINGS } from './settings.js';
import { SeriesStore } from './storage/store.js';

export const timeseriesModule: BuiltinModule = {
  name: 'timeseries',
  commands: { name: 'module', rows: SERIES_ROWS, docs: seriesDocs },
  settings: SETTINGS,
  argumentError,
  directiveOf,
  types: {
    // A tool that loads values has no instance.
    'TSDB-TYPE': ({ engine }) =>
      new SeriesStore(
        engine,
        (hasSeries) => (engine.moduleInstance('timeseries') as TimeSeries | null)?.followKeys(hasSeries),
        compactArrived,
      ),
  },
  start: (context) => new TimeSeries(context),
};
