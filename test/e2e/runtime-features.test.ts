/** A server whose runtime or installation lacks something. The data comes from a server that has it all. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawnSync } from 'node:child_process';
import { describe, expect, onTestFinished, test } from 'vitest';
import { formCluster } from '../support/cluster.mjs';
import { PROJECT, SEXTET_SERVER, startServer } from '../support/launcher.mjs';

const VADD = 'VADD v VALUES 1 1 a';
const VECTOR_INDEX = 'FT.CREATE i SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';
const GERMAN_INDEX = 'FT.CREATE i LANGUAGE german SCHEMA t TEXT';
const OPTIONS = '--compat redis-8 --loadmodule redisearch.so --loadmodule rejson.so --repl-diskless-sync-delay 0';

function temporaryDirectory(): string {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-runtime-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  return dir;
}

function withoutLibraries(): string[] {
  const copy = temporaryDirectory();
  for (const path of ['package.json', 'bin', 'dist/loader.cjs', 'dist/server.cjs', 'dist/modules'])
    cpSync(join(PROJECT, path), join(copy, path), { recursive: true });
  return [process.execPath, join(copy, 'bin/sextet-server.js')];
}

async function start(program: string[], config = {}) {
  const server = await startServer({ command: [...program, '{conf}', ...OPTIONS.split(' ')], config });
  onTestFinished(() => server.stop());
  const client = await server.connect();
  return { server, port: server.port, client, run: (line: string) => client.call(...line.split(' ')) };
}

const node = (...flags: string[]): string[] => [process.execPath, ...flags, SEXTET_SERVER];
const LIMIT = ['-c', 'ulimit -v 6000000; exec "$@"', 'sh'];
const limited = (): string[] => ['sh', ...LIMIT, ...node()];

/** Recent versions of Node.js reserve less address space for WebAssembly under a limit. */
const limitStopsWebAssembly = (): boolean =>
  spawnSync('sh', [...LIMIT, process.execPath, '-e', 'new WebAssembly.Memory({ initial: 1 })']).status !== 0;

const RUNTIMES = [
  {
    name: 'no SIMD',
    program: () => node('--no-enable-sse4-1'),
    exists: process.arch === 'x64',
    error: /WebAssembly with SIMD/,
    writes: [VADD, VECTOR_INDEX],
  },
  {
    name: '--jitless',
    program: () => node('--jitless'),
    exists: true,
    error: /WebAssembly/,
    writes: [VADD, GERMAN_INDEX],
  },
  {
    name: 'ulimit -v',
    program: limited,
    exists: process.platform === 'linux' && limitStopsWebAssembly(),
    error: /ulimit -v/,
    writes: [VADD, VECTOR_INDEX, GERMAN_INDEX],
  },
  { name: 'missing files', program: withoutLibraries, exists: true, error: /snowball\.wasm/, writes: [GERMAN_INDEX] },
];

describe.each(RUNTIMES.filter(({ exists }) => exists))('with $name', ({ program, error, writes }) => {
  test.each(writes)('%s is refused from a client, a primary and a file', async (write) => {
    const dir = temporaryDirectory();
    const [primary, server] = await Promise.all([
      start(node(), { dir, appendonly: 'yes' }),
      start(program(), { 'repl-diskless-load': 'swapdb' }),
    ]);
    await expect(server.run(write)).rejects.toThrow(error);
    expect([await server.run('DBSIZE'), await server.run('FT._LIST')]).toEqual([0, []]);

    await primary.run('SET k v');
    await server.run(`REPLICAOF 127.0.0.1 ${primary.port}`);
    await expect.poll(() => server.run('INFO replication'), { timeout: 20_000 }).toContain('master_link_status:up');
    await primary.run(write);
    await expect.poll(() => primary.run('INFO stats'), { timeout: 20_000 }).toMatch(/sync_full:[3-9]/);
    expect(await server.run('INFO replication')).toContain('master_link_status:down');
    expect(await server.run('GET k')).toBe('v');

    await server.run('REPLICAOF NO ONE');
    // SAVE is refused while the snapshot of a full sync is still being written.
    await expect.poll(() => primary.run('SAVE'), { timeout: 20_000 }).toBe('OK');
    for (const appendonly of ['no', 'yes']) {
      const [file, ...args] = [...program(), ...OPTIONS.split(' '), '--dir', dir, '--appendonly', appendonly];
      const socket = ['--port', '0', '--unixsocket', join(dir, 's')];
      const { status, stdout, stderr } = spawnSync(file, [...args, ...socket], { encoding: 'utf8', timeout: 20_000 });
      expect([status, stdout]).toEqual([1, expect.stringMatching(error)]);
      expect(stdout + stderr).not.toMatch(/^ +at /m);
    }
  });
});

test('--jitless: bit operations work, scripts fail, and a document in German is left out', async () => {
  const { run } = await start(node('--jitless'));
  await run('SETBIT a 9000000 1');
  expect([await run('BITOP OR b a a'), await run('BITCOUNT b')]).toEqual([1_125_001, 1]);
  await expect(run('EVAL return 0')).rejects.toThrow('WebAssembly');
  for (const line of ['FT.CREATE i LANGUAGE_FIELD l SCHEMA t TEXT', 'HSET de t x l german', 'HSET en t x'])
    await run(line);
  expect(await run('FT.SEARCH i x NOCONTENT')).toEqual([1, 'en']);
  expect(String(await run('FT.INFO i'))).toContain('The language german needs');
  await expect(run('FT.SEARCH i x LANGUAGE german')).rejects.toThrow('The language german needs');
  await expect(run('FT.ALTER i SCHEMA ADD v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2')).rejects.toThrow(
    'SIMD',
  );
});

test('--jitless: a vector set is refused in a transaction and in RESTORE, which keeps the old value', async () => {
  const [source, { run, client }] = await Promise.all([start(node()), start(node('--jitless'))]);
  for (const line of ['MULTI', 'SET k old', VADD, 'INCR n']) await run(line);
  expect(String(await run('EXEC'))).toMatch(/^OK,.*SIMD.*,1$/);
  await source.run(VADD);
  const frame = await source.client.callRaw('DUMP', 'v');
  const payload = frame.subarray(frame.indexOf('\n') + 1, -2);
  await expect(client.call('RESTORE', 'k', '0', payload, 'REPLACE')).rejects.toThrow('SIMD');
  expect([await run('GET k'), await run('DBSIZE')]).toEqual(['old', 2]);
});

test('a write with a regular expression fails without the file of its engine', async () => {
  const { run } = await start(withoutLibraries());
  await run('JSON.SET k $ ["a"]');
  await expect(run('JSON.DEL k $[?(@=~"a")]')).rejects.toThrow('re2js');
  expect(await run('JSON.GET k')).toBe('["a"]');
});

test('--jitless on one primary: other indexes work beside one that it refuses, which can be dropped', async () => {
  const config = { 'cluster-enabled': 'yes' };
  const members = await Promise.all([start(node(), config), start(node('--jitless'), config)]);
  await formCluster(members.map(({ server }) => [server]));
  for (const { run } of members) {
    await expect(run(VECTOR_INDEX)).rejects.toThrow('SIMD');
    await run('FT.CREATE text SCHEMA t TEXT');
    expect([await run('FT.SEARCH text x'), await run('FT.DROPINDEX text DD')]).toEqual([[0], 'OK']);
    await expect(run('FT.SEARCH i *')).rejects.toThrow('SIMD');
    await expect(run('FT.DROPINDEX i DD')).rejects.toThrow('only with KEEPDOCS');
    expect(await run('FT.DROPINDEX i')).toBe('OK');
    for (const member of members) expect(await member.run('FT._LIST')).toEqual([]);
  }
});
