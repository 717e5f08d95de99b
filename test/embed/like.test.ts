import { expect, onTestFinished, test, vi } from 'vitest';
import { findLike } from '../../src/node/config/like.js';
import { settingsOf } from '../../src/embed/dev/settings.js';
import { startCluster, startInMemory, startSentinel, startServer } from '../../src/package/start.js';
import { parseCommandLine } from '../../src/node/config/command-line.js';
import { realConfigEnv } from '../../src/server/config-env.js';

const ALL = 'json,bloom,search,timeseries';

async function started(starting) {
  const target = await starting;
  onTestFinished(() => target.close());
  return target;
}

async function identityOf(server) {
  const modules = (await server.command('INFO', 'modules')).match(/(?<=module:name=)(?!vectorset|lua)\w+/g) ?? [];
  return [(await server.command('CONFIG', 'GET', 'compat'))[1], ...modules.sort()].join(' ');
}

test.each([
  ['redis', 'redis-8', ALL, false],
  ['redis:latest', 'redis-8', ALL, false],
  ['redis:alpine3.21', 'redis-8', ALL, false],
  ['docker.io/library/redis:8@sha256:0a', 'redis-8', ALL, true],
  ['redis:8.0.2', 'redis-8', ALL, false],
  ['redis:7', 'redis-8', '', false],
  ['redis:7.4-alpine', 'redis-8', '', false],
  ['redis:7.0.11-bookworm', 'redis-7.0', '', true],
  ['redis:6', 'redis-7.0', '', false],
  ['valkey/valkey:9', 'valkey-9', '', true],
  ['valkey/valkey:8.1-alpine', 'valkey-9', '', false],
  ['redis/redis-stack', 'redis-8', ALL, false],
  ['redis/redis-stack-server:6.2.6-v9', 'redis-7.0', ALL, false],
  ['123.dkr.ecr.eu-west-1.amazonaws.com/hub_2/library/redis:7-alpine', 'redis-8', '', false],
  ['localhost:5000/mirror/redis/redis-stack', 'redis-8', ALL, false],
  ['redis:buster', 'redis-8', ALL, false],
  ['ghcr.io/valkey-io/valkey:9.1', 'valkey-9', '', true],
  ['bitnami/redis-cluster:7.0.15-debian-12-r3', 'redis-7.0', '', true],
  ['docker.io/bitnamilegacy/valkey-sentinel:8.1', 'valkey-9', '', false],
  ['grokzen/redis-cluster:7.0.10', 'redis-7.0', '', true],
  ['upstash', 'redis-8', 'json', true],
])('%s stands for %s with the modules [%s]', (name, ...expected) => {
  const { compat, modules, isExact } = findLike(name);
  expect([compat, modules.join(), isExact]).toEqual(expected);
});

test.each(['', 'mysql', 'redis:', 'redis:seven', 'redis:8\n', 'upstash:1', 8])('like: %j lists the names', (like) =>
  expect(startServer({ like })).rejects.toThrow(/one of redis, .*valkey.*upstash/),
);

test.each([
  [{ like: 'redis:8' }, 'redis-8 ReJSON bf search timeseries'],
  [{ like: 'redis:8', config: { loadmodule: '/lib/redisearch.so TIMEOUT 5' } }, 'redis-8 ReJSON bf search timeseries'],
  [{ like: 'redis:8', compat: 'valkey-9', modules: [] }, 'valkey-9'],
  [{ like: 'upstash', rest: false }, 'redis-8 ReJSON'],
  [{ modules: 'json, search' }, 'redis-7.0 ReJSON search'],
])('startServer(%j) is %s', async (options, identity) => {
  const server = await started(startServer(options));
  expect([await identityOf(server), server.rest]).toEqual([identity, undefined]);
});

test.each([startServer, startCluster, startSentinel])('%o logs an inexact match once', async (start) => {
  const log = [];
  const target = await started(start({ like: 'redis:7', onLog: (entry) => log.push(entry) }));
  const server = target.primary ?? target.nodes?.[0] ?? target;
  expect(await identityOf(server)).toBe('redis-8');
  expect(log.filter(({ message }) => message.includes('redis:7'))).toMatchObject([
    { level: 'warning', port: server.port },
  ]);
  await expect(server.command('JSON.GET', 'a')).rejects.toThrow('unknown command');
  expect(log.map(({ message }) => message).join()).toContain('The option --like redis:8 includes it.');
});

test('without onLog, an inexact match is one process warning, unless the profile is explicit', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  for (const options of [{ like: 'redis:6' }, { like: 'redis:6' }, { like: 'redis:5', compat: 'redis-7.0' }])
    await started(startServer(options));
  await started(startServer({ like: 'redis:latest' }));
  const message = 'No profile matches redis:6 exactly. Using redis-7.0 (Redis 7.0.15) with no modules.';
  expect(warn.mock.calls).toEqual([[message, 'SextetWarning']]);
});

test('upstash gives a cluster and a development server one endpoint, and an in-memory server none', async () => {
  const options = { like: 'upstash' };
  const cluster = await started(startCluster(options));
  expect([cluster, ...cluster.nodes].map(({ rest }) => rest !== undefined)).toEqual([true, false, false, false]);
  expect(settingsOf(options)).toEqual(settingsOf({ compat: 'redis-8', modules: ['json'], rest: true }));
  const target = await started(startInMemory('server', Date.now, options));
  expect([target.has(options), target.has({ like: 'redis:8' })]).toEqual([true, false]);
  expect((await target.handle()).rest).toBeUndefined();
});

test.each([
  ['--modules all', /^redis-7.0 0 rejson.so,redisbloom.so,redisearch.so,redistimeseries.so $/],
  ['--modules json,search --modules json --loadmodule /rejson.so', /^redis-7.0 0 .rejson.so,redisearch.so $/],
  ['--compat valkey-9 --modules bloom --like redis:8.0', /^valkey-9 0 redisbloom.so $/],
  ['--like redis:7', /^redis-8 0 {2}No profile matches/],
  ['--like redis:latest', /Using redis-8 \(Redis 8\.8\.0\)/],
  ['--like valkey/valkey', /Using valkey-9 \(Valkey 9\.1/],
  ['--like upstash --rest-token t', /^redis-8 8079 rejson.so $/],
  ['--like upstash --rest-port 0', /^redis-8 0 /],
  ['--like upstash --cluster-enabled yes', /^redis-8 0 /],
  ['--like upstash', /needs --rest-token/],
  ['--like valkey --version', /^Valkey server/],
  ['--like', /must be one of redis/],
  ['--modules graph', /expects json/],
])('sextet-server %s', (line, expected) => {
  const { config, notes, stderr, print } = parseCommandLine(
    line.split(' '),
    realConfigEnv(() => true),
  );
  expect(stderr ?? print ?? `${config.compat} ${config.restPort} ${config.modules} ${notes}`).toMatch(expected);
});

test("a server without the REST endpoint refuses Upstash's syntax", async () => {
  const server = await started(startServer({ like: 'redis:8' }));
  await expect(server.command('SCAN', 0, 'WITHTYPE')).rejects.toThrow('syntax error');
  await expect(server.command('COPY', 'a', 'a')).rejects.toThrow('are the same');
});

async function startWarning(like: string, start = startServer) {
  const needs: string[] = [];
  const onLog = ({ message }) => needs.push(...(message.match(/.*(?=\. It runs here)/) ?? []));
  return { target: await started(start({ like, onLog })), needs };
}

test.each([
  ['redis:7-alpine', 'HGETEX h FIELDS 1 f', 'HGETEX needs Redis 8.0'],
  ['redis:7', 'SET k v EX 10 ifeq old', 'SET IFEQ needs Redis 8.4'],
  ['redis:7', "EVAL redis.call('DELEX','k') 0", 'DELEX needs Redis 8.4'],
  ['redis:7', 'XADD s MAXLEN ~ 5 ACKED * f v', 'XADD ACKED needs Redis 8.2'],
  ['redis:7', 'XTRIM s MAXLEN 5 DELREF', 'XTRIM DELREF needs Redis 8.2'],
  ['redis:7', 'ZUNION 2 a b WEIGHTS 1 2 AGGREGATE COUNT', 'ZUNION COUNT needs Redis 8.8'],
  ['redis:7', 'BITOP DIFF a b c', 'BITOP DIFF needs Redis 8.2'],
  ['redis:7', 'VCARD v', 'VCARD needs Redis 8.0'],
  ['redis:7', 'SET ifeq ifne;XADD acked * acked 1;BITOP OR one diff;ZUNION 1 count;HTTL h FIELDS 1 f', ''],
  ['redis:7', 'XGROUP CREATE claim claim 0 MKSTREAM;XREADGROUP GROUP claim claim STREAMS claim >', ''],
  ['redis:7.2', 'HTTL h FIELDS 1 f', 'HTTL needs Redis 7.4'],
  ['redis:6', 'EXPIRE k 1 NX', 'EXPIRE NX needs Redis 7.0'],
  ['redis/redis-stack', 'JSON.GET j;HGETDEL h FIELDS 1 f', 'HGETDEL needs Redis 8.0'],
  ['valkey/valkey:8', 'SET k v IFEQ a;DELIFEQ k v', 'DELIFEQ needs Valkey 9.0'],
  ['redis:8', 'SET k v IFEQ a', ''],
])('like %s runs %s, and reports once: %j', async (like, lines, expected) => {
  const { target, needs } = await startWarning(like);
  for (const line of `${lines};FLUSHALL;${lines}`.split(';')) await target.command(...line.split(' '));
  expect(needs.join()).toBe(expected);
});

test.each(['redis:5', 'redis:7.2', 'valkey:7'])("like %s does not report the API's own commands", async (like) => {
  const { target, needs } = await startWarning(like, (options) => startCluster({ ...options, proxy: true }));
  await target.command('SET', 'k', 'v', 'EX', 1000);
  await target.snapshot();
  await target.keys();
  await target.clear();
  await target.restore();
  await target.moveSlot('k', target.nodes[0]);
  expect(needs).toEqual([]);
  await target.command(...(like === 'redis:5' ? 'GETDEL h' : 'HTTL h FIELDS 1 f').split(' '));
  expect(needs).toHaveLength(1);
});
