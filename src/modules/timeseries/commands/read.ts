/** The commands that read one series. */
import type { Handler } from '../../../commands/handler.js';
import { activeRules, latestOf, originOf } from '../compaction.js';
import { seriesIn, storeOf } from '../keys.js';
import { AGGREGATORS } from '../query/bucket.js';
import { queryColumns } from '../query/columns.js';
import { double, type ReplyValue, record, simple, writeValue } from '../../search/reply-value.js';
import { timeSeriesOf } from '../instance.js';
import { checkHeap, fail } from '../series-error.js';
import { sizeOf } from '../storage/chunk.js';
import {
  CHUNK_SIZE,
  COUNT,
  FIRST_TIME,
  IGNORE_TIME,
  IGNORE_VALUE,
  LAST_TIME,
  POLICY,
  RETENTION,
  UNCOMPRESSED,
} from '../storage/layout.js';
import { bucketingOf, destinationName } from '../storage/rules.js';
import { POLICIES, type Series } from '../storage/series.js';
import { indexOf } from './arguments.js';
import { ENCODINGS } from './define.js';
import { readRange } from './query-syntax.js';
import { writeOptionalSample, writeSample, writeSamples } from './replies.js';
import { policyOf } from './write.js';

export const get: Handler = (request, reply, db) => {
  const series = seriesIn(db, db.lookup(request, 1));
  if (request.argc === 3 && !request.is(2, 'latest')) fail('wrong 3rd argument');
  const latest = request.argc === 3 ? latestOf(db, series) : null;
  if (latest !== null || series.chunkCount === 0) writeOptionalSample(reply, latest);
  else writeSample(reply, series.lastTime, series.lastValue);
};

export function range(isReversed: boolean): Handler {
  return (request, reply, db) => {
    const series = seriesIn(db, db.lookup(request, 1));
    const latest = indexOf(request, 'latest', 4) > 0 ? latestOf(db, series) : null;
    const query = readRange(request, 2, isReversed);
    writeSamples(reply, queryColumns(series, query, latest), query.aggregators.length);
  };
}

const CHUNK_DESCRIPTION_BYTES = 600;

function describeChunk(startTimestamp: number, endTimestamp: number, samples: number, size: number): ReplyValue {
  const bytesPerSample = double(samples === 0 ? 0 : Math.fround(size / samples));
  return record({ startTimestamp, endTimestamp, samples, size, bytesPerSample });
}

function describeChunks(series: Series): ReplyValue {
  if (series.chunkCount === 0) return [describeChunk(-1, -1, 0, series.fields.word(CHUNK_SIZE))];
  return Array.from({ length: series.chunkCount }, (_, i) => {
    const chunk = series.chunk(i);
    return describeChunk(chunk.get(FIRST_TIME), chunk.get(LAST_TIME), chunk.word(COUNT), sizeOf(chunk));
  });
}

export const info: Handler = (request, reply, db) => {
  const series = seriesIn(db, db.lookup(request, 1));
  const { fields } = series;
  const isDebug = indexOf(request, 'debug', 2) > 0;
  const memoryUsage = storeOf(db).bytesOf(series);
  const textBytes = memoryUsage - series.chunkBytes;
  checkHeap(timeSeriesOf(db).context, textBytes + (isDebug ? series.chunkCount * CHUNK_DESCRIPTION_BYTES : 0));
  const labels = storeOf(db).labels.of(series);
  const rules = activeRules(db, series).map((rule) => {
    const { aggregator, duration, alignment } = bucketingOf(rule);
    return [destinationName(rule), [duration, simple(AGGREGATORS[aggregator].toUpperCase()), alignment]];
  });
  const showsPolicy = fields.word(POLICY) !== 0 || db.engine.profile.seriesShowsDefaultPolicy;
  const description = record({
    totalSamples: series.countFrom(series.retainedFrom),
    memoryUsage,
    firstTimestamp: series.firstTime,
    lastTimestamp: Math.max(0, series.lastTime),
    retentionTime: fields.get(RETENTION),
    chunkCount: Math.max(1, series.chunkCount),
    chunkSize: fields.word(CHUNK_SIZE),
    chunkType: simple(ENCODINGS[fields.word(UNCOMPRESSED)]),
    duplicatePolicy: showsPolicy ? simple(POLICIES[policyOf(db, series)]) : null,
    labels: reply.resp === 3 ? { map: labels.flat() } : labels,
    sourceKey: originOf(db, series) && series.source,
    rules: reply.resp === 3 ? { map: rules.flat() } : rules.map((rule) => rule.flat()),
    ignoreMaxTimeDiff: fields.get(IGNORE_TIME),
    ignoreMaxValDiff: double(fields.get(IGNORE_VALUE)),
    ...(isDebug && { keySelfName: series.name, Chunks: describeChunks(series) }),
  });
  writeValue(reply, description);
};
