/** Fixed sequences: each is a shape and what happens to it after the first writes. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { withServer } from '../../support/launcher.mjs';
import { run } from '../cluster/nodes.mjs';
import { isAlive } from './deployment.mjs';
import { DAMAGE, replace } from './files.mjs';
import { STARTS } from './starts.mjs';

const PAIR = '--nodes 2 --replicas 1';
const NO_AOF = '--config appendonly=no';

async function kills(it) {
  await it.down();
  await it.up();
  expect(!/cleanly|lost|AOF/.test(it.output), `a clean restart has a warning:\n${it.output}`);
  for (const victims of [() => [it.primary], () => it.nodes]) {
    await it.kill(...victims());
    it.expected.push(/did not stop cleanly/);
    await it.up();
  }
  await it.kill(it.primary);
  await it.down();
  await it.up();
}

async function deposedWithoutNodesConf(it) {
  const { primary } = it;
  await it.failOver();
  it.remove(primary, 'nodes.conf');
  it.expected.push(/nodes.conf is missing, so it joins as a new node/);
  await it.up();
}

/** `down` signals all nodes at once. If the primary exits last, it must not be left as the only electable copy. */
async function primaryExitsLast(it) {
  const { primary } = it;
  const replicas = it.nodes.filter((node) => node !== primary);
  const infoHas = async (text) => String(await it.ask(primary, [['INFO']])).includes(text);
  await until(() => infoHas('in_sync_replicas:2'));
  // The shutdown waits for the last replica, which holds a write.
  await it.ask(primary, [['CONFIG', 'SET', 'shutdown-timeout', '600']]);
  await it.ask(replicas[1], [['CLIENT', 'PAUSE', '600000', 'WRITE']]);
  const shutdown = it.ask(primary, [['FUNCTION', 'FLUSH'], ['SHUTDOWN']]).catch(() => null);
  await until(() => infoHas('shutdown_in_milliseconds'));
  for (const { pid } of replicas) {
    process.kill(pid, 'SIGTERM');
    await until(() => !isAlive(pid));
  }
  await shutdown;
  await it.down();
  it.remove(primary, 'appendonlydir');
  await it.up();
}

async function placedDump(it) {
  const [keys, path] = [it.keys, it.pathOf(it.primary, 'dump.rdb')];
  await it.down();
  const dump = readFileSync(path);
  await it.up();
  await it.down();
  writeFileSync(path, dump.subarray(0, -20));
  expectMatch((await it.sextet('up', '--detach')).text, /Cannot load node-\d\/dump.rdb/, 'a truncated file');
  for (const node of it.nodes) writeFileSync(it.pathOf(node, 'dump.rdb'), dump);
  it.keys = keys;
  it.expected.push(/dump.rdb has changed/, /not loaded, because node-\d is a replica/);
  await it.up();
  await it.down();
  await it.up();
  writeFileSync(path, dump);
  await it.down();
  it.expected.push(/arrived while node-\d was running/);
  await it.up();
}

/** The file dates from the node's own run, so its content does not tell who wrote it. */
async function dumpWhileRunning(it) {
  const path = it.pathOf(it.primary, 'dump.rdb');
  await it.ask(it.primary, [['SAVE']]);
  const dump = readFileSync(path);
  await it.write();
  for (const command of ['SAVE', 'BGSAVE', 'PING']) {
    writeFileSync(path, dump);
    await it.ask(it.primary, [[command]]);
    await until(async () => /rdb_bgsave_in_progress:0/.test(await it.ask(it.primary, [['INFO']])));
  }
  expectSame((await it.down()).match(/arrived while/g)?.length, 3, 'files that down reports');
  for (const n of [1, 2, 3]) expect(readFileSync(`${path}.unloaded-${n}`).equals(dump), `file ${n} has changed`);
  await it.up();
}

async function emptyDump(it) {
  const path = it.pathOf(it.primary, 'dump.rdb');
  await it.ask(it.primary, [['FLUSHALL'], ['SAVE']]);
  const dump = readFileSync(path);
  await it.write();
  await it.down();
  writeFileSync(path, dump);
  it.keys = new Map();
  it.expected.push(/starts without keys, like its primary/);
  await it.up();
}

async function slowDisk(it) {
  await it.down();
  it.env = { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --require "${import.meta.dirname}/slow-disk.cjs"` };
  await it.up();
  it.env = {};
  writeFileSync(it.pathOf(it.primary, 'slow'), '');
  await it.write();
  await until(() => existsSync(it.pathOf(it.primary, 'syncing')));
  await it.write();
  await it.kill(it.primary);
  await it.up();
}

/** Loading takes longer than the 20 s in which a node must respond. */
async function longLoad(it) {
  await it.ask(it.primary, Array(5000).fill(['SET', 'key:0', 'value']));
  await it.down();
  it.options.push('--config', 'key-load-delay=5000');
  await it.up();
}

async function included(it) {
  const include = (text) => writeFileSync(join(it.dir, 'common.conf'), `\ufeff${text}\r\n`);
  await it.down();
  expectMatch(
    (await it.sextet('up', '--detach', '--config', 'include=typo.conf')).text,
    /Cannot read .*typo.conf/,
    'a missing file',
  );
  include('maxmemory 1gb');
  it.options.push('--config', `include=${join(it.dir, 'comm*.conf')}`);
  await it.up();
  await it.kill(it.primary);
  await it.up();
  await it.down();
  include('appendonly yes');
  writeFileSync(it.pathOf(it.replica, 'appendonly.aof'), '');
  it.expected.push(/loads node-2\/appendonly.aof/);
  await it.up();
}

/** The log still ends with the shutdown of the run before. */
async function quietLog(it) {
  await it.down();
  it.options.push('--config', 'loglevel=nothing');
  it.toggleAof('option');
  await it.up();
  await it.kill(it.primary);
  it.expected.push(/did not stop cleanly/);
  await it.up();
}

/** The node refuses the first request to shut down. */
async function killedLauncher(it) {
  await it.down();
  const up = spawn(process.execPath, [it.program, 'up', '--dir', it.dir]);
  let output = '';
  up.stdout.on('data', (bytes) => (output += bytes));
  await until(() => output.includes('stops all'));
  await it.verify();
  await it.write();
  await it.ask(it.primary, [['CONFIG', 'SET', 'rdb-key-save-delay', '1000000', 'appendonly', 'yes']]);
  up.kill('SIGKILL');
  await until(() => readFileSync(it.pathOf(it.primary, 'node.log'), 'utf8').includes('Writing initial AOF'));
  await it.ask(it.primary, [['CONFIG', 'SET', 'rdb-key-save-delay', '0', 'appendonly', 'no']]);
  await until(() => !isAlive(it.primary.pid));
  await it.up();
}

async function lostNodesConf(it) {
  for (const victims of [() => it.nodes, () => [it.primary, it.replica]]) {
    await it.down();
    for (const node of victims()) it.remove(node, 'nodes.conf');
    it.expected.push(/nodes.conf/);
    await it.up();
  }
}

async function aofSwitch(it) {
  await it.kill(...it.nodes);
  it.toggleAof('option');
  await it.up();
  await it.down();
  it.toggleAof('editor');
  await it.up();
  await it.ask(it.primary, [['CONFIG', 'SET', 'appendonly', 'no']]);
  await it.write();
  await it.down();
  await it.up();
}

async function aofAdvice(it) {
  await it.kill(it.primary);
  it.expected.push(/Use --config appendonly=yes to keep every write/);
  await it.up();
  await it.down();
  it.toggleAof('option');
  await it.up();
  await it.kill(it.primary);
  await it.up();
}

async function defaultUserOff(it) {
  await it.ask(it.primary, [['ACL', 'SETUSER', 'default', 'off']]);
  expectMatch((await it.sextet('status')).text, /denies access to the default user/, 'status');
  await it.down();
  expectMatch(
    (await it.sextet('up', '--detach', '--config', 'user=default off')).text,
    /denies access to the default user/,
    'up',
  );
  await it.up();
}

async function frozen(it) {
  await it.kill(it.primary);
  expectMatch((await it.sextet('doctor')).text, / up --dir \S+" to restart/, 'doctor');
  it.freeze(it.replica);
  expectMatch((await it.sextet('node', 'start', it.primary.name)).text, /is paused/, 'node start');
  expectMatch(await it.down(), /Stopped 1 node\./, 'down');
  await it.up();
}

/** Two shells stand for npm and the shell of its script. */
async function foreground(it) {
  await it.down();
  const shell = ['-c', '"$@"; true', 'sh'];
  const up = [process.execPath, it.program, 'up', '--dir', it.dir];
  const npm = spawn('sh', [...shell, 'sh', ...shell, ...up], { env: { ...process.env, npm_command: 'start' } });
  let output = '';
  npm.stdout.on('data', (bytes) => (output += bytes));
  await until(() => output.includes('stops all nodes'));
  await it.verify();
  await it.write();
  await it.kill(it.primary);
  it.expected.push(/did not stop cleanly/);
  await it.up();
  npm.kill('SIGKILL');
  await until(() => !it.nodes.some(({ pid }) => isAlive(pid)));
}

/** The replica that lacks the last writes has the latest files. */
async function laggingReplica(it) {
  const { replica } = it;
  process.kill(replica.pid);
  await until(() => !isAlive(replica.pid));
  it.absent = replica.name;
  await it.settle();
  await it.write();
  it.absent = null;
  await it.down();
  utimesSync(it.pathOf(replica, 'appendonlydir/appendonly.aof.manifest'), new Date(), new Date());
  it.remove(it.primary, '');
  await it.up();
}

async function lostSuccessor(it) {
  await it.failOver();
  await it.down();
  it.remove(it.primary, 'redis.conf');
  await it.up();
}

async function movedSentinels(it) {
  it.move();
  it.expected.push(/was moved while/);
  await it.up();
  await it.down();
  await it.up();
  await it.failOver();
  await it.up();
}

async function orphans(it) {
  it.move();
  it.freeze(it.primary);
  rmSync(it.dir, { recursive: true });
  expectMatch(await it.down(), /Stopped 2 nodes whose directory was removed/, 'down');
}

async function git(it) {
  const runGit = (...args) => spawnSync('git', args, { cwd: it.dir, encoding: 'utf8' }).stdout;
  runGit('init');
  expectSame(runGit('status', '--short'), '', 'untracked files');
  await it.down();
  rmSync(join(it.dir, '.gitignore'));
  writeFileSync(join(it.dir, 'app.js'), '');
  await it.up();
  expectSame(runGit('status', '--short'), '?? .gitignore\n?? app.js\n', 'untracked files of a project');
}

async function manage(...args) {
  const { code, all } = await run('redis-cli', ['--cluster', ...args]);
  expect(code === 0, all);
}

/** The removed replica still has an AOF with old keys of the shard, and claims their slots. */
async function removedNode(it) {
  const removed = it.nodes.at(-1);
  const [id] = await it.ask(removed, [['CLUSTER', 'MYID']]);
  await manage('del-node', `127.0.0.1:${it.primary.port}`, id);
  it.absent = removed.name;
  await it.write();
  await it.down();
  it.expected.push(/node-6 is not in the cluster/);
  await it.up();
  expectMatch((await it.sextet('remove-node', removed.name)).text, /Removed node-6/, 'the advice of up');
  await it.verify();
}

async function addedNode(it) {
  await withServer({ kind: 'real', config: { 'cluster-enabled': 'yes' } }, async ({ port }, client) => {
    const id = await client.call('CLUSTER', 'MYID');
    const knows = async (node) => (await it.ask(node, [['CLUSTER', 'NODES']]))[0].includes(id);
    await manage('add-node', `127.0.0.1:${port}`, `127.0.0.1:${it.primary.port}`);
    for (const node of it.nodes) await until(() => knows(node));
    await it.down();
    await it.up();
    expect(await knows(it.primary), 'the added node was forgotten');
  });
}

/** The AOF of the backup has more writes than its RDB file. */
async function fileBackup(it) {
  const [nodeDir, backup] = [it.pathOf(it.primary, ''), `${it.dir}-backup`];
  const putBack = (file) => replace(join(nodeDir, file), join(backup, file));
  await it.ask(it.primary, [['SAVE']]);
  await it.write();
  replace(backup, nodeDir);
  const { keys } = it;
  await it.write();
  await it.down();
  for (const file of ['appendonlydir', 'dump.rdb']) putBack(file);
  it.keys = keys;
  await it.up();

  await it.ask(it.primary, [['SAVE']]);
  await it.write();
  await it.kill(...it.nodes);
  const inAnHour = new Date(Date.now() + 3_600_000);
  utimesSync(join(nodeDir, 'dump.rdb'), inAnHour, inAnHour);
  await it.up();

  await it.kill(...it.nodes);
  putBack('dump.rdb');
  await it.up();
  const kept = /It is now \S*(dump\.rdb\S+)\./.exec(it.output)?.[1];
  expect(kept, `up does not say where the RDB file is:\n${it.output}`);
  await it.down();
  expect(readFileSync(join(nodeDir, kept)).equals(readFileSync(join(backup, 'dump.rdb'))), `${kept} has changed`);
}

/** The other node of the shard has every key, so none may be lost. */
async function damagedAof(it) {
  for (const [damage, role] of [
    ['cut-aof', 'primary'],
    ['corrupt-aof', 'replica'],
    ['empty-manifest', 'replica'],
  ]) {
    await it.write(damage);
    await it.kill(...it.nodes);
    DAMAGE[damage](it.pathOf(it[role], ''), damage);
    it.expected.push(new RegExp(`The AOF of ${it[role].name}`));
    await it.up();
  }
}

async function interruptedReplay(it) {
  await it.flush();
  await it.down();
  await STARTS['ctrl-c'](it, { slow: it.nodes.map(({ name }) => name) });
  await it.up();
}

/** Stops the nodes, and puts back a snapshot that lacks the last writes. Returns its keys. */
async function placeSnapshot(it) {
  const [keys, path] = [it.keys, it.pathOf(it.primary, 'dump.rdb')];
  await it.ask(it.primary, [['SAVE']]);
  const dump = readFileSync(path);
  await it.write();
  await it.down();
  writeFileSync(path, dump);
  return keys;
}

/** The replica has not copied the placed file yet, and its own data has the higher offset. */
async function interruptedRestore(it) {
  it.keys = await placeSnapshot(it);
  for (let i = 0; i < 2; i++) await STARTS['kill-starting'](it, { held: [it.replica.name] });
  await it.up();
}

async function failedRestart(it) {
  await it.kill(it.primary);
  await STARTS['bad-config'](it, { held: [it.primary.name] });
  await it.up();
}

async function withdrawnDump(it) {
  await placeSnapshot(it);
  await STARTS['bad-config'](it, { held: [it.primary.name] });
  it.remove(it.primary, 'dump.rdb');
  await it.up();
}

/** Runs the `sextet copy` that the last `up` has printed for the file. */
async function loadAsAdvised(it, file) {
  const path = it.pathOf(it.primary, file);
  expect(it.output.includes(`copy ${path} --replace`), `up does not say how to load ${file}:\n${it.output}`);
  expectMatch((await it.sextet('copy', path, '--replace')).text, /Copied/, 'the advice of up');
}

async function dumpAfterChmod(it) {
  it.keys = await placeSnapshot(it);
  spawnSync('chmod', ['-R', 'u+w', it.dir]);
  await it.up();
  await loadAsAdvised(it, 'appendonlydir.replaced-1');
  expectSame((await it.settle()).size, it.counter, 'the keys of both files');
}

async function snapshotBeforeMistake(it) {
  await it.ask(it.primary, [['SAVE'], ['DEL', ...it.keys.keys()]]);
  await it.write();
  await it.kill(...it.nodes);
  it.toggleAof('editor');
  await STARTS['busy-port'](it, { held: [it.primary.name] });
  await it.up();
  await loadAsAdvised(it, 'dump.rdb.kept-1');
  expectSame((await it.settle()).size, it.counter, 'the keys of both files');
}

async function forcedFailover(it) {
  const { primary, replica } = it;
  await it.kill(...it.nodes.filter((node) => node !== replica));
  expectMatch((await it.sextet('failover', primary.name, '--force')).text, /node-2 took over from node-1/, 'failover');
  await it.ask(replica, [['SET', 'later', 'value']]);
  it.keys.set('later', [replica.name]);
  await it.up();
  expectSame(it.nodes.filter(({ primaryPort }) => primaryPort === replica.port).length, 2, 'its replicas');

  await it.ask(primary, [
    ['REPLICAOF', 'NO', 'ONE'],
    ['CONFIG', 'REWRITE'],
  ]);
  await it.down();
  for (const command of [['up', '--detach'], ['status'], ['backup', `${it.dir}-backup`]]) {
    const { status, text } = await it.sextet(...command);
    expect(
      status === 1 && /node-1 .* node-2 .* are primaries/.test(text),
      `${command} accepts two primaries:\n${text}`,
    );
  }
  await it.ask(primary, [
    ['REPLICAOF', '127.0.0.1', String(replica.port)],
    ['CONFIG', 'REWRITE'],
  ]);
  await it.verify();
}

/** One sentinel misses the removal. */
async function removedFromSentinels(it) {
  await it.kill(it.nodes.at(-1));
  expectMatch((await it.sextet('remove-node', it.replica.name)).text, /Removed node-2/, 'remove-node');
  await it.up();
  for (const sentinel of it.nodes.filter(({ isSentinel }) => isSentinel))
    expectMatch((await it.ask(sentinel, [['INFO', 'sentinel']]))[0], /slaves=1,/, `the replicas of ${sentinel.name}`);
  expectMatch((await it.sextet('status')).text, /: ok/, 'status');
}

/** The stories that mostly wait come first, so that the others run meanwhile. */
export const STORIES = {
  'long-load': ['--standalone', longLoad],
  moved: ['--sentinel', movedSentinels],
  successor: ['--sentinel', lostSuccessor],
  'sentinel-remove': ['--sentinel', removedFromSentinels],
  'interrupted-replay': ['--standalone', interruptedReplay],
  'interrupted-restore': [`--standalone --replicas 1 ${NO_AOF}`, interruptedRestore],
  'failed-restart': [`--standalone --replicas 1 ${NO_AOF}`, failedRestart],
  'dump-withdrawn': ['--standalone', withdrawnDump],
  'dump-chmod': ['--standalone', dumpAfterChmod],
  mistake: ['--standalone', snapshotBeforeMistake],
  'forced-failover': ['--standalone --replicas 2', forcedFailover],
  'del-node': ['', removedNode],
  'add-node': [PAIR, addedNode],
  'file-backup': ['--standalone --replicas 1', fileBackup],
  'damaged-aof': [PAIR, damagedAof],
  kill: [PAIR, kills],
  'kill-rdb': [`${PAIR} ${NO_AOF}`, kills],
  'kill-standalone': [`--standalone --replicas 1 ${NO_AOF}`, kills],
  copy: ['--nodes 3 --replicas 0', (it) => it.copy()],
  'copy-quorum': ['--nodes 3 --replicas 2 --durability quorum', (it) => it.copy()],
  dump: [PAIR, placedDump],
  'dump-rdb': [`--standalone --replicas 1 ${NO_AOF}`, placedDump],
  'dump-empty': [PAIR, emptyDump],
  'dump-running': ['--standalone', dumpWhileRunning],
  'slow-disk': [PAIR, slowDisk],
  include: [`--standalone --replicas 1 ${NO_AOF}`, included],
  'quiet-log': [`--standalone --compat valkey-9 ${NO_AOF}`, quietLog],
  launcher: [`--standalone ${NO_AOF}`, killedLauncher],
  'nodes-conf': ['', lostNodesConf],
  'nodes-conf-quorum': ['--nodes 3 --replicas 2 --durability quorum', deposedWithoutNodesConf],
  'down-quorum': ['--nodes 3 --replicas 2 --durability quorum', primaryExitsLast],
  'aof-switch': ['--standalone', aofSwitch],
  'aof-advice': [`--standalone ${NO_AOF}`, aofAdvice],
  'user-off': ['--standalone', defaultUserOff],
  frozen: [`${PAIR} ${NO_AOF}`, frozen],
  orphans: [`${PAIR} --password secret`, orphans],
  foreground: [`${PAIR} ${NO_AOF}`, foreground],
  lagging: ['--standalone --replicas 2', laggingReplica],
  git: ['--standalone', git],
};
