/**
 * Compares the speed of slot migration with Redis:
 * `node bench/cluster/resharding-latency.mjs [--slots 300] [--keys 0]`.
 *
 *   redis-cli --cluster reshard   A ──300 slots──▶ B, and back       alternating between sextet and Redis
 *   a PING loop on A, the source                                     measures the latency that clients see
 *
 * `--keys` is the number of keys per slot, `--nodes` the cluster size and `--rounds` the number of round trips.
 * `--seed` picks the key names. Ratios are sextet's median divided by Redis'. On a busy machine, CPU time is more
 * reliable than wall time. A migration passes if all keys arrive, however long it takes.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { median } from '../numbers.mjs';
import { Checks } from '../../test/support/checks.mjs';
import { callOnce, Client } from '../../test/support/client.mjs';
import { startCluster } from '../../test/support/cluster.mjs';
import { stopAll } from '../../test/support/launcher.mjs';
import { cpuTicks } from '../../test/support/process-stats.mjs';
import { wholeNumber } from '../../test/support/slice.mjs';
import { manageOk, addressOf } from '../../test/conformance/cluster/managed.mjs';
import { withTempDir } from '../../test/conformance/cluster/nodes.mjs';

const { values: options } = parseArgs({
  options: {
    slots: { type: 'string', default: '300' },
    nodes: { type: 'string', default: '3' },
    keys: { type: 'string', default: '0' },
    rounds: { type: 'string', default: '3' },
    seed: { type: 'string', default: '1' },
    only: { type: 'string', default: 'real,ours' },
  },
});

const PING_EVERY_MS = 1;
const KEYS_AT_ONCE = 5_000;

/** Sends PINGs one at a time and records their latency. */
class Pinger {
  times = [];
  isRunning = true;

  constructor({ port }) {
    this.done = this.#run(new Client(port));
  }

  async #run(client) {
    while (this.isRunning) {
      const sentAt = performance.now();
      await client.call('PING');
      this.times.push(performance.now() - sentAt);
      await sleep(PING_EVERY_MS);
    }
    client.close();
  }

  async end() {
    this.isRunning = false;
    await this.done;
    const sorted = this.times.sort((a, b) => a - b);
    return { p99: sorted[Math.floor(sorted.length * 0.99)], longest: sorted.at(-1) };
  }
}

const TICK_MS = 10;

async function move(nodes, from, to) {
  const cpuMs = () => nodes.reduce((total, { server }) => total + cpuTicks(server.pid), 0) * TICK_MS;
  const cpuBefore = cpuMs();
  const pinger = new Pinger(from);
  const begunAt = performance.now();
  const words = ['--cluster-from', from.id, '--cluster-to', to.id, '--cluster-slots', options.slots, '--cluster-yes'];
  await manageOk(['reshard', addressOf(to), ...words]);
  const seconds = (performance.now() - begunAt) / 1000;
  return { seconds, cpu: (cpuMs() - cpuBefore) / Number(options.slots), ...(await pinger.end()) };
}

/** Finds a hash tag for each of the lowest slots, which are the ones that redis-cli moves. */
function tagsOf(slotCount) {
  const tags = new Map();
  for (let i = wholeNumber(options.seed) * 1_000_000; tags.size < slotCount; i++) {
    const slot = slotOf(String(i));
    if (slot < slotCount && !tags.has(slot)) tags.set(slot, i);
  }
  return [...tags.values()];
}

/** CRC16 (XMODEM) modulo 16,384. */
function slotOf(text) {
  let crc = 0;
  for (const byte of Buffer.from(text)) {
    crc ^= byte << 8;
    for (let bit = 0; bit < 8; bit++) crc = crc & 0x8000 ? (crc << 1) ^ 0x1021 : crc << 1;
  }
  return (crc & 0xffff) % 16_384;
}

async function fill({ port }) {
  const count = Number(options.keys);
  const names = tagsOf(Number(options.slots)).flatMap((tag) =>
    Array.from({ length: count }, (_, i) => `{${tag}}:${i}`),
  );
  const client = await Client.connect(port);
  for (let at = 0; at < names.length; at += KEYS_AT_ONCE)
    await Promise.all(names.slice(at, at + KEYS_AT_ONCE).map((name) => client.call('SET', name, 'x'.repeat(100))));
  client.close();
}

/** Whether all keys have left the source and arrived at the target. */
async function hasMovedAll(from, to) {
  const [left, arrived] = await Promise.all([from, to].map(({ port }) => callOnce(port, 'DBSIZE')));
  const expected = Number(options.slots) * Number(options.keys);
  if (left === 0 && arrived === expected) return true;
  console.log(`failed: ${arrived} of ${expected} keys arrived at ${to.name}, and ${left} are left at ${from.name}`);
  return false;
}

async function begin(kind, folder) {
  const { nodes } = await startCluster({ primaries: Number(options.nodes), kind, dir: folder });
  await fill(nodes[0]);
  return { kind, nodes, results: [] };
}

function printRow(what, { seconds, cpu, p99, longest }) {
  const [a, b, c] = [seconds.toFixed(2), p99.toFixed(1), longest.toFixed(1)];
  const times = `${a.padStart(7)} s, CPU ${cpu.toFixed(2)} ms a slot`;
  console.log(`${what.padEnd(12)} ${times}; PING at the source: p99 ${b} ms, longest ${c} ms`);
}

function middle(results) {
  const of = (name) => median(results.map((result) => result[name]));
  return { seconds: of('seconds'), cpu: of('cpu'), p99: of('p99'), longest: of('longest') };
}

const checks = new Checks();
try {
  await withTempDir(async (folder) => {
    const clusters = [];
    for (const kind of options.only.split(',')) clusters.push(await begin(kind, folder));
    console.log(`${options.slots} slots with ${options.keys} keys each`);
    for (let round = 0; round < Number(options.rounds) * 2; round++)
      for (const { kind, nodes, results } of clusters) {
        const [from, to] = round % 2 === 0 ? nodes : [nodes[1], nodes[0]];
        results.push(await move(nodes, from, to));
        printRow(kind, results.at(-1));
        checks.count(await hasMovedAll(from, to));
      }
    const [real, ours] = clusters.map(({ results }) => middle(results));
    if (ours === undefined) return;
    printRow('real, median', real);
    printRow('ours, median', ours);
    const ratios = [ours.seconds / real.seconds, ours.cpu / real.cpu, ours.p99 / real.p99, ours.longest / real.longest];
    const [time, cpu, p99, longest] = ratios.map((ratio) => ratio.toFixed(2));
    console.log(`ours to theirs: time ${time}, CPU ${cpu}, p99 ${p99}, longest ${longest}`);
  });
} finally {
  await stopAll();
}
checks.printSummary();
