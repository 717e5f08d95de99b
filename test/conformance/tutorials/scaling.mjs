/**
 * Follows "Step-by-Step Guide to Building and Scaling a Redis Cluster": six daemonized nodes, manual MEET and slot
 * assignment, a failover, then adding and removing a fourth shard. The steps have the tutorial's numbers.
 *
 * Its MEET list has 6381 twice and the unused 6382, and omits 6479 and 6481. The list is first run as written and then
 * completed.
 */
import { expectMatch, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { manageInteractively } from '../cluster/managed.mjs';
import { withWorkspace, isReplicaOf, typed } from './workspace.mjs';

const SIX = [6379, 6380, 6381, 6479, 6480, 6481];
const PAIRS = [
  [6479, 6379],
  [6480, 6380],
  [6481, 6381],
];
const RANGES = ['0-5000', '5001-10000', '10001-16383'];
const WAIT_MS = 60_000;

export async function checkScaling(checks, kind) {
  checks.heading('"Step-by-Step Guide to Building and Scaling a Redis Cluster"');
  await withWorkspace(kind, [...SIX, 6382, 6482], async (workspace) => {
    if (
      !(await checks.check('1.1 start nodes: six config files, six background processes', () => start(workspace, SIX)))
    )
      return;
    await checks.check('1.1 ps -aux | grep redis shows each with [cluster]', () => seen(workspace));
    await handshake(checks, workspace);
    await slots(checks, workspace);
    await checks.check('1.4 cluster replicate: three masters, three slaves', () => replicate(workspace));
    await commands(checks, workspace);
    await failover(checks, workspace);
    await grow(checks, workspace);
    await shrink(checks, workspace);
  });
}

async function start(workspace, ports) {
  for (const port of ports) {
    workspace.file(`redis_${port}_cluster.conf`, [
      `# redis_${port}_cluster.conf`,
      `port ${port}`,
      'cluster-enabled yes',
      `cluster-config-file "node-${port}.conf"`,
      `logfile "redis-server-${port}.log"`,
      `dbfilename "dump-${port}.rdb"`,
      'daemonize yes',
    ]);
    const { code, all } = await workspace.type(`redis-server redis_${port}_cluster.conf`);
    expectSame(code, 0, all);
    await workspace.answers(port);
    await until(() => workspace.read(`node-${port}.conf`).includes('myself'));
    expectMatch(workspace.read(`redis-server-${port}.log`), /\* Ready to accept connections$/m, 'its log file');
  }
}

async function seen(workspace) {
  const { out } = await workspace.type(`ps -aux | grep ${workspace.kind === 'ours' ? 'sextet' : 'redis'}`);
  for (const port of SIX)
    expectMatch(out, new RegExp(`-server 127\\.0\\.0\\.1:${workspace.port(port)} \\[cluster\\]`), 'ps');
}

async function handshake(checks, workspace) {
  await checks.check('1.2 CLUSTER NODES of a lone node: ":6379@16379 myself,master - 0 0 0 connected"', async () => {
    const [port, bus] = [workspace.port(6379), workspace.port(6379) + 10_000];
    const line = new RegExp(`^[0-9a-f]{40} :${port}@${bus} myself,master - 0 0 0 connected$`);
    expectMatch(await workspace.cli(6379, 'CLUSTER NODES'), line, 'the line');
  });
  await checks.check(
    '1.2 CLUSTER MEET as listed replies OK, also for a duplicate and an unreachable address',
    async () => {
      const met = [6380, 6381, 6480, 6381, 6382];
      const { text } = await typed(
        workspace,
        'redis-cli -p 6379 -c',
        met.map((port) => `CLUSTER MEET 127.0.0.1 ${port}`),
      );
      expectSame(text, Array(5).fill('OK'), 'answers');
    },
  );
  await checks.check('1.2 after the two missing MEETs, all six nodes are masters with distinct epochs', async () => {
    for (const port of [6479, 6481])
      expectSame(
        (await workspace.type(`redis-cli -p 6379 CLUSTER MEET 127.0.0.1 ${port}`)).out.trim(),
        'OK',
        `${port}`,
      );
    const line = /^[0-9a-f]{40} 127\.0\.0\.1:\d+@\d+ (myself,)?master - \d+ \d+ \d+ connected$/;
    await workspace.views(SIX, (rows) => {
      const met = rows.filter(({ flags }) => !flags.includes('handshake')); // 6382, until its handshake times out
      const epochs = new Set(met.map(({ epoch }) => epoch));
      return met.length === 6 && epochs.size === 6 && met.every((row) => line.test(row.line));
    });
  });
}

async function slots(checks, workspace) {
  await checks.check('1.3 cluster addslots {0..5000}, {5001..10000}, {10001..16383}', async () => {
    for (const [i, port] of [6379, 6380, 6381].entries()) {
      const { out } = await workspace.type(`redis-cli -p ${port} cluster addslots {${RANGES[i].replace('-', '..')}}`);
      expectSame(out.trim(), 'OK', `at ${port}`);
    }
  });
  await checks.check('1.3 the view shows the slots; CLUSTER INFO: ok, 16384 assigned, 16384 ok', async () => {
    await workspace.info(SIX, /cluster_state:ok\r?\ncluster_slots_assigned:16384\r?\ncluster_slots_ok:16384/);
    for (const [i, port] of [6379, 6380, 6381].entries())
      expectSame((await workspace.node(6379, port)).slots, [RANGES[i]], `slots of ${port}`);
  });
}

async function replicate(workspace) {
  for (const [replica, primary] of PAIRS) {
    const { out } = await workspace.type(`redis-cli -p ${replica} cluster replicate ${await workspace.id(primary)}`);
    expectSame(out.trim(), 'OK', `at ${replica}`);
  }
  const ids = await Promise.all(PAIRS.map(([, primary]) => workspace.id(primary)));
  await workspace.views(SIX, (rows) => ids.every((id) => rows.some(isReplicaOf(id))));
}

async function commands(checks, workspace) {
  const sent = (slot, port) => `-> Redirected to slot [${slot}] located at 127.0.0.1:${workspace.port(port)}`;
  await checks.check('1.5 CLUSTER KEYSLOT name is 5798', async () => {
    expectSame((await typed(workspace, 'redis-cli -p 6379 -c', ['CLUSTER KEYSLOT name'])).text, ['5798'], 'its slot');
  });
  await checks.check('1.5 set name huey and get fruits are redirected as shown', async () => {
    await workspace.type('redis-cli -c -p 6381 set fruits apple');
    const { text } = await typed(workspace, 'redis-cli -p 6379 -c', ['set name huey', 'get fruits']);
    expectSame(text, [sent(5798, 6380), 'OK', sent(14943, 6381), 'apple'], 'the output');
  });
  await checks.check('1.5 a slave answers KEYS *, and redirects get name to its master', async () => {
    await until(async () => (await workspace.ask(6480, 'keys', '*')) === 'name', { timeoutMs: WAIT_MS });
    const { text } = await typed(workspace, 'redis-cli -p 6480 -c', ['KEYS *', 'get name']);
    expectSame(text, ['name', sent(5798, 6380), 'huey'], 'the output');
  });
}

async function failover(checks, workspace) {
  await checks.check('1.6 a master goes down: its slave takes over and logs the recovery', async () => {
    // A replica that has never finished a sync does not start an election.
    await until(async () => /master_link_status:up/.test(await workspace.ask(6479, 'info', 'replication')), {
      timeoutMs: WAIT_MS,
    });
    await workspace.end(6379, 'SIGKILL');
    const rest = SIX.filter((port) => port !== 6379);
    await until(async () => (await workspace.node(6479, 6479))?.flags.includes('master'), { timeoutMs: WAIT_MS });
    await workspace.info(rest, /cluster_state:ok/);
    const log = workspace.read('redis-server-6479.log');
    const stamp = String.raw`^\d+:[SM] \d\d \w{3} \d{4} \d\d:\d\d:\d\d\.\d{3}`;
    expectMatch(log, new RegExp(`${stamp} # Cluster state changed: ok$`, 'm'), 'the log of the winner');
    const logs = rest.map((port) => workspace.read(`redis-server-${port}.log`)).join('\n');
    expectMatch(logs, new RegExp(`${stamp} \\* (FAIL message .* about|Node .* announces that) `, 'm'), 'the logs');
  });
  await checks.check('1.6 the original master recovers, and is a slave of the new one', async () => {
    expectSame((await workspace.type('redis-server redis_6379_cluster.conf')).code, 0, 'its start');
    await workspace.answers(6379);
    const winner = await workspace.id(6479);
    await workspace.views(SIX, (rows) =>
      isReplicaOf(winner)(rows.find(({ address }) => address.includes(`:${workspace.port(6379)}@`))),
    );
  });
}

async function grow(checks, workspace) {
  await checks.check('2 two more nodes, and redis-cli --cluster add-node for each', async () => {
    await start(workspace, [6382, 6482]);
    for (const port of [6382, 6482]) {
      const { code, all } = await workspace.type(`redis-cli --cluster add-node 127.0.0.1:${port} 127.0.0.1:6379`);
      expectSame(code, 0, all);
      expectMatch(all, /\[OK\] New node added correctly\./, 'the output');
      await workspace.views(SIX, (rows) => rows.some(({ address }) => address.includes(`:${workspace.port(port)}@`)));
    }
  });
  await checks.check('2 an interactive reshard moves 4096 slots from all nodes to the new master', async () => {
    const took = await reshard(workspace, 4096, await workspace.id(6382), ['all']);
    expectSame(await slotCount(workspace, 6382), 4096, 'slots of the new master');
    return took;
  });
  await checks.check('2 cluster replicate at the second new node', async () => {
    const primary = await workspace.id(6382);
    expectSame((await workspace.type(`redis-cli -p 6482 cluster replicate ${primary}`)).out.trim(), 'OK', 'the reply');
    await workspace.views([...SIX, 6382], (rows) => rows.some(isReplicaOf(primary)));
  });
}

async function reshard(workspace, count, to, sources) {
  const answers = [
    ['How many slots do you want to move (from 1 to 16384)? ', count],
    ['What is the receiving node ID? ', to],
    ...sources.map((source, i) => [`Source node #${i + 1}: `, source]),
    ['Do you want to proceed with the proposed reshard plan (yes/no)? ', 'yes'],
  ];
  const { code, all, unasked } = await manageInteractively(['reshard', `127.0.0.1:${workspace.port(6479)}`], answers);
  expectSame([code, unasked], [0, 0], `exit code and unused answers\n${all.slice(-600)}`);
  return `${all.match(/^Moving slot \d+ from /gm)?.length} slots`;
}

async function slotCount(workspace, port) {
  const { slots } = await workspace.node(port, port);
  return slots.reduce((sum, range) => {
    const [first, last = first] = range.split('-').map(Number);
    return sum + last - first + 1;
  }, 0);
}

async function shrink(checks, workspace) {
  await checks.check('2 the slots move away again', async () => {
    const source = await workspace.id(6382);
    await reshard(workspace, 4096, await workspace.id(6380), [source, 'done']);
    expectSame(await slotCount(workspace, 6382), 0, 'slots of the node to be removed');
  });
  await checks.check('2 del-node of the slave, then of the emptied master', async () => {
    for (const port of [6482, 6382]) {
      const { code, all } = await workspace.type(
        `redis-cli --cluster del-node 127.0.0.1:${port} ${await workspace.id(port)}`,
      );
      expectSame(code, 0, all);
      await workspace.views(SIX, (rows) => !rows.some(({ address }) => address.includes(`:${workspace.port(port)}@`)));
    }
    const { text } = await typed(workspace, 'redis-cli -p 6381 -c', ['get name', 'get fruits']);
    expectSame(
      text.filter((line) => !line.startsWith('->')),
      ['huey', 'apple'],
      'the keys',
    );
    expectMatch(
      (await workspace.type('redis-cli --cluster check 127.0.0.1:6379')).all,
      /\[OK\] All 16384 slots covered\./,
      'check',
    );
  });
}
