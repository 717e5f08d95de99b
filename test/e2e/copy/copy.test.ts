/** `sextet copy`, `compare`, `backup` and `restore` between sextet processes. See also test/conformance/copy. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { differences, readAll, seed } from '../../conformance/copy/data.mjs';
import { ask, runCli, startCli, startDeployment } from '../../conformance/copy/deployments.mjs';
import { moveSlot } from '../../support/cluster.mjs';
import { freePort, startServer } from '../../support/launcher.mjs';

const dir = mkdtempSync(join(tmpdir(), 'sextet-copy-test-'));
const NO_PSYNC = 'scanner:hunter2@127.0.0.1';
let source: Awaited<ReturnType<typeof start>>;
let target: typeof source;
let expected: object;

async function start(config: object, primaries = 0) {
  const deployment = await startDeployment({ kind: 'ours', config }, { primaries });
  return { ...deployment, client: deployment.connect() };
}

async function stop(deployment: typeof source | undefined) {
  deployment?.client.disconnect();
  await deployment?.stop();
}

const differing = async () => differences(expected, await readAll(target.client));

beforeAll(async () => {
  [source, target] = await Promise.all([start({ compat: 'redis-8', appendonly: 'yes' }), start({}, 2)]);
  await seed(source.client);
  await source.client.call('ACL', 'SETUSER', 'scanner', 'on', '>hunter2', '~*', '&*', '+@all', '-psync');
  expected = await readAll(source.client);
});

beforeEach(async () => {
  for (const server of target.servers)
    for (const command of [['FLUSHALL'], ['FUNCTION', 'FLUSH']]) await ask(server, ...command);
});

afterAll(async () => {
  await Promise.all([stop(source), stop(target)]);
  rmSync(dir, { recursive: true, force: true, maxRetries: 10 });
});

describe('copy', () => {
  test('converts a snapshot for an older cluster, and a second copy needs --replace or --skip', async () => {
    const copy = (...flags: string[]) => runCli('copy', source.address, target.address, ...flags);
    expect(await copy()).toMatchObject({ code: 0, output: expect.stringContaining('318 keys and 1 function library') });
    expect(await differing()).toEqual([]);
    await target.client.rpush('list', 'extra');
    expect(await copy('--match', 'list')).toMatchObject({
      code: 1,
      output: expect.stringContaining('list: the key exists'),
    });
    expect(await copy('--skip')).toMatchObject({ code: 0, output: expect.stringContaining('skipped 318') });
    expect(await differing()).toEqual(['list']);
    expect((await copy('--replace')).code).toBe(0);
    expect(await differing()).toEqual([]);
  });

  test('does not make the target log that it needs a module which the data does not use', async () => {
    expect((await runCli('copy', source.address, target.address)).code).toBe(0);
    for (const server of target.servers) expect(server.log()).not.toContain('needs the built-in');
  });

  test('falls back to SCAN if PSYNC is forbidden, and prints no password', async () => {
    const { code, output } = await runCli('copy', `redis://${NO_PSYNC}:${source.address}`, target.address);
    expect([code, output.includes('Reading with SCAN'), output.includes('hunter2')]).toEqual([0, true, false]);
    expect(await differing()).toEqual([]);
  });

  test('names what the target cannot hold, also in a dry run, and maps a database with --db', async () => {
    const third = source.connect(3);
    onTestFinished(() => third.flushdb().then(() => third.disconnect()));
    await third.call('HSETEX', 'fields', 'EX', 1000, 'FIELDS', 1, 'a', 1);
    await third.set('plain', 1);
    const dry = await runCli('copy', source.address, target.address, '--dry-run');
    expect(dry).toMatchObject({
      code: 1,
      output: expect.stringContaining('plain (database 3): the target has no database 3'),
    });
    expect(await target.client.exists('list')).toBe(0);
    const mapped = await runCli('copy', source.address, target.address, '--db', '3:0', '--type', 'hash,string');
    expect(mapped).toMatchObject({ code: 1, output: expect.stringContaining('cannot hold hash fields with a TTL') });
    expect(Object.keys(await readAll(target.client))).toEqual(['plain', 'functions: ']);
  });

  test('reads an AOF directory without changing it', async () => {
    const aof = join(source.servers[0].dir, 'appendonlydir');
    const before = readdirSync(aof);
    expect((await runCli('copy', aof, target.address, '--exclude', 'stream')).code).toBe(0);
    expect([await differing(), readdirSync(aof)]).toEqual([['stream'], before]);
  });

  test('reads a compressed RDB file, and reports one that is cut short', async () => {
    await source.client.save();
    const rdb = readFileSync(join(source.servers[0].dir, 'dump.rdb'));
    writeFileSync(join(dir, 'dump.rdb.gz'), gzipSync(rdb));
    expect((await runCli('copy', join(dir, 'dump.rdb.gz'), target.address)).code).toBe(0);
    expect(await differing()).toEqual([]);
    writeFileSync(join(dir, 'short.rdb'), rdb.subarray(0, -100));
    const short = await runCli('copy', join(dir, 'short.rdb'), target.address, '--replace');
    expect(short).toMatchObject({ code: 1, output: expect.stringContaining('short.rdb: the file ends too early') });
  });
});

test('compare accepts other encodings, and lists each kind of difference', async () => {
  await runCli('copy', source.address, target.address);
  expect(await runCli('compare', source.address, target.address)).toMatchObject({ code: 0 });
  const changes = [
    'DEL key:1',
    'SET new 1',
    'SET set x',
    'ZADD zset 0.3 inexact',
    'PERSIST hash',
    'XACK stream workers 2-1',
  ];
  for (const [name, ...args] of changes.map((line) => line.split(' '))) await target.client.call(name, args);
  await ask(target.servers[1], 'FUNCTION', 'FLUSH');
  const { code, output } = await runCli('compare', source.address, target.address, '--json', '--rechecks', '1');
  const found = output
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line));
  expect([code, Object.fromEntries(found.map(({ key, difference }) => [key, difference]))]).toEqual([
    1,
    {
      'key:1': 'only-in-a',
      new: 'only-in-b',
      set: 'type',
      zset: 'value',
      hash: 'ttl',
      stream: 'value',
      sample: 'function',
    },
  ]);
});

test.each([[[]], [['--scan']]])(
  'a backup %j is restored into another shape, unless it is incomplete',
  async (flags) => {
    const backup = join(dir, `backup${flags}`);
    await runCli('copy', source.address, target.address);
    await ask(target.servers[0], 'CONFIG', 'RESETSTAT');
    expect((await runCli('backup', target.address, backup, ...flags)).code).toBe(0);
    expect(String(await ask(target.servers[0], 'INFO', 'stats'))).toContain(`sync_full:${flags.length > 0 ? 0 : 1}`);
    expect((await runCli('rdb', backup, '--csv')).output.trim().split('\n').length).toBeGreaterThan(318);
    const single = await start({});
    onTestFinished(() => stop(single));
    const manifest = readFileSync(join(backup, 'manifest.json'), 'utf8');
    const restore = () => runCli('restore', backup, single.address);
    rmSync(join(backup, 'manifest.json'));
    expect(await restore()).toMatchObject({ code: 1, output: expect.stringContaining('the backup was interrupted') });
    writeFileSync(join(backup, 'manifest.json'), manifest.replace(/"sha256": "./, '"sha256": "x'));
    expect(await restore()).toMatchObject({ code: 1, output: expect.stringContaining('shard-1.rdb is damaged') });
    writeFileSync(join(backup, 'manifest.json'), `\ufeff${manifest.replaceAll('\n', '\r\n')}`);
    expect((await runCli('restore', backup, single.address, '--dry-run')).code).toBe(0);
    expect(await single.client.dbsize()).toBe(0);
    expect((await restore()).code).toBe(0);
    expect(differences(expected, await readAll(single.client))).toEqual([]);
  },
);

describe('a redis-shake configuration', () => {
  function shake(reader: string, rest: string, from = source.address) {
    const writer = rest.includes('file_writer')
      ? ''
      : `[redis_writer]\ncluster = true\naddress = "127.0.0.1:${target.address}"`;
    writeFileSync(join(dir, 'shake.toml'), `${reader}\naddress = "\${FROM}"\n${writer}\n${rest}\n`);
    const run = startCli(['copy', 'shake.toml'], { cwd: dir, env: { FROM: `127.0.0.1:${from}` } });
    onTestFinished(() => void run.child.kill('SIGKILL'));
    return run;
  }

  const status = async (port: number) => (await fetch(`http://127.0.0.1:${port}`)).json();

  test('with prefer_replica and aws_psync follows a replica, and reports each reader and writer', async () => {
    const primary = await start({ 'repl-ping-replica-period': 3600 });
    const replica = await start({ replicaof: `127.0.0.1 ${primary.address}`, 'rename-command': 'PSYNC hiddensync' });
    const third = primary.connect(3);
    onTestFinished(async () => {
      third.disconnect();
      await Promise.all([stop(primary), stop(replica)]);
    });
    await expect.poll(() => primary.client.info('replication')).toContain('state=online');
    await primary.client.set('before', 1);
    await third.set('selects database 3', 1);
    await third.wait(1, 0);
    const [port, address] = [await freePort(), `127.0.0.1:${replica.address}`];
    const advanced = `[advanced]\ndir = "replica"\nstatus_port = ${port}\naws_psync = "${address}@hiddensync"`;
    const run = shake('[sync_reader]\nprefer_replica = true', advanced, primary.address);
    await expect.poll(() => target.client.get('before')).toBe('1');
    await third.set('no SELECT precedes it', 1);
    await expect.poll(() => run.output).toContain('precedes it (database 3)');
    const offset = Number(/master_repl_offset:(\d+)/.exec(await primary.client.info('replication'))?.[1]);
    const reader = { address, status: 'syncing aof', aof_received_offset: offset, aof_sent_offset: offset };
    const writer = target.servers.map(() => ({ name: expect.stringMatching(/^writer_127.0.0.1_\d+$/) }));
    await expect.poll(() => status(port)).toMatchObject({ consistent: true, reader, writer });
    const { rdb_file_size_bytes: bytes, ...fields } = ((await status(port)) as { reader: Record<string, unknown> })
      .reader;
    expect(fields).toMatchObject({ rdb_received_bytes: bytes, rdb_sent_human: `${bytes} B` });
    expect(bytes).toBeGreaterThan(100);
    expect(await primary.client.info('stats')).toContain('sync_full:1\r');
  });

  test('with skip_unknown_type leaves those types out, and reports its scan', async () => {
    await source.client.config('SET', 'notify-keyspace-events', 'EA');
    await target.client.sadd('set', 'own');
    const port = await freePort();
    const rest = `[advanced]\ndir = "scan"\nstatus_port = ${port}`;
    shake('[scan_reader]\nksn = true\nprefer_replica = true\nskip_unknown_type = ["SET", "stream"]', rest);
    const reader = { scan_finished: true, scan_cursor: 0, scan_percent: '100.00%', need_update_count: 0 };
    await expect.poll(() => status(port).catch(() => null)).toMatchObject({ consistent: true, reader });
    expect(await differing()).toEqual(['empty stream', 'integers', 'large set', 'set', 'stream']);
    await source.client.multi().sadd('set', 'new').srem('set', 'new').set('marker', 1).exec();
    await expect.poll(() => target.client.get('marker')).toBe('1');
    await source.client.del('marker');
    await expect.poll(() => target.client.get('marker')).toBe(null);
    expect(await target.client.smembers('set')).toEqual(['own']);
  });

  test('with key filters runs as an ordinary copy', async () => {
    expect(
      (await shake('[scan_reader]', '[filter]\nblock_key_prefix = ["long "]\nblock_key_regex = ["^s.t$"]').ended).code,
    ).toBe(0);
    expect((await differing()).map((key) => key.slice(0, 9)).sort()).toEqual(['long list', 'long name', 'set']);
  });

  test('with a function rewrites the snapshot and the stream, and serves its status', async () => {
    const port = await freePort();
    const code =
      'prefix = "new:" for i, at in ipairs(KEY_INDEXES) do ARGV[at] = prefix .. KEYS[i] end shake.call(DB, ARGV)';
    const filter = `[filter]\nallow_command_group = ["LIST"]\nblock_command = ["LPUSH"]\nfunction = '${code}'`;
    const run = shake('[sync_reader]', `${filter}\n[advanced]\nstatus_port = ${port}`);
    await expect.poll(() => target.client.llen('new:long list')).toBe(3000);
    await source.client.multi().lpush('live', 'blocked').rpush('live', 'passed').del('live').exec();
    await expect.poll(() => target.client.lrange('new:live', 0, -1)).toEqual(['passed']);
    await expect
      .poll(() => status(port))
      .toMatchObject({ consistent: true, per_cmd_entries_count: { RPUSH: { write_count: 3004 } } });
    expect(Object.keys(await readAll(target.client)).sort()).toEqual([
      'functions: ',
      'new:list',
      'new:live',
      'new:long list',
    ]);
    run.child.kill('SIGTERM');
    await run.ended;
  });

  test('with a file writer gives an AOF that has the same data', async () => {
    const rest = '[file_writer]\nfilepath = "out.aof"\ntype = "aof"\n[filter]\nblock_keys = ["stream"]';
    expect((await shake('[sync_reader]\nsync_aof = false', rest).ended).code).toBe(0);
    expect((await runCli('copy', join(dir, 'data', 'out.aof'), target.address)).code).toBe(0);
    expect(await differing()).toEqual(['stream']);
  });
});

describe('copy --follow', () => {
  function follow(from: string, to: string, ...flags: string[]) {
    const run = startCli(['copy', from, to, ...flags], { cwd: dir });
    onTestFinished(async () => {
      run.child.kill('SIGKILL');
      await run.ended;
    });
    return run;
  }

  test('survives a kill and a moved slot, applies nothing twice, and ends with a cutover', async () => {
    const [cluster, single] = [target, await start({})];
    onTestFinished(() => stop(single));
    const { client } = cluster;
    const inStep = () =>
      expect.poll(async () => differences(await readAll(client), await readAll(single.client))).toEqual([]);
    const write = async (name: string) => {
      for (let i = 0; i < 30; i++)
        await Promise.all([client.incr('{b}count'), client.rpush('{b}list', `${name} ${i}`)]);
    };
    await client.rpush('{b}list', ...Array.from({ length: 2000 }, (_, i) => Math.sin(i)));
    await client.set('{b}deleted', 1);
    const first = follow(cluster.address, single.address, '--follow');
    await inStep(); // otherwise the snapshot could include the first writes
    for (const name of ['read again', 'read with its position', 'replayed']) await write(name).then(inStep);
    expect(await single.client.info('commandstats')).toContain('cmdstat_rpush');
    await write('in flight');
    first.child.kill('SIGKILL');
    await first.ended;
    await client.del('{b}deleted');
    await write('while it is down');
    const second = follow(cluster.address, single.address, '--follow');
    await Promise.all([write('during the move'), moveSlot(3300, ...cluster.servers)]);
    await write('after the move').then(inStep);
    expect(await single.client.get('{b}count')).toBe('210');
    expect(second.output).not.toContain('new snapshot');
    second.child.kill('SIGKILL');
    await second.ended;
    const cutover = await follow(cluster.address, single.address, '--cutover').ended;
    expect(cutover).toMatchObject({ code: 0, output: expect.stringContaining('The cutover is verified') });
    const paused = client.incr('{b}count');
    await expect.poll(() => ask(cluster.servers[1], 'INFO', 'clients')).toContain('blocked_clients:1');
    for (const server of cluster.servers) await ask(server, 'CLIENT', 'UNPAUSE');
    await paused;
  });

  test('stops if the source restarts without its data, unless --accept-loss is given', async () => {
    let server = await startServer({ config: { 'repl-diskless-sync-delay': 0 } });
    onTestFinished(() => server.stop('SIGKILL'));
    const restart = async () => {
      await server.stop('SIGKILL');
      server = await startServer({ port: server.port, config: { 'repl-diskless-sync-delay': 0 } });
    };
    const run = (...flags: string[]) => follow(String(server.port), target.address, '--follow', ...flags);
    const values = () => Promise.all(['a', 'b', 'c'].map((key) => target.client.get(key)));
    const refusal = { code: 1, output: expect.stringMatching(/lacks \d of the 3 keys.*--accept-loss/) };
    await ask(server, 'MSET', 'a', 1, 'b', 1, 'c', 1);
    const first = run();
    await expect.poll(values).toEqual(['1', '1', '1']);
    await restart();
    expect(await first.ended).toMatchObject(refusal);
    await ask(server, 'SET', 'a', 2);
    expect([await run().ended, await values()]).toMatchObject([refusal, ['1', '1', '1']]);
    await ask(server, 'SET', 'b', 2);
    const restored = run();
    await expect.poll(values).toEqual(['2', '2', null]);
    restored.child.kill('SIGKILL');
    await restored.ended;
    await restart();
    run('--accept-loss');
    await expect.poll(values).toEqual([null, null, null]);
  });

  test.each([
    ['PSYNC', '127.0.0.1'],
    ['notifications', NO_PSYNC],
  ])('with %s, it follows changes and refuses a target that has keys', async (_, login) => {
    await source.client.config('SET', 'notify-keyspace-events', 'EA');
    const url = `redis://${login}:${source.address}`;
    const flags = ['--follow', '--match', 'live*', '--state', join(dir, `state of ${login.length}.json`)];
    await target.client.set('live 0', 'old');
    const refused = await follow(url, target.address, ...flags).ended;
    expect(refused).toMatchObject({ code: 1, output: expect.stringContaining('Use --replace') });
    await target.client.del('live 0');
    await source.client.set('live 1', 'a');
    follow(url, target.address, ...flags);
    await expect.poll(() => target.client.get('live 1')).toBe('a');
    await source.client.rename('live 1', 'live 2');
    await expect
      .poll(() => Promise.all([target.client.get('live 1'), target.client.get('live 2')]))
      .toEqual([null, 'a']);
    await source.client.del('live 2');
    expect(readFileSync(flags[4], 'utf8')).not.toContain('hunter2');
  });
});
