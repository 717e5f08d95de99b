/** Writes samples and labels. HOT path (benchmark: timeseries). */
import { copyBytes, writeDigits } from '../../../base/bytes.js';
import { formatShortest } from '../../../base/double-text.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import type { Sample } from '../storage/samples.js';

const MAX_SAMPLE_BYTES = 64;
const PAIR_HEADER = Buffer.from('*2\r\n').readInt32LE();
const CRLF = 0x0a0d;
const [COLON, PLUS, COMMA, POINT, ZERO] = Buffer.from(':+,.0');
/** Most measurements have few decimals. They are written as two integers, without a string. */
const DECIMAL_SCALE = 1e6;
const MAX_SCALED = 1e9;

/** RESP2 has scientific notation below 1, such as 2.5E-1. */
function formatValue(value: number, resp: number): string {
  const size = Math.abs(value);
  if (resp === 3 ? size >= 0.001 && size < 1e4 : size >= 1 && size < 1e16) return String(value);
  if (resp === 3 || size === 0) return Number.isNaN(value) ? 'nan' : formatShortest(value);
  return value.toExponential().replace('+', '').replace('e', 'E');
}

/** Writes the time at index `i` and the value after it. */
function writePair(reply: ReplyWriter, numbers: Float64Array, i: number): void {
  reply.reserve(MAX_SAMPLE_BYTES);
  const { buf, view } = reply;
  view.setInt32(reply.pos, PAIR_HEADER, true);
  buf[reply.pos + 4] = COLON;
  const p = writeDigits(buf, reply.pos + 5, numbers[i]);
  view.setUint16(p, CRLF, true);
  reply.pos = p + 2;
  writeNumber(reply, numbers, i + 1);
}

/** The caller reserves the space. */
function writeNumber(reply: ReplyWriter, numbers: Float64Array, i: number): void {
  const { buf, view, resp } = reply;
  let p = reply.pos;
  buf[p++] = resp === 3 ? COMMA : PLUS;
  const value = numbers[i];
  const size = Math.abs(value);
  const scaled = Math.round(size * DECIMAL_SCALE);
  if ((size >= 1 || Object.is(value, 0)) && size < MAX_SCALED && scaled / DECIMAL_SCALE === size) {
    p = writeDigits(buf, p, value | 0);
    let fraction = (scaled - (size | 0) * DECIMAL_SCALE) | 0;
    if (fraction !== 0) buf[p++] = POINT;
    for (; fraction !== 0; fraction = (fraction * 10) % DECIMAL_SCALE)
      buf[p++] = ZERO + (((fraction * 10) / DECIMAL_SCALE) | 0);
  } else {
    const text = formatValue(value, resp);
    for (let k = 0; k < text.length; k++) buf[p++] = text.charCodeAt(k);
  }
  view.setUint16(p, CRLF, true);
  reply.pos = p + 2;
}

/** Replies with an argument that is a valid integer. Copying a timestamp is faster than formatting it. */
export function echoInteger(reply: ReplyWriter, { buf, view, off, len }: Request, i: number): void {
  reply.reserve(MAX_SAMPLE_BYTES);
  const start = reply.pos + 1;
  reply.buf[reply.pos] = COLON;
  copyBytes(reply.buf, reply.view, start, buf, view, off[i], len[i]);
  reply.view.setUint16(start + len[i], CRLF, true);
  reply.pos = start + len[i] + 2;
}

const pair = new Float64Array(2);

export function writeSample(reply: ReplyWriter, time: number, value: number): void {
  pair[0] = time;
  pair[1] = value;
  writePair(reply, pair, 0);
}

export function writeOptionalSample(reply: ReplyWriter, sample: Sample | null): void {
  if (sample === null) reply.arrayHeader(0);
  else writeSample(reply, sample[0], sample[1]);
}

function writeRows(reply: ReplyWriter, numbers: Float64Array, width: number): void {
  reply.arrayHeader(numbers.length / width);
  for (let i = 0; i < numbers.length && !reply.isOverLimit; i += width) {
    reply.arrayHeader(width);
    reply.integer(numbers[i]);
    for (let k = 1; k < width; k++) {
      reply.reserve(MAX_SAMPLE_BYTES);
      writeNumber(reply, numbers, i + k);
    }
  }
}

export function writeSamples(reply: ReplyWriter, numbers: Float64Array, aggregatorCount = 1): void {
  if (aggregatorCount > 1) return writeRows(reply, numbers, 1 + aggregatorCount);
  reply.arrayHeader(numbers.length / 2);
  for (let i = 0; i < numbers.length && !reply.isOverLimit; i += 2) writePair(reply, numbers, i);
}

/** Starts a list of named entries: a map in RESP3, and an array of arrays in RESP2. */
export function startEntries(reply: ReplyWriter, count: number): void {
  if (reply.resp === 3) reply.mapHeader(count);
  else reply.arrayHeader(count);
}

export function startEntry(reply: ReplyWriter, name: string, fieldCount: number): void {
  if (reply.resp === 2) reply.arrayHeader(fieldCount + 1);
  reply.bulkText(name);
  if (reply.resp === 3) reply.arrayHeader(fieldCount);
}

export function writeLabels(reply: ReplyWriter, labels: readonly (readonly [string, string | undefined])[]): void {
  startEntries(reply, labels.length);
  for (const [name, value] of labels) {
    if (reply.resp === 2) reply.arrayHeader(2);
    reply.bulkText(name);
    if (value === undefined) reply.nil();
    else reply.bulkText(value);
  }
}
