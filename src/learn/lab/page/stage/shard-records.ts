/** The shard records in force under `durability quorum`. Without that mode, there are none. */
import type { NodeSnapshot, RecordSnapshot } from '../../../playback/types.js';

/** Returns the newest committed record of each shard. An isolated or paused node still holds an older one. */
export function recordsOf(nodes: readonly NodeSnapshot[]): RecordSnapshot[] {
  const all = nodes.flatMap(({ records = [] }) => records).sort((a, b) => a.term - b.term || a.version - b.version);
  return [...new Map(all.map((record) => [record.shard, record])).values()];
}

/** Returns the record of a node's shard. The node may have left the in-sync set, and may not know that yet. */
export function recordOf(name: string | undefined, nodes: readonly NodeSnapshot[]): RecordSnapshot | undefined {
  const records = recordsOf(nodes);
  const node = nodes.find((one) => one.name === name);
  return (
    records.find(({ shard }) => shard === node?.shard) ?? records.find(({ inSync }) => inSync.includes(name ?? ''))
  );
}
