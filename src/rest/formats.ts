/** How each encoding of a response writes the parts of a RESP2 reply. */
import type { Encoding } from './request.js';

/** The type byte of a bulk string, a status or an error. */
export type TextType = '$' | '+' | '-';

export interface Format {
  readonly contentType: string;
  /** The character set of the strings that the other members return. */
  readonly charset: 'utf8' | 'latin1';
  /** What surrounds a whole reply that is not an error. */
  readonly result: readonly [open: string, close: string];
  /** What surrounds the replies of a pipeline or a transaction. */
  readonly list: readonly [open: string, close: string];
  readonly separator: string;
  /** The status OK as a whole reply. */
  readonly ok: string;
  /** An integer or a null, from its line, such as `:1` or `$-1`. */
  scalar(line: string): string;
  openArray(length: number): string;
  readonly closeArray: string;
  openText(type: TextType, length: number): string;
  text(type: TextType, bytes: Buffer, from: number, to: number): string;
  closeText(type: TextType): string;
  /** Returns an offset shortly before `to` at which an unfinished string can be split. */
  splitAt(type: TextType, bytes: Buffer, from: number, to: number): number;
}

const [LF, CR] = [10, 13];
const MAX_CHARACTER_BYTES = 4;

const json: Format = {
  contentType: 'application/json; charset=utf-8',
  charset: 'utf8',
  result: ['{"result":', '}'],
  list: ['[', ']'],
  separator: ',',
  ok: '"OK"',
  scalar: (line) => (line[0] === ':' ? line.slice(1) : 'null'),
  openArray: () => '[',
  closeArray: ']',
  openText: (type) => (type === '-' ? '{"error":"' : '"'),
  text: (_type, bytes, from, to) => JSON.stringify(bytes.toString('utf8', from, to)).slice(1, -1),
  closeText: (type) => (type === '-' ? '"}' : '"'),
  splitAt(_type, bytes, from, to) {
    // A split must not fall inside a UTF-8 sequence or a CRLF.
    for (let at = to - 1; at >= from && at > to - MAX_CHARACTER_BYTES; at--)
      if (bytes[at] >= 0xc0 || bytes[at] === CR) return at;
    return to;
  },
};

const base64: Format = {
  ...json,
  text: (type, bytes, from, to) =>
    type === '-' ? json.text(type, bytes, from, to) : bytes.toString('base64', from, to),
  splitAt: (type, bytes, from, to) => (type === '-' ? json.splitAt(type, bytes, from, to) : to - ((to - from) % 3)),
};

const resp2: Format = {
  contentType: 'application/octet-stream',
  charset: 'latin1',
  result: ['', ''],
  list: ['', ''],
  separator: '',
  ok: '+OK\r\n',
  scalar: (line) => `${line}\r\n`,
  openArray: (length) => `*${length}\r\n`,
  closeArray: '',
  openText: (type, length) => (type === '$' ? `$${length}\r\n` : type),
  text: (_type, bytes, from, to) => bytes.toString('latin1', from, to),
  closeText: () => '\r\n',
  splitAt: (_type, _bytes, _from, to) => to,
};

/**
 * A line break continues the event in another `data` field. The optional space after the colon is left out, because
 * @upstash/redis takes every line that has it for a message of its own. A line's own leading space needs it, though.
 */
const events: Format = {
  ...json,
  contentType: 'text/event-stream',
  result: ['data: ', '\n\n'],
  openArray: () => '',
  closeArray: '',
  openText: () => '',
  text: (_type, bytes, from, to) => bytes.toString('utf8', from, to).replace(/(?:\r\n?|\n)( ?)/g, '\ndata:$1$1'),
  closeText: () => '',
  splitAt(type, bytes, from, to) {
    const at = json.splitAt(type, bytes, from, to);
    return at > from && bytes[at - 1] === LF && at === to ? at - 1 : at;
  },
};

export const FORMATS: Readonly<Record<Encoding, Format>> = { json, base64, resp2, events };
