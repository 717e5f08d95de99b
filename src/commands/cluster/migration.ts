/**
 * Redis' command for atomic slot migration, CLUSTER MIGRATION. docs/operate/MIXED-CLUSTERS.md describes the protocol.
 */
import { wrongArity } from '../../base/errors.js';
import { rangesText, slotsOf } from '../../slots/atomic/dialect.js';
import type { Handler } from '../handler.js';
import type { MigrationRecord } from './api.js';
import { type ClusterCall, type Fields, inCluster, readSlotRanges, writeFields } from './in-cluster.js';

const UNKNOWN_ARGUMENT = 'ERR unknown argument';

export const migration: Handler = inCluster((call) => {
  const { request, reply, cluster } = call;
  if (request.is(2, 'import')) return beginImport(call);
  if (!request.is(2, 'status') && !request.is(2, 'cancel')) return reply.error(UNKNOWN_ARGUMENT);
  const isAll = request.is(3, 'all');
  if (!isAll && !request.is(3, 'id')) return reply.error(UNKNOWN_ARGUMENT);
  if (request.argc !== (isAll ? 4 : 5)) return reply.error(wrongArity('cluster|migration'));
  const name = isAll ? null : request.text(4);
  const matches = (record: MigrationRecord): boolean =>
    !record.isOnPrimary && (name ?? record.spec.name) === record.spec.name;
  if (request.is(2, 'cancel')) return reply.integer(cluster.migrations.cancel(matches));
  const records = cluster.migrations.records().filter(matches);
  reply.arrayHeader(records.length);
  for (const record of records) writeFields(reply, fieldsOf(record));
});

function beginImport({ request, reply, cluster }: ClusterCall): void {
  if (request.argc % 2 === 0) return reply.error(wrongArity('cluster|migration'));
  const ranges = readSlotRanges(request, 3, reply);
  if (ranges === null) return;
  const { migrations } = cluster;
  if (cluster.role === 'replica') return reply.error('ERR slot migration not allowed on replica.');
  if (migrations.openSlots !== null)
    return reply.error('ERR all slot states must be STABLE to start a slot migration task.');
  const importing = migrations.activeSlots('target');
  const overlapping = ranges.find((range) => [...slotsOf([range])].some((slot) => importing.has(slot)));
  if (overlapping) return reply.error(`ERR overlapping import exists for slot range: ${rangesText([overlapping])}`);
  const sourceId = cluster.slots.ownerOf(ranges[0].from) ?? '';
  for (const slot of slotsOf(ranges)) {
    const owner = cluster.slots.ownerOf(slot);
    if (owner === null) return reply.error(`ERR slot has no owner: ${slot}`);
    if (owner !== sourceId) return reply.error('ERR slots belong to different source nodes');
  }
  if (sourceId === cluster.myId) return reply.error('ERR this node is already the owner of the slot range');
  // An import that waits for its next attempt gives way to a new one.
  migrations.cancel(({ state }) => state === 'failed');
  // The source reports a task as completed just before this node leaves `takeover`. The new import waits for that.
  if (migrations.records().some(({ isActive, state }) => isActive && state !== 'takeover'))
    return reply.error('ERR another ASM task is already in progress');
  reply.bulkText(migrations.begin('target', sourceId, ranges));
}

function fieldsOf(record: MigrationRecord): Fields {
  const { name, side, ranges, sourceId, targetId } = record.spec;
  return [
    ['id', name],
    ['slots', rangesText(ranges)],
    ['source', sourceId],
    ['dest', targetId],
    ['operation', side === 'source' ? 'migrate' : 'import'],
    ['state', record.state],
    ['last_error', record.message],
    ['retries', record.retries],
    ['create_time', record.createdAt],
    ['start_time', record.startedAt],
    ['end_time', record.endedAt],
    ['write_pause_ms', record.pauseMs],
  ];
}
