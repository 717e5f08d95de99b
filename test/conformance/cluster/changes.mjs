/**
 * Interrupts `sextet rebalance` and `sextet remove-node` on real processes, and runs them again.
 *
 *    --servers ours,real,valkey,redis8    Default: ours,real,valkey
 *    --faults kill,failover-source,…      Default: all rows of FAULTS
 *    --operations rebalance,remove-node   Default: both
 *    --rounds N, --seed N                 each round interrupts after another number of keys
 *    --program PATH                       another bin/sextet.js
 *
 * A client writes new keys throughout. Afterwards each key must be on the owner of its slot and nowhere else, no slot
 * may be open, and each primary with slots must have the function library. `sextet sim --admin` tries many more
 * moments.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Cluster } from 'ioredis';
import { Checks, expect, expectSame } from '../../support/checks.mjs';
import { formCluster, startNodes, untilAgreed } from '../../support/cluster.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { wholeNumber } from '../../support/slice.mjs';
import { withTempDir } from './nodes.mjs';

const KEYS = 30_000;
const FAILOVER_RETRY_MS = 6000;
/** The writer refills the source, so on a busy machine the goal is reached only near the end of the change. */
const CHANGE_LIMIT_MS = 600_000;
const LIBRARY = "#!lua name=app\nredis.register_function('one', function() return 1 end)";

async function restart([primary]) {
  await primary.kill();
  await primary.start();
}

/** The voters refuse a replica that claims slots which have just moved. Its attempt then ends after five seconds. */
async function failOver([, replica]) {
  let retryAt = 0;
  await until(async () => {
    if ((await replica.field('replication', 'role')) === 'master') return true;
    if (performance.now() < retryAt) return false;
    retryAt = performance.now() + FAILOVER_RETRY_MS;
    // The command is refused once the replica has won, or while its primary is down.
    await replica.client.tryCall('CLUSTER', 'FAILOVER');
  });
}

/**
 * Valkey 9.1 fails an assertion if an import ends while its node is paused for a manual failover. The promise asks for
 * a restart of such a node. Any other exit fails the case. Returns the number of restarts.
 */
async function restartCrashedValkeys(nodes) {
  // A server that has crashed needs some time to write its report, and answers nothing meanwhile.
  for (const node of nodes) await node.call('PING').catch(() => until(() => node.server.hasExited()));
  const exited = nodes.filter(({ server }) => server.hasExited());
  for (const node of exited) {
    const log = node.server.log();
    const isKnown = node.kind === 'valkey' && /ASSERTION FAILED.*isPausedActions.*propagateSyncSlotsFinish/s.test(log);
    expect(
      isKnown,
      `${node.name} has exited:\n${/BUG REPORT START.{0,2000}/s.exec(log)?.[0] ?? node.server.logTail()}`,
    );
    await node.start();
  }
  return exited.length;
}

/** A side is a shard: its primary and its replica. */
const FAULTS = {
  kill: async ({ tool }) => tool.kill('SIGKILL'),
  'crash-source': ({ source }) => restart(source),
  'crash-target': ({ target }) => restart(target),
  'failover-source': ({ source }) => failOver(source),
  'failover-target': ({ target }) => failOver(target),
  'racing-source': ({ source }) => failOver(source),
  'racing-target': ({ target }) => failOver(target),
  // No mark is left on either side.
  'kill-and-failovers': async ({ tool, source, target }) => {
    tool.kill('SIGKILL');
    for (const side of [source, target]) await failOver(side);
  },
};

const { values: options } = parseArgs({
  options: {
    servers: { type: 'string', default: 'ours,real,valkey' },
    faults: { type: 'string', default: Object.keys(FAULTS).join(',') },
    operations: { type: 'string', default: 'rebalance,remove-node' },
    rounds: { type: 'string', default: '1' },
    seed: { type: 'string', default: '1' },
    program: { type: 'string', default: join(PROJECT, 'bin', 'sextet.js') },
  },
});

function startTool(args, cwd) {
  const tool = spawn(process.execPath, [options.program, ...args], { cwd, timeout: 240_000 });
  let output = '';
  for (const stream of [tool.stdout, tool.stderr]) stream.on('data', (bytes) => (output += bytes));
  return { tool, ended: once(tool, 'close').then(([code]) => ({ code, output })) };
}

async function inBatches(items, run) {
  const results = [];
  for (let i = 0; i < items.length; i += 1000) results.push(...(await Promise.all(items.slice(i, i + 1000).map(run))));
  return results;
}

function connect({ port }) {
  return new Cluster([{ host: '127.0.0.1', port }], { retryDelayOnMoved: 5 }).on('error', () => {});
}

async function interrupt(shards, operation, fault, share, dir) {
  // The plans begin with these two: the first shard gives to the fourth, or the third to the first.
  const [source, target] = operation === 'rebalance' ? [shards[0], shards[3]] : [shards[2], shards[0]];
  const [entry] = shards[0];
  const args = operation === 'rebalance' ? [`${entry.port}`] : [source[0].id, '--cluster', `${entry.port}`];
  const client = connect(entry);
  const keys = Array.from({ length: KEYS }, (_, i) => `key:${i}`);
  await inBatches(keys, (key) => client.set(key, key));
  let isWriting = true;
  const writing = (async () => {
    for (let i = 0; isWriting; i++)
      if (await client.set(`new:${i}`, `new:${i}`).catch(() => false)) keys.push(`new:${i}`);
  })();
  try {
    const watcher = source[0].connect();
    const goal = (await watcher.call('DBSIZE')) - Math.ceil((share * KEYS) / 16);
    const { tool, ended } = startTool([operation, ...args], dir);
    const isDue = async () => tool.exitCode !== null || (await watcher.call('DBSIZE')) < goal;
    await until(isDue, { intervalMs: 1, timeoutMs: CHANGE_LIMIT_MS });
    watcher.close();
    // Without the suspension, the tool is often done before the fault takes effect.
    if (!fault.startsWith('racing')) tool.kill('SIGSTOP');
    await FAULTS[fault]({ tool, source, target }).finally(() => tool.kill('SIGCONT'));
    const first = await ended;
    const crashes = await restartCrashedValkeys(shards.flat());
    const last = first.code === 0 ? first : await startTool([operation, ...args], dir).ended;
    expect(last.code === 0, `the second run fails:\n${last.output}\nafter the first:\n${first.output}`);
    return { keys, removed: operation === 'rebalance' ? null : source[0], runs: first === last ? 1 : 2, crashes };
  } finally {
    isWriting = false;
    await writing;
    client.disconnect();
  }
}

async function verify(nodes, keys) {
  await untilAgreed(nodes);
  const client = connect(nodes[1]);
  const values = await inBatches(keys, (key) => client.get(key)).finally(() => client.disconnect());
  const missing = keys.filter((key, i) => values[i] !== key);
  expect(missing.length === 0, `${missing.length} keys read as missing, such as ${missing[0]}`);
  let copies = 0;
  for (const node of nodes) {
    const own = (await node.call('CLUSTER', 'NODES')).split('\n').find((line) => line.includes('myself'));
    expect(!own.includes('['), `a slot is open on ${node.name}`);
    if (!own.includes('master')) continue;
    copies += (await node.call('KEYS', 'key:*')).length;
    if (/connected \d/.test(own)) expectSame(await node.client.tryCall('FCALL', 'one', 0), 1, `FCALL on ${node.name}`);
  }
  expectSame(copies, KEYS, 'the number of copies on the primaries');
}

function runCase(kind, operation, fault, share) {
  return withTempDir(async (dir) => {
    const config = { appendonly: 'yes', 'cluster-migration-barrier': 9 };
    const members = Array(operation === 'rebalance' ? 4 : 3).fill([{}, {}]);
    const started = await Promise.all(
      members.map((shard) => startNodes(shard, { kind, dir, config, nodeTimeoutMs: 6000 })),
    );
    try {
      const { nodes, shards } = await formCluster(started, { owners: 3 });
      for (const [primary] of shards.slice(0, 3)) await primary.call('FUNCTION', 'LOAD', LIBRARY);
      const { keys, removed, runs, crashes } = await interrupt(shards, operation, fault, share, dir);
      const remaining = nodes.filter((node) => node !== removed);
      await verify(remaining, keys);
      return `${keys.length} keys, ${runs === 1 ? 'one run' : 'two runs'}${crashes > 0 ? ', Valkey crashed' : ''}`;
    } finally {
      await Promise.all(started.flat().map((node) => node.kill()));
    }
  });
}

// ioredis does not handle the failure of its own ASKING.
process.on('unhandledRejection', (error) => {
  if (error.message !== 'Connection is closed.') throw error;
});

const checks = new Checks();
let seed = wholeNumber(options.seed);
for (let round = 0; round < wholeNumber(options.rounds); round++)
  for (const kind of options.servers.split(','))
    for (const operation of options.operations.split(','))
      for (const fault of options.faults.split(',')) {
        const share = (seed++ * 0.618) % 1;
        await checks.check(`${kind}: ${operation}, ${fault}`, () => runCase(kind, operation, fault, share));
      }
checks.printSummary();
