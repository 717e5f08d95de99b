/**
 * Parses replies into a form that keeps their RESP type, and extracts the comparable statistics from INFO.
 *
 *    $3 abc ─▶ '$abc'      *2 … ─▶ ['*', …]      %1 … ─▶ ['%', key, value]
 */

/** The null bulk string. No other reply looks like it, because they all start with their type byte. */
const NIL = 'nil';

/** Reads replies off bytes as they come; gives `null` where one is not complete. */
export class Replies {
  #bytes = Buffer.alloc(0);
  #at = 0;

  feed(bytes) {
    this.#bytes = Buffer.concat([this.#bytes.subarray(this.#at), bytes]);
    this.#at = 0;
  }

  next() {
    const from = this.#at;
    try {
      return this.#read();
    } catch (error) {
      if (error !== INCOMPLETE) throw error;
      this.#at = from;
      return null;
    }
  }

  #line() {
    const end = this.#bytes.indexOf('\r\n', this.#at);
    if (end < 0) throw INCOMPLETE;
    const line = this.#bytes.toString('latin1', this.#at, end);
    this.#at = end + 2;
    return line;
  }

  #read() {
    const line = this.#line();
    const mark = line[0];
    const n = Number(line.slice(1));
    if ('$=!'.includes(mark)) return n < 0 ? NIL : mark + this.#text(n);
    if (!'*%~>'.includes(mark)) return line;
    if (n < 0) return line;
    return [mark, ...Array.from({ length: mark === '%' ? n * 2 : n }, () => this.#read())];
  }

  #text(n) {
    if (this.#bytes.length < this.#at + n + 2) throw INCOMPLETE;
    const text = this.#bytes.toString('latin1', this.#at, this.#at + n);
    this.#at += n + 2;
    return text;
  }
}

const INCOMPLETE = new Error('incomplete');

/** INFO fields that depend only on the commands that were sent. */
const FIGURES = /^(keyspace_hits|keyspace_misses|expired_keys|errorstat_.*|cmdstat_(?!info|config).*):(.*)$/;
const TIMES = /,usec=\d+,usec_per_call=[\d.]+/;

export function figuresIn(info) {
  const lines = info.split('\r\n').filter((line) => FIGURES.test(line));
  return lines.map((line) => line.replace(TIMES, '')).sort();
}
