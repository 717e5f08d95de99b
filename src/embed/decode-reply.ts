/** Converts RESP replies to the values that `Server.command` returns. */
import { type Reply as RawReply, ReplyError } from '../resp/reply-reader.js';
import type { Reply } from './public.js';

export function decodeReply(reply: RawReply): Reply {
  if (Buffer.isBuffer(reply)) return reply.toString();
  if (reply instanceof ReplyError) return reply.text; // an error inside an array, as in the reply to EXEC
  return isList(reply) ? reply.map(decodeReply) : reply;
}

function isList(reply: RawReply): reply is readonly RawReply[] {
  return Array.isArray(reply);
}
