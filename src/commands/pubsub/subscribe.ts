/**
 * SUBSCRIBE, PSUBSCRIBE, SSUBSCRIBE and the matching unsubscribe commands.
 *
 *   SUBSCRIBE a b  ─▶  subscribe a 1 │ subscribe b 2        one message per topic and no other reply
 *   UNSUBSCRIBE    ─▶  unsubscribe a 1 │ unsubscribe b 0    without subscriptions: unsubscribe nil 0
 *
 * The count covers channels and patterns together. Shard channels are counted separately. A subscribed RESP2 client
 * cannot run other commands (dispatch.ts), because it could not distinguish messages from replies.
 */
import { ERRORS } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ConnectionHandler, ConnectionSession } from '../handler.js';
import type { TopicKind } from './api.js';

function subscribeAll(kind: TopicKind, request: Request, session: ConnectionSession): void {
  for (let i = 1; i < request.argc; i++) session.node.pubsub.subscribe(kind, request.text(i), session);
}

function unsubscribeFrom(kind: TopicKind, request: Request, session: ConnectionSession): void {
  const { pubsub } = session.node;
  if (request.argc === 1) return pubsub.unsubscribeAll(kind, session);
  for (let i = 1; i < request.argc; i++) pubsub.unsubscribe(kind, request.text(i), session);
}

export const subscribe: ConnectionHandler = (request, _reply, _db, session) =>
  subscribeAll('channel', request, session);

export const psubscribe: ConnectionHandler = (request, _reply, _db, session) =>
  subscribeAll('pattern', request, session);

/** Redis rejects SSUBSCRIBE in a transaction, but allows SUBSCRIBE and PSUBSCRIBE for backward compatibility. */
export const ssubscribe: ConnectionHandler = (request, reply, _db, session) => {
  if (session.inExec) return reply.error(ERRORS.SSUBSCRIBE_IN_EXEC);
  subscribeAll('shard', request, session);
};

export const unsubscribe: ConnectionHandler = (request, _reply, _db, session) =>
  unsubscribeFrom('channel', request, session);

export const punsubscribe: ConnectionHandler = (request, _reply, _db, session) =>
  unsubscribeFrom('pattern', request, session);

export const sunsubscribe: ConnectionHandler = (request, _reply, _db, session) =>
  unsubscribeFrom('shard', request, session);
