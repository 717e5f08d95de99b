/**
 * Follows "All About Redis Cluster: Architecture, Setup, Operations, and High-Availability": six nodes with a password,
 * a failover, the loss of a whole shard, and a replica added to a chosen primary.
 *
 * The steps have the tutorial's numbers. Its command in step 8 lacks the ID after `--cluster-master-id`, which is added
 * here.
 */
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { withWorkspace, createCluster, isReplicaOf, typed } from './workspace.mjs';

const SIX = [7000, 7001, 7002, 7003, 7004, 7005];
const WAIT_MS = 60_000;
const CHOSEN = '--cluster-slave --cluster-master-id';

export async function checkPasswords(checks, kind) {
  checks.heading('"All About Redis Cluster: Architecture, Setup, Operations, and High-Availability"');
  await withWorkspace(kind, SIX, async (workspace) => {
    workspace.password = '123456';
    if (!(await checks.check('4 six servers start with ./redis-server … &', () => start(workspace, SIX)))) return;
    await checks.check('4 pidfile and logfile exist, and commands need the password', () => files(workspace));
    await checks.check('5 redis-cli --cluster create … -a 123456', () => createCluster(workspace, SIX));
    await checks.check('5 each master has a synced slave', () => linked(workspace, SIX));
    await checks.check('6 redis-cli -c -a 123456: SET and GET are redirected', () => keys(workspace));
    await highAvailability(checks, workspace);
    await chosenMaster(checks, workspace);
  });
}

async function start(workspace, ports) {
  await workspace.type(`ln -sf '${workspace.server}' redis-server`);
  for (const port of ports) {
    workspace.file(`cluster-test/${port}/redis.conf`, [
      `port ${port}`,
      'cluster-enabled yes',
      `cluster-config-file nodes-${port}.conf`,
      'cluster-node-timeout 5000',
      `dbfilename "dump-${port}.rdb"`,
      'protected-mode no',
      `logfile "logfile-${port}.log"`,
      'requirepass 123456',
      'masterauth 123456',
      `pidfile "redis_${port}.pid"`,
    ]);
    await restart(workspace, port);
  }
  await workspace.allAnswer(ports);
}

/** Starts a server in the background of a shell that then exits. */
async function restart(workspace, port) {
  const { code, all } = await workspace.type(`./redis-server ./cluster-test/${port}/redis.conf > /dev/null 2>&1 &`);
  expectSame(code, 0, all);
}

async function files(workspace) {
  for (const port of SIX) {
    expectMatch(workspace.read(`logfile-${port}.log`), /\* Ready to accept connections$/m, `the log of ${port}`);
    expectSame(
      workspace.read(`redis_${port}.pid`).trim(),
      String(workspace.started.get(port)),
      `the pid file of ${port}`,
    );
    expectMatch((await workspace.type(`redis-cli -p ${port} get k`)).out, /^NOAUTH Authentication required\./, 'get k');
  }
}

async function linked(workspace, ports) {
  for (const port of ports) {
    const row = () => workspace.node(port, port);
    if ((await row()).flags.includes('master')) continue;
    await until(async () => /master_link_status:up/.test(await workspace.ask(port, 'info', 'replication')), {
      timeoutMs: WAIT_MS,
    });
  }
}

async function keys(workspace) {
  const { text } = await typed(workspace, 'redis-cli -c -a 123456 -h 127.0.0.1 -p 7000', [
    'set foo bar',
    'set k v',
    'get foo',
  ]);
  const sent = text.filter((line) => line.startsWith('-> Redirected to slot ['));
  expectMatch(
    sent[0],
    new RegExp(`^-> Redirected to slot \\[12182\\] located at 127.0.0.1:${workspace.port(7002)}$`),
    'foo',
  );
  expectSame(
    text.filter((line) => !sent.includes(line)),
    ['OK', 'OK', 'bar'],
    'answers',
  );
}

async function highAvailability(checks, workspace) {
  const primary = await workspace.id(7000);
  const successor = (await workspace.nodes(7001)).find(isReplicaOf(primary));
  const port = workspace.numberOf(successor);
  const rest = SIX.filter((one) => one !== 7000);
  await checks.check('7 master 7000 is shut down: its slave becomes a master', async () => {
    await workspace.end(7000);
    await until(async () => (await workspace.node(port, port)).flags.includes('master'), { timeoutMs: WAIT_MS });
    await workspace.info(rest, /cluster_state:ok/);
    return `it was ${port}`;
  });
  await checks.check('7 restarted, 7000 is a slave', async () => {
    await restart(workspace, 7000);
    await workspace.answers(7000);
    await workspace.views(SIX, (rows) => isReplicaOf(successor.id)(rows.find(({ id }) => id === primary)));
    await linked(workspace, SIX);
  });
  await checks.check('7 both stopped: cluster_state:fail, and commands are refused', async () => {
    await Promise.all([workspace.end(7000), workspace.end(port)]);
    const left = rest.filter((one) => one !== port);
    await workspace.info(left, /cluster_state:fail/);
    expectMatch(await workspace.ask(left[0], 'get', 'k'), /^CLUSTERDOWN /, 'get k');
  });
}

/** Creates a new cluster of three primaries first, as the tutorial does. */
async function chosenMaster(checks, workspace) {
  await checks.check('8 three nodes without slaves', async () => {
    await workspace.clear();
    await workspace.type('rm -rf cluster-test nodes-*.conf dump-*.rdb');
    await start(workspace, SIX.slice(0, 4));
    await createCluster(workspace, [7000, 7001, 7002]);
  });
  await checks.check('8 add-node … --cluster-slave --cluster-master-id: a slave of the chosen master', async () => {
    const master = await workspace.id(7002);
    const { code, all } = await workspace.type(
      `redis-cli --cluster add-node -a 123456 127.0.0.1:7003 127.0.0.1:7001 ${CHOSEN} ${master}`,
    );
    expectSame(code, 0, all);
    expectMatch(all, /\[OK\] New node added correctly\./, 'the output');
    await workspace.views([7000, 7001, 7002, 7003], (rows) => rows.some(isReplicaOf(master)));
    await linked(workspace, [7003]);
    expect(/slave/.test(await workspace.cli(7001, 'cluster nodes')), 'cluster nodes shows no slave');
  });
}
