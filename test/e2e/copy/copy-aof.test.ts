/** Copying an AOF. Groups are tiny here, so that a small file takes every path of src/copy/aof/copy.ts. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { locationOf, NO_SETTINGS, parseServer } from '../../../src/terminal/endpoints.js';
import { Glob } from '../../../src/base/glob.js';
import { AofCopy } from '../../../src/copy/aof/copy.js';
import { encodeCommand } from '../../../src/client/batch.js';
import { withDeployment } from '../../../src/client/deployment.js';
import { type Job, Report, selectionOf } from '../../../src/copy/job.js';
import { Transfer } from '../../../src/copy/transfer.js';
import { differences, FAR, readAll, seed } from '../../conformance/copy/data.mjs';
import { ask, startCli, startDeployment } from '../../conformance/copy/deployments.mjs';
import { PROJECT } from '../../support/launcher.mjs';

const dir = mkdtempSync(join(tmpdir(), 'sextet-copy-test-'));
const EVERYTHING = selectionOf({ match: [], exclude: [], types: [], databases: new Map() });
const GROUP_BYTES = 8000;
/** Makes its key large. */
const LONG = 'x'.repeat(GROUP_BYTES / 4);
let target: Awaited<ReturnType<typeof startDeployment>>;
let client: ReturnType<typeof target.connect>;

beforeAll(async () => {
  target = await startDeployment({ kind: 'ours' }, { primaries: 2 });
  client = target.connect();
});

beforeEach(async () => {
  for (const server of target.servers)
    for (const command of ['FLUSHALL', 'FUNCTION FLUSH', 'CONFIG RESETSTAT']) await ask(server, ...command.split(' '));
});

afterAll(async () => {
  client?.disconnect();
  await target?.stop();
  rmSync(dir, { recursive: true, force: true, maxRetries: 10 });
});

async function copy(path: string, options: Partial<Job> = {}) {
  const messages: string[] = [];
  const report = new Report({
    note: (text) => messages.push(text),
    problem: ({ key, reason }) => messages.push(`${key}: ${reason}`),
  });
  const defaults = { existing: 'error', keysPerSecond: null, isDryRun: false, usesScan: false } as const;
  const job = { ...defaults, selection: EVERYTHING, report, ...options };
  await withDeployment(locationOf(parseServer(target.address, NO_SETTINGS)), (deployment) =>
    new AofCopy(new Transfer(deployment, job), job, PROJECT, GROUP_BYTES).run(path),
  );
  return { report, messages };
}

/** Writes an AOF. Commands are separated by semicolons, and `tail` is appended as it is. */
function aof(commands: string, tail = ''): string {
  const encode = (line: string) => (line.startsWith('#') ? Buffer.from(`${line}\r\n`) : encodeCommand(line.split(' ')));
  const path = join(dir, 'test.aof');
  writeFileSync(path, Buffer.concat([...commands.split(/;\s*/).map(encode), Buffer.from(tail)]));
  return path;
}

const keys = async () =>
  Object.keys(await readAll(client))
    .filter((key) => !key.startsWith('functions'))
    .sort();
const commandStats = async () =>
  String(await Promise.all(target.servers.map((one) => ask(one, 'INFO', 'commandstats'))));

test('a base and later commands across slots and databases give the data of the server that wrote them', async () => {
  const source = await startDeployment({ kind: 'ours', config: { appendonly: 'yes', appendfsync: 'always' } });
  const writer = source.connect();
  onTestFinished(async () => {
    writer.disconnect();
    await source.stop();
  });
  await seed(writer);
  await writer.bgrewriteaof();
  await expect.poll(() => writer.info('persistence')).toMatch(/aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/);
  const commands = `RENAME key:1 renamed; LMOVE list other LEFT LEFT; SUNIONSTORE union set integers; DEL key:2 key:3;
    MSET key:4 a new b; MOVE key:5 1; SELECT 1; APPEND key:5 !; MOVE key:5 0; SELECT 0; MULTI; INCR n; INCR n; EXEC;
    XADD stream * a b; XDEL stream 7-1; PERSIST hash; PFADD hyperloglog c`;
  for (const [name, ...args] of commands.split(/;\s*/).map((line) => line.split(' '))) await writer.call(name, args);
  await writer.rpush('long list', 'last');
  await writer.call('FUNCTION', 'LOAD', "#!lua name=later\nredis.register_function('two', function() return 2 end)");
  const directory = join(source.servers[0].dir, 'appendonlydir');
  const manifest = readdirSync(directory).find((name) => name.endsWith('.manifest')) ?? '';
  const { report, messages } = await copy(join(directory, manifest));
  expect([messages, report.libraries, report.copied]).toEqual([[], 2, await writer.dbsize()]);
  expect(differences(await readAll(writer), await readAll(client))).toEqual([]);
  expect(await commandStats()).toContain('cmdstat_xdel'); // the large stream was replayed in the target
});

test.each([
  ['small', 'x'],
  ['large', LONG],
])('a %s key does not expire half-way through its history', async (size, value) => {
  const start = (key: string) => `RPUSH ${key} ${value}; PEXPIREAT ${key} 1000`;
  await copy(
    aof(`${start('extended')}; RPUSH extended b; PEXPIREAT extended ${FAR}; ${start('kept')}; PERSIST kept;
      ${start('expired')}; RPUSH expired b; ${start('emptied')}; LPOP emptied; RPUSH emptied b;
      ${start('gone')}; DEL gone`),
  );
  expect(await keys()).toEqual(['emptied', 'extended', 'kept']);
  expect(await client.lrange('extended', 0, -1)).toEqual([value, 'b']);
  expect(await Promise.all((await keys()).map((key) => client.pexpiretime(key)))).toEqual([-1, FAR, -1]);
  expect((await commandStats()).includes('cmdstat_lpop')).toBe(size === 'large');
});

test('filters and the rule for existing keys apply to the final keys', async () => {
  for (const key of ['a:deleted', 'a:exists', 'a:large']) await client.set(key, 'old');
  const path = aof(`SET hidden 1; RENAME hidden a:renamed; SET a:away 1; RENAME a:away b; SET a:exists 1;
    SET a:deleted ${LONG}; DEL a:deleted; SET a:large ${LONG}; RPUSH a:list ${LONG}`);
  const filters = { match: [new Glob(Buffer.from('a:*'))], exclude: [], types: ['string'], databases: new Map() };
  const selection = selectionOf(filters);
  const { messages } = await copy(path, { selection });
  expect(messages.map((text) => text.split(': the key exists')[0]).sort()).toEqual(['a:exists', 'a:large']);
  await copy(path, { selection, existing: 'replace' });
  expect(await keys()).toEqual(['a:deleted', 'a:exists', 'a:large', 'a:renamed']);
  expect(await Promise.all((await keys()).map((key) => client.get(key)))).toEqual(['old', '1', LONG, '1']);
});

test('FLUSHALL and SWAPDB affect only the data of the AOF', async () => {
  await client.set('own', 1);
  await copy(aof(`SET flushed ${LONG}; FLUSHALL; SELECT 1; SET swapped 1; SWAPDB 0 1`));
  expect(await keys()).toEqual(['own', 'swapped']);
});

test('a large key with a command that the target refuses is loaded by a server', async () => {
  await copy(aof(`XADD stream 1-1 a ${LONG}; XADD stream KEEPREF 2-1 b c`));
  expect([await keys(), await client.xlen('stream')]).toEqual([['stream'], 2]);
});

test('a command that may read any key prevents the division', async () => {
  const path = aof(`SET w_a ${LONG}; RPUSH list a; SORT list BY nosort GET w_* STORE sorted`);
  expect((await copy(path)).messages).toEqual([expect.stringContaining('because SORT may use any key')]);
  expect(await client.lrange('sorted', 0, -1)).toEqual([LONG]);
});

test('an incomplete transaction at the end is left out and reported, also in a dry run', async () => {
  const path = aof('SET a 1; MULTI; SET a 2; SET b 2', '*1\r\n$4\r\nEX');
  expect(await copy(path, { isDryRun: true })).toMatchObject({
    report: { copied: 1 },
    messages: [expect.stringContaining('its last 79 bytes are left out')],
  });
  expect(await keys()).toEqual([]);
  await copy(path);
  expect([await keys(), await client.get('a')]).toEqual([['a'], '1']);
});

test('reading stops before the transaction in which the given time has passed', async () => {
  await copy(aof('#TS:10; SET a 1; MULTI; SET b 1; #TS:11; SET c 1; EXEC; SET d 1'), { aofUntil: 10 });
  expect(await keys()).toEqual(['a']);
});

test.each([
  [`SET a ${LONG}`, 'garbage', 'is damaged after offset'],
  [`SET a ${LONG}; GRAPH.QUERY g q`, '', 'the command "GRAPH.QUERY", which sextet does not know'],
])('nothing is written from an AOF that cannot be loaded (%#)', async (commands, tail, message) => {
  await expect(copy(aof(commands, tail))).rejects.toThrow(message);
  expect(await keys()).toEqual([]);
});

test('a TEMPORARY index in an AOF loses its timer, also through a redis-shake file', async () => {
  const single = await startDeployment({ kind: 'ours' }, { config: { loadmodule: 'redisearch.so' } });
  onTestFinished(async () => void (await single.stop()));
  const [server] = single.servers;
  const path = aof('FT.CREATE one TEMPORARY 99 SCHEMA a TEXT; FT._CREATEIFNX two TEMPORARY 99 SCHEMA a TEXT');
  const toml = join(dir, 'shake.toml');
  writeFileSync(toml, `[aof_reader]\nfilepath = '${path}'\n[redis_writer]\naddress = '127.0.0.1:${server.port}'\n`);
  for (const args of [[path, single.address], [toml]]) {
    await ask(server, 'FLUSHALL');
    expect((await startCli(['copy', ...args], { cwd: dir }).ended).output).toContain('created as permanent');
    const definitions = String(await ask(server, 'FT._DUMP'));
    expect(definitions).toMatch(/one.*two/s);
    expect(definitions).not.toContain('TEMPORARY');
  }
  expect(readdirSync(join(dir, 'data'))).toContain('shake.log');
});
