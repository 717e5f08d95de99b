/** The splitter yields the same packets for any chunking, and stops at an invalid stream. */

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { BatchBuilder } from '../../../src/gossip/bus/message-batch.js';
import type { BrokenStream } from '../../../src/gossip/bus/packet-splitter.js';
import { describeBroken, PACKET_LIMIT, PacketSplitter } from '../../../src/gossip/bus/packet-splitter.js';
import { Request } from '../../../src/resp/request.js';
import { GOLDEN, goldenBytes } from './golden-packets.js';
import { tries } from '../../support/tries.js';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const PACKETS = GOLDEN.map((name) => hex(goldenBytes(name)));
const STREAM = new Uint8Array(Buffer.concat(GOLDEN.map(goldenBytes)));

/** Overwrites each chunk after pushing it, as a socket reuses its buffer. */
function split(splitter: PacketSplitter, stream: Uint8Array, cuts: readonly number[]): string[] {
  const found: string[] = [];
  let from = 0;
  for (const to of [...cuts, stream.length]) {
    const chunk = new Uint8Array(stream.subarray(from, to));
    found.push(...splitter.push(chunk).map(hex));
    chunk.fill(0xee);
    from = to;
  }
  return found;
}

test.each([1, 7, 8, 1000, 2256, 100_000])(
  'PacketSplitter returns the original packets from a stream cut into chunks of %i bytes',
  (size) => {
    const cuts = Array.from({ length: Math.ceil(STREAM.length / size) - 1 }, (_, i) => (i + 1) * size);
    const splitter = new PacketSplitter();
    expect(split(splitter, STREAM, cuts)).toEqual(PACKETS);
    expect([splitter.broken, splitter.heldBytes]).toEqual([null, 0]);
  },
);

test('PacketSplitter returns the original packets from a stream cut at random positions', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(STREAM.length), { maxLength: 30 }), (cuts) => {
      const sorted = [...cuts].sort((a, b) => a - b);
      expect(split(new PacketSplitter(), STREAM, sorted)).toEqual(PACKETS);
    }),
    { numRuns: tries(60) },
  );
});

test.each([
  ['PUBLISH', 0],
  ['PUBLISH', PACKET_LIMIT.member.gossip],
  ['PUBLISHSHARD', PACKET_LIMIT.member.gossip],
])("a known node's light %s with a message of %i bytes may be cut anywhere in its header", (type, size) => {
  const { packets } = BatchBuilder.single(type, Request.of('PUBLISH', 'c', 'm'.repeat(size)));
  const ping = goldenBytes('ping-from-replica');
  const stream = Buffer.concat([packets, ping]);
  for (let cut = 0; cut <= 16; cut++) {
    const splitter = new PacketSplitter();
    splitter.trust();
    const found = [stream.subarray(0, cut), stream.subarray(cut)].flatMap((chunk) => splitter.push(chunk));
    expect(found.map(({ length }) => length)).toEqual([packets.length, ping.length]);
  }
});

const PING = 0;
const PUBLISH = 4;

/** The start of a packet: its signature, its length and optionally its type. */
function prefix(signature: string, length: number, type?: number): Buffer {
  const bytes = Buffer.alloc(type === undefined ? 8 : 14);
  bytes.write(signature, 'latin1');
  bytes.writeUInt32BE(length, 4);
  if (type !== undefined) bytes.writeUInt16BE(type, 12);
  return bytes;
}

function tooLong(stated: number, limit: number): BrokenStream {
  return { why: 'length-above-limit', stated, limit };
}

describe('PacketSplitter stream validation', () => {
  const limits = PACKET_LIMIT.unknown;
  const M = limits.message;

  // biome-ignore format: a table
  test.each<[string, Uint8Array, BrokenStream | null]>([
    ['a misaligned stream',     STREAM.slice(1),                 { why: 'wrong-signature' }],
    ['another protocol',        Buffer.from('GET / HTTP/1.1'),   { why: 'wrong-signature' }],
    ['a length below 2,256',    prefix('RCmb', 2255),            { why: 'length-below-header', stated: 2255 }],
    ['a length of 0',           prefix('RCmb', 0),               { why: 'length-below-header', stated: 0 }],
    ['a length of 4 GB',        prefix('RCmb', 2 ** 32 - 1),     tooLong(2 ** 32 - 1, limits.message)],
    ['an oversized heartbeat',  prefix('RCmb', limits.gossip + 1, PING), tooLong(limits.gossip + 1, limits.gossip)],
    ['an oversized unknown type', prefix('RCmb', limits.gossip + 1, 99), tooLong(limits.gossip + 1, limits.gossip)],
    ['an oversized message',    prefix('RCmb', M + 1, PUBLISH), tooLong(M + 1, M)],
    ['a heartbeat of the maximum size', prefix('RCmb', limits.gossip, PING),     null],
    ['a message of the maximum size', prefix('RCmb', limits.message, PUBLISH), null],
    ['a length without a type', prefix('RCmb', limits.message),  null],
    ['only 7 bytes',            prefix('XXXX', 0).slice(0, 7),   null],
  ])('accepts or rejects the start of a stream: %s', (_, stream, broken) => {
    for (const cuts of [[], [1], [4], [1, 2, 3, 4, 5, 6, 7]]) {
      const splitter = new PacketSplitter();
      expect(split(splitter, stream, cuts.filter((cut) => cut < stream.length))).toEqual([]);
      expect(splitter.broken).toEqual(broken);
      if (broken) expect(splitter.push(STREAM)).toEqual([]);
    }
  });

  test('valid packets before the invalid bytes are still returned', () => {
    const splitter = new PacketSplitter();
    expect(split(splitter, Buffer.concat([STREAM, Buffer.from('garbage!')]), [5000])).toEqual(PACKETS);
    expect(splitter.broken).toEqual({ why: 'wrong-signature' });
    expect(describeBroken(splitter.broken!)).toBe('A peer sent bytes that do not start a cluster bus packet.');
  });
});

test('after trust(), PacketSplitter accepts larger packets but still limits the size of heartbeats', () => {
  const large = Buffer.alloc(PACKET_LIMIT.unknown.gossip + 1);
  prefix('RCmb', large.length, PING).copy(large);
  const splitter = new PacketSplitter();
  splitter.trust();
  expect(split(splitter, large, [8, 100_000])[0] === hex(large)).toBe(true);
  expect(split(splitter, prefix('RCmb', 600 * 1024 * 1024, PUBLISH), [])).toEqual([]);
  expect(splitter.broken).toBeNull();
  const gossiping = new PacketSplitter();
  gossiping.trust();
  expect(split(gossiping, prefix('RCmb', 600 * 1024 * 1024, PING), [])).toEqual([]);
  expect(gossiping.broken?.why).toBe('length-above-limit');
});

test('the PacketSplitter buffer grows with the bytes received, not with the length stated in the header', () => {
  const splitter = new PacketSplitter();
  splitter.trust();
  splitter.push(prefix('RCmb', 1_000_000_000, PUBLISH));
  splitter.push(new Uint8Array(10_000));
  expect(splitter.heldBytes).toBeLessThan(50_000);
});
