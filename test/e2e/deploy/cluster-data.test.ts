/** `--cluster import`, `backup` and a failed reshard. test/conformance/shim-cluster compares them with redis-cli. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { importKeys } from '../../../src/admin/import.js';
import { ownersOf, type Primary, runTransfers } from '../../../src/admin/reshard.js';
import { DEFAULT_MIGRATE } from '../../../src/admin/slot-keys.js';
import { withSurvey } from '../../../src/admin/survey.js';
import { slotOf } from '../../../src/copy/key-reader.js';
import { checkRdbFile } from '../../../src/copy/transfer.js';
import { withDeployment } from '../../../src/client/deployment.js';
import { ClusterNode, startCluster } from '../../support/cluster.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { CLI_PATH } from '../cli/cli-runner.js';

const credentials = { user: null, password: null, tls: null };
const addressOf = ({ port }: ClusterNode) => ({ host: '127.0.0.1', port });
/** The keys b, c and f belong to node a. */
let a: ClusterNode;
let b: ClusterNode;
let source: ClusterNode;

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });
beforeAll(async () => {
  const [cluster, server] = await Promise.all([startCluster({ primaries: 2, replicas: 0 }), startServer({})]);
  [a, b] = cluster.nodes;
  source = ClusterNode.of(server);
});
beforeEach(() => Promise.all([a, b, source].map((node) => node.call('FLUSHALL'))));
afterAll(() => {
  for (const node of [a, b, source]) node.disconnect();
  return stopAll();
});

/** stdin stays open after the input. */
function redisCli(line: string, input = ''): Promise<{ code: unknown; out: string }> {
  return new Promise((resolve) => {
    const env = { ...process.env, SEXTET_PROGRAM: 'redis-cli' };
    execFile(process.execPath, [CLI_PATH, 'cli', ...line.split(' ')], { env }, (error, out) =>
      resolve({ code: error?.code ?? 0, out }),
    ).stdin?.write(input);
  });
}

test('import leaves a key on the source if the cluster has it', async () => {
  await source.call('ACL', 'SETUSER', 'ops', 'on', '>secret', '~*', '&*', '+@all');
  await source.call('MSET', 'b', 'source', 'c', 'source');
  await a.call('SET', 'b', 'cluster');
  const from = `--cluster-from 127.0.0.1:${source.port} --cluster-from-user ops --cluster-from-askpass`;
  const { code, out } = await redisCli(`--cluster import 127.0.0.1:${a.port} ${from}`, 'secret\n');
  expect(out).toMatch(new RegExp(`Migrating b to .*BUSYKEY.*\nMigrating c to 127.0.0.1:${a.port}: OK\n`));
  expect([code, await source.call('KEYS', '*')]).toEqual([1, ['b']]);
  expect([await a.call('GET', 'b'), await a.call('GET', 'c')]).toEqual(['cluster', 'source']);
});

test('--askpass does not wait for the end of stdin', async () => {
  await source.call('ACL', 'SETUSER', 'ops', 'on', '>secret', '+@all');
  expect(await redisCli(`-p ${source.port} --user ops --askpass ping`, 'secret\n')).toEqual({ code: 0, out: 'PONG\n' });
});

test('import carries over the writes that arrive between the copy of a key and its deletion', async () => {
  await source.call('MSET', 'b', 'old', 'c', 'old', 'f', 'old');
  const locationOf = (node: ClusterNode) => ({ addresses: [addressOf(node)], credentials, sentinel: null });
  const options = { keepsSource: false, replaces: false, onImported() {}, onProblem() {}, onNote() {} };
  const isComplete = await withDeployment(locationOf(a), (to) => {
    const run = to.run.bind(to);
    vi.spyOn(to, 'run').mockImplementationOnce(async (batch) => {
      await Promise.all([source.call('SET', 'b', 'new'), source.call('DEL', 'c')]);
      return run(batch);
    });
    return withDeployment(locationOf(source), (from) => importKeys(from, to, options));
  });
  expect([isComplete, await source.call('DBSIZE')]).toEqual([true, 0]);
  expect(await Promise.all(['b', 'c', 'f'].map((key) => a.call('GET', key)))).toEqual(['new', null, 'old']);
});

test('backup writes the files of redis-cli', async ({ onTestFinished }) => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-test-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  await a.call('SET', 'b', 1);
  expect((await redisCli(`--cluster backup 127.0.0.1:${a.port} ${dir}`)).code).toBe(0);
  const names = [a, b].map(({ port, id }) => `redis-node-127.0.0.1-${port}-${id}.rdb`);
  expect(readdirSync(dir).sort()).toEqual(['nodes.json', ...names].sort());
  expect(await Promise.all(names.map((name) => checkRdbFile(join(dir, name))))).toEqual([1, 0]);
  expect(JSON.parse(readFileSync(join(dir, 'nodes.json'), 'utf8'))).toMatchObject([
    { name: a.id, port: a.port, replicate: null, slots: [[0, 8191]], slots_count: 8192, flags: 'master' },
    { name: b.id },
  ]);
});

test('a failed move leaves only the slots open that have keys on both nodes', async () => {
  const keys = Array.from({ length: 20 }, (_, i) => `key${i}`).filter((key) => slotOf(Buffer.from(key)) < 8192);
  const [moved, refused, untouched, raced, created, empty] = keys as [string, string, string, string, string, string];
  const slotOfKey = (key: string): number => slotOf(Buffer.from(key));
  const slots = [moved, refused, untouched, raced, created, empty].map(slotOfKey);
  for (const key of [moved, refused, untouched, raced]) await a.call('SET', key, 1);
  await b.call('ACL', 'SETUSER', 'default', 'resetkeys', `~${moved}`, '~*late');
  const createOnTarget = (key: string) => Promise.all([b.call('ASKING'), b.call('SET', `{${key}}late`, 1)]);

  const failure = withSurvey({ address: addressOf(a), key: credentials }, (survey) => {
    const [from, to] = ownersOf(survey) as [Primary, Primary];
    const exchange = to.connection.exchange.bind(to.connection);
    // A client follows ASK at the last moment before the target closes the slot.
    vi.spyOn(to.connection, 'exchange').mockImplementation(async (bytes, count) => {
      for (const key of [raced, created])
        if (String(bytes).includes(`\n${slotOfKey(key)}\r\n$6\r\nSTABLE`)) await createOnTarget(key);
      return exchange(bytes, count);
    });
    const control = { signal: new AbortController().signal, migrate: DEFAULT_MIGRATE, isResumed: true }; // one group
    return runTransfers(survey, [{ from, to, slots }], control);
  });
  await expect(failure).rejects.toThrow(new RegExp(`NOPERM.*\n2 of 6 slots have moved.*: ${slotOfKey(raced)}\\. `));
  for (const node of [a, b])
    expect((await node.call('CLUSTER', 'NODES')).match(/(?<=\[)\d+/g)).toEqual([String(slotOfKey(raced))]);
  for (const key of [refused, untouched, raced]) expect(await a.call('GET', key)).toBe('1');
  for (const key of [moved, `{${created}}late`]) expect(await b.call('GET', key)).toBe('1');
  expect(await Promise.all([b.call('ASKING'), b.call('GET', `{${raced}}late`)])).toEqual(['OK', '1']);
  expect(await a.call('GET', empty)).toBeNull();
});
