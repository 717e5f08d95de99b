/** RESTORE of hashes whose field TTLs have passed or contradict each other. */
import { expect, test } from 'vitest';
import { TYPE } from '../../../src/persistence/rdb-layout.js';
import { RdbOutput } from '../../../src/persistence/rdb-output.js';
import { typeInFile } from '../../../src/persistence/versions/rdb-versions.js';
import { TestNode } from '../../support/test-node.js';

type Field = readonly [name: string, at: number | null];

const [PAST, FUTURE] = [1000, 2 ** 46];
const many = (at: (i: number) => number | null): Field[] => Array.from({ length: 600 }, (_, i) => [`f${i}`, at(i)]);

/** Each hash with its number of live fields, or null if the payload must be refused. */
// biome-ignore format: a table
const HASHES: readonly (readonly [fields: readonly Field[], liveCount: number | null])[] = [
  [[['a', PAST]], 0],
  [[['a', PAST], ['b', PAST + 1], ['c', FUTURE], ['d', null]], 2],
  [many(() => PAST), 0],
  [many((i) => (i === 599 ? null : PAST + i)), 1],
  [[], null],
  [[['a', PAST], ['a', PAST]], null],
  [[['a', PAST], ['a', FUTURE]], null],
  [[['a', PAST], ['a', null]], null],
  [[...many(() => PAST), ['f0', FUTURE]], null],
];

function listpackOf(fields: readonly Field[]): string {
  const text = (value: string) => Buffer.from([0x80 | value.length, ...Buffer.from(value), value.length + 1]);
  const entries = fields.flatMap(([name, at]) => [text(name), text('v'), text(String(at ?? 0))]);
  const bytes = Buffer.concat([Buffer.alloc(6), ...entries, Buffer.from([255])]);
  bytes.writeUInt32LE(bytes.length);
  bytes.writeUInt16LE(entries.length, 4);
  return bytes.toString('latin1');
}

/** `minimum` is the earliest expiry time that the payload claims. */
function payloadOf(type: number, minimum: number | null, fields: readonly Field[]): Buffer {
  const out = new RdbOutput({ compress: false, checksum: true });
  const isValkey = type === TYPE.VALKEY_HASH_TTL;
  out.byte(typeInFile(type));
  if (minimum !== null) out.int64(minimum);
  if (type === TYPE.HASH_LISTPACK_TTL) out.latin1(listpackOf(fields));
  else {
    out.length(fields.length);
    for (const [name, at] of fields) {
      if (!isValkey) out.length(at === null ? 0 : at - (minimum ?? 1) + 1);
      out.latin1(name);
      out.latin1('v');
      if (isValkey) out.int64(at ?? -1);
    }
  }
  for (const byte of [isValkey ? 80 : 12, 0]) out.byte(byte);
  out.checksum();
  return Buffer.from(out.take());
}

const ENCODINGS = [
  [TYPE.VALKEY_HASH_TTL, null],
  [TYPE.HASH_FIELDS_TTL_RC, null],
  [TYPE.HASH_FIELDS_TTL, PAST],
  [TYPE.HASH_FIELDS_TTL, -5],
  [TYPE.HASH_LISTPACK_TTL, PAST],
  [TYPE.HASH_LISTPACK_TTL, FUTURE + 1],
] as const;
const FIRST_COMMANDS = `HRANDFIELD h,HRANDFIELD h -5 WITHVALUES,HRANDFIELD h 5,HGETALL h,HSCAN h 0,HDEL h a,COPY h copy,
  RENAME h h,DUMP h,DEBUG RELOAD,SORT none BY h->a,MEMORY USAGE h,HSTRLEN h a,FT.SEARCH i *,PING`.split(/,\s*/);

test.for(['redis-7.0', 'valkey-9', 'redis-8'])('%s refuses such a hash, or keeps only its live fields', (compat) => {
  const server = new TestNode(`compat ${compat}`, 'enable-debug-command yes', 'loadmodule redisearch.so');
  const client = server.connect();
  client.cmd('FT.CREATE i PREFIX 1 h SCHEMA a TEXT');
  for (const [type, minimum] of ENCODINGS)
    for (const [i, [fields, liveCount]] of HASHES.entries()) {
      const payload = payloadOf(type, minimum, fields);
      for (const command of liveCount === null ? ['PING'] : FIRST_COMMANDS) {
        const title = `type ${type}, minimum ${minimum}, hash ${i}, ${command}`;
        client.cmd('SET h old');
        expect(client.run('RESTORE', 'h', '0', payload, 'REPLACE'), title).toMatch(
          liveCount === null ? /^-ERR/ : /^\+OK/,
        );
        expect(client.cmd(command), title).not.toMatch(/^-(?!ERR no such key)/);
        server.advance(300);
        if (liveCount === null) expect(client.cmd('GET h'), title).toBe('$3\r\nold\r\n');
        else
          expect([client.cmd('HLEN h'), client.cmd('EXISTS h')], title).toEqual(
            [liveCount, Math.min(1, liveCount)].map((n) => `:${n}\r\n`),
          );
        client.cmd('DEL h copy');
      }
    }
});
