/** PING and ECHO. */
import { wrongArity } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { ConnectionHandler } from '../handler.js';

export const ping: ConnectionHandler = (request, reply, _db, session) => {
  if (request.argc > 2) reply.error(wrongArity('ping'));
  else if (session.isSubscribed && session.resp === 2) pongAsMessage(request, reply);
  else if (request.argc === 1) reply.simple('PONG');
  else reply.bulk(request.buf, request.view, request.off[1], request.len[1]);
};

/** Writes PONG in the form of a Pub/Sub message, because a subscribed RESP2 client expects only messages. */
function pongAsMessage(request: Request, reply: ReplyWriter): void {
  reply.arrayHeader(2);
  reply.bulkText('pong');
  if (request.argc === 1) reply.bulkText('');
  else reply.bulk(request.buf, request.view, request.off[1], request.len[1]);
}

export const echo: ConnectionHandler = (request, reply) => {
  reply.bulk(request.buf, request.view, request.off[1], request.len[1]);
};
