/**
 * Measures the cost per unit of work at several sizes, to detect superlinear growth in time or memory.
 *
 *   node bench/server/growth.mjs keys 10000000 40000000   writes, reads and saves keys
 *   node bench/server/growth.mjs nodes 100 500            simulated gossip; each packet describes a tenth of all nodes
 */
import { tsImport } from 'tsx/esm/api';
import { callOnce } from '../../test/support/client.mjs';
import { startServer, stopAll } from '../../test/support/launcher.mjs';
import { residentKiB } from '../../test/support/process-stats.mjs';
import { until } from '../../test/support/until.mjs';
import { fixed, thousands } from '../numbers.mjs';
import { runBenchmark } from './throughput.mjs';

const READS = 2_000_000;
/** The virtual time for all nodes to connect, and the measured time, in which every pair of nodes exchanges packets. */
const BIRTH_MS = 1000;
const GOSSIP_MS = 8000;
/** Node starts are spread over one tick, as in a real cluster. Otherwise all packets would be in flight at once. */
const TICK_MS = 100;

async function microsOf(work) {
  const begunAt = performance.now();
  await work();
  return (performance.now() - begunAt) * 1000;
}

async function keys(count) {
  const server = await startServer({ kind: 'ours' });
  const before = residentKiB(server.pid);
  const load = (requests, range, test) => runBenchmark(server, requests, ['-P', 64, '-d', 32, '-r', range, '-t', test]);
  const written = await load(count, 2e9, 'set');
  const size = await callOnce(server.port, 'DBSIZE');
  const bytes = ((residentKiB(server.pid) - before) * 1024) / size;
  const read = await load(READS, 2e9, 'get');
  const saved = await microsOf(async () => {
    await callOnce(server.port, 'BGSAVE');
    const isSaved = async () =>
      (await callOnce(server.port, 'INFO', 'persistence')).includes('rdb_bgsave_in_progress:0');
    await until(isSaved, { intervalMs: 200, timeoutMs: 3_600_000 });
  });
  await server.stop();
  const times = `SET ${fixed(written.cpuUs / count)}, GET ${fixed(read.cpuUs / READS)}, BGSAVE ${fixed(saved / size)}`;
  console.log(`${thousands(size)} keys: ${fixed(bytes, 1)} bytes each; us a key: ${times}`);
}

/** Returns the nodes.conf of one primary in a fully connected cluster. */
function nodesConf(machines, me) {
  const slotAt = (i) => Math.floor((i * 16_384) / machines.length);
  const lines = machines.map(({ address, port }, i) => {
    const who = `${String(i + 1).padStart(40, 'a')} ${address}:${port}@${port + 10_000} ${i === me ? 'myself,' : ''}master`;
    return `${who} - 0 0 ${i + 1} connected ${slotAt(i)}-${slotAt(i + 1) - 1}\n`;
  });
  return Buffer.from(`${lines.join('')}vars currentEpoch ${machines.length} lastVoteEpoch 0\n`);
}

async function nodes(count) {
  const { Simulation } = await tsImport('../../src/sim/simulation/simulation.ts', import.meta.url);
  const before = process.memoryUsage.rss();
  const sim = new Simulation(1);
  const machines = Array.from({ length: count }, (_, i) => sim.addMachine(7001 + i, []));
  for (const [i, machine] of machines.entries()) {
    machine.disk.replace('nodes.conf', nodesConf(machines, i));
    machine.boot();
    sim.pass(TICK_MS / count);
  }
  sim.pass(BIRTH_MS);
  let [packets, bytes] = [0, 0];
  const sent = (_from, _to, packet) => {
    packets++;
    bytes += packet.length;
  };
  sim.watchers.push({ sent });
  const micros = await microsOf(() => sim.pass(GOSSIP_MS));
  const serving = machines.filter(({ node }) => node?.membership.cluster.health.state === 'ok').length;
  const pairKiB = (process.memoryUsage.rss() - before) / 1024 / count ** 2;
  const each = `${fixed(micros / packets, 0)} us each, ${fixed(micros / packets / (count / 10), 1)} an entry`;
  const work = `${thousands(packets)} packets, ${each}, ${fixed((micros * 1024) / bytes, 1)} a KiB`;
  console.log(
    `${count} nodes, of which ${serving} serve: ${work}; ${fixed(pairKiB, 1)} KiB for each node that a node knows`,
  );
}

const [what, ...sizes] = process.argv.slice(2);
const measure = new Map(Object.entries({ keys, nodes })).get(what);
if (measure === undefined) {
  console.error('usage: node bench/server/growth.mjs keys|nodes SIZE…');
  process.exit(2);
}
try {
  for (const size of sizes) await measure(Number(size));
} finally {
  await stopAll();
}
