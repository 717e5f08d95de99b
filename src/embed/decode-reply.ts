/** Converts RESP replies to the values that `Server.command` and `Server.commandBuffer` return. */
import { type Reply as RawReply, ReplyError } from '../resp/reply-reader.js';
import type { BufferReply, Reply } from './public.js';

export function decodeReply(reply: RawReply): Reply {
  if (Buffer.isBuffer(reply)) return reply.toString();
  if (reply instanceof ReplyError) return reply.text; // an error inside an array, as in the reply to EXEC
  return isList(reply) ? reply.map(decodeReply) : reply;
}

export function bufferReply(reply: RawReply): BufferReply {
  if (reply instanceof ReplyError) return Buffer.from(reply.text);
  return isList(reply) ? reply.map(bufferReply) : reply;
}

function isList(reply: RawReply): reply is readonly RawReply[] {
  return Array.isArray(reply);
}
