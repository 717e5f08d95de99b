/** ReplyReader decodes RESP2 replies to the same values however the input is split. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { encodeRequest, type Reply, ReplyError, ReplyReader } from '../../src/resp/reply-reader.js';

interface Result {
  replies: Reply[];
  errors: string[];
}

function read(...chunks: Buffer[]): Result {
  const result: Result = { replies: [], errors: [] };
  const reader = new ReplyReader({
    onReply: (reply) => result.replies.push(reply),
    onProtocolError: (reason) => result.errors.push(reason),
  });
  for (const chunk of chunks) reader.feed(chunk);
  return result;
}

const bytes = (text: string) => Buffer.from(text, 'latin1');

describe('ReplyReader decoding', () => {
  test.each<[string, string, Reply[]]>([
    ['a simple string', '+OK\r\n', [bytes('OK')]],
    ['a bulk string', '$5\r\nhello\r\n', [bytes('hello')]],
    ['an empty bulk string', '$0\r\n\r\n', [bytes('')]],
    ['CRLF inside a bulk string', '$4\r\n\r\n\r\n\r\n', [bytes('\r\n\r\n')]],
    ['bytes that are not UTF-8', '$3\r\n\x00\xff\x80\r\n', [Buffer.from([0, 255, 128])]],
    ['a null bulk string', '$-1\r\n', [null]],
    ['a null array', '*-1\r\n', [null]],
    ['an empty array', '*0\r\n', [[]]],
    ['integers', ':0\r\n:100\r\n:-7\r\n', [0, 100, -7]],
    ['the largest 64-bit integer', ':9223372036854775807\r\n', [9223372036854775807n]],
    ['the smallest 64-bit integer', ':-9223372036854775808\r\n', [-9223372036854775808n]],
    ['an error', '-MOVED 12182 127.0.0.1:7002\r\n', [new ReplyError('MOVED 12182 127.0.0.1:7002')]],
    ['an error in an array', '*2\r\n:1\r\n-ERR no\r\n', [[1, new ReplyError('ERR no')]]],
    ['nested arrays', '*2\r\n*1\r\n:1\r\n*1\r\n$1\r\na\r\n', [[[1], [bytes('a')]]]],
    ['consecutive replies', '+A\r\n:1\r\n', [bytes('A'), 1]],
  ])('decodes %s', (_, wire, expected) => {
    expect(read(bytes(wire))).toEqual({ replies: expected, errors: [] });
    expect(read(...[...bytes(wire)].map((byte) => Buffer.from([byte])))).toEqual({ replies: expected, errors: [] });
  });

  test('ReplyError.code is the first word of the error message', () => {
    expect(new ReplyError('MOVED 12182 127.0.0.1:7002').code).toBe('MOVED');
    expect(new ReplyError('EXECABORT').code).toBe('EXECABORT');
  });
});

describe('invalid input', () => {
  test('replies before a protocol error are delivered, and later ones are not', () => {
    const result = read(bytes('+A\r\nHTTP/1.1 400\r\n'), bytes('+B\r\n'));
    expect(result.replies).toEqual([bytes('A')]);
    expect(result.errors).toEqual(['Protocol error, got "H" as reply type byte']);
  });

  test('an out-of-range array length is a protocol error', () => {
    expect(read(bytes('*99999999999\r\n')).errors).toHaveLength(1);
  });

  test('excessive nesting is a protocol error', () => {
    expect(read(bytes('*1\r\n'.repeat(200_000))).errors).toHaveLength(1);
  });

  test('the reader does not throw on an integer reply that contains non-digit bytes', () => {
    const junk = Array.from({ length: 40 }, (_, i) => Buffer.from([58, 255 - i, 255, 250, 255, 240, 255, 255, 13, 10]));
    expect(() => read(...junk)).not.toThrow();
    expect(() => read(Buffer.from(`:${'\xff'.repeat(60)}\r\n`, 'latin1'))).not.toThrow();
  });

  test('random bytes never make the reader throw, and cause at most one protocol error', () => {
    fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 40 })), (chunks) => {
        expect(read(...chunks.map((chunk) => Buffer.from(chunk))).errors.length).toBeLessThanOrEqual(1);
      }),
    );
  });
});

test('encodeRequest() counts lengths in bytes, not characters', () => {
  expect(encodeRequest(['SET', 'ä', Buffer.from([0, 255])]).toString('latin1')).toBe(
    '*3\r\n$3\r\nSET\r\n$2\r\n\xc3\xa4\r\n$2\r\n\x00\xff\r\n',
  );
});
