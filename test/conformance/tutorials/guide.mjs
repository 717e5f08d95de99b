/**
 * Follows "Mastering Redis Clustering: A Comprehensive Guide": configuration, cluster creation, clients, a reshard, a
 * manual failover and the FAQ.
 *
 * Two steps also fail on Redis, and must fail with the same message plus a hint: the configuration on a single line,
 * and six servers that share one nodes.conf.
 */
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { needPython, throughPython } from '../cluster/keys.mjs';
import { manageInteractively } from '../cluster/managed.mjs';
import { withWorkspace, createCluster, isReplicaOf, killPrimary, typed } from './workspace.mjs';

const SIX = [7000, 7001, 7002, 7003, 7004, 7005];
const PLACES = ['master/1', 'master/2', 'master/3', 'replica/1', 'replica/2', 'replica/3'];
const ALONE = 7006;
const WAIT_MS = 60_000;
const LINES = ['cluster-enabled yes', 'cluster-config-file nodes.conf', 'cluster-node-timeout 5000', 'appendonly yes'];

export async function checkGuide(checks, kind) {
  checks.heading('"Mastering Redis Clustering: A Comprehensive Guide"');
  needPython();
  await withWorkspace(kind, [...SIX, ALONE], async (workspace) => {
    await configuring(checks, workspace, kind);
    if (!(await checks.check('Starting: six servers run, each in its own directory', () => start(workspace)))) return;
    await checks.check('Creating: --cluster create --cluster-replicas 1', () => create(workspace));
    await using(checks, workspace);
    await checks.check('Resharding: cluster nodes, then the prompts of reshard', () => reshard(workspace));
    await checks.check('Failover: CLUSTER FAILOVER at 7003 makes it a master, and its master a slave', () =>
      failover(workspace),
    );
    await questions(checks, workspace);
  });
}

async function configuring(checks, workspace, kind) {
  await checks.check('Configuring: mkdir -p redis-cluster/{master,replica}/{1,2,3}', async () => {
    expectSame(
      (await workspace.type('mkdir -p redis-cluster/{master,replica}/{1,2,3}; ls redis-cluster/*')).code,
      0,
      'mkdir',
    );
  });
  await checks.check(
    'Configuring: the one-line configuration is rejected with its line number and a hint',
    async () => {
      workspace.file('one-line.conf', [`port 7000 ${LINES.join(' ')}`]);
      const { code, all } = await workspace.type('redis-server ./one-line.conf');
      expectSame(code, 1, all);
      expectMatch(
        all,
        /\*\*\* FATAL CONFIG FILE ERROR \(Redis 7\.0\.15\) \*\*\*\nReading the configuration file, at line 1\n/,
        'it',
      );
      if (kind === 'ours') expectMatch(all, /line/i, 'the hint');
    },
  );
  await checks.check('Starting: a second server with the same nodes.conf exits with an error', async () => {
    for (const [i, place] of PLACES.entries())
      workspace.file(`redis-cluster/${place}/redis.conf`, [`port ${SIX[i]}`, ...LINES]);
    const first = workspace.terminal('redis-server ./redis-cluster/master/1/redis.conf');
    await workspace.answers(7000);
    const { code, all } = await workspace.type('redis-server ./redis-cluster/master/2/redis.conf');
    expectSame(code, 1, all);
    expectMatch(all, /nodes\.conf is already used|has locked nodes\.conf/, 'it');
    await workspace.end(7000);
    expectSame(await first.ended, 0, 'exit code of the first');
  });
}

/**
 * Starts each server in its own directory, as the tutorial intends. nodes.conf is relative to the working directory.
 */
async function start(workspace) {
  for (const place of PLACES) workspace.terminal('redis-server ./redis.conf', `redis-cluster/${place}`);
  await workspace.allAnswer(SIX);
  for (const place of PLACES) await until(() => workspace.read(`redis-cluster/${place}/nodes.conf`) !== '');
}

async function create(workspace) {
  expectMatch(
    (await workspace.type('redis-cli --cluster create --cluster-replicas 1')).all,
    /\[ERR\] Wrong number of arguments/,
    'the command as written',
  );
  await createCluster(workspace, SIX);
}

async function using(checks, workspace) {
  await checks.check('Using redis-cli: set foo "bar" and get foo are redirected to slot 12182', async () => {
    const sent = `-> Redirected to slot [12182] located at 127.0.0.1:${workspace.port(7002)}`;
    const call = 'redis-cli -c -h 127.0.0.1 -p 7000';
    expectSame((await typed(workspace, call, ['set foo "bar"'])).text, [sent, 'OK'], 'set foo');
    expectSame((await typed(workspace, call, ['get foo'])).text, [sent, 'bar'], 'get foo');
  });
  await checks.check('Using Python: redis-py, which now includes redis-py-cluster, sets and gets keys', () =>
    throughPython(workspace.port(7000), 50),
  );
}

async function reshard(workspace) {
  const { out } = await workspace.type('redis-cli -c -h 127.0.0.1 -p 7000 cluster nodes');
  const [from, to] = [7000, 7001].map(
    (port) => new RegExp(`^(\\S{40}) 127\\.0\\.0\\.1:${workspace.port(port)}@`, 'm').exec(out)?.[1],
  );
  const answers = [
    ['How many slots do you want to move (from 1 to 16384)? ', 100],
    ['What is the receiving node ID? ', to],
    ['Source node #1: ', from],
    ['Source node #2: ', 'done'],
    ['Do you want to proceed with the proposed reshard plan (yes/no)? ', 'yes'],
  ];
  const { code, all, unasked } = await manageInteractively(['reshard', `127.0.0.1:${workspace.port(7000)}`], answers);
  expectSame([code, unasked], [0, 0], `exit code and unused answers\n${all.slice(-600)}`);
  await workspace.views(SIX, (rows) => rows.find(({ id }) => id === from)?.slots.join() === '100-5460');
}

async function failover(workspace) {
  const [master, replica] = [(await workspace.node(7003, 7003)).primary, await workspace.id(7003)];
  await until(async () => /master_link_status:up/.test(await workspace.ask(7003, 'info', 'replication')), {
    timeoutMs: WAIT_MS,
  });
  expectSame(
    (await typed(workspace, 'redis-cli -h 127.0.0.1 -p 7003', ['CLUSTER FAILOVER'])).text,
    ['OK'],
    'the reply',
  );
  await workspace.views(SIX, (rows) => isReplicaOf(replica)(rows.find(({ id }) => id === master)));
  expect((await workspace.node(7000, 7003)).flags.includes('master'), 'no master at 7003');
}

async function questions(checks, workspace) {
  await checks.check('Can I use it with a single node? All slots to one: cluster_state:ok', async () => {
    workspace.file('alone/redis.conf', [`port ${ALONE}`, ...LINES]);
    workspace.terminal('redis-server ./redis.conf', 'alone');
    await workspace.answers(ALONE);
    expectSame(
      (await workspace.type(`redis-cli -p ${ALONE} cluster addslots {0..16383}`)).out.trim(),
      'OK',
      'addslots',
    );
    await workspace.info([ALONE], /cluster_state:ok/);
    expectSame(await workspace.ask(ALONE, 'set', 'k', 'v'), 'OK', 'set k v');
  });
  await checks.check('How do I monitor it? CLUSTER INFO, CLUSTER NODES, INFO', async () => {
    expectMatch(await workspace.cli(7000, 'cluster info'), /^cluster_known_nodes:6\r?$/m, 'CLUSTER INFO');
    expectSame((await workspace.nodes(7000)).length, 6, 'lines of CLUSTER NODES');
    expectMatch(await workspace.cli(7000, 'info'), /^cluster_enabled:1\r?$/m, 'INFO');
  });
  await checks.check('How do I back it up? SAVE and BGSAVE write a file that redis-check-rdb accepts', async () => {
    for (const port of [7001, 7002]) expectSame(await workspace.cli(port, 'save'), 'OK', `SAVE at ${port}`);
    expectSame(await workspace.cli(7002, 'bgsave'), 'Background saving started', 'BGSAVE');
    await until(async () => /rdb_bgsave_in_progress:0/.test(await workspace.ask(7002, 'info', 'persistence')), {
      timeoutMs: WAIT_MS,
    });
    expectMatch(await workspace.ask(7002, 'info', 'persistence'), /rdb_last_bgsave_status:ok/, 'INFO');
    const { code, all } = await workspace.type('redis-check-rdb redis-cluster/master/3/dump.rdb');
    expectSame(code, 0, all);
  });
  let running = SIX;
  await checks.check('Failover: a replica replaces a primary that is killed', async () => {
    running = await killPrimary(workspace, SIX);
  });
  await checks.check('How does it handle partitions? The side without a majority stops taking writes', async () => {
    const [left, ...others] = running;
    await Promise.all(others.map((port) => workspace.end(port, 'SIGKILL')));
    await workspace.info([left], /cluster_state:fail/);
    expectMatch(await workspace.ask(left, 'get', 'foo'), /^CLUSTERDOWN /, 'get foo');
  });
}
