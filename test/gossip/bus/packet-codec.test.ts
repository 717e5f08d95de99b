/** The packet codec. Packets captured from real nodes must round-trip byte for byte. */

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  decodePacket,
  describeMalformed,
  encodePacket,
  type GossipEntry,
  LastHeader,
  type Packet,
  type Sender,
} from '../../../src/gossip/bus/packet-codec.js';
import * as layout from '../../../src/gossip/bus/packet-layout.js';
import { decoded, GOLDEN, goldenBytes, goldenPacket, readGolden } from './golden-packets.js';
import { tries } from '../../support/tries.js';

const { FLAG, HEADER_SIZE, MESSAGE_FLAG } = layout;
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'latin1'));

describe('layout tables', () => {
  test('every field has the offset and size that the C compiler gives it', () => {
    const structs = [
      ['clusterMsg', layout.HEADER],
      ['clusterMsgDataGossip', layout.GOSSIP_ENTRY],
      ['clusterMsgPingExt', layout.EXTENSION_HEAD],
      ['clusterMsgDataFail', layout.FAIL_BODY],
      ['clusterMsgDataPublish', layout.PUBLISH_HEAD],
      ['clusterMsgDataUpdate', layout.UPDATE_BODY],
      ['clusterMsgModule', layout.MODULE_HEAD],
    ] as const;
    // `mflags` is one field in C and two here: the first byte, and two reserved ones
    const merged = (name: string, offset: number, size: number): string =>
      name === 'mflags' ? '2253 3' : `${offset} ${size}`;
    const lines = structs.flatMap(([struct, rows]) =>
      rows.map(([offset, , size, , name]) => `${struct} ${name} ${merged(name, offset, size)}`),
    );
    expect([...new Set(lines)]).toEqual(readGolden('offsets-7.0.15.txt').trim().split('\n'));
  });

  test('the header and body sizes match Redis', () => {
    expect([layout.HEADER_SIZE, layout.GOSSIP_ENTRY_SIZE, layout.EXTENSION_HEAD_SIZE]).toEqual([2256, 104, 8]);
    expect([layout.UPDATE_BODY_SIZE, layout.PUBLISH_HEAD_SIZE, layout.MODULE_HEAD_SIZE]).toEqual([2096, 8, 13]);
  });
});

describe('packets captured from Redis', () => {
  test('the captured packets include every message type', () => {
    const types = new Set(GOLDEN.map((name) => goldenPacket(name).type));
    expect([...types].sort()).toEqual(layout.MESSAGES.map(([name]) => name as string).sort());
  });

  test.each(GOLDEN)('%s round-trips byte for byte', (name) => {
    expect(hex(encodePacket(goldenPacket(name)))).toBe(hex(goldenBytes(name)));
  });

  test('a MEET from a new node has no gossip entries', () => {
    const { type, sender, body } = goldenPacket('meet');
    expect(type).toBe('MEET');
    expect(sender).toMatchObject({ port: 23400, busPort: 23420, plainPort: 0, primaryId: '', ip: '' });
    expect(sender).toMatchObject({ flags: FLAG.primary | FLAG.myself, clusterState: layout.STATE.fail });
    expect(body).toEqual({ kind: 'gossip', entries: [], extensions: [] });
  });

  test('a hostname is decoded from its extension', () => {
    const { body, sender } = goldenPacket('ping-with-hostname');
    expect(body).toMatchObject({ extensions: [{ kind: 'hostname', hostname: 'node-2.example.org' }] });
    expect(sender.messageFlags).toBe(MESSAGE_FLAG.extensions);
  });

  test('the primary ID, the paused flag and PFAIL entries are decoded', () => {
    const replica = goldenPacket('ping-from-replica');
    expect(replica.sender).toMatchObject({ flags: FLAG.replica | FLAG.myself, port: 23404 });
    expect(replica.sender.primaryId).toHaveLength(40);
    expect(goldenPacket('ping-while-paused').sender).toMatchObject({
      messageFlags: MESSAGE_FLAG.paused,
      replOffset: 14,
    });
    const { body } = goldenPacket('ping-with-suspect');
    const suspects = body.kind === 'gossip' ? body.entries.filter(({ flags }) => flags & FLAG.suspected) : [];
    expect(suspects.map(({ ip, port }) => `${ip}:${port}`)).toEqual(['127.0.0.1:23401']);
  });

  test('the bodies of the other message types are decoded', () => {
    const publish = { kind: 'publish', channel: bytesOf('news'), message: bytesOf('hello, bus') };
    expect(goldenPacket('publish').body).toEqual(publish);
    expect(goldenPacket('publishshard').body).toMatchObject({ channel: bytesOf('shard-a'), message: bytesOf('x') });
    expect(goldenPacket('update').body).toMatchObject({ kind: 'update', configEpoch: 8 });
    expect(goldenPacket('fail').body).toMatchObject({ kind: 'fail' });
    expect(goldenPacket('mfstart').body).toEqual({ kind: 'empty' });
    expect(goldenPacket('auth-request-forced').sender.messageFlags).toBe(MESSAGE_FLAG.forceAck);
    expect(goldenPacket('module').body).toMatchObject({ kind: 'module', messageType: 1, payload: bytesOf('Hey') });
  });

  test('a decoded packet shares no memory with its input', () => {
    const bytes = Buffer.from(goldenBytes('publish'));
    const packet = decoded(bytes);
    bytes.fill(0xff);
    expect(packet).toEqual(goldenPacket('publish'));
  });
});

/** Returns the fields of the decoding error as one string, or 'read' if the packet is valid. */
function refusal(bytes: Uint8Array): string {
  const result = decodePacket(bytes);
  return result.ok ? 'read' : Object.values(result.malformed).join(' ');
}

// biome-ignore format: a table
test.each<[string, string, (packet: Uint8Array) => Uint8Array, string]>([
  ['a truncated header',     'fail',    (p) => p.slice(0, 100),              'too-short 100'],
  ['a wrong signature',      'fail',    (p) => p.fill(0x58, 0, 1),           'wrong-signature'],
  ['an unsupported version', 'fail',    (p) => p.fill(9, 9, 10),             'wrong-version 9'],
  ['an unknown type',        'fail',    (p) => p.fill(77, 13, 14),           'unknown-type 77'],
  ['a truncated packet',     'fail',    (p) => p.slice(0, -1),               'wrong-length FAIL 2296 2295'],
  ['an oversized body',      'fail',    (p) => longer(p, 1),                 'wrong-length FAIL 2297 2296'],
  ['a vote with a body', 'auth-ack', (p) => longer(p, 8), 'wrong-length FAILOVER_AUTH_ACK 2264 2256'],
  ['a huge epoch',           'fail',    (p) => p.fill(255, 16, 24),          'number-too-large FAIL currentEpoch'],
  ['epoch 2^53',             'fail',    (p) => p.fill(0, 24, 32).fill(32, 25, 26), 'number-too-large FAIL configEpoch'],
  ['a huge offset',          'fail',    (p) => p.fill(255, 32, 40),          'number-too-large FAIL replOffset'],
  ['a huge UPDATE epoch', 'update',  (p) => p.fill(255, 2256, 2264),      'number-too-large UPDATE configEpoch'],
  ['an ID with a newline', 'fail',    (p) => p.fill(10, 50, 51),           'bad-text FAIL senderId'],
  ['a truncated ID',         'fail',    (p) => p.fill(0, 60, 80),            'bad-text FAIL senderId'],
  ['a blank IP address',     'fail',    (p) => p.fill(32, 2168, 2170),       'bad-text FAIL ip'],
  ['a FAIL without an ID',   'fail',    (p) => p.fill(0, 2256),              'bad-text FAIL nodeId'],
  ['65,535 gossip entries',  'ping-with-suspect', (p) => p.fill(255, 14, 16), 'entries-outside PING 2672 65535'],
  ['an entry with no ID',    'ping-with-suspect', (p) => p.fill(0, 2256, 2296), 'bad-text PING nodeId'],
  ['a low gossip count',   'ping-with-suspect', (p) => p.fill(2, 15, 16),  'wrong-length PING 2672 2464'],
  ['a channel of 4 GB',      'publish', (p) => p.fill(255, 2256, 2260),      'wrong-length PUBLISH 2278 4294969569'],
  ['lengths that overflow',  'publish', (p) => wrapped(p),                   'wrong-length PUBLISH 2278 4294969574'],
  ['a short PUBLISH body', 'publish', (p) => withTrueLength(p.slice(0, 2260)),    'wrong-length PUBLISH 2260 2264'],
  ['a short MODULE body',    'module',  (p) => withTrueLength(p.slice(0, 2260)),    'wrong-length MODULE 2260 2269'],
  ['a truncated payload',    'module',  (p) => withTrueLength(p.slice(0, -1)),      'wrong-length MODULE 2271 2272'],
])('decodePacket() rejects %s and returns the reason', (_, name, corruption, malformed) => {
  expect(refusal(corruption(goldenBytes(name)))).toBe(malformed);
});

function withTrueLength(packet: Uint8Array): Uint8Array {
  new DataView(packet.buffer).setUint32(4, packet.length);
  return packet;
}

function longer(packet: Uint8Array, by: number): Uint8Array {
  const grown = new Uint8Array(packet.length + by);
  grown.set(packet);
  return withTrueLength(grown);
}

/** Makes the two lengths add up to the correct total plus 2^32, which 32-bit arithmetic would accept. */
function wrapped(packet: Uint8Array): Uint8Array {
  const view = new DataView(packet.buffer);
  view.setUint32(2256, 2 ** 32 - 100);
  view.setUint32(2260, 114);
  return packet;
}

describe('heartbeat extensions', () => {
  /** Encodes a MEET with these extension bytes. */
  const ping = (extensions: Uint8Array, count: number): Uint8Array => {
    const packet = new Uint8Array(HEADER_SIZE + extensions.length);
    packet.set(goldenBytes('meet'));
    packet.set(extensions, HEADER_SIZE);
    packet[2215] = count;
    packet[2253] = MESSAGE_FLAG.extensions;
    return withTrueLength(packet);
  };
  const extension = (length: number, type: number, content: string): Uint8Array => {
    const bytes = new Uint8Array(8 + content.length);
    new DataView(bytes.buffer).setUint32(0, length);
    new DataView(bytes.buffer).setUint16(4, type);
    bytes.set(bytesOf(content), 8);
    return bytes;
  };

  // biome-ignore format: a table
  test.each<[string, Uint8Array, number, string]>([
    ['the flag is set without extensions', new Uint8Array(0),                         0, 'read'],
    ['a hostname',                  extension(16, 0, 'alpha\0\0\0'),           1, 'read'],
    ['an unknown type',             extension(16, 3, '\xff234567\xfe'),        1, 'read'],
    ['an empty extension of unknown type', extension(8, 9, ''),                       1, 'read'],
    ['a counted extension is missing', new Uint8Array(0),                         1, 'extension-outside MEET 2256'],
    ['an extension is not counted', extension(16, 0, 'alpha\0\0\0'),           0, 'wrong-length MEET 2272 2256'],
    ['one extension with a count of 255', extension(16, 0, 'alpha\0\0\0'),         255, 'extension-outside MEET 2272'],
    ['length 0',                    extension(0, 0, 'alpha\0\0\0'),          255, 'extension-length MEET 0'],
    ['length not a multiple of 8',  extension(15, 0, 'alpha\0\0'),             1, 'extension-length MEET 15'],
    ['length beyond the packet',    extension(24, 0, 'alpha\0\0\0'),           1, 'extension-outside MEET 2272'],
    ['length 2^32 - 8',             extension(2 ** 32 - 8, 0, 'alpha\0\0\0'),  1, 'extension-outside MEET 2272'],
    ['a length that overflows 16 bits', extension(65536, 0, 'alpha\0\0\0'),        1, 'extension-outside MEET 2272'],
    ['a hostname without a NUL',    extension(16, 0, 'alphabet'),              1, 'extension-unterminated MEET 0'],
    ['a zero-length hostname',      extension(8, 0, ''),                       1, 'extension-unterminated MEET 0'],
    ['a hostname with a newline',   extension(16, 0, 'al\npha\0\0'),           1, 'bad-text MEET hostname'],
  ])('decodePacket() validates extensions: %s', (_, extensions, count, expected) => {
    const packet = ping(extensions, count);
    expect(refusal(packet)).toBe(expected);
    if (expected === 'read') expect(hex(encodePacket(decoded(packet)))).toBe(hex(packet));
  });

  test('the extension count is ignored if the extensions flag is not set, as in Redis', () => {
    const packet = goldenBytes('meet').fill(7, 2214, 2216);
    expect(decodePacket(packet)).toMatchObject({ ok: true, packet: { body: { extensions: [] } } });
  });
});

test("describeMalformed() returns Redis' log message for errors that Redis also detects", () => {
  const described = (corruption: (packet: Uint8Array) => Uint8Array): string => {
    const result = decodePacket(corruption(goldenBytes('ping-with-suspect')));
    return result.ok ? 'read' : describeMalformed(result.malformed);
  };
  expect(described((p) => p.fill(255, 14, 16))).toBe(
    'Malformed ping packet: 65535 gossip entries do not fit in its 2672 bytes',
  );
  expect(described((p) => p.fill(2, 15, 16))).toBe(
    'Malformed ping packet: it has 2672 bytes, and its content needs 2464',
  );
  expect(described((p) => p.fill(77, 13, 14))).toBe('Received unknown packet type: 77');
});

// ── property tests ──────────────────────────────────────────────────────────
const u16 = fc.integer({ min: 0, max: 0xffff });
const u32 = fc.integer({ min: 0, max: 0xffffffff });
const epoch = fc.oneof(fc.integer({ min: 0, max: 100 }), fc.maxSafeNat());
const nodeId = fc.uint8Array({ minLength: 20, maxLength: 20 }).map(hex);
const ip = fc.constantFrom('', '127.0.0.1', '::1', 'fe80::1%eth0', '255.255.255.255', 'node-1.example.org');
const slots = fc.uint8Array({ minLength: 2048, maxLength: 2048 });
const payload = fc.uint8Array({ maxLength: 100 });
const ports = { port: u16, busPort: u16, plainPort: u16, flags: u16 };
const entry: fc.Arbitrary<GossipEntry> = fc.record({ nodeId, ip, ...ports, pingSentSec: u32, pongReceivedSec: u32 });
const extension = fc.oneof(
  fc.record({
    kind: fc.constant('hostname' as const),
    hostname: fc.constantFrom('', 'a', 'seven77', 'eight888', 'x.y-z'),
  }),
  fc.record({
    kind: fc.constant('unknown' as const),
    type: fc.integer({ min: 1, max: 0xffff }),
    bytes: fc.integer({ min: 0, max: 4 }).map((words) => new Uint8Array(words * 8).fill(words)),
  }),
);
const sender: fc.Arbitrary<Sender> = fc.record({
  currentEpoch: epoch,
  configEpoch: epoch,
  replOffset: fc.maxSafeNat(),
  senderId: nodeId,
  slots,
  primaryId: fc.oneof(fc.constant(''), nodeId),
  ip,
  ...ports,
  clusterState: fc.integer({ min: 0, max: 1 }),
  messageFlags: fc.integer({ min: 0, max: 3 }),
});
const bodies = {
  gossip: fc.record({
    kind: fc.constant('gossip' as const),
    entries: fc.array(entry, { maxLength: 5 }),
    extensions: fc.array(extension, { maxLength: 3 }),
  }),
  fail: fc.record({ kind: fc.constant('fail' as const), nodeId }),
  publish: fc.record({ kind: fc.constant('publish' as const), channel: payload, message: payload }),
  empty: fc.record({ kind: fc.constant('empty' as const) }),
  update: fc.record({ kind: fc.constant('update' as const), configEpoch: epoch, nodeId, slots }),
  module: fc.record({
    kind: fc.constant('module' as const),
    moduleId: fc.uint8Array({ minLength: 8, maxLength: 8 }),
    messageType: fc.integer({ min: 0, max: 255 }),
    payload,
  }),
};
const anyPacket = fc.constantFrom(...layout.MESSAGES).chain(([type, kind]) => {
  return fc.record({ type: fc.constant(type), sender, body: bodies[kind] }) as fc.Arbitrary<Packet>;
});

test('any packet round-trips through encode and decode, with zeros in its reserved bytes', () => {
  fc.assert(
    fc.property(anyPacket, (packet) => {
      const bytes = encodePacket(packet);
      const { body } = packet;
      const extended = body.kind === 'gossip' && body.extensions.length > 0;
      const messageFlags = packet.sender.messageFlags | (extended ? MESSAGE_FLAG.extensions : 0);
      expect(decoded(bytes)).toEqual({ ...packet, sender: { ...packet.sender, messageFlags } });
      const reserved = [...bytes.subarray(2216, 2246), ...bytes.subarray(2254, 2256)];
      if (body.kind === 'gossip')
        for (let i = 0; i < body.entries.length; i++) reserved.push(...bytes.subarray(2358 + i * 104, 2360 + i * 104));
      expect(reserved.every((byte) => byte === 0)).toBe(true);
    }),
    { numRuns: tries(150) },
  );
});

test('encodePacket() throws if a field has the wrong size', () => {
  const packet = goldenPacket('fail');
  expect(() => encodePacket({ ...packet, sender: { ...packet.sender, senderId: 'x'.repeat(41) } })).toThrow('longer');
  expect(() => encodePacket({ ...packet, sender: { ...packet.sender, slots: new Uint8Array(7) } })).toThrow('2048');
});

describe('decodePacket() with invalid input', () => {
  test('does not throw on captured packets that are corrupted, truncated or extended', () => {
    const corruption = fc.array(fc.tuple(fc.nat(6000), fc.integer({ min: 0, max: 255 })), { maxLength: 8 });
    fc.assert(
      fc.property(
        fc.constantFrom(...GOLDEN),
        corruption,
        fc.integer({ min: -300, max: 300 }),
        fc.boolean(),
        checkCorrupted,
      ),
      { numRuns: tries(1500) },
    );
  });

  /** An accepted packet must decode to the same value after it is encoded again. */
  function checkCorrupted(name: string, corruption: [number, number][], growth: number, honest: boolean): void {
    const original = goldenBytes(name);
    const packet = new Uint8Array(Math.max(0, original.length + growth));
    packet.set(original.subarray(0, packet.length));
    // Half of the changes target the length, count and type fields.
    for (const [at, byte] of corruption)
      packet[at % 2 ? at % packet.length : INTERESTING[at % INTERESTING.length]!] = byte;
    if (honest && packet.length >= 8) withTrueLength(packet);
    const result = decodePacket(packet);
    if (result.ok) expect(decoded(encodePacket(result.packet))).toEqual(result.packet);
    else expect(describeMalformed(result.malformed)).not.toContain('undefined');
  }

  const INTERESTING = [
    8, 9, 12, 13, 14, 15, 16, 24, 32, 2214, 2215, 2253, 2256, 2257, 2258, 2259, 2260, 2263, 2264, 2268,
  ];

  test('does not throw on random bytes after a valid header', () => {
    fc.assert(
      fc.property(
        fc.integer({ min: 0, max: 12 }),
        fc.uint8Array({ maxLength: 400 }),
        fc.boolean(),
        (type, body, extended) => {
          const packet = longer(goldenBytes('meet'), body.length);
          packet.set(body, HEADER_SIZE);
          packet[13] = type;
          packet[15] = body.length >> 7;
          packet[2215] = body[0] ?? 0;
          packet[2253] = extended ? MESSAGE_FLAG.extensions : 0;
          const result = decodePacket(packet);
          if (result.ok) expect(decoded(encodePacket(result.packet))).toEqual(result.packet);
        },
      ),
      { numRuns: tries(500) },
    );
  });
});

test('the header cache is not used for a header that differs in any byte', () => {
  const last = new LastHeader();
  const bytes = goldenBytes('publish');
  const shown = (value: unknown) => JSON.stringify(value, (_, part) => (part instanceof Uint8Array ? hex(part) : part));
  for (let at = 0; at < HEADER_SIZE; at++) {
    const other = bytes.slice();
    other[at]! ^= 0x40;
    for (const each of [bytes, other, other]) expect(shown(decodePacket(each, last))).toBe(shown(decodePacket(each)));
  }
});
