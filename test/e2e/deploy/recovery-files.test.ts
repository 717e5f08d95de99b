/** Recovery on real files. */
import { execSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { serverCommand } from '../../../src/deploy/spawn.js';
import { DumpGuard } from '../../../src/server/start/dump-guard.js';
import { accessOf, aofFilesIn, fingerprintOf, stampOf } from '../../../src/server/start/last-run.js';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';
import { recoverData } from '../../../src/deploy/recovery/data.js';
import { relocateNodes, restoreNodesConfs, savedViews } from '../../../src/deploy/recovery/nodes-conf.js';
import { regroupNodes } from '../../../src/deploy/recovery/regroup.js';
import { freePort } from '../../support/ports.mjs';

const IDS = ['a'.repeat(40), 'b'.repeat(40)];
const SET = '*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n';
const EMPTY_RDB = Buffer.from('REDIS0003\xff', 'latin1');
const ONE_KEY_RDB = Buffer.from('REDIS0003\0\x01k\x01v\xff', 'latin1');
const INCR = 'appendonly.aof.1.incr.aof';
const members = [1, 2].map((n) => ({ name: `node-${n}`, port: 7000 + n }));
let parent: string;
let dir: ClusterDirectory;
let notes: string;
const progress = { step: () => {}, note: (text: string) => void (notes += `${text}\n`) };

const read = (path: string) => readFileSync(join(dir.path, path), 'utf8');
const recover = (description = dir.describe()!) => recoverData(dir, description, description.members, false, progress);
const filesOf = (name: string) => readdirSync(join(dir.path, name)).filter((file) => /^(append|dump)/.test(file));
const nodeIds = () => savedViews(dir, members).map(({ self }) => self.id);

function write(path: string, text: string | Buffer): void {
  mkdirSync(dirname(join(dir.path, path)), { recursive: true });
  writeFileSync(join(dir.path, path), text);
}

/** Records a clean stop, and then puts an RDB file into the node's directory. */
function placeDump(name: string, dump = ONE_KEY_RDB): void {
  const aof = aofFilesIn(join(dir.path, name, 'appendonlydir'), 'appendonly.aof');
  const stamp = { home: statSync(join(dir.path, name)).ino, aof: stampOf(aof), access: accessOf(aof) };
  const run = JSON.parse(read(`${name}/last-run.json`));
  write(`${name}/last-run.json`, JSON.stringify({ ...run, event: 'stop', aof: fingerprintOf(aof), stamp }));
  write(`${name}/dump.rdb`, dump);
}

// A primary and its replica, killed after ten writes. Their checkpoints are at different writes.
beforeEach(async () => {
  parent = mkdtempSync(join(tmpdir(), 'sextet-recovery-'));
  dir = new ClusterDirectory(join(parent, 'data'));
  notes = '';
  dir.make();
  await dir.prepare({ replicas: 1, members, origin: dir.identity }, [['appendonly', 'yes']]);
  for (const [i, { name }] of members.entries()) {
    const lines = [
      `${IDS[0]} 127.0.0.1:7001@17001 ${i === 0 ? 'myself,' : ''}master - 0 0 1 connected 0-16383`,
      `${IDS[1]} 127.0.0.1:7002@17002 ${i === 1 ? 'myself,' : ''}slave ${IDS[0]} 0 0 1 connected`,
    ];
    write(`${name}/nodes.conf`, `${lines.join('\n')}\nvars currentEpoch 1 lastVoteEpoch 0\n`);
    write(`${name}/appendonlydir/appendonly.aof.manifest`, `file ${INCR} seq 1 type i\n`);
    write(`${name}/appendonlydir/${INCR}`, SET.repeat(10));
    const bytes = SET.length * (i === 0 ? 8 : 1);
    const checkpoint = { id: 'x', offset: 500 + bytes, file: INCR, bytes };
    write(
      `${name}/last-run.json`,
      JSON.stringify({ event: 'start', usesAof: true, dump: null, ids: ['x'], checkpoint }),
    );
  }
});
afterEach(() => rmSync(parent, { recursive: true }));

test('a truncated AOF is replaced by the longer one of the replica, and kept', async () => {
  write(`node-1/appendonlydir/${INCR}`, `${SET.repeat(3)}*3`);
  await recover();
  expect(read(`node-1/appendonlydir/${INCR}`)).toBe(SET.repeat(10));
  expect(read(`node-1/appendonlydir.replaced-1/${INCR}`)).toBe(`${SET.repeat(3)}*3`);
  expect(notes).toContain('node-1 takes the newer data of its replica node-2');
});

test('a placed dump that cannot be read stops the start, and no file is renamed', async () => {
  placeDump('node-1', ONE_KEY_RDB.subarray(0, -2));
  await expect(recover()).rejects.toThrow(/Cannot load .*dump.rdb/);
  expect(filesOf('node-1')).toEqual(['appendonlydir', 'dump.rdb']);
});

test('a truncated AOF stays if the replica has less', async () => {
  write(`node-1/appendonlydir/${INCR}`, `${SET.repeat(11)}*3`);
  await recover();
  expect(read(`node-1/appendonlydir/${INCR}`)).toBe(`${SET.repeat(11)}*3`);
});

test.each([
  [INCR, `${SET}garbage\r\n${SET}`],
  ['appendonly.aof.manifest', ''],
])('a replica with a corrupt %s starts without it', async (name, text) => {
  write(`node-2/appendonlydir/${name}`, text);
  await recover();
  expect(read(`node-2/appendonlydir.replaced-1/${name}`)).toBe(text);
});

test.each([
  ['alone replaces the AOF', false, 'loads it in place of its earlier data'],
  ['with the same AOF is kept', true, 'It is now'],
])('after a stop by 0.3.0, a dump that is put back %s', async (_, withAof, note) => {
  const aof = fingerprintOf(aofFilesIn(join(dir.path, 'node-1/appendonlydir'), 'appendonly.aof'));
  write('node-1/last-run.json', JSON.stringify({ at: Date.now(), event: 'stop', usesAof: true, dump: 'other', aof }));
  write('node-1/dump.rdb', EMPTY_RDB);
  const changedAt = (path: string) => statSync(join(dir.path, path)).ctimeMs;
  const incr = `node-1/appendonlydir/${INCR}`;
  // File times advance in steps.
  while (withAof && changedAt(incr) <= changedAt('node-1/last-run.json')) write(incr, read(incr));
  await recover();
  expect(notes).toContain(note);
});

test('without a record, a dump that is newer than the log is kept and reported', async () => {
  rmSync(join(dir.path, 'node-1/last-run.json'));
  write('node-1/node.log', 'User requested shutdown...\nRedis is now ready to exit, bye bye...\n');
  utimesSync(join(dir.path, 'node-1/node.log'), 1, 1);
  write('node-1/dump.rdb', EMPTY_RDB);
  await recover();
  expect(notes).toContain('dump.rdb.kept-1');
  expect(read(`node-1/appendonlydir/${INCR}`)).toBe(SET.repeat(10));
});

test('a dump that arrives while the node runs is renamed by a save, and reported', async () => {
  const guard = new DumpGuard(join(dir.path, 'node-1/dump.rdb'), () => {});
  write('node-1/dump.rdb', 'REDIS');
  guard.beforeReplace();
  await recover();
  expect(notes).toContain('dump.rdb.unloaded-1 is not loaded, because it arrived while node-1 was running');
  expect(notes).toMatch(/"sextet copy .+unloaded-1\S* --replace --dir /);
});

test.each([
  ['copied directory gets new', (from: string, to: string) => cpSync(from, to, { recursive: true }), false],
  ['moved directory keeps its', renameSync, true],
])('a %s node IDs', async (_, transfer, isSame) => {
  transfer(dir.path, join(parent, 'other'));
  dir = new ClusterDirectory(join(parent, 'other'));
  await relocateNodes(dir, dir.describe()!, dir.describe()!, progress);
  expect(nodeIds().map((id) => IDS.includes(id))).toEqual([isSame, isSame]);
  expect(savedViews(dir, members)[1]?.self.primaryId).toBe(nodeIds()[0]);
});

test("a missing nodes.conf is rebuilt from another node's", () => {
  rmSync(join(dir.path, 'node-1/nodes.conf'));
  restoreNodesConfs(dir, dir.describe()!, members, progress);
  expect(nodeIds()).toEqual(IDS);
});

test('a nodes.conf of zero bytes counts as missing', () => {
  write('node-1/nodes.conf', Buffer.alloc(300));
  restoreNodesConfs(dir, dir.describe()!, members, progress);
  expect(nodeIds()).toEqual(IDS);
  for (const { name } of members) write(`${name}/nodes.conf`, Buffer.alloc(300));
  restoreNodesConfs(dir, dir.describe()!, members, progress);
  expect(read('node-1/nodes.conf')).toBe('');
});

test('AOFs that end in zero bytes stay in place, although each node has a snapshot', async () => {
  for (const { name } of members) {
    write(`${name}/dump.rdb`, EMPTY_RDB);
    const dump = fingerprintOf([join(dir.path, name, 'dump.rdb')]);
    write(`${name}/last-run.json`, JSON.stringify({ event: 'start', usesAof: true, dump, ids: ['x'] }));
    write(`${name}/appendonlydir/${INCR}`, SET + '\0'.repeat(100));
  }
  await recover();
  expect(read(`node-1/appendonlydir/${INCR}`)).toContain(SET);
  expect(filesOf('node-1')).toEqual(['appendonlydir', 'dump.rdb']);
});

test('under quorum durability, a node without its nodes.conf joins as a new one', async () => {
  await dir.prepare(dir.describe()!, [['durability', 'quorum']]);
  rmSync(join(dir.path, 'node-1/nodes.conf'));
  restoreNodesConfs(dir, dir.describe()!, members, progress);
  expect(nodeIds()).toEqual([IDS[1]]);
  expect(notes).toContain('appendonlydir.replaced-1');
});

test('under quorum durability, a lost nodes.conf is refused only while the node has the only copy of its slots', async () => {
  await dir.prepare(dir.describe()!, [['durability', 'quorum']]);
  rmSync(join(dir.path, 'node-1/nodes.conf'));
  const restoreWith = (lostSlots, ownSlots) => {
    const lost = `${IDS[0]} 127.0.0.1:7001@17001 master,fail - 0 0 1 connected${lostSlots}`;
    write('node-2/nodes.conf', `${lost}\n${IDS[1]} 127.0.0.1:7002@17002 myself,master - 0 0 2 connected${ownSlots}\n`);
    restoreNodesConfs(dir, dir.describe()!, members, progress);
  };
  expect(() => restoreWith(' 0-99', ' 100-16383')).toThrow('no other node has its keys');
  restoreWith('', ' 0-16383');
  expect(notes).toContain('joins as a new node');
});

test('without any nodes.conf, nodes with the same keys become a shard with the newest copy', async () => {
  const ports = [await freePort(), await freePort()];
  const joining = members.map(({ name }) => name);
  await dir.prepare({ replicas: 1, members: joining.map((name, i) => ({ name, port: ports[i]! })), joining }, []);
  for (const name of joining) rmSync(join(dir.path, name, 'nodes.conf'));
  write(`node-2/appendonlydir/${INCR}`, SET.repeat(11));
  await regroupNodes(dir, dir.describe()!, serverCommand(join(import.meta.dirname, '../../..'), {}), [], progress);
  expect(read(`node-1/appendonlydir/${INCR}`)).toBe(SET.repeat(11));
  expect(notes).toContain('node-2 has the slots of node-1 and becomes a replica');
});

describe('the role of a stopped node', () => {
  const TAKEN_OVER = 'A replica has taken over from';
  const primaryLine = (i: number, epoch: number, slots: string) =>
    `${IDS[i]} 127.0.0.1:700${i + 1}@1700${i + 1} master - 0 0 ${epoch} connected ${slots}`.trim();
  const writeView = (i: number, lines: string[]) =>
    write(`node-${i + 1}/nodes.conf`, `${lines.with(i, lines[i].replace('master', 'myself,master')).join('\n')}\n`);
  const makeStandalone = (...sentinels) => {
    dir.record({ replicas: 1, members: [...members, ...sentinels], standalone: true });
    for (const { name } of members) rmSync(join(dir.path, name, 'nodes.conf'));
  };

  test('after a failover, the higher epoch is the primary and loads a placed dump', async () => {
    writeView(1, [primaryLine(0, 1, ''), primaryLine(1, 2, '0-16383')]);
    for (const { name } of members) placeDump(name);
    await recover();
    expect(notes).toContain(`${TAKEN_OVER} node-1`);
    expect(notes).toContain('node-1/dump.rdb is not loaded, because node-1 is a replica');
    expect(notes).toContain('node-2 loads it in place of its earlier data');
  });

  test.each([
    ['with other slots replaces nobody', '0-99', '100-16383', ['node-1', 'node-2']],
    ['without slots has no writes to lose', '0-16383', '', ['node-1']],
  ])('a primary of a higher epoch %s', async (_, first, second, warned) => {
    for (const i of [0, 1]) writeView(i, [primaryLine(0, 1, first), primaryLine(1, 2, second)]);
    await recover();
    expect(notes).toContain('node-1, node-2 did not stop cleanly');
    expect(notes.match(/\S+(?= recovers from its AOF)/g)).toEqual(warned);
  });

  test("a primary does not load a dump with another primary's keys", async () => {
    for (const i of [0, 1]) writeView(i, [primaryLine(0, 1, '0-99'), primaryLine(1, 2, '100-16383')]);
    placeDump('node-1');
    await recover();
    expect(notes).toContain('has 1 key outside the slots of node-1');
  });

  test("a primary does not take the data of another primary's replica", async () => {
    const other = 'c'.repeat(40);
    const view = read('node-2/nodes.conf').replace(`slave ${IDS[0]}`, `slave ${other}`);
    write('node-2/nodes.conf', `${other} 127.0.0.1:7003@17003 master - 0 0 2 connected\n${view}`);
    rmSync(join(dir.path, 'node-1/appendonlydir'), { recursive: true });
    await recover();
    expect(filesOf('node-1')).toEqual([]);
  });

  test('under quorum durability, a primary does not load a placed dump', async () => {
    await dir.prepare(dir.describe()!, [['durability', 'quorum']]);
    placeDump('node-1');
    await recover();
    expect(notes).toContain('because the cluster has quorum durability');
    expect(read(`node-1/appendonlydir/${INCR}`)).toBe(SET.repeat(10));
  });

  test('a standalone primary takes the data of the server that follows it', async () => {
    makeStandalone();
    write('node-2/redis.conf', 'appendonly yes\nreplicaof 127.0.0.1 7001\n');
    rmSync(join(dir.path, 'node-1/appendonlydir'), { recursive: true });
    await recover();
    expect(read(`node-1/appendonlydir/${INCR}`)).toBe(SET.repeat(10));
  });

  test('a standalone primary does not take the data of a server that follows another', async () => {
    makeStandalone();
    write('node-2/redis.conf', 'appendonly yes\nreplicaof 127.0.0.1 7009\n');
    rmSync(join(dir.path, 'node-1/appendonlydir'), { recursive: true });
    placeDump('node-2');
    await recover();
    expect(filesOf('node-1')).toEqual([]);
    expect(notes).toContain('node-2 is a replica');
  });

  test('a standalone primary is replaced if the sentinels monitor another', async () => {
    makeStandalone({ name: 'sentinel-1', port: 7003, isSentinel: true });
    write('sentinel-1/redis.conf', 'sentinel monitor mymaster 127.0.0.1 7002 2\n');
    await recover();
    expect(notes.match(new RegExp(`(?<=${TAKEN_OVER} )node-.`, 'g'))).toEqual(['node-1']);
  });

  test('a replica starts without the files that its primary has set aside', async () => {
    placeDump('node-1', EMPTY_RDB);
    placeDump('node-2');
    await recover();
    expect(filesOf('node-2')).toEqual(['appendonlydir.replaced-1', 'dump.rdb.replaced-1']);
  });
});

test.each([
  ['yes', false, 'node-1 loads node-1/appendonly.aof'],
  ['yes', true, 'node-1/appendonly.aof is not loaded'],
  ['no', false, 'node-1/appendonly.aof is not loaded'],
])('a single-file AOF with appendonly %s and appendonlydir %s: %s', async (appendonly, hasAof, note) => {
  await dir.prepare(dir.describe()!, [['appendonly', appendonly]]);
  if (!hasAof) rmSync(join(dir.path, 'node-1/appendonlydir'), { recursive: true });
  write('node-1/appendonly.aof', SET);
  await recover();
  expect(notes).toContain(note);
  expect(filesOf('node-1').includes('appendonlydir')).toBe(note.includes('not loaded'));
});

test('killed nodes load their AOF once more after appendonly is turned off', async () => {
  expect(await recover()).toEqual([]);
  await dir.prepare(dir.describe()!, [['appendonly', 'no']]);
  expect(await recover()).toEqual(members);
});

describe('after a start that did not finish', () => {
  test.each(['node-1', 'node-2'])('a dump that was placed for %s gives the same files and messages', async (name) => {
    placeDump(name);
    await recover();
    const first = [notes, filesOf(name)];
    notes = '';
    await recover();
    expect([notes, filesOf(name)]).toEqual(first);
  });

  test('a placed dump can be exchanged, and the first one is not deleted', async () => {
    placeDump('node-1');
    await recover();
    write('node-1/dump.rdb', EMPTY_RDB);
    await recover();
    const baseIn = (name: string) => readFileSync(join(dir.path, 'node-1', name, 'appendonly.aof.1.base.rdb'));
    expect([baseIn('appendonlydir'), baseIn('appendonlydir.replaced-2')]).toEqual([EMPTY_RDB, ONE_KEY_RDB]);
    expect(read(`node-1/appendonlydir.replaced-1/${INCR}`)).toBe(SET.repeat(10));
  });

  test('an AOF that another server has written since stays', async () => {
    placeDump('node-1');
    await recover();
    const manifest = 'node-1/appendonlydir/appendonly.aof.manifest';
    write(manifest, `${read(manifest)}file ${INCR} seq 1 type i\n`);
    write(`node-1/appendonlydir/${INCR}`, SET);
    await recover();
    expect(read(`node-1/appendonlydir/${INCR}`)).toBe(SET);
  });

  test('the log of an earlier release still shows that its AOF is outdated', async () => {
    rmSync(join(dir.path, 'node-1/last-run.json'));
    write('node-1/dump.rdb', ONE_KEY_RDB);
    write('node-1/node.log', 'User requested shutdown...\nDB saved on disk\nRedis is now ready to exit, bye bye...\n');
    await recover();
    write('node-1/node.log', `${read('node-1/node.log')}Server initialized\n`);
    await recover();
    expect(notes.match(/node-1 starts a new AOF/g)).toHaveLength(2);
  });
});

test.skipIf(process.platform === 'win32').each([
  ['chmod -R u+w .', true],
  ['chmod -R u+x appendonlydir', true],
  ['cp -p ../backup/* appendonlydir', false],
  ['cp ../backup/* appendonlydir && chmod -R u+w .', false],
])('after "%s", a placed dump is loaded: %s', async (command, isLoaded) => {
  const changedAt = (path: string) => statSync(join(dir.path, path)).ctimeMs;
  placeDump('node-1');
  // File times advance in steps.
  while (changedAt('node-1/dump.rdb') <= changedAt('node-1/last-run.json')) write('node-1/dump.rdb', ONE_KEY_RDB);
  execSync(`cp -Rp appendonlydir ../backup && ${command}`, { cwd: join(dir.path, 'node-1') });
  await recover();
  expect(notes).toContain(isLoaded ? 'Redis would have loaded what is now' : 'has an AOF, which takes precedence');
});
