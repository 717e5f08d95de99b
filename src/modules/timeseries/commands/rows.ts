/** The command table rows of TimeSeries. See row.ts for the columns. */
import type { Row } from '../../../commands/row.js';
import { handler } from './arguments.js';
import { alter, create, createRule, deleteRule } from './define.js';
import { mget, mrange, queryIndex } from './multi.js';
import { get, info, range } from './read.js';
import { add, decrby, del, incrby, madd } from './write.js';

const READ = 'readonly module @read @timeseries';
const WRITE = 'write module @write @timeseries';
const GROW = `denyoom ${WRITE}`;
const RO = 'RO access @1';
const RW = 'RW access update @1';
const EACH = 'RW access update @1..-1/3';
/** Redis declares only the source of a rule, so that neither permissions nor slots are checked for the destination. */
const BOTH = 'RW access update @1..+1';

// biome-ignore format: a table
export const SERIES_ROWS: readonly Row[] = [
  ['ts.add',        -1, GROW,  RW,   '1.0.0', handler(add, 4),           'Adds a sample to a time series.'],
  ['ts.alter',      -1, GROW,  RW,   '1.0.0', handler(alter, 2),         'Changes the options of a time series.'],
  ['ts.create',     -1, GROW,  RW,   '1.0.0', handler(create, 2),        'Creates a time series.'],
  ['ts.createrule', -1, GROW,  BOTH, '1.0.0', handler(createRule, 6, 7), 'Creates a compaction rule.'],
  ['ts.decrby',     -1, GROW,  RW,   '1.0.0', handler(decrby, 3),        'Stores the last value minus a number.'],
  ['ts.del',        -1, WRITE, RW,   '1.6.0', handler(del, 4, 4),        'Deletes the samples of a time range.'],
  ['ts.deleterule', -1, WRITE, BOTH, '1.0.0', handler(deleteRule, 3, 3), 'Deletes a compaction rule.'],
  ['ts.get',        -1, READ,  RO,   '1.0.0', handler(get, 2, 3),        'Returns the last sample.'],
  ['ts.incrby',     -1, GROW,  RW,   '1.0.0', handler(incrby, 3),        'Stores the last value plus a number.'],
  ['ts.info',       -1, READ,  RO,   '1.0.0', handler(info, 2, 3),       'Describes a time series.'],
  ['ts.madd',       -1, GROW,  EACH, '1.0.0', madd,                      'Adds samples to existing time series.'],
  ['ts.mget',       -1, READ,  '',   '1.0.0', handler(mget, 3),          'Returns the last samples, by labels.'],
  ['ts.mrange',     -1, READ,  '',   '1.0.0', handler(mrange(false), 4), 'Returns time ranges, by labels.'],
  ['ts.mrevrange',  -1, READ,  '',   '1.4.0', handler(mrange(true), 4),  'Like TS.MRANGE, newest first.'],
  ['ts.queryindex', -1, READ,  '',   '1.0.0', handler(queryIndex, 2),    'Lists time series by their labels.'],
  ['ts.range',      -1, READ,  RO,   '1.0.0', handler(range(false), 4),  'Returns or aggregates a time range.'],
  ['ts.revrange',   -1, READ,  RO,   '1.4.0', handler(range(true), 4),   'Like TS.RANGE, newest first.'],
];
