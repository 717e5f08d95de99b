/**
 * Counts what clients suffer on an overloaded machine: six nodes of sextet, then six of Valkey, with a node timeout of
 * 1 s beside busy loops. Each shard has one client that sends SET, and one that waits in BLPOP.
 *
 *    node bench/cluster/busy-machine.mjs [--loops 48] [--seconds 60]
 *
 * `--seconds` is the time for each server. MOVED is followed, and is not counted as an error. The exit code is 1 if
 * sextet has more error replies or more failovers than Valkey.
 */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { exitWithUsageError, parseCommandLine } from '../../scripts/command-line.mjs';
import { Client } from '../../test/support/client.mjs';
import { startCluster } from '../../test/support/cluster.mjs';
import { stopAll } from '../../test/support/launcher.mjs';
import { ReplyError } from '../../test/support/resp.mjs';
import { sum, thousands } from '../numbers.mjs';
import { Verdicts } from '../thresholds.mjs';

const NODE_TIMEOUT_MS = 1000;
/** One hash tag for each of the three shards. */
const TAGS = ['{b}', '{c}', '{a}'];
const THINK_MS = 20;
const BLPOP_SECONDS = 2;

const { values: options } = parseCommandLine(import.meta.filename, {
  options: { loops: { type: 'string', default: '48' }, seconds: { type: 'string', default: '60' } },
});
if (!/^\d+$/.test(options.loops)) exitWithUsageError('--loops must be a whole number');
if (!(Number(options.seconds) > 0)) exitWithUsageError('--seconds must be a positive number');

const loops = [];

/** A loop also ends by itself when this process is gone, because no handler runs after SIGKILL. */
function startLoops() {
  const script = `while kill -0 ${process.pid}; do :; done`;
  while (loops.length < Number(options.loops)) loops.push(spawn('sh', ['-c', script], { stdio: 'ignore' }));
}

function stopLoops() {
  for (const loop of loops.splice(0)) loop.kill('SIGKILL');
}

/** Repeats a command until `endAt`, as a cluster client would. */
async function repeat(port, command, endAt, counts) {
  let client = new Client(port);
  while (performance.now() < endAt) {
    if (client.isClosed) client = new Client(client.port);
    const reply = await client.tryCall(...command).catch((error) => error);
    const movedTo = reply instanceof ReplyError && /^MOVED .*:(\d+)$/.exec(reply.message)?.[1];
    if (movedTo) {
      client.close();
      client = new Client(Number(movedTo));
      continue;
    }
    counts.requests++;
    if (reply instanceof Error) {
      const kind = reply instanceof ReplyError ? reply.message.split(' ', 1)[0] : 'no reply';
      counts.errors[kind] = (counts.errors[kind] ?? 0) + 1;
    }
    await sleep(THINK_MS);
  }
  client.close();
}

async function measure(setup) {
  const { nodes, shards } = await startCluster({ replicas: 1, nodeTimeoutMs: NODE_TIMEOUT_MS, ...setup });
  const countFailovers = () => sum(nodes.map(({ server }) => server.log().split('Failover election won').length - 1));
  const failoversBefore = countFailovers();
  const counts = { requests: 0, errors: {} };
  startLoops();
  const endAt = performance.now() + Number(options.seconds) * 1000;
  const clients = shards.flatMap(([{ port }], i) => [
    repeat(port, ['SET', `${TAGS[i]}key`, 'value'], endAt, counts),
    repeat(port, ['BLPOP', `${TAGS[i]}list`, BLPOP_SECONDS], endAt, counts),
  ]);
  await Promise.all(clients);
  const failovers = countFailovers() - failoversBefore;
  stopLoops();
  await stopAll();
  return { ...counts, failovers, errorCount: sum(Object.values(counts.errors)) };
}

function print(name, cells, rest = '') {
  console.log(`${name.padEnd(8)}${cells.map((cell) => cell.padStart(15)).join('')}  ${rest}`.trimEnd());
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.once(signal, () => {
    stopLoops();
    stopAll().then(() => process.exit(128 + constants.signals[signal]));
  });
try {
  const results = {
    sextet: await measure({ profile: 'valkey-9' }),
    valkey: await measure({ kind: 'valkey' }),
  };
  print('', ['requests', 'error replies', 'failovers']);
  for (const [name, { requests, errors, errorCount, failovers }] of Object.entries(results)) {
    const kinds = Object.entries(errors).map(([kind, count]) => `${kind}: ${count}`);
    print(name, [requests, errorCount, failovers].map(thousands), kinds.join(', '));
  }
  const verdicts = new Verdicts();
  verdicts.judge('busy machine errors', '', results.sextet.errorCount - results.valkey.errorCount);
  verdicts.judge('busy machine failovers', '', results.sextet.failovers - results.valkey.failovers);
  verdicts.print();
  process.exitCode = verdicts.short.length === 0 ? 0 : 1;
} finally {
  stopLoops();
  await stopAll();
}
