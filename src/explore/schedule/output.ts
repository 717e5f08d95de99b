/** Shows a reply or message in a few words. */
import { escapeControls } from '../../base/text.js';
import { type Reply, ReplyError, ReplyParser } from '../../resp/reply-parser.js';
import { characterStart, showBytes } from '../bytes.js';

const MAX_SHOWN_BYTES = 40;
const MAX_SHOWN_ITEMS = 6;

/** Shows the last value in the output, which for a transaction is the reply to EXEC. */
export function showOutput(chunks: readonly Buffer[]): string {
  const parser = new ReplyParser({ resp3: true, maxReplyBytes: Number.POSITIVE_INFINITY });
  const bytes = Buffer.concat(chunks);
  let last: Reply | undefined;
  for (let result = parser.parse(bytes); 'value' in result; result = parser.parse(bytes, result.end))
    last = result.value;
  return last === undefined ? '(no reply)' : showValue(last);
}

export function showValue(value: Reply): string {
  if (value === null) return '(nil)';
  if (value instanceof ReplyError) return `(error) ${escapeControls(value.text.slice(0, MAX_SHOWN_BYTES))}`;
  if (Array.isArray(value))
    return `[${value.slice(0, MAX_SHOWN_ITEMS).map(showValue).join(', ')}${value.length > MAX_SHOWN_ITEMS ? ', ...' : ''}]`;
  if (!Buffer.isBuffer(value)) return String(value);
  const shown = value.subarray(0, characterStart(value, MAX_SHOWN_BYTES));
  return `${showBytes(shown)}${shown.length < value.length ? '...' : ''}`;
}
