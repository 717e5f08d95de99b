/** CLUSTER SLOT-STATS: the usage of each slot that this node's shard owns. */
import { ERRORS } from '../../base/errors.js';
import type { Database } from '../../keyspace/database.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { integerAt } from '../arguments.js';
import type { Handler } from '../handler.js';
import { bytesOf } from '../server/memory.js';
import { type ClusterCall, inCluster, readSlot, writeFields, wrongSubcommandForm } from './in-cluster.js';

type Metric = readonly [name: string, of: (slot: number) => number];

/** The number of elements from which the size of a collection is estimated, as by MEMORY USAGE. */
const SAMPLES = 5;

function metricsOf({ db: { engine }, cluster }: ClusterCall): Metric[] {
  const sum = (of: (db: Database) => number): number => {
    let total = 0;
    for (let i = 0; i < engine.databaseCount; i++) total += of(engine.database(i));
    return total;
  };
  const metrics: Metric[] = [['key-count', (slot) => sum((db) => db.keysInSlot(slot))]];
  const counters = cluster.slotCounters;
  if (counters === null) return metrics;
  if (engine.profile.slotMemoryStats && counters.enabled.includes('mem'))
    metrics.push(['memory-bytes', (slot) => sum((db) => memoryOf(db, slot))]);
  if (counters.enabled.includes('cpu')) metrics.push(['cpu-usec', (slot) => counters.cpuMicros[slot]]);
  if (counters.enabled.includes('net'))
    metrics.push(
      ['network-bytes-in', (slot) => counters.bytesIn[slot]],
      ['network-bytes-out', (slot) => counters.bytesOut[slot]],
    );
  return metrics;
}

function memoryOf(db: Database, slot: number): number {
  let bytes = 0;
  if (db.keysInSlot(slot) > 0) db.engine.tables.each(db.slotTable(slot), (e) => (bytes += bytesOf(db, e, SAMPLES)));
  return bytes;
}

export const slotStats: Handler = inCluster((call) => {
  const { request, reply } = call;
  const metrics = metricsOf(call);
  const isRange = request.argc === 5 && request.is(2, 'slotsrange');
  if (!isRange && !request.is(2, 'orderby')) return wrongSubcommandForm(call);
  const slots = isRange ? slotsInRange(call) : slotsInOrder(call, metrics);
  if (slots === null) return;
  reply.arrayHeader(slots.length);
  for (const slot of slots) {
    reply.arrayHeader(2);
    reply.integer(slot);
    writeFields(
      reply,
      metrics.map(([name, of]) => [name, of(slot)]),
    );
  }
});

function ownSlots({ cluster }: ClusterCall, from: number, to: number): number[] {
  const slots: number[] = [];
  const { shardPrimaryId } = cluster;
  for (let slot = from; slot <= to; slot++) if (cluster.slots.ownerOf(slot) === shardPrimaryId) slots.push(slot);
  return slots;
}

function slotsInRange(call: ClusterCall): number[] | null {
  const { request, reply } = call;
  const from = readSlot(request, 3, reply);
  const to = Number.isNaN(from) ? from : readSlot(request, 4, reply);
  if (from <= to) return ownSlots(call, from, to);
  if (from > to) reply.error(`ERR Start slot number ${from} is greater than end slot number ${to}`);
  return null;
}

function slotsInOrder(call: ClusterCall, metrics: readonly Metric[]): number[] | null {
  const { request, reply } = call;
  const refuse = (text: string): null => {
    reply.error(text);
    return null;
  };
  const metric = metrics.find(([name]) => request.is(3, name));
  if (metric === undefined) return refuse('ERR Unrecognized sort metric for ORDERBY.');
  let limit: number | null = null;
  let sign: number | null = null;
  for (let i = 4; i < request.argc; i++) {
    const isLimit = request.is(i, 'limit') && i + 1 < request.argc;
    if (!isLimit && !request.is(i, 'asc') && !request.is(i, 'desc')) return refuse(ERRORS.SYNTAX);
    if ((isLimit ? limit : sign) !== null) return refuse('ERR Multiple filters of the same type are disallowed.');
    if (isLimit) limit = integerAt(request, ++i);
    else sign = request.is(i, 'asc') ? 1 : -1;
    if (limit !== null && !(limit >= 1 && limit <= SLOT_COUNT))
      return refuse('ERR Limit has to lie in between 1 and 16384 (maximum number of slots).');
  }
  return ownSlots(call, 0, SLOT_COUNT - 1)
    .map((slot) => ({ slot, value: metric[1](slot) }))
    .sort((a, b) => (sign ?? -1) * (a.value - b.value) || a.slot - b.slot)
    .slice(0, limit ?? SLOT_COUNT)
    .map(({ slot }) => slot);
}
