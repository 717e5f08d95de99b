/** INFO [section …]. Section names are case-insensitive and may repeat. The node produces the text. */
import type { Handler } from '../handler.js';

export const info: Handler = (request, reply, _db, session) => {
  const requested: string[] = [];
  for (let i = 1; i < request.argc; i++) requested.push(request.text(i).toLowerCase());
  reply.verbatim(session.node.server.info(requested));
};
