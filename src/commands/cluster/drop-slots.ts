/**
 * Valkey's CLUSTER FLUSHSLOT and Redis' TRIMSLOTS, which delete the keys of slots in all databases. TRIMSLOTS and
 * an asynchronous FLUSHSLOT leave the work to the node's slot trimmer, which does not stall other clients.
 */
import { ERRORS } from '../../base/errors.js';
import type { Engine } from '../../keyspace/engine.js';
import { EVENT } from '../../keyspace/events.js';
import { slotsOf } from '../../slots/atomic/dialect.js';
import { readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';
import { readSlot, readSlotRanges } from './in-cluster.js';
import { clusterRulesOf } from '../../gossip/rules.js';

function dropSlots(engine: Engine, slots: Iterable<number>, event: number): void {
  const before = engine.size;
  for (const slot of slots) engine.dropSlot(slot, event);
  engine.dirty += before - engine.size;
  engine.changes?.prevent();
}

export const flushSlot: Handler = (request, reply, db, session) => {
  if (!session.node.isCluster && !session.fromPrimary) return reply.error(ERRORS.CLUSTER_DISABLED);
  const slot = readSlot(request, 2, reply);
  if (Number.isNaN(slot)) return;
  const hasMode = request.argc === 4 && (request.is(3, 'sync') || request.is(3, 'async'));
  if (request.argc > 3 && !hasMode) return reply.error(ERRORS.SYNTAX);
  const { lazily } = db.engine;
  const { serverDelete } = lazily;
  const isLazy = hasMode ? request.is(3, 'async') : serverDelete;
  // A slot export forwards only commands that have keys, and the AOF of another profile must not contain this command.
  const { changes } = db.engine;
  const cluster = session.node.clusterApi;
  const isExporting = cluster?.migrations.activeSlots('source').has(slot) ?? false;
  const isSentAsItIs = clusterRulesOf(session.node.profile).propagatesFlushSlot && !isExporting;
  // A primary also sends this command for the slots that it has lost, whose keys cause no notifications.
  const needsEvents = db.engine.observer !== null && cluster?.slots.ownerOf(slot) === cluster?.shardPrimaryId;
  if (cluster !== null && isLazy && isSentAsItIs && !needsEvents) {
    cluster.trimmer.trim([slot]);
    changes?.prevent();
    return reply.ok();
  }
  lazily.serverDelete = isLazy;
  if (isSentAsItIs) db.engine.changes = null;
  dropSlots(db.engine, [slot], EVENT.del);
  db.engine.changes = changes;
  lazily.serverDelete = serverDelete;
  reply.ok();
};

export const trimSlots: Handler = (request, reply, db, session) => {
  const cluster = session.node.clusterApi;
  if (cluster === null && !session.fromPrimary) return reply.error(ERRORS.CLUSTER_DISABLED);
  if (!request.is(1, 'ranges')) return reply.error('ERR missing ranges argument');
  const count = readInteger(request, 2, reply);
  if (Number.isNaN(count)) return;
  if (request.argc !== 3 + 2 * count) return reply.error('ERR invalid number of ranges');
  const ranges = readSlotRanges(request, 3, reply);
  if (ranges === null) return;
  if (cluster !== null && !session.fromPrimary) {
    const importing = cluster.migrations.activeSlots('target');
    for (const slot of slotsOf(ranges)) {
      if (cluster.slots.isMine(slot)) return reply.error(`ERR the slot ${slot} is served by this node`);
      if (importing.has(slot)) return reply.error(`ERR the slot ${slot} is being imported`);
    }
  }
  if (cluster === null) dropSlots(db.engine, slotsOf(ranges), EVENT.none);
  else cluster.trimmer.trim([...slotsOf(ranges)]);
  db.engine.changes?.prevent();
  reply.ok();
};
