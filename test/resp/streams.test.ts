import { describe, expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';
import { type GoldenStream, readStreams } from '../support/streams-file.js';

/** The maximum length of a write in the streams that are also tested one byte at a time. */
const SHORT = 400;

/**
 * In these cases redis-server has no reply to send, and leaves the connection open without reading from it. sextet
 * closes the connection.
 */
const CLOSED_BY_US = new Set(['CLIENT REPLY OFF and an error of the protocol', 'CLIENT REPLY SKIP and QUIT']);

/**
 * After CLIENT REPLY SKIP, Redis treats an empty line as the request whose reply is skipped. sextet ignores the empty
 * line.
 */
const SKIPPED_BY_US = 'CLIENT REPLY SKIP and nothing at all';

const GROUPS: readonly (readonly [string, readonly string[]])[] = [
  ['limits', []],
  ['password', ['requirepass secret']],
];

describe.each(GROUPS)('raw byte streams get the same replies as from redis-server: %s', (name, conf) => {
  const streams = readStreams(name);
  test.each(streams.map((stream) => [stream.title, stream] as const))('%s', (title, stream) => {
    if (title === SKIPPED_BY_US) return expect(converse(conf, stream, 65_536)).toEqual({ answer: '', closes: false });
    const closes = stream.closes || CLOSED_BY_US.has(title);
    expect(converse(conf, stream, 65_536)).toEqual({ answer: withoutId(stream.reply), closes });
  });

  const short = streams.filter(
    ({ title, writes }) => title !== SKIPPED_BY_US && writes.every((bytes) => bytes.length <= SHORT),
  );
  test.each(short.map((stream) => [stream.title, stream] as const))('sent one byte at a time: %s', (title, stream) => {
    if (title.startsWith('HTTP: ') || title === 'HTTP')
      return expect(converse(conf, stream, 1).closes).toBe(stream.closes);
    const closes = stream.closes || CLOSED_BY_US.has(title);
    expect(converse(conf, stream, 1)).toEqual({ answer: withoutId(stream.reply), closes });
  });
});

function converse(conf: readonly string[], stream: GoldenStream, chunk: number): { answer: string; closes: boolean } {
  const connection = new TestNode(...conf).connect();
  for (const bytes of stream.writes)
    for (let at = 0; at < bytes.length && connection.open; at += chunk) connection.send(bytes.subarray(at, at + chunk));
  return { answer: withoutId(connection.take()), closes: !connection.open };
}

/** Masks the client ID in a HELLO reply. */
function withoutId(reply: string): string {
  return reply.replace(/\r\nid\r\n:\d+/g, '\r\nid\r\n:0');
}
