/** A shard record above the diagram. Its tick is the legend for those on the nodes. */
import type { JSX } from 'preact';
import type { RecordSnapshot } from '../../../playback/types.js';
import { shardColour } from './shards.js';

export function RecordCard({ record, shard }: { record: RecordSnapshot; shard: number | undefined }): JSX.Element {
  return (
    <span class="shard-record" style={{ '--shard': `var(${shardColour(shard)})` }}>
      <strong>Shard record:</strong> primary {record.primary}, <i class="in-sync" aria-hidden="true" /> in sync{' '}
      {record.inSync.join(', ')}
    </span>
  );
}
