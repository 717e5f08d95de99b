/** Writes the rows of an aggregation. */
import { formatScore } from '../../../base/double-text.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { isList, operandOf, toText, type Value } from '../expression/value.js';
import { simple, writeDouble, writeValue } from '../reply-value.js';
import type { AggregateResult } from './pipeline.js';

export interface RowFormat {
  /** FORMAT EXPAND: numbers and JSON values keep their types. */
  readonly expand: boolean;
  readonly noContent: boolean;
  readonly withScores: boolean;
  readonly withSortKeys: boolean;
  /** The protocols whose count is taken after the last row of a reply, instead of the first. */
  readonly countsAtEnd: readonly number[];
}

export function writeRows(
  reply: ReplyWriter,
  result: AggregateResult,
  format: RowFormat,
  start: number,
  end: number,
  warnings: readonly string[] = [],
): void {
  const { rows, progress } = result;
  const { expand, noContent, withScores, withSortKeys } = format;
  const last = format.countsAtEnd.includes(reply.resp) ? end - 1 : start;
  const total = Math.max(0, progress[Math.min(last, rows.length)] - (start === 0 ? 0 : progress[start - 1]));
  const page = rows.slice(start, end);
  const leading = Number(withScores) + Number(withSortKeys);
  const parts = leading + Number(!noContent);
  const isMap = reply.resp === 3;
  if (isMap) {
    reply.raw(`%5\r\n+attributes\r\n*0\r\n+total_results\r\n:${total}\r\n`);
    reply.raw(`+format\r\n+${expand ? 'EXPAND' : 'STRING'}\r\n+results\r\n`);
    reply.arrayHeader(page.length);
  } else {
    reply.arrayHeader(1 + page.length * parts);
    reply.integer(total);
  }
  for (const row of page) {
    if (isMap) reply.mapHeader(parts + 1);
    if (withScores && isMap) reply.simple('score');
    if (withScores) writeDouble(reply, row[0] as number);
    if (withSortKeys && isMap) reply.simple('sortkey');
    if (withSortKeys) writeValue(reply, sortKeyText(operandOf(row[leading - 1])));
    if (!noContent && isMap) reply.simple('extra_attributes');
    if (!noContent) writeFields(reply, leading > 0 ? row.slice(leading) : row, expand);
    if (isMap) reply.raw('+values\r\n*0\r\n');
  }
  if (!isMap) return;
  reply.simple('warning');
  writeValue(reply, warnings.map(simple));
}

/** `fields` has names and values in turn. */
export function writeFields(reply: ReplyWriter, fields: readonly Value[], expand: boolean): void {
  reply.mapHeader(fields.length / 2);
  for (const field of fields) writeField(reply, field, expand);
}

function writeField(reply: ReplyWriter, value: Value, expand: boolean): void {
  if (typeof value === 'string') return reply.bulkText(value);
  if (value === null) return reply.nil();
  if (isList(value)) {
    reply.arrayHeader(value.length);
    for (const element of value) writeField(reply, element, expand);
  } else if (typeof value === 'object' && 'map' in value) writeFields(reply, value.map, expand);
  else if (!expand) reply.bulkText(toText(value));
  else if (typeof value === 'number') writeValue(reply, Number.isSafeInteger(value) ? value : { double: value });
  else writeValue(reply, value.expanded ?? value.json);
}

function sortKeyText(value: Value): string | null {
  return typeof value === 'number' ? `#${formatScore(value)}` : typeof value === 'string' ? `$${value}` : null;
}
