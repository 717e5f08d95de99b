/** Minimal browser versions of `assert` and `string_decoder`, for redis-parser. This one module replaces both. */
function assert(isTrue) {
  if (!isTrue) throw new Error('Assertion failed in redis-parser');
}

class StringDecoder {
  constructor() {
    this.decoder = new TextDecoder();
  }

  /** Buffers an incomplete trailing character until the next call. */
  write(bytes) {
    return this.decoder.decode(bytes, { stream: true });
  }

  end(bytes) {
    return this.decoder.decode(bytes);
  }
}

module.exports = Object.assign(assert, {
  strictEqual: (a, b) => assert(Object.is(a, b)),
  StringDecoder,
});
