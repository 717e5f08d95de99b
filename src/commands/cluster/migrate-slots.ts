/**
 * Valkey's commands for atomic slot migration: CLUSTER MIGRATESLOTS, GETSLOTMIGRATIONS, CANCELSLOTMIGRATIONS and the
 * internal CLUSTER SYNCSLOTS. docs/operate/MIXED-CLUSTERS.md describes the protocol.
 */
import { ERRORS, quotedLast } from '../../base/errors.js';
import { isNodeId } from '../../gossip/bus/malformed.js';
import { rangesText, slotsOf } from '../../slots/atomic/dialect.js';
import { parseImportTask } from '../../slots/atomic/redis.js';
import type { SlotRange } from '../../slots/slot-set.js';
import { integerAt } from '../arguments.js';
import type { Handler } from '../handler.js';
import type { MigrationRecord } from './api.js';
import { type ClusterCall, type Fields, inCluster, readSlot, writeFields } from './in-cluster.js';

const ID_LENGTH = 40;
const ONLY_ON_A_MIGRATION = ['snapshot-eof', 'request-pause', 'paused', 'request-failover', 'failover-granted', 'ack'];

/** Replies with an error and returns null, so that a parser can return the result. */
function refuse({ reply }: ClusterCall, message: string): null {
  reply.error(message === ERRORS.SYNTAX ? message : `ERR ${message}`);
  return null;
}

function mayStart(call: ClusterCall): boolean {
  const { role, migrations } = call.cluster;
  if (role === 'replica') refuse(call, 'Slot migration can only be used on primary nodes.');
  else if (migrations.openSlots === 'importing') refuse(call, 'Slots are being manually imported');
  else if (migrations.openSlots === 'migrating') refuse(call, 'Slots are being manually migrated');
  return role === 'primary' && migrations.openSlots === null;
}

interface Ranges {
  readonly ranges: SlotRange[];
  readonly ownerId: string | null;
  /** The index of the first argument after the ranges. */
  readonly end: number;
}

/** Parses pairs of slots up to the first argument that is not a number. A primary's ranges may have any owner. */
function readRanges(call: ClusterCall, start: number): Ranges | null {
  const { request, reply, cluster, session } = call;
  const ranges: SlotRange[] = [];
  let ownerId: string | null = null;
  let i = start;
  for (; i < request.argc && !Number.isNaN(integerAt(request, i)); i += 2) {
    const from = readSlot(request, i, reply);
    if (Number.isNaN(from)) return null;
    if (i + 1 === request.argc) return refuse(call, 'No end slot for final slot range');
    const to = readSlot(request, i + 1, reply);
    if (Number.isNaN(to)) return null;
    if (from > to) return refuse(call, `Start slot number ${from} is greater than end slot number ${to}.`);
    for (let slot = from; slot <= to && !session.fromPrimary; slot++) {
      const owner = cluster.slots.ownerOf(slot);
      if (owner === null) return refuse(call, `Slot ${slot} has no node served.`);
      if (owner !== (ownerId ??= owner)) return refuse(call, 'Requested slots span multiple shards');
    }
    const other = ranges.find((range) => range.to >= from && range.from <= to);
    if (other) return refuse(call, `Slot range ${from}-${to} overlaps with previous range ${other.from}-${other.to}.`);
    ranges.push({ from, to });
  }
  return ranges.length === 0 ? refuse(call, 'No slot ranges specified') : { ranges, ownerId, end: i };
}

export const migrateSlots: Handler = inCluster((call) => {
  const jobs = mayStart(call) ? readJobs(call) : null;
  if (jobs === null) return;
  for (const { ranges, targetId } of jobs) call.cluster.migrations.begin('source', targetId, ranges);
  call.reply.ok();
});

function readJobs(call: ClusterCall): { ranges: SlotRange[]; targetId: string }[] | null {
  const { request, cluster } = call;
  const exporting = cluster.migrations.activeSlots('source');
  const { nodes } = cluster.describe();
  const named = new Set<number>();
  const jobs = [];
  for (let i = 2; i < request.argc; i += 2) {
    // valkey-cli 9.1 sends this keyword with the NUL that ends it in C, and Valkey's strcasecmp() ignores that.
    if (!request.is(i, 'slotsrange') && !request.is(i, 'slotsrange\0')) return refuse(call, ERRORS.SYNTAX);
    const read = readRanges(call, i + 1);
    if (read === null) return null;
    if (read.ownerId !== cluster.myId) return refuse(call, 'Slots are not served by this node.');
    const slots = [...slotsOf(read.ranges)];
    const busy = slots.find((slot) => exporting.has(slot));
    if (busy !== undefined) return refuse(call, `I am already migrating slot ${busy}.`);
    if (slots.some((slot) => named.has(slot))) return refuse(call, 'Slot ranges in migrations overlap');
    for (const slot of slots) named.add(slot);
    i = read.end;
    if (i + 1 >= request.argc || !request.is(i, 'node')) return refuse(call, ERRORS.SYNTAX);
    const targetId = request.text(i + 1);
    if (targetId.length !== ID_LENGTH) return refuse(call, `Invalid node name: ${quotedLast(targetId)}`);
    if (!nodes.some(({ id }) => id === targetId)) return refuse(call, `Unknown node name: ${quotedLast(targetId)}`);
    if (targetId === cluster.myId) return refuse(call, 'Target node can not be this node.');
    jobs.push({ ranges: read.ranges, targetId });
  }
  return jobs;
}

export const cancelSlotMigrations: Handler = inCluster((call) => {
  const { migrations } = call.cluster;
  if (migrations.activeSlots('source').size === 0) return void refuse(call, 'No migrations ongoing');
  migrations.cancel(({ spec }) => spec.side === 'source');
  call.reply.ok();
});

export const getSlotMigrations: Handler = inCluster(({ reply, cluster }) => {
  const records = cluster.migrations.records();
  reply.arrayHeader(records.length);
  for (const record of records) writeFields(reply, fieldsOf(record));
});

function fieldsOf(record: MigrationRecord): Fields {
  const { name, side, ranges, sourceId, targetId } = record.spec;
  const nodes: Fields = [
    ['target_node', targetId],
    ['source_node', sourceId],
  ];
  return [
    ['name', name],
    ['operation', side === 'source' ? 'EXPORT' : 'IMPORT'],
    ['slot_ranges', rangesText(ranges)],
    ...(record.isOnPrimary ? [] : nodes),
    ['create_time', Math.floor(record.createdAt / 1000)],
    ['last_update_time', Math.floor(record.updatedAt / 1000)],
    ['last_ack_time', Math.floor(record.ackedAt / 1000)],
    ['state', record.state],
    ['message', record.message],
    ['cow_size', 0], // there is no fork
    ['remaining_repl_size', record.unsentBytes],
  ];
}

/**
 * CLUSTER SYNCSLOTS from a client, a primary or an AOF. Once a migration has begun, its connections no longer reach
 * this handler. A primary of either family may be the sender, whatever this node's profile is.
 */
export const syncSlots: Handler = inCluster((call) => {
  const { request, reply, session } = call;
  if (!session.fromPrimary && session.node.profile.slotMigration === 'redis') {
    session.closeAfterReply();
    return reply.error('ERR CLUSTER SYNCSLOTS subcommands are only allowed for internal clients');
  }
  if (request.is(2, 'establish')) return void establish(call);
  if (request.is(2, 'finish')) return void finish(call);
  if (session.fromPrimary && request.argc === 5 && request.is(3, 'asm-task')) followTask(call, request.text(4));
  if (session.fromPrimary || request.is(2, 'capa')) return reply.ok();
  const word = ONLY_ON_A_MIGRATION.find((each) => request.is(2, each));
  if (word === undefined) return reply.error(ERRORS.SYNTAX);
  reply.error(`ERR CLUSTER SYNCSLOTS ${word.toUpperCase()} should only be used by slot migration clients`);
});

function establish(call: ClusterCall): null {
  const { request, reply, cluster, session } = call;
  const { migrations } = cluster;
  if (!session.fromPrimary && !mayStart(call)) return null;
  const ids = new Map<string, string>();
  let read: Ranges | null = null;
  for (let i = 3; i < request.argc; ) {
    const word = ['source', 'name'].find((each) => request.is(i, each));
    if (word !== undefined && !ids.has(word) && i + 1 < request.argc && request.len[i + 1] === ID_LENGTH) {
      ids.set(word, request.text(i + 1));
      i += 2;
    } else if (request.is(i, 'slotsrange') && read === null) {
      read = readRanges(call, i + 1);
      if (read === null) return null;
      i = read.end;
    } else return refuse(call, ERRORS.SYNTAX);
  }
  const [name, sourceId] = [ids.get('name'), ids.get('source')];
  if (name === undefined || read === null) return refuse(call, ERRORS.SYNTAX);
  if (session.fromPrimary) migrations.followImport('valkey', name, read.ranges);
  else {
    if (sourceId === undefined) return refuse(call, ERRORS.SYNTAX);
    const refusal = importRefusal(call, name, sourceId, read);
    if (refusal !== null) return refuse(call, refusal);
    migrations.acceptImport(session, { name, side: 'target', sourceId, targetId: cluster.myId, ranges: read.ranges });
  }
  reply.ok();
  return null;
}

function importRefusal({ cluster, session }: ClusterCall, name: string, sourceId: string, read: Ranges): string | null {
  if (session.inExec) return 'A slot import cannot be started inside a transaction or script';
  if (!isNodeId(name.toLowerCase())) return 'Invalid slot migration name';
  if (!cluster.describe().nodes.some(({ id }) => id === sourceId)) return 'Target node does not know the source node';
  if (sourceId === cluster.myId) return 'Source node is target node itself';
  const importing = cluster.migrations.activeSlots('target');
  if ([...slotsOf(read.ranges)].some((slot) => importing.has(slot)))
    return 'Slot is already being imported on the target by a different migration';
  return read.ownerId === sourceId ? null : 'Target node does not agree about current slot ownership';
}

function finish(call: ClusterCall): null {
  const { request, reply, cluster, session } = call;
  const options = new Map<string, string>();
  for (let i = 3; i < request.argc; i += 2) {
    const word = ['state', 'name', 'message'].find((each) => request.is(i, each));
    if (word === undefined || options.has(word) || i + 1 === request.argc) return refuse(call, ERRORS.SYNTAX);
    options.set(word, request.text(i + 1));
  }
  const [name, state] = [options.get('name'), options.get('state')?.toLowerCase()];
  if (name?.length !== ID_LENGTH || state === undefined) return refuse(call, ERRORS.SYNTAX);
  const isKnown = cluster.migrations.records().some(({ spec }) => spec.name === name);
  if (!isKnown && !session.fromPrimary) return refuse(call, 'No such slot migration job');
  if (state !== 'success' && state !== 'failed') return refuse(call, ERRORS.SYNTAX);
  if (!session.fromPrimary) return refuse(call, 'CLUSTER SYNCSLOTS FINISH should only be used by the primary');
  cluster.migrations.endFollowedImport(
    name,
    state === 'success' ? 'completed' : 'failed',
    options.get('message') ?? '',
  );
  reply.ok();
  return null;
}

/** Handles the notice with which a Redis primary reports the start or the end of a task. */
function followTask({ cluster }: ClusterCall, text: string): void {
  const task = parseImportTask(text);
  if (task === null) return;
  const { name, state, ranges } = task;
  if (state === 'completed') cluster.migrations.endFollowedImport(name, state, '');
  else if (state === 'failed' || state === 'canceled') cluster.migrations.endFollowedImport(name, 'failed', '');
  else cluster.migrations.followImport('redis', name, ranges);
}
