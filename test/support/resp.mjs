// @ts-check
/**
 * RESP2 and RESP3 for tests and benchmarks. It shares no code with `src/resp`, so that a bug there cannot hide itself.
 *
 * A frame is a Buffer with the bytes of one complete reply. Strings hold one byte per character (latin1) in both
 * directions, so binary data survives a round trip. Pass a Buffer to send UTF-8.
 */

/** @typedef {string | number | bigint | Uint8Array} Argument */
/** @typedef {string | Tagged[]} Tagged */

const BULK_TYPES = '$=!';
const LINE_TYPES = '+-:,(#_';
/** The number of values that follow the header of an aggregate, per unit of its length. */
const AGGREGATE_WIDTH = new Map(Object.entries({ '*': 1, '~': 1, '>': 1, '%': 2, '|': 2 }));
const CRLF = Buffer.from('\r\n');

/** An error reply. The message starts with the error code, such as `ERR` or `MOVED`. */
export class ReplyError extends Error {}

/** @param {Argument} arg */
export function toBytes(arg) {
  if (arg instanceof Uint8Array) return arg;
  if (/[\u0100-\uffff]/.test(String(arg))) throw new RangeError(`Not a byte string, pass a Buffer instead: ${arg}`);
  return Buffer.from(String(arg), 'latin1');
}

/**
 * The pieces of an encoded command. Buffer arguments are not copied.
 * @param {readonly Argument[]} args
 */
export function commandParts(args) {
  const parts = args.map(toBytes).flatMap((bytes) => [Buffer.from(`$${bytes.length}\r\n`), bytes, CRLF]);
  return [Buffer.from(`*${args.length}\r\n`), ...parts];
}

/** @param {Argument[]} args */
export function encode(...args) {
  return Buffer.concat(commandParts(args));
}

/** Finds the end of one frame in consecutive chunks without keeping them. */
export class FrameScanner {
  #missingValues = 1;
  #missingBytes = 0;
  #line = '';

  /**
   * @param {Buffer} chunk
   * @returns {number} the offset after the frame, or -1 if the frame continues in the next chunk
   */
  scan(chunk) {
    let at = 0;
    while (this.#missingValues > 0 || this.#missingBytes > 0) {
      if (at === chunk.length) return -1;
      if (this.#missingBytes > 0) {
        const count = Math.min(this.#missingBytes, chunk.length - at);
        this.#missingBytes -= count;
        at += count;
        continue;
      }
      const newline = chunk.indexOf(10, at);
      const end = newline < 0 ? chunk.length : newline + 1;
      this.#line += chunk.toString('latin1', at, end);
      at = end;
      if (this.#line.endsWith('\r\n')) this.#finishLine();
    }
    return at;
  }

  #finishLine() {
    const line = this.#line;
    const type = line.charAt(0);
    this.#line = '';
    if (type !== '|') this.#missingValues--; // an attribute precedes the value that it describes
    if (LINE_TYPES.includes(type)) return;
    const width = AGGREGATE_WIDTH.get(type);
    if (!/^.(-1|\d+)\r\n$/.test(line) || (width === undefined && !BULK_TYPES.includes(type)))
      throw new Error(`Invalid RESP: ${JSON.stringify(line.slice(0, 80))}`);
    const length = Number(line.slice(1));
    if (length < 0) return;
    if (width === undefined) this.#missingBytes = length + CRLF.length;
    else this.#missingValues += length * width;
  }
}

/**
 * The complete frames at the start of `bytes`, and the bytes after them.
 * @param {Buffer} bytes
 */
export function splitFrames(bytes) {
  const frames = [];
  let rest = bytes;
  for (let end = new FrameScanner().scan(rest); end >= 0; end = new FrameScanner().scan(rest)) {
    frames.push(rest.subarray(0, end));
    rest = rest.subarray(end);
  }
  return { frames, rest };
}

/**
 * Decodes a frame and keeps its RESP types, for exact comparisons.
 *
 *    $3 abc ─▶ '$abc'    :1 ─▶ ':1'    $-1 ─▶ 'nil'    *-1 ─▶ '*-1'    *2 a b ─▶ ['*', a, b]    %1 k v ─▶ ['%', k, v]
 *
 * An attribute becomes `['|', key, value, …, reply]`.
 * @param {Buffer} frame
 * @returns {Tagged}
 */
export function decodeTagged(frame) {
  let at = 0;
  /** @returns {Tagged} */
  function next() {
    const end = frame.indexOf(CRLF, at);
    const line = frame.toString('latin1', at, end);
    const type = line.charAt(0);
    const length = Number(line.slice(1));
    at = end + CRLF.length;
    if (BULK_TYPES.includes(type)) {
      if (length < 0) return 'nil';
      const start = at;
      at += length + CRLF.length;
      return type + frame.toString('latin1', start, start + length);
    }
    const width = AGGREGATE_WIDTH.get(type);
    if (width === undefined || length < 0) return line;
    return [type, ...Array.from({ length: length * width + (type === '|' ? 1 : 0) }, next)];
  }
  return next();
}

/**
 * Decodes a frame to a string, number, bigint, boolean, null, array or ReplyError. A map becomes a flat array, as in
 * RESP2. Attributes are dropped.
 * @param {Buffer} frame
 */
export function decode(frame) {
  return untag(decodeTagged(frame));
}

/**
 * @param {Tagged} tagged
 * @returns {any}
 */
function untag(tagged) {
  if (Array.isArray(tagged)) return tagged[0] === '|' ? untag(tagged[tagged.length - 1]) : tagged.slice(1).map(untag);
  if (tagged === 'nil' || tagged === '*-1' || tagged === '_') return null;
  const text = tagged.slice(1);
  switch (tagged.charAt(0)) {
    case '-':
    case '!':
      return new ReplyError(text);
    case ':':
      return Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text);
    case '(':
      return BigInt(text);
    case ',':
      return Number(text.replace('inf', 'Infinity'));
    case '#':
      return text === 't';
    case '=':
      return text.slice('txt:'.length);
    default:
      return text;
  }
}
