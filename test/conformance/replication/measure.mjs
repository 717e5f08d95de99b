/**
 * Measures the duration of a large full sync and the client latency during it, for sextet and Redis.
 *
 *   node test/conformance/replication/measure.mjs [keys = 2000000]
 *
 * One client sends GETs to the primary before and during the sync, and another pings the replica while it loads.
 */
import { stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { Peer } from './servers.mjs';
import { randomInts } from './traffic.mjs';

const KEYS = Number(process.argv[2] ?? 2_000_000);
const VALUE_BYTES = 32;
const CONFIG = { 'repl-timeout': '600', save: '""' };

// biome-ignore format: primary and replica
const PAIRS = [['real', 'real'], ['ours', 'real'], ['real', 'ours'], ['ours', 'ours']];

async function main() {
  console.log(`${KEYS} keys of ${VALUE_BYTES} bytes; latencies in ms, of one client without pipelining\n`);
  console.log(
    'primary  replica  sync s   GET at the primary: p50    p99  p99.9    max   before: p99.9    max   PING at the replica: max',
  );
  for (const [a, b] of PAIRS) await measure(a, b);
}

async function measure(a, b) {
  const [primary, replica] = await Promise.all([Peer.start(a, CONFIG), Peer.start(b, CONFIG)]);
  const [getter, pinger] = await Promise.all([Peer.join(primary), Peer.join(replica)]);
  try {
    await primary.ask('DEBUG', 'POPULATE', String(KEYS), 'key', String(VALUE_BYTES));
    const r = randomInts(1);
    const get = () => getter.ask('GET', `key:${r(KEYS)}`);
    const before = await latencies(get, (at) => at > 3000);
    const begunAt = performance.now();
    let isUp = false;
    await replica.follow(primary);
    const watching = watch(replica, KEYS).then(() => (isUp = true));
    const [during, pings] = await Promise.all([
      latencies(get, () => isUp),
      latencies(
        () => pinger.ask('PING'),
        () => isUp,
      ),
    ]);
    await watching;
    const seconds = (performance.now() - begunAt) / 1000;
    const row = [
      a.padEnd(8),
      b.padEnd(8),
      seconds.toFixed(2).padStart(6),
      ' '.repeat(20),
      ...[0.5, 0.99, 0.999, 1].map((share) => at(during, share).toFixed(2).padStart(6)),
      ' '.repeat(7),
      ...[0.999, 1].map((share) => at(before, share).toFixed(2).padStart(6)),
      ' '.repeat(20),
      at(pings, 1).toFixed(2).padStart(6),
    ];
    console.log(row.join(' '));
  } finally {
    await Promise.all([primary.stop(), replica.stop()]);
  }
}

/** Sends requests one at a time and returns their sorted latencies. */
async function latencies(ask, isOver) {
  const times = [];
  const begunAt = performance.now();
  for (let now = begunAt; !isOver(now - begunAt); ) {
    await ask();
    const then = performance.now();
    times.push(then - now);
    now = then;
  }
  return Float64Array.from(times).sort();
}

function at(times, share) {
  return times[Math.min(times.length - 1, Math.floor(times.length * share))] ?? 0;
}

function watch(replica, keys) {
  const isLoaded = async () =>
    (await replica.ask('DBSIZE')) === String(keys) &&
    (await replica.field('master_link_status', 'replication')) === 'up';
  return until(isLoaded, { timeoutMs: 600_000 });
}

try {
  await main();
} finally {
  await stopAll();
}
