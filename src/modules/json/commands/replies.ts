/**
 * Writes JSON values as replies: as text, or as native RESP types.
 *
 * HOT path (benchmark: modules).
 */
import type { JsonDocuments } from '../document/documents.js';
import type { Layout } from '../document/serializer.js';
import { ARRAY, BOOLEAN, INT64, INTEGER, isContainer, NULL, OBJECT, STRING } from '../document/slots.js';
import type { ReplyWriter } from '../../../resp/writer.js';

/** Replies with the text that the serializer has written. */
export function replyWritten({ serializer: { out } }: JsonDocuments, reply: ReplyWriter): void {
  reply.bulk(out.u8, out.view, 0, out.length);
  out.clear();
}

export function replyText(json: JsonDocuments, s: number, reply: ReplyWriter, layout: Layout | null = null): void {
  json.serializer.start(layout).value(s);
  replyWritten(json, reply);
}

/** Writes the matches of the last query to the serializer, as an array. */
export function writeMatches({ serializer, query: { matches } }: JsonDocuments): void {
  serializer.open(ARRAY);
  for (let i = 0; i < matches.count; i++) {
    serializer.item(i);
    serializer.value(matches.slot(i));
  }
  serializer.close(ARRAY, matches.count);
}

export function replyString(json: JsonDocuments, s: number, reply: ReplyWriter): void {
  const { u8, view, off, len } = json.slots.string(s, json.text);
  reply.bulk(u8, view, off, len);
}

/** Replies with a value that is not a container. */
export function replyScalar(json: JsonDocuments, s: number, reply: ReplyWriter): void {
  const { slots } = json;
  switch (slots.type(s)) {
    case NULL:
      return reply.nil();
    case BOOLEAN:
      return reply.boolean(slots.boolean(s));
    case STRING:
      return replyString(json, s, reply);
    case INTEGER:
      return reply.integer(slots.number(s));
    case INT64:
      return reply.bigInteger(slots.bigInteger(s));
    default:
      return reply.double(slots.number(s));
  }
}

/** FORMAT EXPAND1: strings and containers as JSON text, and other values in their RESP3 types. */
export function replyShallow(json: JsonDocuments, s: number, reply: ReplyWriter, layout: Layout | null = null): void {
  const type = json.slots.type(s);
  if (type === STRING || isContainer(type)) replyText(json, s, reply, layout);
  else replyScalar(json, s, reply);
}

/** FORMAT EXPAND: RESP3 types at every level. */
export function replyExpanded(json: JsonDocuments, s: number, reply: ReplyWriter): void {
  const { arrays } = json;
  const type = json.slots.type(s);
  if (!isContainer(type)) return replyScalar(json, s, reply);
  const length = arrays.length(s);
  if (type === OBJECT) reply.mapHeader(length / 2);
  else reply.arrayHeader(length);
  for (let i = 0; i < length && !reply.isOverLimit; i++) replyExpanded(json, arrays.at(s, i), reply);
}

/** JSON.RESP: a container is an array that starts with `[` or `{`. */
export function replyResp(json: JsonDocuments, s: number, reply: ReplyWriter): void {
  const { slots, arrays } = json;
  const type = slots.type(s);
  if (type === BOOLEAN) return reply.simple(String(slots.boolean(s)));
  if (!isContainer(type)) return replyScalar(json, s, reply);
  const length = arrays.length(s);
  reply.arrayHeader(length + 1);
  reply.simple(type === ARRAY ? '[' : '{');
  for (let i = 0; i < length && !reply.isOverLimit; i++) replyResp(json, arrays.at(s, i), reply);
}

export type ReplyValue = (json: JsonDocuments, s: number, reply: ReplyWriter) => void;

/** Replies with an array that has one element for each match of the last query. */
export function replyEach(json: JsonDocuments, reply: ReplyWriter, replyValue: ReplyValue): void {
  const { matches } = json.query;
  reply.arrayHeader(matches.count);
  for (let i = 0; i < matches.count && !reply.isOverLimit; i++) replyValue(json, matches.slot(i), reply);
}
