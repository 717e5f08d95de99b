/** The proxy's pure decisions and parsers. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { decodeCursor, encodeCursor } from '../../src/proxy/commands/scan.js';
import { bytesOf, decode, endOfRequest, FrameScanner, INCOMPLETE, requestOf } from '../../src/proxy/frames.js';
import { Catalog, type CommandSpec } from '../../src/proxy/routing/catalog.js';
import { keysOf, slotOf } from '../../src/proxy/routing/keys.js';
import { decideRetry, type Failure, failureOf, findOvertaken } from '../../src/proxy/routing/retry.js';
import { route } from '../../src/proxy/routing/route.js';
import { describeNodes } from '../../src/proxy/routing/topology.js';
import { defaultSettings } from '../../src/proxy/settings.js';
import { RequestParser } from '../../src/resp/reader.js';
import { loadConfigFile } from '../../src/server/proxy/config-file.js';
import { TestNode } from '../support/test-node.js';

const catalog = new Catalog((name) => name === 'info');
catalog.learn(decode(bytesOf(new TestNode().connect().run('COMMAND'))));
// A module's command, in the format of Redis 6: without tips and key specifications.
catalog.learn([[bytesOf('MOD.PAIRS'), -3, [], 1, -1, 2]]);
catalog.learn([[bytesOf('JSON.MGET'), -1, [], 1, 1, 1]]);

// biome-ignore format: a table
test.each([
  ['GET a',                              'slot',          'a'],
  ['oBjEcT EnCoDiNg a',                  'slot',          'a'],
  ['XREAD COUNT 1 STREAMS a {a}2 0 0',   'slot',          'a {a}2'],
  ['XREAD BLOCK 0 STREAMS a $',          'private-link',  'a'],
  ['GEORADIUS a 0 0 1 m STORE b',        'nowhere',       'a b'],
  ['ZUNIONSTORE a 2 {a}1 {a}2',          'slot',          'a {a}1 {a}2'],
  ['EVAL x 0 a',                         'any-primary',   ''],
  ['EVAL x 99999999999999999999 a',      'slot',          ''],
  ['EVAL x -1 a',                        'slot',          ''],
  ['MIGRATE h 1 a 0 0',                  'slot',          'a'],
  ['MSET a 1 b 2',                       'split',         'a b'],
  ['MSETNX a 1 b 2',                     'nowhere',       'a b'],
  ['SINTERCARD 2 a b',                   'set-operation', 'a b'],
  ['FUNCTION FLUSH',                     'all-primaries', ''],
  ['SLOWLOG RESET',                      'all-nodes',     ''],
  ['INFO',                               'proxy',         ''],
  ['mod.pairs a 1 {a}2 2',               'slot',          'a {a}2'],
  ['JSON.MGET a b $',                    'nowhere',       'a b'],
  ['mod.pairs a 1 b 2',                  'nowhere',       'a b'],
])('%s goes to %s', (command, to, keys) => {
  const request = requestOf(command.split(' '));
  const spec = catalog.find(request) as CommandSpec;
  expect([route(spec, request, slotOf(spec, request), true).to, keysOf(spec, request).join(' ')]).toEqual([to, keys]);
});

// biome-ignore format: a table
test.each([
  // failure  repeatable  failures  time left  verdict
  ['moved',   false,      0,        1000,      { retry: true, delayMs: 0 }],
  ['ask',     false,      3,        1000,      { retry: true, delayMs: 8 }],
  ['refused', false,      99,       1000,      { retry: true, delayMs: 100 }],
  ['unsent',  false,      0,        1000,      { retry: true, delayMs: 1 }],
  ['unsent',  false,      5,        0,         { retry: false, why: 'timeout' }],
  ['lost',    true,       0,        1000,      { retry: true, delayMs: 1 }],
  ['lost',    false,      0,        1000,      { retry: false, why: 'outcome-unknown' }],
  ['lost',    false,      0,        0,         { retry: false, why: 'outcome-unknown' }],
])('%s, repeatable: %s, after %i failures with %i ms left', (kind, isRepeatable, failures, timeLeftMs, verdict) => {
  const failure = { kind, ...(kind === 'moved' || kind === 'ask' ? { slot: 1, address: ':1' } : { reason: '' }) };
  const attempt = { isRepeatable, failures, timeLeftMs, hasClientLeft: false, hasOtherNode: false };
  expect(decideRetry(failure as Failure, attempt)).toEqual(verdict);
});

test('a request of a client that has left follows a redirect or goes to another node, but does not wait', () => {
  const attempt = { isRepeatable: false, failures: 0, timeLeftMs: 1000, hasClientLeft: true, hasOtherNode: false };
  expect(decideRetry({ kind: 'moved', slot: 1, address: ':1' }, attempt)).toEqual({ retry: true, delayMs: 0 });
  expect(decideRetry({ kind: 'unsent', reason: '' }, attempt)).toEqual({ retry: false, why: 'abandoned' });
  const elsewhere = { ...attempt, hasOtherNode: true };
  expect(decideRetry({ kind: 'unsent', reason: '' }, elsewhere)).toEqual({ retry: true, delayMs: 0 });
});

// biome-ignore format: a table
test.each([
  // waiting    then ran    overtaken
  ['write a',   'write a',  true],
  ['write a',   'read a',   true],
  ['read a',    'write a',  true],
  ['read a',    'read a',   false],
  ['write a',   'write b',  false],
  ['write',     'read b',   true],
  ['read a',    'write',    true],
])('a waiting "%s" before a finished "%s" is overtaken: %s', (waiting, ran, isOvertaken) => {
  const entry = (text: string, mayHaveRun: boolean) => {
    const [kind, key] = text.split(' ');
    return { slot: 1, keys: key === undefined ? null : [key], isWrite: kind === 'write', mayHaveRun };
  };
  expect(findOvertaken([entry(waiting, false), entry(ran, true)])).toHaveLength(Number(isOvertaken));
  expect(findOvertaken([entry(ran, true), entry(waiting, false)])).toEqual([]);
});

test.each([
  '+OK\r\n',
  '$-1\r\n',
  '*-1\r\n',
  '*0\r\n',
  '$0\r\n\r\n',
  '*2\r\n$4\r\n\r\n*1\r\n*1\r\n:-5\r\n',
  '%1\r\n,1.5\r\n~2\r\n#t\r\n_\r\n',
  '|1\r\n+key\r\n(123\r\n=5\r\ntxt:a\r\n',
  '>1\r\n!1\r\ne\r\n',
])('the scanner finds the end of %j wherever it is split', (frame) => {
  const scanner = new FrameScanner();
  for (let at = 0; at < frame.length; at++) {
    expect(scanner.scan(bytesOf(frame.slice(0, at)), 0)).toBe(INCOMPLETE);
    expect(scanner.scan(bytesOf(`${frame.slice(at)}+next\r\n`), 0)).toBe(frame.length - at);
  }
});

test.each([
  ['*1\r\n$4\r\nPING\r\n', 14],
  ['*1\r\n$4\r\nPINGxx', -1],
  ['*1\rx$4\r\nPING\r\n', -1],
  ['*1\r\n$4\rxPING\r\n', -1],
])('the request %j is forwarded as it is only if its line endings are correct', (text, end) => {
  const parser = new RequestParser(bytesOf(text), { protoMaxBulkLen: 100 });
  parser.feed(text.length);
  expect(parser.batch()).toBe(1);
  expect(parser.reqs.slice(0, 1).map(endOfRequest)).toEqual([end]);
});

test('CLUSTER NODES is parsed with host names, IPv6, an unknown own address and open migrations', () => {
  const lines = [
    'A :7000@17000 myself,master - 0 0 1 connected 0-9 11 [12-<-B]',
    'B ::1:7001@17001,b.example,shard-id=x slave,fail A 0 0 1 disconnected',
    'C 10.0.0.3:7002@17002 handshake - 0 0 0 connected',
  ];
  expect(describeNodes(`${lines.join('\n')}\n`, 'asked')).toMatchObject([
    {
      host: 'asked',
      port: 7000,
      role: 'primary',
      hasFailed: false,
      slots: [
        { from: 0, to: 9 },
        { from: 11, to: 11 },
      ],
    },
    { host: '::1', port: 7001, hostname: 'b.example', primaryId: 'A', hasFailed: true, slots: [] },
  ]);
});

test.each([
  ['threads many', 'line 2: threads must be an integer from 1 to 500'],
  ['colour blue', "line 2: unknown directive 'colour'"],
  ['port 1 2', 'line 2: port takes one value'],
  ['auth "open', 'line 2: unbalanced quotes'],
  ['cluster nowhere', 'line 2: cluster must be host:port'],
  ['include SELF', 'includes itself'],
  ['include SELF.missing', 'No such file or directory'],
])('the configuration line "%s" is refused', (line, message) => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-proxy-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'proxy.conf');
  writeFileSync(path, `# comment\n${line.replace('SELF', path)}\n`);
  expect(loadConfigFile({ settings: defaultSettings(), entryPoints: [], file: '' }, path)).toContain(message);
});

test.each([0n, 2n ** 29n - 1n, 2n ** 29n, 2n ** 34n, 2n ** 39n - 1n])(
  'a SCAN cursor for %i fits in a double',
  (inner) => {
    const cursor = encodeCursor({ shard: 999, inner }, 0xffff);
    expect(Number.isSafeInteger(Number(cursor))).toBe(true);
    expect(decodeCursor(cursor, 0xffff, 1000)).toEqual({ shard: 999, inner });
    expect(decodeCursor(encodeCursor({ shard: 1, inner }, 7), 8, 3)).toEqual({ shard: 0, inner: 0n });
  },
);

test('READONLY lets a command be repeated, but not a script, which may have had effects', () => {
  const text = "READONLY You can't write against a read only replica.";
  expect([failureOf(text, false), failureOf(text, true)]).toEqual([{ kind: 'refused', reason: text }, null]);
});

test.each([
  'CLUSTERDOWN This node is not the leader of its shard. See CLUSTER EXPLAIN',
  'TRYAGAIN The shard waits for the outcome of a slot migration',
])('a request waits while a durable shard answers "%s"', (text) => {
  expect(failureOf(text, true)).toEqual({ kind: 'refused', reason: text });
});
