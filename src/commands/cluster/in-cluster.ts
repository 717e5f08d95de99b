/**
 * Helpers shared by the cluster command handlers.
 *
 * Outside cluster mode, all these commands return the same error, even CLUSTER HELP.
 */
import { ERRORS, quotedLast, wrongSubcommand } from '../../base/errors.js';
import type { Database } from '../../keyspace/database.js';
import type { AdminCommand, AdminReply } from '../../gossip/operator/admin-command.js';
import { describeAdminRefusal } from '../../gossip/operator/admin-command.js';
import type { NodeView } from '../../gossip/operator/views.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { emptyBitmap, hasSlot, rangesIn, SLOT_COUNT, type SlotRange, setSlot } from '../../slots/slot-set.js';
import { integerAt } from '../arguments.js';
import type { Handler, Session } from '../handler.js';
import type { ClusterApi } from './api.js';

/** The arguments of a cluster command handler. */
export interface ClusterCall {
  readonly request: Request;
  readonly reply: ReplyWriter;
  readonly db: Database;
  readonly session: Session;
  readonly cluster: ClusterApi;
}

/** Wraps a handler so that it replies with an error unless cluster mode is enabled. */
export function inCluster(run: (call: ClusterCall) => void): Handler {
  return (request, reply, db, session) => {
    const { clusterApi: cluster } = session.node;
    if (cluster === null) return reply.error(ERRORS.CLUSTER_DISABLED);
    run({ request, reply, db, session, cluster });
  };
}

/** Runs an admin command. Replies immediately, or after the result is persisted if the node requires that. */
export function runAdminCommand({ request, reply, session, cluster }: ClusterCall, command: AdminCommand): void {
  const result = cluster.execute(command);
  if (!result.ok || session.fromPrimary || !cluster.defersReply(session)) return writeResult(reply, result);
  session.block(request, { timeoutMs: 0, keys: null, isDelay: true, timedOut: (later) => writeResult(later, result) });
}

export function writeResult(reply: ReplyWriter, result: AdminReply): void {
  if (!result.ok) return reply.error(`ERR ${quotedLast(describeAdminRefusal(result.refusal))}`);
  if (result.text === 'OK') reply.ok();
  else reply.simple(result.text);
}

/** Parses argument i as a slot. Replies with an error and returns NaN if it is invalid. */
export function readSlot(request: Request, i: number, reply: ReplyWriter): number {
  const slot = integerAt(request, i);
  if (slot >= 0 && slot < SLOT_COUNT) return slot;
  reply.error(ERRORS.INVALID_SLOT);
  return Number.NaN;
}

/** Replies with an error for a wrong argument count that the arity check in the command table cannot detect. */
export function wrongSubcommandForm({ request, reply }: ClusterCall): void {
  reply.error(wrongSubcommand('CLUSTER', request.text(1)));
}

/**
 * Parses the pairs of slots from argument `start` on, and returns them sorted and merged. Null means an error reply.
 */
export function readSlotRanges(request: Request, start: number, reply: ReplyWriter): SlotRange[] | null {
  const bitmap = emptyBitmap();
  for (let i = start; i < request.argc; i += 2) {
    const from = readSlot(request, i, reply);
    const to = Number.isNaN(from) ? from : readSlot(request, i + 1, reply);
    if (from > to) reply.error(`ERR start slot number ${from} is greater than end slot number ${to}`);
    if (!(from <= to)) return null;
    for (let slot = from; slot <= to; slot++) {
      if (hasSlot(bitmap, slot)) {
        reply.error(`ERR ${describeAdminRefusal({ why: 'slot-repeated', slot })}`);
        return null;
      }
      setSlot(bitmap, slot);
    }
  }
  return rangesIn(bitmap);
}

/** Since Redis 7.2, replicas are sorted by ID, so that all nodes give the same reply. */
export function replicasOf<T extends Pick<NodeView, 'id' | 'primaryId'>>(
  primaryId: string,
  nodes: readonly T[],
  { session }: ClusterCall,
): T[] {
  const replicas = nodes.filter((node) => node.primaryId === primaryId);
  return session.node.profile.shardIds ? replicas.sort((a, b) => (a.id < b.id ? -1 : 1)) : replicas;
}

export type Fields = readonly (readonly [name: string, value: string | number])[];

/** Writes a map whose values are strings and integers. */
export function writeFields(reply: ReplyWriter, fields: Fields): void {
  reply.mapHeader(fields.length);
  for (const [name, value] of fields) {
    reply.bulkText(name);
    if (typeof value === 'number') reply.integer(value);
    else reply.bulkText(value);
  }
}
