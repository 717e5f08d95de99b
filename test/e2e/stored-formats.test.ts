/**
 * Stored data opens whole in every later release. Each row opens a sample from the release that introduced its format.
 * The samples are in test/golden/released. Their addresses are from the past, so most rows open no socket.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { verifyBackup } from '../../src/copy/backup.js';
import { parseState } from '../../src/copy/core/follow-state.js';
import { ClusterDirectory } from '../../src/deploy/directory/cluster-directory.js';
import { onHomePorts } from '../../src/deploy/directory/home-ports.js';
import { completeChange } from '../../src/deploy/directory/pending-change.js';
import { readFacts } from '../../src/deploy/recovery/facts.js';
import { NodeFiles } from '../../src/deploy/recovery/node-files.js';
import { undoPendingStart } from '../../src/deploy/recovery/pending-start.js';
import { writeShims } from '../../src/deploy/shims.js';
import { readAcceptFile } from '../../src/embed/check/accept-file.js';
import { DevClient } from '../../src/embed/dev/client.js';
import { readHttpFile } from '../../src/explore/race/http-file.js';
import { grade } from '../../src/learn/exercises/grade.js';
import { readAnswer } from '../../src/learn/homework/files.js';
import { CourseProgress } from '../../src/learn/lab/page/story/course-progress.js';
import { inMemoryEnv } from '../../src/node/config/env.js';
import { parseSentinelCommandLine } from '../../src/node/sentinel/config-file.js';
import { SentinelServer } from '../../src/node/sentinel/server.js';
import { AREAS } from '../conformance/redis-cli/areas.mjs';
import { KnownFailures } from '../conformance/redis-cli/files.mjs';
import { callOnce } from '../support/client.mjs';
import { OneLinkHost } from '../support/one-link.js';
import { nodeOn, TestConnection } from '../support/test-node.js';
import { ENVIRONMENT, isWindows, ROOT } from './cli/cli-runner.js';
import { Project } from './deploy/project.js';

const SAMPLES = join(ROOT, 'test', 'golden', 'released');

// biome-ignore format: a table
const FORMATS: [release: string, format: string, open: (dir: string) => unknown][] = [
  ['b1e82b6',  'RDB 10',                    (dir) => expectFirstShard(load(`${dir}/up/node-1`))],
  ['b1e82b6',  'the AOF',                   (dir) => expectFirstShard(load(`${dir}/up/node-1`, 'appendonly yes'))],
  ['b1e82b6',  'nodes.conf',                openNodesConf],
  ['b1e82b6',  'the directory of up',       openClusterDirectory],
  ['caac76c',  'nodes.conf.log',            openNodesConfLog],
  ['caac76c',  'an ACL file',               openAclFile],
  ['5e35ed62', 'RDB 14',                    (dir) => expectReplies(loadRdb14(dir), BASIC_TYPES)],
  ['5e35ed62', 'RDB 80',                    (dir) => expectReplies(loadRdb80(dir), BASIC_TYPES)],
  ['5e35ed62', 'field TTLs',                (dir) => expectInBoth(dir, FIELD_TTLS)],
  ['5e35ed62', 'JSON',                      (dir) => expectInBoth(dir, JSON_DOCUMENT)],
  ['5e35ed62', 'the types of Bloom',        (dir) => expectInBoth(dir, BLOOM_TYPES)],
  ['5e35ed62', 'sentinel.conf',             openSentinelConf],
  ['5e35ed62', 'a backup',                  openBackup],
  ['5e35ed62', 'the state of a copy',       openCopyState],
  ['a78c3bea', 'search indexes',            (dir) => expectInRdbAndAof(dir, INDEXES)],
  ['a78c3bea', 'time series',               (dir) => expectInRdbAndAof(dir, TIME_SERIES)],
  ['a78c3bea', 'vector sets',               (dir) => expectInRdbAndAof(dir, VECTOR_SET)],
  ['a78c3bea', 'arrays',                    (dir) => expectInRdbAndAof(dir, ARRAY)],
  ['a78c3bea', 'the files of durability',   openDurableFiles],
  ['a78c3bea', 'a development directory',   openDevelopmentDirectory],
  ['842ce978', 'saved answers',             openAnswers],
  ['47040f58', 'last-run.json',             (dir) => openRunRecord(dir, null)],
  ['47040f58', 'an accept file',            openAcceptFile],
  ['47040f58', 'a shim',                    openShim],
  ['e971c329', 'the IDs in last-run.json',  openRunRecordWithIds],
  ['a4670390', 'pending-start.json',        openPendingStart],
  ['a4670390', 'a request file',            openRequestFile],
  ['4f6c6bd7', 'homePorts in cluster.json', openHomePorts],
  ['9478af23', 'pending-change.json',       openPendingChange],
  ['9a508b05', 'a file of known failures',  openKnownFailures],
  ['f30aa85d', 'sextet.toml',               openProject],
  ['f30aa85d', 'a .halted file',            openHaltFile],
  ['ba23e163', 'applied and seed',          openSeededProject],
];

test.each(FORMATS)('release %s: %s', async (release, _, open) => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-stored-'));
  onTestFinished(() => rmSync(dir, { recursive: true, maxRetries: 5 }));
  cpSync(join(SAMPLES, release), dir, { recursive: true });
  await open(dir);
});

// ── files of a server ───────────────────────────────────────────────────────

/** Runs a command, and returns the values of its reply, separated by spaces. */
type Ask = (command: string) => string;
type Replies = Readonly<Record<string, string>>;

const textOf = (path: string): string => readFileSync(path, 'utf8');

/** Returns a host without sockets whose disk has the files of `dir`. */
function hostWith(dir: string): OneLinkHost {
  const host = new OneLinkHost();
  for (const name of readdirSync(dir, { recursive: true, encoding: 'utf8' }))
    if (statSync(join(dir, name)).isFile()) host.pages.set(name.replaceAll('\\', '/'), readFileSync(join(dir, name)));
  return host;
}

function connect(node, host: OneLinkHost): Ask {
  const client = new TestConnection({ node, host }, '127.0.0.1:50000', 0);
  client.client = node.accept(client);
  return (command) => {
    const lines = client.runBytes(command.split(' ')).toString().trimEnd().split('\r\n');
    return lines.flatMap((line) => (/^[*$]\d+$/.test(line) ? [] : line.replace(/^[:+]/, ''))).join(' ');
  };
}

function start(dir: string, ...conf: string[]) {
  const host = hostWith(dir);
  const node = nodeOn(host, ['enable-debug-command yes', ...conf]);
  if (node.config.clusterEnabled) expect(node.join()).toBeNull();
  node.start();
  return { node, ask: connect(node, host) };
}

function load(dir: string, ...conf: string[]): Ask {
  return start(dir, ...conf).ask;
}

function expectReplies(ask: Ask, replies: Replies): void {
  expect(Object.fromEntries(Object.keys(replies).map((command) => [command, ask(command)]))).toEqual(replies);
}

/** The digest is the release's own. Half of the keys are in the base of the AOF, and half in its commands. */
const FIRST_DIGEST = '90616e1bec7c8d68808973737fc9135b8fb48aab';

function expectFirstShard(ask: Ask): void {
  expectReplies(ask, {
    DBSIZE: '14',
    'DEBUG DIGEST': FIRST_DIGEST,
    'PEXPIRETIME {b}incr:volatile': '3786912000000',
  });
}

// The replies that the releases gave. `{k}` stands for the hash tag of a shard.
const BASIC_TYPES: Replies = {
  DBSIZE: '11',
  'HMGET {k}h a b c': '1 2 3',
  'HLEN {k}big': '700',
  'SORT {k}s ALPHA': 'x y z',
  'LRANGE {k}l 0 -1': '1 two 3',
  'XRANGE {k}x - +': '1-1 a b',
  'XPENDING {k}x g': '1 1-1 1-1 c 1',
};
const FIELD_TTLS: Replies = {
  'HEXPIRETIME {k}h FIELDS 3 a b c': '3786912000 3786912000 -1',
  'HEXPIRETIME {k}big FIELDS 2 f7 f8': '3786912000 -1',
};
const JSON_DOCUMENT: Replies = { 'JSON.GET {k}j': '{"n":9007199254740993,"d":0.1,"a":[1,null,{"é":true}]}' };
const BLOOM_TYPES: Replies = {
  'BF.MEXISTS {k}bf a c nope': '1 1 0',
  'CF.EXISTS {k}cf a': '1',
  'CMS.QUERY {k}cms a': '7',
  'TOPK.LIST {k}top WITHCOUNT': 'a 2 b 1',
  'TDIGEST.QUANTILE {k}td 0.5': '3',
};
const INDEXES: Replies = {
  'FT.SEARCH ix run LIMIT 0 0': '1',
  'FT.SEARCH ix @kind:{tea} LIMIT 0 0': '1',
  'FT.SUGGET {k}sug tea': 'teapot',
};
const TIME_SERIES: Replies = { 'TS.RANGE {k}ts - +': '1 1.5 2 2 25 4', 'TS.RANGE {k}sum - +': '0 3.5' };
const VECTOR_SET: Replies = { 'VSIM {k}v VALUES 2 1 0.1': 'east north', 'VGETATTR {k}v east': '{"n":1}' };
const ARRAY: Replies = { 'ARGET {k}ar 9007199254740993': 'far' };

const MODULES = ['rejson', 'redisbloom', 'redisearch', 'redistimeseries'].map((name) => `loadmodule ${name}.so`);

function loadShard(tag: string, dir: string, ...conf: string[]): Ask {
  const ask = load(dir, ...MODULES, ...conf);
  return (command) => ask(command.replace('{k}', `{${tag}}`));
}

const loadRdb14 = (dir: string): Ask => loadShard('b', `${dir}/backup`, 'compat redis-8', 'dbfilename shard-1.rdb');
const loadRdb80 = (dir: string): Ask => loadShard('b', `${dir}/valkey`, 'compat valkey-9');

function expectInBoth(dir: string, replies: Replies): void {
  for (const open of [loadRdb14, loadRdb80]) expectReplies(open(dir), replies);
}

function expectInRdbAndAof(dir: string, replies: Replies): void {
  for (const aof of ['no', 'yes'])
    expectReplies(loadShard('c', `${dir}/durable`, 'compat redis-8', `appendonly ${aof}`), replies);
}

/** Returns the port, the role, the config epoch and the slots of each node. */
function membersOf(ask: Ask): string[] {
  const lines = ask('CLUSTER NODES').trim().split('\n');
  return lines.map((line) => line.replace(/^\S+ [\d.]+:(\d+)\S+ (\S+) \S+ \d+ \d+ (\d+) \w+/, '$1 $2 $3')).sort();
}

function openNodesConf(dir: string): void {
  const ask = load(`${dir}/up/node-1`, 'cluster-enabled yes', 'port 20000');
  expect(ask('CLUSTER MYID')).toBe('52509c1481d11f441f272e91568927636bd6f81d');
  expect(membersOf(ask)).toEqual([
    '20000 myself,master 1 0-5460',
    '20001 master 2 5461-10922',
    '20002 master 3 10923-16383',
  ]);
}

/** Only the log says that slot 0 has moved, in epoch 7. */
function openNodesConfLog(dir: string): void {
  const ask = load(dir, 'cluster-enabled yes', 'port 27104');
  expect(ask('CLUSTER INFO')).toContain('cluster_current_epoch:7 ');
  expect(membersOf(ask)).toContain('27101 master 7 0 5461-10922');
}

function openAclFile(dir: string): void {
  expectReplies(load(dir, 'aclfile users.acl'), {
    'ACL DRYRUN app GET shared:1': 'OK',
    'ACL DRYRUN app SET log:1 x': 'OK',
    'ACL DRYRUN app SET app:1 x': "This user has no permissions to access the 'app:1' key",
    'AUTH app secret': 'OK',
  });
}

function openSentinelConf(dir: string): void {
  const host = hostWith(dir);
  const env = inMemoryEnv(() => host.files.read('sentinel.conf'), []);
  const { config } = parseSentinelCommandLine(['sentinel.conf'], env);
  const ask = connect(new SentinelServer(host, config, {}), host);
  expect(ask('SENTINEL MYID')).toBe('8d32c9150c9701b488112582b7439a2271fe46d9');
  expect(ask('SENTINEL MASTER mymaster')).toMatch(
    / port 5120 .* down-after-milliseconds 5000 .* num-slaves 2 num-other-sentinels 2 quorum 2 failover-timeout 60000 /,
  );
}

/** The AOF and the RDB file each have a file with the copy ID. A node that rejects that file takes a new ID. */
function openDurableFiles(dir: string): void {
  const inSync = '0f64e50ce7198d9cac457b20434f0f9b702bfb00,077909bdd942a7564b593bfee0a8fc0efeb40266';
  for (const aof of ['no', 'yes']) {
    const { node, ask } = start(`${dir}/durable`, textOf(`${dir}/durable/redis.conf`), `appendonly ${aof}`);
    expect(ask('INFO everything')).toMatch(new RegExp(`durability_voters:6 .* in_sync_nodes:${inSync} `));
    expect(node.membership?.cluster.view.durable?.copy).toBe('46788fe7d2509c5beb1f14be41fc413fc2d035b1');
  }
}

function openHaltFile(dir: string): void {
  const ask = load(`${dir}/replica`, 'replicaof 10.0.0.1 6379');
  expect(ask('GET kept')).toBe('yes');
  for (const field of ['command:select', 'error:ERR DB index is out of range', 'offset:55'])
    expect(ask('INFO replication')).toContain(`slave_halted_${field} `);
}

// ── files of `up` and of development mode ───────────────────────────────────

const NODE = { name: 'node-1', port: 5110 };

async function openClusterDirectory(dir: string): Promise<void> {
  const project = new Project();
  renameSync(`${dir}/up`, `${project.path}/sextet-data`);
  project.ok('up --detach --port 0');
  const { state, nodes } = project.status();
  expect([state, ...nodes.map(({ keys }) => keys)]).toEqual(['ok', 14, 1, 1]);
  expect(await callOnce(nodes[0].port, 'DEBUG', 'DIGEST')).toBe(FIRST_DIGEST);
}

function openProject(dir: string): void {
  const project = new Project();
  renameSync(`${dir}/project/sextet.toml`, `${project.path}/sextet.toml`);
  renameSync(`${dir}/project/data`, `${project.path}/sextet-data`);
  expect(project.ok('up --detach')).not.toContain('Applying sextet.toml');
  expect(project.ok('cli get kept')).toBe('yes');
  expect(project.ok('cli config get maxmemory')).toBe('maxmemory\n67108864');
}

/** Only the record of the applied table shows that `maxmemory` came from the file, and so must go with its line. */
function openSeededProject(dir: string): void {
  const project = new Project();
  project.write(textOf(`${dir}/sextet.toml`).replace(/^config = .*\n/m, ''));
  renameSync(`${dir}/seed.redis`, `${project.path}/seed.redis`);
  renameSync(`${dir}/data`, `${project.path}/sextet-data`);
  project.ok('up --detach');
  expect(project.ok('cli mget seeded kept')).toBe('yes\nyes');
  expect(project.ok('cli config get maxmemory')).toBe('maxmemory\n0');
  expect(project.ok('reset')).toContain('Reset to 1 key from seed.redis.');
}

async function openDevelopmentDirectory(dir: string): Promise<void> {
  const client = new DevClient(ROOT);
  onTestFinished(() => client.close());
  const { port } = await client.use({ dir: `${dir}/development` });
  expect(await callOnce(port, 'GET', 'kept')).toBe('yes');
}

/** If the fingerprints did not match, `up` would take the node's own files for those that a user has put there. */
async function openRunRecord(dir: string, ids: string[] | null) {
  const facts = await readFacts(new NodeFiles(new ClusterDirectory(dir), NODE));
  const isOwn = { isChanged: false };
  expect(facts).toMatchObject({ hasCrashed: false, ids, aof: { ...isOwn, isStale: false }, dump: isOwn });
  return facts;
}

async function openRunRecordWithIds(dir: string): Promise<void> {
  const ids = ['1d627d551d2ad4af37a039a4be144890a8b9e8ab', 'a9eafb96b05e0fddd2b0c65862758603297df0a0'];
  expect((await openRunRecord(dir, ids)).aof).toMatchObject({ id: ids[1], offset: 44 });
}

function openPendingStart(dir: string): void {
  undoPendingStart(new NodeFiles(new ClusterDirectory(dir), NODE));
  expect(load(`${dir}/node-1`)('GET c')).toBe('second');
}

function openHomePorts(dir: string): void {
  const description = new ClusterDirectory(dir).describe()!;
  expect(onHomePorts(description).members.map(({ port }) => port)).toEqual([7000, 7001, 7002]);
  expect(description.homePorts?.proxy).toBe(7777);
}

function openPendingChange(dir: string): void {
  const before = textOf(`${dir}/node-2/redis.conf`);
  completeChange(dir);
  expect(textOf(`${dir}/node-2/redis.conf`)).toBe(`${before}hz 20\n`);
  expect(existsSync(`${dir}/pending-change.json`)).toBe(false);
}

// ── files of the other tools ────────────────────────────────────────────────

async function openBackup(dir: string): Promise<void> {
  const { paths, keys } = await verifyBackup(`${dir}/backup`);
  expect([paths.length, keys]).toEqual([3, 44]);
  const sizeOf = (n: number) =>
    load(`${dir}/backup`, ...MODULES, 'compat redis-8', `dbfilename shard-${n}.rdb`)('DBSIZE');
  expect([1, 2, 3].map(sizeOf)).toEqual(['11', '11', '22']);
}

function openCopyState(dir: string): void {
  expect(parseState(textOf(`${dir}/copy-state.txt`).replaceAll('<OFFSET>', '42'))).toMatchObject({
    checkpoints: [{ replid: '<SOURCE_REPLID>', offset: 42, database: 0 }],
    read: [{ runId: '<SOURCE_RUN_ID>', offset: 42 }],
    written: [{ runId: '<TARGET_RUN_ID>' }],
    needsFlush: false,
  });
}

function openAnswers(dir: string): void {
  const answer = readAnswer(`${dir}/slot.js`);
  expect(grade('slot', answer).outcome).toBe('passed');
  const items = JSON.parse(textOf(`${dir}/local-storage.json`));
  const progress = new CourseProgress(() => ({ getItem: (key) => items[key] ?? null }));
  expect([progress.statusOf('slots'), progress.statusOf('exercise:slot')]).toEqual(['solved', 'started']);
  expect(progress.draftOf('slot')?.source).toBe(answer.slice(answer.indexOf('function keySlot')));
}

function openAcceptFile(dir: string): void {
  const rules = ['exactly cross-slot MGET user:*:cart user:*:name', 'pipeline'];
  expect(readAcceptFile(`${dir}/accepted.txt`)).toEqual(rules);
}

/** After an upgrade in place, the shim still runs, and `sextet shims` may replace it. */
async function openShim(dir: string): Promise<void> {
  const shim = textOf(`${dir}/redis-cli`).replaceAll('/opt/sextet', ROOT).replace('/usr/bin/node', process.execPath);
  if (!isWindows)
    expect(String(execFileSync('sh', ['-c', shim, 'sh', '--version'], { env: ENVIRONMENT }))).toMatch(/^redis-cli \d/);
  await writeShims(dir, { runtime: [process.execPath], root: ROOT, like: null });
  expect(textOf(`${dir}/redis-cli`)).toContain(ROOT);
}

function openRequestFile(dir: string): void {
  const { requests, variables } = readHttpFile(`${dir}/app.http`);
  expect(variables.get('secrets')).toBe('/secrets');
  expect(requests.map(({ name, method, url, tags }) => [name, method, url, tags.has('setup')])).toEqual([
    ['login', 'POST', '/login', true],
    ['reveal', 'GET', '{{secrets}}/{{login.response.body.$.id}}', false],
  ]);
  expect(requests[0]).toMatchObject({
    headers: [['content-type', 'application/json']],
    body: ['{ "id": "{{$uuid}}", "text": "{{text}}" }'],
    captures: new Map([['token', 'body.$.token']]),
  });
}

/** The file names the first check of each area for a single server. Those names must still exist. */
function openKnownFailures(dir: string): void {
  const areaNames = AREAS.map(({ name }) => name);
  const known = new KnownFailures(`${dir}/known-failures.txt`, areaNames, { mayBeMissing: false });
  const checks = AREAS.flatMap(({ name: area, checks = [] }) => checks.map(({ name }) => `${area}: ${name}`));
  expect(known.ids.size).toBe(18);
  expect(checks).toEqual(expect.arrayContaining([...known.ids]));
}
