/** The order of syncs and renames, which decides what a power failure can leave, and the repair of what is left. */
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { hasRest } from '../../src/cli/up/local-rest.js';
import { prepareDirectory } from '../../src/embed/dev/directory.js';
import { storeAt } from '../../src/copy/follow-store.js';
import { makeDirectory, writeChunks, writeFiles, writeFilesSync } from '../../src/system/durable-files.js';
import { writeShims } from '../../src/deploy/shims.js';
import { lacksCertificates, provideCertificates } from '../../src/deploy/tls/local.js';
import { ClusterDirectory } from '../../src/deploy/directory/cluster-directory.js';
import { completeChange } from '../../src/deploy/directory/pending-change.js';
import { NodeFiles } from '../../src/deploy/recovery/node-files.js';

const disk = vi.hoisted(() => ({ onCall: (_call: string, _path: string): void => {} }));

vi.mock('node:fs', async (original) => {
  const real = await original<typeof fs>();
  const paths = new Map<number, string>();
  return {
    ...real,
    openSync(path, ...rest) {
      const file = real.openSync(path, ...rest);
      paths.set(file, path);
      return file;
    },
    fsyncSync: (file) => disk.onCall('sync', paths.get(file)!),
    renameSync(from, to) {
      disk.onCall('rename', to);
      real.renameSync(from, to);
    },
  };
});
vi.mock('node:fs/promises', async (original) => {
  const real = await original<typeof fs.promises>();
  const open = async (path, ...rest) =>
    Object.assign(await real.open(path, ...rest), { sync: async () => disk.onCall('sync', path) });
  return { ...real, open };
});

const members = [1, 2].map((n) => ({ name: `node-${n}`, port: 7000 + n }));
const PAIR = { replicas: 1, standalone: true, members };
const SHIMS = { runtime: ['node'], root: '/sextet', like: null } as const;
let root: string;
let dir: ClusterDirectory;
let calls: string[];

const at = (path: string) => join(root, path);
const read = (path: string) => fs.readFileSync(at(path), 'utf8');

beforeEach(() => {
  root = fs.mkdtempSync(join(tmpdir(), 'sextet-durable-'));
  dir = new ClusterDirectory(root);
  calls = [];
  disk.onCall = (call, path) => void calls.push(`${call} ${relative(root, path) || '.'}`);
});
afterEach(() => fs.rmSync(root, { recursive: true }));

describe.skipIf(process.platform === 'win32')('syncs', () => {
  test.each([writeFiles, writeFilesSync])('%o syncs a file, renames it and syncs each new name', async (write) => {
    await write([{ path: at('a/b/file'), content: 'text' }]);
    expect(calls.slice(0, 2)).toEqual(['sync a/b/file.new', 'rename a/b/file']);
    expect(calls.slice(2).sort()).toEqual(['sync .', 'sync a', 'sync a/b']);
    expect(read('a/b/file')).toBe('text');
  });

  test('a failed sync leaves the old file and no other', () => {
    fs.writeFileSync(at('file'), 'old');
    disk.onCall = () => {
      throw Object.assign(new Error('EIO: i/o error, fsync'), { code: 'EIO' });
    };
    expect(() => writeFilesSync([{ path: at('file'), content: 'new' }])).toThrow(/Cannot write .*Input\/output error/);
    expect([fs.readdirSync(root), read('file')]).toEqual([['file'], 'old']);
  });

  test("a backup's directory and files are synced with their names", async () => {
    makeDirectory(at('a/b'));
    await writeChunks(at('a/b/shard'), fs.createReadStream(import.meta.filename));
    expect(calls).toEqual(['sync .', 'sync a', 'sync a/b/shard', 'sync a/b']);
  });

  test.each([
    ['up', () => dir.prepare(PAIR, [['requirepass', 'secret']])],
    ['shims', () => writeShims(at('bin'), SHIMS)],
    ['the certificates', () => provideCertificates(root, Date.now())],
    ['the development directory', () => prepareDirectory(at('dev'))],
    ['the state of a copy', () => storeAt(at('state')).save('{}')],
  ])('the files of %s are synced once, and then left alone', async (_, run) => {
    await run();
    const files = fs.readdirSync(root, { recursive: true, encoding: 'utf8' });
    const synced = calls.filter((call) => call.startsWith('sync')).map((call) => call.replace(/(\.\d+)?\.new$/, ''));
    for (const name of files.filter((one) => !one.endsWith('.lock'))) expect(synced).toContain(`sync ${name}`);
    expect(synced).toContain('sync .');
    calls = [];
    await run();
    expect(calls).toEqual([]);
  });

  test('a converted AOF is on disk before the old one makes way', async () => {
    await dir.prepare(PAIR, []);
    fs.mkdirSync(at('node-1/appendonlydir'));
    fs.writeFileSync(at('node-1/dump.rdb'), 'REDIS');
    calls = [];
    new NodeFiles(dir, members[0]!).convertDumpToAof();
    expect(calls.map((call) => call.replace('node-1/appendonlydir', 'aof'))).toEqual([
      ...['sync aof.new/appendonly.aof.1.base.rdb', 'sync aof.new/appendonly.aof.manifest', 'sync aof.new'],
      ...['rename aof.replaced-1', 'sync node-1', 'rename aof', 'sync node-1'],
    ]);
  });
});

describe('a change of the password and the ports', () => {
  const moved = { ...PAIR, members: members.map((member) => ({ ...member, port: member.port + 1 })) };
  const filesIn = (state: string) =>
    ['cluster.json', 'node-1/redis.conf', 'node-2/redis.conf'].map((name) => read(join(state, name)));

  /** Returns a copy of the directory from before each rename. */
  async function interrupted(): Promise<string[]> {
    const data = new ClusterDirectory(at('data'));
    await data.prepare(PAIR, []);
    const states: string[] = [];
    disk.onCall = (call) => {
      if (call === 'rename') fs.cpSync(data.path, at(`${states.push(`${states.length + 1}`)}`), { recursive: true });
    };
    await data.prepare(moved, [['requirepass', 'secret']]);
    disk.onCall = () => {};
    return states;
  }

  test('is completed by the next start, wherever it was interrupted', async () => {
    const [untouched, ...partial] = await interrupted();
    expect(filesIn(untouched!).join()).not.toMatch(/secret|7003/);
    expect(partial).toHaveLength(3);
    for (const state of partial) {
      completeChange(at(state));
      expect(filesIn(state)).toEqual(filesIn('data'));
      expect(fs.existsSync(at(`${state}/pending-change.json`))).toBe(false);
    }
  });

  test('does not overwrite a later edit', async () => {
    const [, state] = await interrupted();
    fs.writeFileSync(at(`${state}/node-2/redis.conf`), 'port 1\n');
    completeChange(at(state!));
    expect(filesIn(state!)).toEqual(filesIn('data').with(2, 'port 1\n'));
  });
});

describe.each([
  ['an empty', ''],
  ['a zero-filled', '\0'.repeat(200)],
])('%s file counts as missing', (_, blank) => {
  const wipe = (...paths: string[]) => {
    for (const path of paths) fs.writeFileSync(at(path), blank);
  };

  test.each([[['node-1']], [['node-2']], [['node-1', 'node-2']]])('the redis.conf of %j', async (names) => {
    await dir.prepare(PAIR, []);
    const linesOf = () => members.map((member) => dir.configOf(member)?.split('\n').sort());
    const before = linesOf();
    wipe(...names.map((name) => `${name}/redis.conf`));
    await dir.prepare(PAIR, []);
    expect(linesOf()).toEqual(before);
  });

  test('cluster.json and each redis.conf', async () => {
    await dir.prepare({ replicas: 0, members }, []);
    wipe('cluster.json', 'node-1/redis.conf', 'node-2/redis.conf');
    expect(dir.describe()).toBeNull();
    for (const { name, port } of members)
      fs.writeFileSync(at(`${name}/nodes.conf`), `id :${port}@1${port} myself,master - 0 0 1 connected\n`);
    expect(dir.describe()).toEqual({ replicas: 0, members });
  });

  test("cluster.json and the primary's redis.conf", async () => {
    await dir.prepare(PAIR, []);
    wipe('cluster.json', 'node-1/redis.conf');
    expect(dir.describe()).toEqual(PAIR);
  });

  test('a shim', async () => {
    await writeShims(root, SHIMS);
    wipe('redis-cli');
    await writeShims(root, SHIMS);
    expect(read('redis-cli')).toContain('exec');
  });

  test.each(['ca.crt', 'node.key', 'node.crt'])('tls/%s', async (name) => {
    await provideCertificates(root, Date.now());
    wipe(`tls/${name}`);
    expect(lacksCertificates(root)).toBe(true);
    await provideCertificates(root, Date.now());
    expect(read(`tls/${name}`)).toContain('-----BEGIN');
  });

  test('rest.env and the state of a copy', () => {
    wipe('rest.env', 'state');
    expect([hasRest(dir), storeAt(at('state')).load()]).toEqual([false, null]);
  });
});
