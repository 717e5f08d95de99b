/** Values that the real modules accept and sextet does not. The payloads are from Redis 8.8. */
import { describe, expect, test } from 'vitest';
import { Engine } from '../../src/keyspace/engine.js';
import { NONE } from '../../src/keyspace/entry.js';
import { BUILTIN_MODULES } from '../../src/modules/builtin.js';
import { ENGINE } from '../../src/persistence/inspect/inspector.js';
import { RdbLoader } from '../../src/persistence/rdb-reader.js';
import { Request } from '../../src/resp/request.js';
import { pair } from '../support/replication.js';
import { encode } from '../support/resp.mjs';
import { nodeOn, TestHost, TestNode } from '../support/test-node.js';

const CONFIG = ['loadmodule redistimeseries.so', 'loadmodule redisbloom.so', 'loadmodule rejson.so', 'compat redis-8'];
const VALUES = [
  [
    'TS.ADD k 1700000000000000000 1 CHUNK_SIZE 48',
    'a timestamp',
    'B4FNIMH5Ng8QCAUBawIAAjACAgKBF5ec/jYqAAAEAAAAAAAA8D8CAQIAAgACAAQAAAAAAAAAAAIAAgACAQIwAgECAAKBP/AAAAAAAAACgReXnP42KgAAAoEXl5z+NioAAAIAAoE/8AAAAAAAAAIgAiAFwwkwAQAA4CMAAQAAAA4AGCAoBsdIi7c=',
  ],
  [
    'TS.ADD k 1700000000000000000 1 CHUNK_SIZE 48 UNCOMPRESSED',
    'a timestamp',
    'B4FNIMH5Ng8QCAUBawIAAjACAQKBF5ec/jYqAAAEAAAAAAAA8D8CAQIAAgACAAQAAAAAAAAAAAIAAgACAQKBF5ec/jYqAAACAQIwBcMqMAgAACo2/pyXFwBgAA3wP9CXAwgQfwAA6MteB0AHASBmgA8BGMxADwEAAAAOAJSadoMan8Vx',
  ],
  [
    'TOPK.RESERVE k 1 1 101 0.9',
    'the depth',
    'B4FOikr5Ng8QAAIBAgECQGUEzczMzMzM7D8FwxJDKAEAAOD/AOD/AOD/AOADAAEAAAXDCRgBAADgCwABAAAFAQAADgCi+q5N6UWYrg==',
  ],
  [
    'TDIGEST.CREATE k COMPRESSION 100001',
    'the compression',
    'B4FMMhL5Ng8QAAQAAAAAEGr4QAT////////vfwT////////v/wKAAAkn0AIAAgACAAQAAAAAAAAAAAQAAAAAAAAAAAAOAKLBkE9issUB',
  ],
  [
    'BF.RESERVE k 0.9999999999999999 10000000000000000 NONSCALING',
    'the capacity',
    'B4EwFuWiib74BAIAAgECDQICAoEAI4byb8EAAAT////////vPwIBBJ6fwsekprA8AkBAAgAFCAAAAAAAAAAAAgAADgA5m0FLbe6EvA==',
  ],
  [
    'TDIGEST.ADD k 1.7e308 -1.7e308 …',
    'the mean of a centroid',
    'B4FMMhL5Ng8QAAQAAAAAAADwPwR2O3cw0ULu/wR2O3cw0ULufwIQAgMCAAIBBAAAAAAAABhABAAAAAAAAAAABHY7dzDRQu7/BAAAAAAAAPj/BHY7dzDRQu5/BAAAAAAAAPA/BAAAAAAAABBABAAAAAAAAPA/AA4ADsketaTSRoo=',
  ],
  [
    'JSON.SET k $.a with 127 nested arrays',
    'the nesting',
    'B4FF4lI435EsAwXDEkEEBXsiYSI6W+B1AABd4HQAAV19AA4A+AsSzz5cNYY=',
  ],
];

test.each(VALUES)('RESTORE of the result of %s names the limit', (_, what, base64) => {
  const client = new TestNode(...CONFIG).connect();
  const restore = (bytes) => String(client.runBytes(['RESTORE', 'k', '0', bytes]));
  const payload = Buffer.from(base64, 'base64');
  // A checksum of zero is not verified.
  const footer = Buffer.concat([payload.subarray(-10, -8), Buffer.alloc(8)]);
  for (const damaged of [[], [0, 0xff], [7, 0], payload.subarray(0, 11)]) {
    expect(restore(payload)).toMatch(new RegExp(`^-ERR Bad data format: .* ${what} exceeds the limit of \\d+`));
    expect(restore(Buffer.concat([Buffer.from(damaged), footer]))).toBe('-ERR Bad data format\r\n');
  }
  expect(client.cmd('EXISTS k')).toBe(':0\r\n');
});

test.each(VALUES)('an RDB file with the result of %s is unsupported, not corrupt', (_, what, base64) => {
  const engine = new Engine({ ...ENGINE, modules: BUILTIN_MODULES });
  const loader = new RdbLoader(engine, { checksum: true, now: 0, isPrimary: true });
  const file = Buffer.concat([Buffer.from('REDIS0010\x07\x01k'), Buffer.from(base64, 'base64').subarray(1, -10)]);
  expect(loader.feed(file)).toEqual({ kind: 'broken', reason: expect.stringContaining(what) });
  expect(loader.isUnsupported).toBe(true);
});

test('TS.MADD from a primary or an AOF fails on a timestamp beyond the limit, but not on a duplicate', () => {
  const client = new TestNode(...CONFIG).connect();
  client.cmd('TS.ADD k 1 1');
  Object.assign(client.client!, { fromPrimary: true });
  expect(client.cmd('TS.MADD k 1700000000000000000 1 k 1 1')).toBe(
    '*2\r\n-ERR TSDB: invalid timestamp, must be at most 9007199254740991\r\n$-1\r\n',
  );
});

const DEEP = `${'['.repeat(100)}{"x":1}${']'.repeat(100)}`;
const BEYOND_LIMITS = [
  ['BF.RESERVE k 0.01 1 EXPANSION 800000000', 'BF.MADD k a b c a'],
  ['BF.INSERT k CAPACITY 1 EXPANSION 800000000 ITEMS a', 'BF.ADD k b'],
  ['SET other 1', 'BF.INSERT k CAPACITY 1 EXPANSION 800000000 ITEMS a b'],
  ['CF.RESERVE k 2 BUCKETSIZE 1 EXPANSION 32768', 'CF.INSERT k ITEMS a a a a a a a a'],
  ['JSON.SET k $ {"x":1}', `JSON.MSET k $.a ${DEEP} k $..x ${DEEP}`],
  ['FT.SUGADD k a inf', 'FT.SUGADD k a -inf INCR'],
].map(([setup, command]) => [command.slice(0, 24), setup, command]);

describe.each(BEYOND_LIMITS)('%s, beyond a limit', (_, setup, command) => {
  const conf = [...CONFIG, 'loadmodule redisearch.so'];

  test.each(['redis-7.0', 'redis-8'])('is replicated without the refused items under %s', (profile) => {
    const { all, primary, replica } = pair(...conf, `compat ${profile}`);
    for (const line of ['DEL k', setup]) primary.run(...line.split(' '));
    expect(primary.run(...command.split(' '))).toMatch(/^-/m);
    all.advance(50);
    expect(replica.log.join('\n')).not.toContain('CRITICAL');
    expect(replica.run('DUMP', 'k')).toBe(primary.run('DUMP', 'k'));
  });

  test('stops a replica whose primary has stored the items', () => {
    const { all, primary, replica } = pair(...conf);
    for (const line of ['DEL k', setup]) primary.run(...line.split(' '));
    primary.node.engine.changes!.verbatim(Request.of(...command.split(' ')), 0);
    all.advance(50);
    expect(replica.log.join('\n')).toMatch(/CRITICAL.* exceeds a limit .* "k"/);
    expect(replica.log.join('\n')).toContain('Replication stopped at offset');
  });

  test('is reported in the AOF of an earlier release, which still opens', () => {
    const host = new TestHost();
    const commands = [setup, command, 'SET later 1'].map((line) => encode(...line.split(' ')));
    host.files.write('appendonly.aof', Buffer.concat(commands));
    const node = nodeOn(host, [...conf, 'appendonly yes']);
    node.start();
    host.advance(10);
    expect(host.lines.join('\n')).toMatch(/CRITICAL.* exceeds a limit .* "k"/);
    expect(node.engine.database(0).peek(Request.of('get', 'later'), 1)).not.toBe(NONE);
  });
});
