/** Nested replies as plain data. */
import { formatShortest } from '../../base/double-text.js';
import type { ReplyWriter } from '../../resp/writer.js';

/** A string is a bulk string, and a number is an integer. `map` has names and values in turn. */
export type ReplyValue =
  | string
  | number
  | null
  | readonly ReplyValue[]
  | { readonly simple: string }
  | { readonly double: number }
  | { readonly set: readonly ReplyValue[] }
  | { readonly map: readonly ReplyValue[] };

/** A simple string cannot hold a line break, so that is shown as an escape. */
export const simple = (text: string): ReplyValue => ({ simple: text.replaceAll('\r', '\\r').replaceAll('\n', '\\n') });
export const double = (value: number): ReplyValue => ({ double: value });

/** A map whose names are simple strings. Undefined values are left out. */
export function record(fields: Record<string, ReplyValue | undefined>): { readonly map: readonly ReplyValue[] } {
  return { map: Object.entries(fields).flatMap(([name, value]) => (value === undefined ? [] : [simple(name), value])) };
}

/** Search needs Redis 7.2 or later, so its doubles have that format in every profile. */
export function writeDouble(reply: ReplyWriter, value: number): void {
  const text = formatShortest(value);
  if (reply.resp === 3) reply.raw(`,${text}\r\n`);
  else reply.bulkText(text);
}

export function writeValue(reply: ReplyWriter, value: ReplyValue): void {
  if (typeof value === 'string') return reply.bulkText(value);
  if (typeof value === 'number') return reply.integer(value);
  if (value === null) return reply.nil();
  if ('simple' in value) return reply.simple(value.simple);
  if ('double' in value) return writeDouble(reply, value.double);
  let items: readonly ReplyValue[];
  if ('length' in value) reply.arrayHeader((items = value).length);
  else if ('set' in value) reply.setHeader((items = value.set).length);
  else reply.mapHeader((items = value.map).length / 2);
  for (const item of items) writeValue(reply, item);
}
